/** A desired placement is carried out under the rules, with the state as it is by then. */
import { beforeEach, describe, expect, it } from "vitest";
import { limits } from "../../../../../src/master/placement/limits.js";
import type { DesiredMove } from "../../../../../src/master/placement/balancer/planner-port.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import { createIndex, createIndexOn } from "../../../../support/data-nodes/report-builders.js";
import {
  indexCreate,
  intentSet,
  nodeOffline,
  nodeRegister,
} from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

/** Four nodes; shard s of `docs` has its primary on n1 and its replica on n2. */
function life(shards = 6): AllocationDriver {
  const cluster = StateFixture.withNodes(4);
  createIndex(cluster, "docs", { numberOfShards: shards, numberOfReplicas: 1 });
  for (let shard = 0; shard < shards; shard += 1) {
    for (const [slot, node] of ["n1", "n2"].entries()) {
      cluster.assign("docs", slot, node, shard);
      cluster.start("docs", slot, shard);
    }
  }
  return new AllocationDriver(cluster);
}

function move(shard: number, more: Partial<DesiredMove> = {}): DesiredMove {
  return {
    indexName: "docs",
    shard,
    slot: 1,
    fromNode: "n2",
    toNode: "n3",
    kind: "relocate",
    cause: "balance",
    ...more,
  };
}

function swap(shard: number, more: Partial<DesiredMove> = {}): DesiredMove {
  return move(shard, { kind: "swap", fromNode: "n1", toNode: "n2", ...more });
}

/** Drains the node. */
function drain(made: AllocationDriver, nodeId: string): void {
  made.apply(intentSet(nodeId, { intent: "drain" }));
}

function setting(made: AllocationDriver, key: string, value: string): void {
  made.apply({ kind: "cluster.settings", changes: { [key]: value } });
}

function shardsOf(made: readonly { readonly assignment: { readonly shard: number } }[]): number[] {
  return made.map(({ assignment }) => assignment.shard);
}

let made: AllocationDriver;
beforeEach(() => {
  made = life();
});

