/** Tests where and when copies are placed, and that planning converges. */
import { describe, expect, it } from "vitest";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import { nextDecisions } from "../../../../../src/master/placement/assignment/plan.js";
import { noLeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { indexAllocationSettings } from "../../../../../src/master/state/settings/allocation-settings.js";
import {
  AllocationDriver,
  settleCopies,
} from "../../../../support/data-nodes/allocation-driver.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";
import {
  createIndex,
  goCluster,
  planOnce,
  countsPerNode,
  createIndexOn,
} from "../../../../support/data-nodes/report-builders.js";

describe("placing a new index", () => {
  it("spreads 10 primaries and 10 replicas evenly over 4 nodes", () => {
    const cluster = StateFixture.withNodes(4);
    createIndex(cluster, "logs", { numberOfShards: 10, numberOfReplicas: 1 });
    settleCopies(cluster);
    for (const [copies, primaries] of Object.values(countsPerNode(cluster, "logs"))) {
      expect(copies).toBe(5);
      expect([2, 3]).toContain(primaries);
    }
  });

  it("assigns 1000 primaries in at most four batches", () => {
    const cluster = goCluster(4);
    createIndex(cluster, "logs", { numberOfShards: 1000 });
    const life = new AllocationDriver(cluster);
    let slices = 0;
    for (let more = true; more; slices += 1) {
      const plan = life.plan();
      expect(plan.units).toBeLessThanOrEqual(limits.evaluationsPerPlanCountMax);
      more = plan.more;
      for (const { reason, assignments } of plan.batches) {
        const words = { reason, plan: "", origin: "planner" };
        life.apply({ kind: "shard.assign", epoch: 1, ...words, assignments });
      }
    }
    expect(slices).toBeLessThanOrEqual(4);
    for (const { nodeId } of life.view.dataNodes) {
      expect(life.view.load(nodeId).initialPrimaries).toBe(250);
    }
  });

  it("assigns its primary before the missing replicas of an older index", () => {
    const cluster = StateFixture.withNodes(3);
    createIndexOn(cluster, "old", "n1");
    cluster.ok({
      kind: "index.settings",
      name: "old",
      patch: { numberOfReplicas: 2 },
    });
    createIndex(cluster, "new", { numberOfReplicas: 1 });
    const decided = planOnce(cluster).batches.flatMap((batch) => batch.assignments);
    expect(decided.map((one) => `${one.indexName} ${one.action}`)).toEqual([
      "new assign",
      "old assign",
    ]);
  });

  it("spreads the copies of several indices evenly and deterministically", () => {
    const place = (): unknown => {
      const cluster = StateFixture.withNodes(3);
      for (const name of ["a", "b", "c"]) createIndex(cluster, name, { numberOfReplicas: 1 });
      settleCopies(cluster);
      return ["a", "b", "c"].map((name) => countsPerNode(cluster, name));
    };
    expect(place()).toEqual(place());
    const cluster = StateFixture.withNodes(3);
    for (const name of ["a", "b", "c"]) createIndex(cluster, name, { numberOfReplicas: 1 });
    settleCopies(cluster);
    const totals = ["n1", "n2", "n3"].map((id) =>
      ["a", "b", "c"].reduce((sum, name) => sum + (countsPerNode(cluster, name)[id]?.[0] ?? 0), 0),
    );
    expect(totals).toEqual([2, 2, 2]);
  });
});

describe("allocation after a node has left", () => {
  function withLostReplica(delayedTimeoutMs = 60_000): StateFixture {
    const cluster = StateFixture.withNodes(3);
    createIndex(cluster, "logs", { numberOfReplicas: 1, delayedTimeoutMs });
    cluster.assign("logs", 0, "n1");
    cluster.start("logs", 0);
    cluster.assign("logs", 1, "n2");
    cluster.start("logs", 1);
    cluster.ok(nodeOffline("n2"));
    return cluster;
  }

  it("places that node's replica elsewhere once delayed_timeout has passed", () => {
    const cluster = withLostReplica(20_000);
    const early = planOnce(cluster, { nowMs: 19_999 });
    expect(early.batches).toEqual([]);
    expect(early.nextWakeMs).toBe(20_000);
    const late = planOnce(cluster, { nowMs: 20_000 });
    expect(late.batches[0]?.assignments).toMatchObject([{ action: "assign", nodeId: "n3" }]);
    expect(late.batches[0]?.reason).toBe("node n2 left");
  });

  it("assigns a replica to its old node once that node returns and reports its copies", () => {
    const cluster = withLostReplica();
    cluster.ok(nodeRegister("n2"));
    const unreported = planOnce(cluster, { isReady: (id) => id !== "n2" });
    expect(unreported.batches).toEqual([]);
    const reported = planOnce(cluster);
    expect(reported.batches[0]?.assignments).toMatchObject([
      { action: "assign", nodeId: "n2", source: "peer" },
    ]);
  });

  it("leaves a lost primary unassigned until the returning node reports the shard's data", () => {
    const cluster = StateFixture.withNodes(2);
    createIndexOn(cluster, "logs", "n1");
    cluster.ok(nodeOffline("n1"));
    expect(planOnce(cluster, { nowMs: 999_999 }).batches).toEqual([]);
    cluster.ok(nodeRegister("n1"));
    expect(planOnce(cluster).batches).toEqual([]);
    const confirmed = planOnce(cluster, { holds: (id) => id === "n1" });
    expect(confirmed.batches[0]?.assignments).toMatchObject([{ action: "resume", slot: 0 }]);
    const unready = planOnce(cluster, { holds: () => true, isReady: () => false });
    expect(unready.batches).toEqual([]);
  });
});

describe("allocation of a copy that keeps failing", () => {
  function failOnce(cluster: StateFixture): void {
    const item = { ...cluster.ref("logs"), reason: "allocation_failed" as const, detail: "no" };
    const { allocationId } = cluster.copy("logs", 0);
    cluster.ok({ kind: "shard.failed", epoch: 1, items: [{ ...item, allocationId }] });
  }

  it("is retried with backoff up to max_retries times, and again after a node joins", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs");
    cluster.assign("logs", 0, "n1");
    failOnce(cluster);
    const early = planOnce(cluster, { nowMs: 0 });
    expect(early.batches).toEqual([]);
    expect(early.nextWakeMs).toBeGreaterThanOrEqual(limits.retryBaseMs / 2);
    expect(early.nextWakeMs).toBeLessThanOrEqual(limits.retryBaseMs);
    const later = planOnce(cluster, { nowMs: limits.retryBaseMs });
    expect(later.batches[0]?.assignments).toMatchObject([{ nodeId: "n2" }]);
    const { maxRetries } = indexAllocationSettings(cluster.index("logs").settings);
    for (let tries = 1; tries < maxRetries; tries += 1) {
      cluster.assign("logs", 0, "n2");
      failOnce(cluster);
    }
    const view = new ClusterView(cluster.state, 0);
    const inputs = (nowMs: number): Parameters<typeof nextDecisions>[1] => ({
      leaderStats: { ...noLeaderStats, nowMs },
      newId: () => cluster.freshId(),
    });
    expect(nextDecisions(view, inputs(9_999_999)).batches).toEqual([]);
    const before = cluster.state;
    const { state, changes } = cluster.apply(nodeRegister("n3"));
    view.apply({ before, after: state, changes }, 10_000_000);
    const retried = nextDecisions(view, inputs(10_100_000));
    expect(retried.batches[0]?.assignments).toHaveLength(1);
  });
});

