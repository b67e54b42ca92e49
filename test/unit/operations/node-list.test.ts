/** The mean load in `node list` and in the balancer, while a node must stay empty. */
import { describe, expect, it } from "vitest";

import type { ListDataNodesResponse__Output as Nodes } from "../../../src/generated/quidditch/master/ListDataNodesResponse.js";
import { serviceOf } from "../../support/cli/simulated-admin.js";
import { BusyCluster } from "../../support/data-nodes/busy-cluster.js";
import { intentSet } from "../../support/state/commands.js";

describe.each(["a drain", "an allocation exclude filter"])("a node emptied by %s", (cause) => {
  async function withEmptyNode(): Promise<BusyCluster> {
    const cluster = await BusyCluster.withNodes(4);
    cluster.noiseRatio = 0;
    if (cause === "a drain") await cluster.leader.propose(intentSet("n4"));
    else await cluster.setSettings({ "cluster.routing.allocation.exclude._id": "n4" });
    return cluster;
  }

  it("does not make the other nodes look overloaded in the node list", async () => {
    const cluster = await withEmptyNode();
    for (const key of await cluster.createIndex("logs", 12, 1)) cluster.workloads.set(key, 150);
    await cluster.advance(120_000);
    const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
    const listed = serviceOf(cluster.leader)("ListDataNodes", {}, caller) as Promise<Nodes>;
    await cluster.advance(1_000);
    const { nodes } = await listed;
    const areBusy = nodes.map((node) => (node.load_ms_per_sec ?? 0) > 500);
    expect(areBusy).toEqual([true, true, true, false]);
    expect(nodes.flatMap((node) => node.busy_shards)).toEqual([]);
  });

  it("causes no rebalancing between the other nodes if their loads are similar", async () => {
    const cluster = await withEmptyNode();
    await cluster.createIndex("logs", 24, 0, false);
    await cluster.endSetup();
    for (const [nodeId, msPerSec] of Object.entries({ n1: 290, n2: 250, n3: 210 })) {
      for (const key of cluster.leader.node(nodeId).loadedShardKeys)
        cluster.workloads.set(key, msPerSec);
    }
    await cluster.advance(600_000);
    expect(cluster.moves()).toEqual([]);
  });
});