describe("planned rebalancing moves", () => {
  it("run in the planned order, two at a time", () => {
    setting(made, "cluster.routing.allocation.node_concurrent_recoveries", "3");
    made.setDesiredMoves([move(0), move(1), move(2), move(3, { toNode: "n4" })]);
    const first = made.planAndApplyAll();
    expect(shardsOf(first)).toEqual([0, 1]);
    expect(first[0]).toMatchObject({ plan: "p1-1", reason: "copies spread evenly", from: "n2" });
    expect(first[0]?.assignment).toMatchObject({ action: "relocate", slot: 1, nodeId: "n3" });
    expect(made.desiredMoves.isDone).toBe(false);
    expect(made.planAndApplyAll()).toEqual([]);
    const [ended] = made.recoveringCopies();
    if (ended !== undefined) made.completeRecovery(ended);
    expect(shardsOf(made.planAndApplyAll())).toEqual([2]);
    made.settle();
    expect(shardsOf(made.steps)).toEqual([0, 1, 2, 3]);
    expect(made.desiredMoves.isDone).toBe(true);
  });

  it("are refused if cluster.routing.rebalance.enable is none", () => {
    setting(made, "cluster.routing.rebalance.enable", "none");
    made.setDesiredMoves([move(0), swap(1)]);
    expect(made.planAndApplyAll()).toEqual([]);
    expect(made.desiredMoves.refusedCount).toBe(2);
  });

  it("are dropped if their shard copy or nodes do not match the cluster state", () => {
    made.setDesiredMoves([
      move(0, { fromNode: "n4" }),
      move(1, { indexName: "gone" }),
      move(99),
      move(2, { slot: 7 }),
      move(3, { toNode: "stranger" }),
    ]);
    expect(made.planAndApplyAll()).toEqual([]);
    expect(made.desiredMoves.isDone).toBe(true);
  });

  it("never target a node that the allocation rules reject", () => {
    made.setDesiredMoves([move(0, { toNode: "n1" })]);
    expect(made.planAndApplyAll()).toEqual([]);
    expect(made.desiredMoves.refusedCount).toBe(1);
  });

  it("move a copy a second time only after the set of nodes has changed", () => {
    made.setDesiredMoves([move(0)]);
    made.settle();
    const back = move(0, { slot: made.cluster.shard("docs").copies[1]?.slot ?? -1 });
    const away = { ...back, fromNode: "n3", toNode: "n4" };
    made.setDesiredMoves([away]);
    expect(made.planAndApplyAll()).toEqual([]);
    made.apply(nodeRegister("n5"));
    made.setDesiredMoves([away]);
    expect(made.planAndApplyAll()).toHaveLength(1);
  });

  it("are allowed to move a copy again after the cooldown from its previous move has expired", () => {
    made.setDesiredMoves([move(0)]);
    made.settle();
    made.nowMs += limits.movedCopyRestMs;
    const slot = made.cluster.shard("docs").copies[1]?.slot ?? -1;
    made.setDesiredMoves([move(0, { slot, fromNode: "n3", toNode: "n4" })]);
    expect(made.planAndApplyAll()).toHaveLength(1);
  });

  it("pause while the cluster waits for a lost node to return", () => {
    made.apply(nodeOffline("n2"));
    const other = move(0, { slot: 0, fromNode: "n1", toNode: "n3" });
    made.setDesiredMoves([other]);
    expect(made.planAndApplyAll()).toEqual([]);
    made.setLeaderStats({ isReady: (id) => id !== "n2" });
    made.apply(nodeRegister("n2"));
    made.setDesiredMoves([other]);
    expect(made.planAndApplyAll()).toEqual([]);
    made.setLeaderStats({ isReady: () => true });
    made.view.pending.touchAll();
    const back = made.planAndApply();
    expect(back).toHaveLength(2);
    made.settle();
    for (const { assignment } of made.steps) {
      if (assignment.action === "assign") expect(assignment.nodeId).toBe("n2");
    }
  });

  it("stay paused after a node loss until delayed_timeout expires", () => {
    // Only shards whose copies are all active are rebalanced, so `docs` cannot move.
    createIndexOn(made.cluster, "solo", "n1");
    made = new AllocationDriver(made.cluster);
    made.apply(nodeOffline("n2"));
    setting(made, "cluster.routing.allocation.enable", "primaries");
    setting(made, "cluster.routing.allocation.allow_rebalance", "always");
    made.setDesiredMoves([move(0, { indexName: "solo", slot: 0, fromNode: "n1" })]);
    made.nowMs += 59_000;
    expect(made.planAndApplyAll()).toEqual([]);
    made.nowMs += 1000;
    expect(made.planAndApplyAll()).toMatchObject([
      { assignment: { action: "relocate", indexName: "solo", nodeId: "n3" } },
    ]);
  });

  it("survive a membership change if they still improve the balance", () => {
    made.setDesiredMoves([move(1)]);
    made.apply(nodeRegister("n5"));
    expect(shardsOf(made.planAndApplyAll())).toEqual([1]);
    const other = life(1);
    other.setDesiredMoves([move(0)]);
    other.apply(nodeOffline("n4"));
    // One copy on each of two nodes: moving one of them to a third gains nothing.
    expect(other.planAndApplyAll()).toEqual([]);
  });

  it("are processed in batches of limited size", () => {
    const many = Array.from({ length: 20_000 }, (_, i) => move(i % 6, { fromNode: "n4" }));
    made.setDesiredMoves(many);
    let rounds = 0;
    while (made.desiredMoves.hasMore) {
      const { units } = made.plan();
      expect(units).toBeLessThanOrEqual(limits.movesPerPlanCountMax + 1);
      rounds += 1;
    }
    expect(rounds).toBeGreaterThan(5);
    expect(made.desiredMoves.isDone).toBe(true);
  });
});