describe("balancing", () => {
  it("moves nothing in a balanced cluster, or between nodes without peer recovery", () => {
    const cluster = StateFixture.withNodes(3);
    createIndex(cluster, "logs", { numberOfShards: 6, numberOfReplicas: 1 });
    settleCopies(cluster);
    expect(planOnce(cluster, { nowMs: 1_000 }).batches).toEqual([]);
    const go = goCluster(1);
    createIndex(go, "logs", { numberOfShards: 6 });
    settleCopies(go);
    go.ok(nodeRegister("g2", { capabilities: [] }));
    expect(planOnce(go, { nowMs: 1_000 }).batches).toEqual([]);
  });

  it("moves copies to a new node, two at a time and no more than needed", () => {
    const life = grown(2, 6);
    const changes = { "cluster.routing.allocation.node_concurrent_recoveries": "3" };
    life.apply({ kind: "cluster.settings", changes });
    life.apply(nodeRegister("n3"));
    expect(life.planAndApplyAll()).toEqual([]);
    life.computeMoves();
    expect(life.planAndApplyAll().map(({ assignment }) => assignment.action)).toEqual([
      "relocate",
      "relocate",
    ]);
    life.converge();
    const moves = life.steps.filter(({ assignment }) => assignment.action === "relocate");
    expect(moves).toHaveLength(4);
    for (const [copies, primaries] of Object.values(countsPerNode(life.cluster, "logs"))) {
      expect([copies, primaries]).toEqual([4, 2]);
    }
  });

  it("is not delayed by constant index creation", () => {
    const life = grown(2, 6);
    life.apply(nodeRegister("n3"));
    life.computeMoves();
    let moves = 0;
    for (let i = 0; i < 6; i += 1) {
      life.apply(indexCreate(`i${String(i)}`, { tiering: { defaultTier: "", tierRules: {} } }));
      const made = life.planAndApplyAll();
      moves += made.filter(({ assignment }) => assignment.action === "relocate").length;
      for (const copy of life.recoveringCopies()) life.completeRecovery(copy);
    }
    expect(moves).toBeGreaterThanOrEqual(3);
  });

  it("evens out primaries by swapping primary and replica roles, without moving data", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs", { numberOfShards: 4, numberOfReplicas: 1 });
    for (let shard = 0; shard < 4; shard += 1) place(cluster, shard, ["n1", "n2"]);
    const life = new AllocationDriver(cluster);
    life.computeMoves();
    expect(life.planAndApply().map(({ assignment }) => assignment.action)).toEqual([
      "swapPrimary",
      "swapPrimary",
    ]);
    life.converge();
    expect(countsPerNode(cluster, "logs")).toEqual({ n1: [4, 2], n2: [4, 2] });
  });

  it("evens out primary counts through a chain of replica promotions", () => {
    const cluster = StateFixture.withNodes(3);
    createIndex(cluster, "logs", { numberOfShards: 3, numberOfReplicas: 1 });
    place(cluster, 0, ["n1", "n2"]);
    place(cluster, 1, ["n1", "n2"]);
    place(cluster, 2, ["n2", "n3"]);
    const life = new AllocationDriver(cluster);
    life.converge();
    for (const [, primaries] of Object.values(countsPerNode(cluster, "logs")))
      expect(primaries).toBe(1);
    expect(life.steps[0]?.assignment.action).toBe("swapPrimary");
  });
});

/** Nodes with an index that is placed, started and balanced. */
function grown(nodes: number, shards: number): AllocationDriver {
  const life = new AllocationDriver(StateFixture.withNodes(nodes));
  const tiering = { defaultTier: "", tierRules: {} };
  life.apply(indexCreate("logs", { numberOfShards: shards, numberOfReplicas: 1, tiering }));
  life.converge();
  return life;
}

/** Starts the copies of a shard on the nodes, the primary on the first. */
function place(cluster: StateFixture, shard: number, nodes: readonly string[]): void {
  for (const [slot, node] of nodes.entries()) {
    cluster.assign("logs", slot, node, shard);
    cluster.start("logs", slot, shard);
  }
}
