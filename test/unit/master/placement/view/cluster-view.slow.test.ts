/** Compares an incrementally updated cluster view with a rebuilt one. */
import { describe, expect, it } from "vitest";
import { createRandom } from "../../../../../src/common/base/random.js";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import { noLeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { nextDecisions } from "../../../../../src/master/placement/assignment/plan.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

function picture(view: ClusterView): unknown {
  const loads = [...view.state.nodes.sortedKeys(), "gone"].map((nodeId) => {
    const load = view.load(nodeId);
    return {
      nodeId,
      ...load,
      incoming: [...load.incoming].sort(),
      leaving: [...load.leaving].sort(),
      held: [...load.held].sort(),
      returning: [...load.returning].sort(),
      superseded: [...load.superseded].sort(),
      indices: [...load.indices].sort(),
      deleted: [...load.deleted].sort(),
    };
  });
  return {
    loads,
    unassigned: [...view.unassigned].sort(),
    relocations: view.relocations,
    initializing: view.initializing,
    recoveries: view.recoveries,
    dataNodes: view.dataNodes,
  };
}

/** Applies a random history. Returns the view, and the running moves summed over all steps. */
function live(seed: number): { readonly view: ClusterView; readonly relocations: number } {
  const random = createRandom(seed);
  const cluster = new StateFixture();
  const view = new ClusterView(cluster.state, 0);
  const follow = (command: Command): void => {
    const before = cluster.state;
    const { state, changes } = cluster.apply(command);
    if (state !== before) view.apply({ before, after: state, changes }, cluster.nowMs);
  };
  const step = (): void => {
    const nodeId = `n${String(1 + random.below(4))}`;
    const name = `i${String(random.below(3))}`;
    const incarnation = cluster.state.nodes.get(nodeId)?.incarnation ?? 1;
    switch (random.below(8)) {
      case 0:
        follow(nodeRegister(nodeId));
        return;
      case 1:
        follow(nodeOffline(nodeId, { incarnation }));
        return;
      case 2:
        follow(indexCreate(name, { numberOfShards: 3, numberOfReplicas: random.below(3) }));
        return;
      case 3:
        if (random.below(3) === 0) follow({ kind: "index.delete", name });
        return;
      case 4:
        follow({
          kind: "index.settings",
          name,
          patch: { numberOfReplicas: random.below(3) },
        });
        return;
      case 5:
        followStarted();
        return;
      case 6:
        followMove();
        return;
      default:
        followPlan();
    }
  };
  const followPlan = (): void => {
    const leaderStats = { ...noLeaderStats, nowMs: cluster.nowMs + 1_000_000 };
    const inputs = { leaderStats, newId: () => cluster.freshId() };
    for (const { reason, assignments } of nextDecisions(view, inputs).batches) {
      follow({
        kind: "shard.assign",
        epoch: 1,
        reason,
        plan: "",
        origin: "planner",
        assignments,
      });
    }
  };
  /** Moves random copies without checking the placement rules. */
  const followMove = (): void => {
    for (const index of cluster.state.indices.sortedValues()) {
      const shard = index.shards[random.below(index.shards.length)];
      const copy = shard?.copies.find((one) => one.state === "STARTED");
      const free = ["n1", "n2", "n3", "n4"].find(
        (id) =>
          cluster.state.nodes.get(id)?.status === "healthy" &&
          shard?.copies.every((one) => one.nodeId !== id),
      );
      if (shard === undefined || copy === undefined || free === undefined) continue;
      follow(
        cluster.assignCommand(
          index.name,
          { action: "relocate", slot: copy.slot, nodeId: free, allocationId: cluster.freshId() },
          shard.number,
        ),
      );
    }
  };
  const followStarted = (): void => {
    for (const index of cluster.state.indices.sortedValues()) {
      for (const { number, copies, primaryTerm } of index.shards) {
        const copy = copies.find((one) => one.state === "INITIALIZING");
        if (copy === undefined || random.below(2) === 0) continue;
        const ref = { indexName: index.name, indexUuid: index.uuid, shard: number };
        const item = { ...ref, allocationId: copy.allocationId, primaryTerm };
        follow({ kind: "shard.started", items: [item] });
      }
    }
  };
  let relocations = 0;
  for (let i = 0; i < 200; i += 1) {
    step();
    relocations += view.relocations;
  }
  return { view, relocations };
}

describe("the allocator's cached view of the cluster", () => {
  it("equals a view built from scratch after random incremental updates", () => {
    let relocations = 0;
    for (const seed of [1, 2, 3, 4, 5, 6]) {
      const lived = live(seed);
      relocations += lived.relocations;
      expect(picture(lived.view)).toEqual(picture(new ClusterView(lived.view.state, 0)));
    }
    expect(relocations).toBeGreaterThan(5);
  });
});
