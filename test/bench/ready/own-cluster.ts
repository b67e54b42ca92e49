/** Three masters and three quidditch-node processes, each with its data on disk. */
import { AllocationClient } from "../../support/allocation-client.js";
import { BenchMasters, type Start } from "../bench-masters.js";
import { processorMs } from "../processor-time.js";
import { nodesCount, type Site } from "./site.js";

/** Starts the processes and waits until all data nodes can receive copies. */
export async function startOwnCluster(start: Start): Promise<Site> {
  const masters = await BenchMasters.start(start);
  const { cluster, pids: mastersPids } = masters;
  const nodes = await cluster.startNodes(nodesCount);
  const allocation = new AllocationClient(cluster.grpcAddress(0));
  start.lifetime.add({
    close: () => {
      allocation.close();
    },
  });
  const nodesPids = nodes.map(({ process }) => process.pid);
  let seenVersion = 0;
  return {
    name: "quidditch",
    urls: nodes.map(({ url }) => url),
    processorTime: () => ({
      mastersMs: processorMs(mastersPids),
      dataNodesMs: processorMs(nodesPids),
    }),
    cancelledCount: async () => {
      const moves = await allocation.movesSince(seenVersion);
      seenVersion = moves.at(-1)?.cluster_version ?? seenVersion;
      return moves.filter(({ event }) => event === "cancelled").length;
    },
  };
}