describe("shard copies that are planned to move", () => {
  it("leave a draining node even if rebalancing is disabled", () => {
    setting(made, "cluster.routing.rebalance.enable", "none");
    drain(made, "n2");
    const forced = [0, 1, 2].map((shard) => move(shard, { cause: "must_leave" }));
    made.setDesiredMoves(forced);
    const first = made.planAndApplyAll();
    expect(shardsOf(first)).toEqual([0, 1]);
    expect(first[0]?.reason).toContain("n2");
    made.settle();
    expect(shardsOf(made.steps)).toEqual([0, 1, 2]);
  });

  it("leave a draining node before any copy moves for balance", () => {
    drain(made, "n1");
    const forced = { slot: 0, fromNode: "n1", cause: "must_leave", toNode: "n4" } as const;
    made.setDesiredMoves([move(0), move(1), move(2, forced), move(3, forced)]);
    expect(shardsOf(made.planAndApplyAll())).toEqual([2, 3]);
  });

  it.each([
    ["off a draining node", "must_leave"],
    ["to balance the cluster", "balance"],
  ] as const)(
    "are relocated %s even if thousands of other copies are unassigned",
    (_label, cause) => {
      if (cause === "must_leave") drain(made, "n2");
      const custom = { "index.routing.allocation.require.zone": "nowhere" };
      const tiering = { defaultTier: "", tierRules: {} };
      for (const name of ["far", "farther"]) {
        made.apply(indexCreate(name, { numberOfShards: 1_000, custom, tiering }));
      }
      made.setDesiredMoves([move(0, { cause })]);
      for (let plans = 0; plans < 20; plans += 1) {
        made.view.pending.touchAll();
        made.planAndApply();
      }
      expect(shardsOf(made.steps)).toEqual([0]);
    },
  );

  it("stay on their node if its drain is cancelled first", () => {
    drain(made, "n2");
    made.setDesiredMoves([move(0, { cause: "must_leave" })]);
    made.apply({
      kind: "node.intentClear",
      nodeId: "n2",
      intent: "drain",
      onlyExpired: false,
      epoch: 0,
    });
    expect(made.planAndApplyAll()).toEqual([]);
    expect(made.desiredMoves.isDone).toBe(true);
  });

  it("may leave a draining node even if they have only just arrived there", () => {
    made.setDesiredMoves([move(0)]);
    made.settle();
    drain(made, "n3");
    const slot = made.cluster.shard("docs").copies[1]?.slot ?? -1;
    made.setDesiredMoves([move(0, { slot, fromNode: "n3", toNode: "n4", cause: "must_leave" })]);
    expect(made.planAndApplyAll()).toHaveLength(1);
  });
});

describe("planned swaps of primary and replica roles", () => {
  it("are not throttled like relocations", () => {
    setting(made, "cluster.routing.allocation.node_concurrent_recoveries", "3");
    made.setDesiredMoves([move(3), move(4), move(5), swap(0), swap(1), swap(2)]);
    const actions = made.planAndApply().map(({ assignment }) => assignment.action);
    expect(actions.filter((action) => action === "swapPrimary")).toHaveLength(3);
    expect(actions.filter((action) => action === "relocate")).toHaveLength(2);
  });

  it("never promote a copy that is out of sync or on a draining node", () => {
    made.setDesiredMoves([
      swap(0, { toNode: "n3" }),
      swap(1, { slot: 0 }),
      swap(2, { fromNode: "n4" }),
    ]);
    expect(made.planAndApplyAll()).toEqual([]);
    drain(made, "n2");
    made.setDesiredMoves([swap(0)]);
    expect(made.planAndApplyAll()).toEqual([]);
    expect(made.desiredMoves.refusedCount).toBe(1);
  });
});

describe("precomputed placements of unassigned shards", () => {
  it("are followed by the allocator", () => {
    const cluster = StateFixture.withNodes(4);
    createIndex(cluster, "docs", { numberOfReplicas: 1 });
    const fresh = new AllocationDriver(cluster);
    fresh.setDesiredMoves([
      move(0, { slot: 0, fromNode: "", toNode: "n4", kind: "place", cause: "place" }),
      move(0, { slot: 1, fromNode: "", toNode: "n3", kind: "place", cause: "place" }),
    ]);
    fresh.settle();
    expect(fresh.cluster.copy("docs", 0).nodeId).toBe("n4");
    expect(fresh.cluster.copy("docs", 1).nodeId).toBe("n3");
  });

  it("are discarded if any node goes offline", () => {
    const cluster = StateFixture.withNodes(4);
    createIndex(cluster, "docs");
    const fresh = new AllocationDriver(cluster);
    fresh.setDesiredMoves([
      move(0, { slot: 0, fromNode: "", toNode: "n4", kind: "place", cause: "place" }),
    ]);
    fresh.apply(nodeOffline("n3"));
    fresh.settle();
    expect(fresh.cluster.copy("docs", 0).nodeId).toBe("n1");
  });
});
