/**
 * Unassigned copies are placed first and evenly from the start, and less urgent work never delays
 * them.
 */
import { describe, expect, it } from "vitest";
import { createRandom } from "../../../../../src/common/base/random.js";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import { noLeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import { nextDecisions, type Plan } from "../../../../../src/master/placement/assignment/plan.js";
import { apply, type Command } from "../../../../../src/master/state/commands.js";
import { type ClusterState, initialState } from "../../../../../src/common/model/model.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import { createIndex, countsPerNode } from "../../../../support/data-nodes/report-builders.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const anyTier = { defaultTier: "", tierRules: {} };

/** Finishes the recoveries in random order, and runs the allocator after each. */
function growUp(life: AllocationDriver, seed: number): void {
  const random = createRandom(seed);
  life.planAndApplyAll();
  for (let copies = life.recoveringCopies(); copies.length > 0; copies = life.recoveringCopies()) {
    const copy = copies[random.below(copies.length)];
    if (copy !== undefined) life.completeRecovery(copy);
    life.planAndApplyAll();
  }
}

describe("the initial placement of copies", () => {
  it("is balanced without any relocation", () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const life = new AllocationDriver(StateFixture.withNodes(4));
      life.apply(
        indexCreate("docs", { numberOfShards: 10, numberOfReplicas: 1, tiering: anyTier }),
      );
      growUp(life, seed);
      for (const [copies, primaries] of Object.values(countsPerNode(life.cluster, "docs"))) {
        expect(copies).toBe(5);
        expect([2, 3]).toContain(primaries);
      }
      expect(life.steps.every((step) => step.assignment.action === "assign")).toBe(true);
    }
  });

  it("stays balanced with several indices and with replicas that are added later", () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const life = new AllocationDriver(StateFixture.withNodes(5));
      for (const name of ["a", "b", "c"]) {
        life.apply(indexCreate(name, { numberOfShards: 5, numberOfReplicas: 1, tiering: anyTier }));
      }
      growUp(life, seed);
      life.apply({ kind: "index.settings", name: "b", patch: { numberOfReplicas: 3 } });
      growUp(life, seed);
      for (const [copies] of Object.values(countsPerNode(life.cluster, "b")))
        expect(copies).toBe(4);
      for (const name of ["a", "c"]) {
        for (const [copies] of Object.values(countsPerNode(life.cluster, name)))
          expect(copies).toBe(2);
      }
    }
  });

  it("gives each node two copies if three nodes hold three shards with one replica each", () => {
    // Primaries are placed so that the last replica finds its primary on the only node with
    // capacity.
    const cluster = StateFixture.withNodes(3);
    createIndex(cluster, "docs", { numberOfShards: 3, numberOfReplicas: 1 });
    for (const [shard, node] of ["n1", "n2", "n3"].entries()) {
      cluster.assign("docs", 0, node, shard);
      cluster.start("docs", 0, shard);
    }
    const life = new AllocationDriver(cluster);
    life.settle();
    for (const [copies] of Object.values(countsPerNode(cluster, "docs"))) expect(copies).toBe(2);
    expect(life.steps).toHaveLength(3);
  });

  it("chooses another node for a replica if the node reserved for it goes offline", () => {
    const life = new AllocationDriver(StateFixture.withNodes(3));
    life.apply(indexCreate("docs", { numberOfReplicas: 1, tiering: anyTier }));
    life.planAndApply();
    const primary = life.cluster.copy("docs", 0).nodeId;
    const meant = life.view.reserved.of("docs/0", 1) ?? "";
    expect(meant).not.toBe("");
    expect(meant).not.toBe(primary);
    life.apply(nodeOffline(meant));
    life.completeRecovery({ name: "docs", shard: 0, slot: 0 });
    life.settle();
    const replica = life.cluster.copy("docs", 1);
    expect(replica.state).toBe("STARTED");
    expect([primary, meant]).not.toContain(replica.nodeId);
  });

  it("stops reserving a target node for a replica if the replica is assigned manually or its index is deleted", () => {
    const life = new AllocationDriver(StateFixture.withNodes(3));
    for (const name of ["a", "b"]) {
      life.apply(indexCreate(name, { numberOfReplicas: 1, tiering: anyTier }));
    }
    life.planAndApply();
    life.apply({ kind: "index.delete", name: "a" });
    life.completeRecovery({ name: "b", shard: 0, slot: 0 });
    const free = ["n1", "n2", "n3"].filter((id) => id !== life.cluster.copy("b", 0).nodeId);
    const place = {
      slot: 1,
      nodeId: free[0] ?? "",
      allocationId: "byhand",
      source: "peer",
    } as const;
    life.apply(life.cluster.assignCommand("b", { action: "assign", ...place }));
    for (const id of ["n1", "n2", "n3"]) expect(life.view.reserved.copies(id)).toBe(0);
  });
});

describe("the order of placement", () => {
  it("places primaries first, then replicas of shards with the fewest in-sync copies", () => {
    const cluster = StateFixture.withNodes(5);
    createIndex(cluster, "two", { numberOfReplicas: 2 });
    for (const slot of [0, 1]) {
      cluster.assign("two", slot, `n${String(slot + 1)}`);
      cluster.start("two", slot);
    }
    createIndex(cluster, "one", { numberOfReplicas: 1 });
    cluster.assign("one", 0, "n3");
    cluster.start("one", 0);
    createIndex(cluster, "new");
    const life = new AllocationDriver(cluster);
    const order = life.planAndApply().map(({ assignment }) => assignment.indexName);
    expect(order).toEqual(["new", "one", "two"]);
  });
});

