/** The view that followed every change equals one made from the end state. */
import { describe, expect, it } from "vitest";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const assign = { action: "assign", slot: 0, source: "empty" } as const;

describe("the allocator's cached view of the cluster", () => {
  it("drops its record of a removed node once no shard copy or deleted index refers to that node", () => {
    const cluster = StateFixture.withNodes(2);
    const view = new ClusterView(cluster.state, 0);
    const follow = (command: Command): void => {
      const before = cluster.state;
      const { state, changes } = cluster.apply(command);
      view.apply({ before, after: state, changes }, cluster.nowMs);
    };
    const unknown = view.load("never seen");
    follow(indexCreate("logs"));
    follow(cluster.assignCommand("logs", { ...assign, nodeId: "n1", allocationId: "a1" }));
    expect(view.load("n1").held.size).toBe(1);
    follow({ kind: "node.unregister", nodeId: "n1" });
    expect(view.load("n1").returning.size).toBe(1);
    follow(cluster.assignCommand("logs", { ...assign, nodeId: "n2", allocationId: "a2" }));
    follow({ kind: "index.delete", name: "logs" });
    expect(view.load("n1").deleted.size).toBe(1);
    for (const tombstone of cluster.state.tombstones.keys()) {
      for (const nodeId of ["n1", "n2"]) {
        const tombstones = [tombstone];
        follow({ kind: "shard.cleaned", epoch: 1, nodeId, superseded: [], tombstones });
      }
    }
    follow({ kind: "node.unregister", nodeId: "n2" });
    for (const nodeId of ["n1", "n2"]) expect(view.load(nodeId)).toBe(unknown);
  });

  it("keeps the time at which a copy became unassigned when other copies change", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.ok(indexCreate("logs", { numberOfReplicas: 2 }));
    const view = new ClusterView(cluster.state, 5);
    const follow = (nowMs: number, act: () => void): void => {
      const before = cluster.state;
      act();
      const index = cluster.state.indices.get("logs");
      const change = {
        kind: "shard",
        indexName: "logs",
        indexUuid: index?.uuid ?? "",
        shard: 0,
        before: before.indices.get("logs")?.shards[0],
        after: index?.shards[0],
      } as const;
      view.apply({ before, after: cluster.state, changes: [change] }, nowMs);
    };
    follow(100, () => {
      cluster.assign("logs", 0, "n1");
    });
    expect(view.unassignedSinceMs("logs/0", 1)).toBe(5);
    follow(200, () => {
      cluster.start("logs", 0);
    });
    follow(300, () => {
      cluster.assign("logs", 1, "n2");
    });
    follow(400, () => {
      cluster.ok({
        kind: "shard.failed",
        epoch: 1,
        items: [
          {
            ...cluster.ref("logs"),
            allocationId: cluster.copy("logs", 1).allocationId,
            reason: "allocation_failed",
            detail: "",
          },
        ],
      });
    });
    expect(view.unassignedSinceMs("logs/0", 1)).toBe(400);
    expect(view.unassignedSinceMs("logs/0", 2)).toBe(5);
  });
});
