/** Three masters and three reference data nodes, each a process with its data on disk. */
import { assertDefined } from "../../../src/base/assert.js";
import { AllocationClient } from "../../support/allocation-client.js";
import { DocumentClient } from "../../support/document-client.js";
import { eventually, freePorts } from "../../support/processes.js";
import { BenchMasters, type Start } from "../bench-masters.js";
import { processorMs } from "../processor-time.js";
import { callHttp } from "./http-calls.js";
import type { Site } from "./site.js";

const nodesCount = 3;
const readyWithinMs = 60_000;
const retryMs = 1;
const writeWithinMs = 10_000;

/** Starts the processes and waits until all data nodes can receive copies. */
export async function startOwnCluster(start: Start): Promise<Site> {
  const masters = await BenchMasters.start(start);
  const { cluster } = masters;
  const ports = await freePorts(nodesCount);
  const nodes = ports.map((port, i) => cluster.addNode(`n${String(i + 1)}`, port));
  const documents = new Map(
    ports.map((port, i) => [`n${String(i + 1)}`, new DocumentClient(port)]),
  );
  const allocation = new AllocationClient(cluster.grpcAddress(0));
  start.lifetime.add({
    close: () => {
      allocation.close();
      for (const client of documents.values()) client.close();
    },
  });
  await eventually(
    "all data nodes are ready",
    async () => ((await allocation.readyNodesCount()) === nodesCount ? true : undefined),
    readyWithinMs,
  );
  const urls = cluster.configs.map(({ httpPort }) => `http://127.0.0.1:${String(httpPort)}`);
  const mastersPids = masters.pids;
  const nodesPids = nodes.map(({ pid }) => pid);
  let seenVersion = 0;
  return {
    name: "quidditch",
    urls,
    writeDocument: async (indexName) => {
      const url = assertDefined(urls.at(-1), "a cluster has a master");
      const nodeId = await primaryNode(url, indexName);
      await writeSoon(assertDefined(documents.get(nodeId), "the node is known"), indexName);
    },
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

/** Asks for the node of the first shard's primary, as a client that routes documents does. */
async function primaryNode(url: string, indexName: string): Promise<string> {
  const path = `/_cat/shards/${indexName}?h=shard,prirep,node&format=json`;
  const shards = JSON.parse(await callHttp("GET", `${url}${path}`)) as readonly Shard[];
  const primary = shards.find(({ shard, prirep }) => shard === "0" && prirep === "p");
  return assertDefined(primary, "an index has a first shard").node;
}

interface Shard {
  readonly shard: string;
  readonly prirep: string;
  readonly node: string;
}

/** Repeats a write that the primary rejects because it does not know its replicas yet. */
async function writeSoon(client: DocumentClient, indexName: string): Promise<void> {
  const untilMs = performance.now() + writeWithinMs;
  for (;;) {
    try {
      await client.put(indexName, 0, "1");
      return;
    } catch (thrown) {
      if (performance.now() > untilMs) throw thrown;
    }
    await new Promise((resolve) => {
      setTimeout(resolve, retryMs);
    });
  }
}