/** A state and a view of it, large, without the checks that a test cluster makes. */
class LargeLife {
  state: ClusterState = initialState();
  readonly view: ClusterView = new ClusterView(this.state, 0);
  nowMs = 1_000;
  #ids = 0;

  apply(command: Command): void {
    const before = this.state;
    this.nowMs += 1;
    this.#ids += 1;
    const uuid = `u${String(this.#ids)}`.padEnd(22, "_");
    const { state, changes, result } = apply(before, command, {
      nowMs: this.nowMs,
      uuid,
      epoch: 1,
    });
    if (!result.ok) throw new Error(result.message);
    this.state = state;
    if (state !== before) this.view.apply({ before, after: state, changes }, this.nowMs);
  }

  plan(): Plan {
    const newId = (): string => {
      this.#ids += 1;
      return `a${String(this.#ids)}`;
    };
    return nextDecisions(this.view, {
      leaderStats: { ...noLeaderStats, nowMs: this.nowMs },
      newId,
    });
  }

  applyPlan({ batches }: Plan): void {
    for (const { reason, assignments } of batches) {
      const words = { reason, plan: "", origin: "planner" };
      this.apply({ kind: "shard.assign", epoch: 1, ...words, assignments });
    }
  }

  /** Every copy of the index that is under way starts. */
  startIndex(name: string): void {
    const index = this.state.indices.get(name);
    for (const { number, copies, primaryTerm } of index?.shards ?? []) {
      for (const { state, allocationId } of copies) {
        if (state !== "INITIALIZING") continue;
        const ref = { indexName: name, indexUuid: index?.uuid ?? "", shard: number };
        this.apply({ kind: "shard.started", items: [{ ...ref, allocationId, primaryTerm }] });
      }
    }
  }

  /** Plans until nothing is left to check, and returns the highest cost of one plan. */
  exhaust(): number {
    let most = 0;
    for (;;) {
      const plan = this.plan();
      most = Math.max(most, plan.units);
      this.applyPlan(plan);
      if (!plan.more && plan.batches.length === 0) return most;
    }
  }
}

/** The bound, and what the shard that reaches it may still cost. */
function unitsMax(nodesCount: number, copiesCount: number): number {
  return limits.evaluationsPerPlanCountMax + 3 * copiesCount * (nodesCount + 1);
}

/** Three nodes; 20 000 shards whose primaries are started and that lack five replicas each. */
function hundredThousandWaiting(): LargeLife {
  const life = new LargeLife();
  for (const id of ["n1", "n2", "n3"]) life.apply(nodeRegister(id));
  for (let i = 0; i < 20; i += 1) {
    const name = `i${String(i)}`;
    const settings = { numberOfShards: 1_000, numberOfReplicas: 5, tiering: anyTier };
    life.apply(indexCreate(name, settings));
    for (let round = 0; round < 5; round += 1) {
      life.applyPlan(life.plan());
      life.startIndex(name);
    }
  }
  return life;
}

describe("the allocator, with many unassigned replicas", () => {
  const life = hundredThousandWaiting();

  it("evaluates a bounded number of placements in each pass", () => {
    const waiting = [...life.view.unassigned].length;
    expect(waiting).toBe(20_000);
    expect(life.exhaust()).toBeLessThanOrEqual(unitsMax(3, 6));
    expect(life.view.unassigned.size).toBe(20_000);
  });

  it("places a new primary first, even while it rechecks all replicas after a node joins", () => {
    life.apply(nodeRegister("n4"));
    expect(life.plan().more).toBe(true);
    life.apply(indexCreate("new", { tiering: anyTier }));
    const plan = life.plan();
    expect(plan.more).toBe(true);
    expect(plan.units).toBeLessThanOrEqual(unitsMax(4, 6));
    const first = plan.batches[0]?.assignments[0];
    expect(first).toMatchObject({ indexName: "new", action: "assign", source: "empty" });
    life.applyPlan(plan);
    expect(life.exhaust()).toBeLessThanOrEqual(unitsMax(4, 6));
  });

  it("does not recheck every replica when one recovery finishes", () => {
    const under = [...life.view.load("n4").incoming][0] ?? "";
    const place = life.view.place(under);
    const copy = place?.shard.copies.find((one) => one.state === "INITIALIZING");
    if (place === undefined || copy === undefined) throw new Error("nothing is under way");
    const ref = { indexName: place.index.name, indexUuid: place.index.uuid };
    const { number, primaryTerm } = place.shard;
    const item = { ...ref, shard: number, allocationId: copy.allocationId, primaryTerm };
    life.apply({ kind: "shard.started", items: [item] });
    const plan = life.plan();
    const targets = plan.batches.flatMap(({ assignments }) =>
      assignments.map((one) => (one.action === "assign" ? one.nodeId : "")),
    );
    expect(targets).toContain("n4");
    life.applyPlan(plan);
    let units = plan.units;
    for (let next = life.plan(); ; next = life.plan()) {
      units += next.units;
      life.applyPlan(next);
      if (!next.more && next.batches.length === 0) break;
    }
    // A few tens of shards with five replicas each, not 20 000.
    expect(units).toBeLessThanOrEqual(limits.evaluationsPerPlanCountMax);
  });
});
