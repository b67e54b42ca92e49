/** The mean load in `node list` and in the balancer, while a node must stay empty. */
import { describe, expect, it } from "vitest";

import type { ListDataNodesResponse__Output as Nodes } from "../../../src/common/generated/quidditch/master/ListDataNodesResponse.js";
import { serviceOf } from "../../support/cli/simulated-admin.js";
import { WorkloadModel } from "../../support/data-nodes/workload-model.js";
import { intentSet } from "../../support/state/commands.js";

describe.each(["a drain", "an allocation exclude filter"])("a node emptied by %s", (cause) => {
  async function withEmptyNode(): Promise<WorkloadModel> {
    const model = await WorkloadModel.withNodes(4);
    model.noiseRatio = 0;
    if (cause === "a drain") await model.leader.propose(intentSet("n4"));
    else await model.leader.setSettings({ "cluster.routing.allocation.exclude._id": "n4" });
    return model;
  }

  it("does not make the other nodes look overloaded in the node list", async () => {
    const model = await withEmptyNode();
    for (const key of await model.createIndex("logs", 12, 1)) model.workloads.set(key, 150);
    await model.leader.clock.advance(120_000);
    const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
    const listed = serviceOf(model.leader)("ListDataNodes", {}, caller) as Promise<Nodes>;
    await model.leader.clock.advance(1_000);
    const { nodes } = await listed;
    const areBusy = nodes.map((node) => (node.load_ms_per_sec ?? 0) > 500);
    expect(areBusy).toEqual([true, true, true, false]);
    expect(nodes.flatMap((node) => node.busy_shards)).toEqual([]);
  });

  it("causes no rebalancing between the other nodes if their loads are similar", async () => {
    const model = await withEmptyNode();
    await model.createIndex("logs", 24, 0, false);
    await model.endSetup();
    for (const [nodeId, msPerSec] of Object.entries({ n1: 290, n2: 250, n3: 210 })) {
      for (const key of model.leader.node(nodeId).loadedShardKeys)
        model.workloads.set(key, msPerSec);
    }
    await model.leader.clock.advance(600_000);
    expect(model.moves()).toEqual([]);
  });
});
