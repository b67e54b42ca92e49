/**
 * Tests what-if plans: their predictions, their rejections, and that applying them matches the
 * prediction.
 */
import { describe, expect, it } from "vitest";
import { Planner } from "../../../../../src/master/placement/balancer/planner.js";
import { applyPlan, planWhatIf } from "../../../../../src/master/placement/explain/what-if.js";
import type {
  Hypothetical,
  WhatIfPlan,
} from "../../../../../src/master/placement/explain/what-if-types.js";
import { leavingPlanner } from "../../../../support/placement/leaving-planner.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import { applyAdvice } from "../../../../support/placement/apply-advice.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../../support/state/commands.js";

const nothing: Hypothetical = {
  drain: [],
  addNodes: [],
  settings: {},
  indexSettings: {},
  removeNodes: [],
};

/** Four nodes in zones a and b, an index of 6 shards with a replica each, 100 bytes a copy. */
function settledWorld(settings: Readonly<Record<string, string>> = {}): AllocationDriver {
  const world = AllocationDriver.withReports();
  world.ok({ kind: "cluster.settings", changes: { ...settings, seen: "1" } });
  for (let n = 1; n <= 4; n += 1) {
    const nodeId = `n${String(n)}`;
    const base = nodeRegister(nodeId);
    const labels = { zone: n <= 2 ? "a" : "b" };
    world.ok({ ...base, attributes: { ...base.attributes, labels } });
  }
  for (let shard = 0; shard < 6; shard += 1) world.reports.sizes.set(`logs/${String(shard)}`, 100);
  world.ok(indexCreate("logs", { numberOfShards: 6, numberOfReplicas: 1 }));
  world.settle();
  for (const { nodeId } of world.view.dataNodes) {
    world.reports.disks.set(nodeId, { totalBytes: 10_000, usedBytes: 300 });
  }
  return world;
}

function ask(world: AllocationDriver, hypothetical: Partial<Hypothetical>): WhatIfPlan {
  const { view, leaderStats } = world;
  const answer = planWhatIf(view, leaderStats, { ...nothing, ...hypothetical }, leavingPlanner);
  if (!answer.ok) throw new Error(answer.problem);
  return answer.plan;
}

function heldBy(world: AllocationDriver, nodeId: string): number {
  return world.view.load(nodeId).held.size;
}

describe("a what-if allocation plan", () => {
  it("is computed without modifying the real cluster state", () => {
    const world = settledWorld();
    const before = world.cluster.state;
    const plan = ask(world, {});
    expect(plan).toMatchObject({ steps: [], rounds: [], bytesTotal: 0, isComplete: true });
    expect(plan.unassigned).toEqual([]);
    expect(plan.nodes.map((node) => node.bytesPeak)).toEqual([300, 300, 300, 300]);
    ask(world, { drain: ["n1"], addNodes: [{ count: 1, tier: "hot", labels: {}, diskBytes: 9 }] });
    expect(world.cluster.state).toBe(before);
    expect(world.view.state).toBe(before);
    expect(world.view.load("n1").held.size).toBe(3);
  });

  it("empties a drained node while every shard keeps two active copies", () => {
    const world = settledWorld();
    const plan = ask(world, { drain: ["n1"] });
    expect(plan.steps).toHaveLength(heldBy(world, "n1"));
    expect(plan.stepsCount).toBe(plan.steps.length);
    expect(plan.bytesTotal).toBe(300);
    expect(plan.isComplete).toBe(true);
    for (const step of plan.steps) {
      expect(step).toMatchObject({ kind: "relocate", cause: "must_leave", fromNode: "n1" });
      expect(step).toMatchObject({ bytes: 100, activeCopiesLeast: 2 });
      expect(["n2", "n3", "n4"]).toContain(step.toNode);
    }
    for (const round of plan.rounds) {
      expect(round.shardsAtRiskCount).toBe(0);
      expect(round.activeCopiesLeast).toBe(2);
    }
    const n1 = plan.nodes.find((node) => node.nodeId === "n1");
    expect(n1).toMatchObject({ copies: 0, bytesAtEnd: 0, bytesPeak: 300 });
    const sum = plan.nodes.reduce((bytes, node) => bytes + node.bytesAtEnd, 0);
    expect(sum).toBe(1200);
    for (const node of plan.nodes) expect(node.bytesPeak).toBeGreaterThanOrEqual(node.bytesAtEnd);
  });

  it.each<[string, string, Partial<Hypothetical>]>([
    [
      "must_leave",
      "a simulated cluster-wide shard limit forces the moves",
      { settings: { "cluster.routing.allocation.total_shards_per_node": "2" } },
    ],
    [
      "must_leave",
      "a simulated per-index shard limit forces the moves",
      { indexSettings: { logs: { "index.routing.allocation.total_shards_per_node": "2" } } },
    ],
    ["balance", "no shard limit forces the moves", {}],
  ])("reports the relocation cause '%s' if %s", (cause, _changes, more) => {
    const { view, leaderStats } = settledWorld();
    const addNodes = [{ count: 2, tier: "hot", labels: {}, diskBytes: 10_000 }];
    const hypothetical = { ...nothing, addNodes, ...more };
    const answer = planWhatIf(view, leaderStats, hypothetical, () => new Planner());
    if (!answer.ok) throw new Error(answer.problem);
    const moves = answer.plan.steps.filter(({ kind }) => kind === "relocate");
    expect(moves.map((step) => step.cause)).toEqual([cause, cause, cause, cause]);
  });

  it("counts every step in its totals, even if its list of steps is truncated", () => {
    const world = settledWorld({ "cluster.routing.allocation.node_concurrent_recoveries": "100" });
    for (const name of ["a", "b", "c"]) {
      world.ok(indexCreate(name, { numberOfShards: 250, numberOfReplicas: 2 }));
      for (let shard = 0; shard < 250; shard += 1)
        world.reports.sizes.set(`${name}/${String(shard)}`, 1);
    }
    const { steps, stepsCount, rounds, bytesTotal } = ask(world, {});
    expect(stepsCount).toBeGreaterThan(steps.length);
    expect(rounds.reduce((sum, round) => sum + round.steps, 0)).toBe(stepsCount);
    expect(rounds.reduce((sum, round) => sum + round.bytes, 0)).toBe(bytesTotal);
    for (const round of rounds) expect(round.activeCopiesLeast).toBeLessThanOrEqual(3);
  });

  it("shows which copies cannot be placed after the loss of a zone, and why", () => {
    const prefix = "cluster.routing.allocation.awareness";
    const world = settledWorld({ [`${prefix}.attributes`]: "zone" });
    const removeZone = { attribute: "zone", value: "b" };
    const settings = { [`${prefix}.force.zone.values`]: "a,b" };
    const forced = ask(world, { removeZone, settings });
    expect(forced.nodes.map((node) => node.nodeId)).toEqual(["n1", "n2"]);
    expect(forced).toMatchObject({ stepsCount: 0, unassignedCount: 6, isComplete: true });
    for (const { role, why } of forced.unassigned) {
      expect(role).toBe("replica");
      expect(["awareness", "same_shard"]).toContain(why.code);
    }
    const unforced = ask(world, { removeZone });
    expect(unforced.unassigned).toEqual([]);
    expect(unforced.steps.every((step) => step.kind === "place")).toBe(true);
    expect(unforced.rounds[0]?.activeCopiesLeast).toBe(1);
    expect(unforced.rounds[0]?.shardsAtRiskCount).toBeGreaterThan(0);
  });

  it("cannot be applied if it adds hypothetical nodes", () => {
    const world = settledWorld();
    const plan = ask(world, {
      addNodes: [{ count: 2, tier: "hot", labels: { zone: "c" }, diskBytes: 5_000 }],
      indexSettings: { logs: { "index.number_of_replicas": "4" } },
    });
    expect(plan.nodes.map((node) => node.nodeId)).toEqual(["+1", "+2", "n1", "n2", "n3", "n4"]);
    expect(plan.unassignedCount).toBe(0);
    expect(plan.stepsCount).toBe(18);
    const added = plan.nodes.find((node) => node.nodeId === "+1");
    expect(added?.diskTotalBytes).toBe(5_000);
    expect(added?.bytesAtEnd).toBe(100 * (added?.copies ?? 0));
    expect(applyPlan(world.view, plan, () => "x")).toMatchObject({ ok: false, stale: [] });
  });

  it("places shards on a hypothetical node of unknown disk size", () => {
    const one = { "cluster.routing.allocation.node_concurrent_recoveries": "1" };
    const world = settledWorld(one);
    world.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 2 } });
    world.planAndApply();
    expect(world.view.initializing).toBeGreaterThan(0);
    expect(world.view.unassigned.size).toBeGreaterThan(0);
    const addNodes = [{ count: 1, tier: "hot", labels: {}, diskBytes: 0 }];
    const plan = ask(world, { drain: ["n1"], addNodes });
    expect(plan.unassigned).toEqual([]);
    const added = plan.nodes.find((node) => node.nodeId === "+1");
    expect(added?.copies).toBeGreaterThan(0);
    expect(added).toMatchObject({ bytesAtEnd: 100 * (added?.copies ?? 0), diskTotalBytes: 0 });
  });

  it("has an ID that changes with the request and with the cluster state", () => {
    const world = settledWorld();
    const ids = [{ drain: ["n1"] }, { drain: ["n2"] }].map((asked) => ask(world, asked).id);
    expect(new Set(ids).size).toBe(2);
    expect(ask(world, { drain: ["n1"] }).id).toBe(ids[0]);
    world.ok({ kind: "cluster.settings", changes: { other: "1" } });
    expect(ask(world, { drain: ["n1"] }).id).not.toBe(ids[0]);
    expect(ids[0]).toMatch(/^[0-9a-f]{16}$/);
  });

  it("is rejected if its request has an unknown node, zone or index, or an invalid value", () => {
    const { view, leaderStats } = settledWorld();
    const problem = (asked: Partial<Hypothetical>): string => {
      const answer = planWhatIf(view, leaderStats, { ...nothing, ...asked }, leavingPlanner);
      return answer.ok ? "" : answer.problem;
    };
    expect(problem({ drain: ["n9"] })).toContain("n9");
    expect(problem({ removeNodes: ["n9"] })).toContain("n9");
    expect(problem({ removeZone: { attribute: "zone", value: "q" } })).toContain("zone=q");
    expect(problem({ indexSettings: { none: { a: "1" } } })).toContain("none");
    const key = "cluster.routing.allocation.enable";
    expect(problem({ settings: { [key]: "maybe" } })).toContain(key);
    const crowd = { count: 1_000, tier: "hot", labels: {}, diskBytes: 0 };
    expect(problem({ addNodes: [crowd] })).toContain("nodes");
  });
});

describe("applying a what-if allocation plan", () => {
  it("changes the cluster as predicted", () => {
    const world = settledWorld();
    const plan = ask(world, { drain: ["n1"] });
    const applied = applyPlan(world.view, plan, () => world.cluster.freshId());
    if (!applied.ok) throw new Error(applied.problem);
    for (const command of applied.commands) world.ok(command);
    for (const { reason, plan: id, assignments } of applied.batches) {
      expect(id).toBe(plan.id);
      world.ok({ kind: "shard.assign", epoch: 0, reason, plan: id, origin: "plan", assignments });
      world.completeRecoveries();
    }
    expect(heldBy(world, "n1")).toBe(0);
    for (const { nodeId, copies } of plan.nodes) expect(heldBy(world, nodeId)).toBe(copies);
  });

  it.each([
    ["restarts the primaries on a node that has rejoined", 0, "resume"],
    ["assigns replicas to a node that has rejoined", 1, "assign"],
  ])("%s", (_label, replicas, expected) => {
    const world = settledWorld();
    world.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: replicas } });
    const heldCount = heldBy(world, "n1");
    world.ok(nodeOffline("n1", { epoch: world.cluster.epoch }));
    applyAdvice(world, { kind: "return_node", nodeId: "n1" }, { indexName: "logs", shard: 0 });
    const applied = applyPlan(world.view, ask(world, {}), () => world.cluster.freshId());
    if (!applied.ok) throw new Error(applied.problem);
    const assignments = applied.batches.flatMap((batch) => batch.assignments);
    expect(new Set(assignments.map(({ action }) => action))).toEqual(new Set([expected]));
    world.ok({
      kind: "shard.assign",
      epoch: 0,
      reason: "r",
      plan: "",
      origin: "plan",
      assignments,
    });
    world.completeRecoveries();
    expect(heldBy(world, "n1")).toBe(heldCount);
  });

  it.each<[string, string, Partial<Hypothetical>]>([
    ["2", "as the only change", {}],
    ["2", "together with a cluster setting", { settings: { other: "1" } }],
    [
      "2",
      "together with a cluster setting and a drain",
      { settings: { seen: "1" }, drain: ["n1"] },
    ],
    ["0", "together with a drain", { drain: ["n1"] }],
    ["1", "together with a drain", { drain: ["n1"] }],
  ])("can set number_of_replicas to %s %s", (replicas, _changes, more) => {
    const world = settledWorld();
    const indexSettings = { logs: { "index.number_of_replicas": replicas } };
    const plan = ask(world, { indexSettings, ...more });
    const applied = applyPlan(world.view, plan, () => world.cluster.freshId());
    if (!applied.ok) throw new Error(applied.problem);
    for (const command of applied.commands) world.ok(command);
    expect(world.cluster.index("logs").settings.numberOfReplicas).toBe(Number(replicas));
    const assignments = applied.batches[0]?.assignments ?? [];
    expect(assignments).not.toEqual([]);
    world.ok({
      kind: "shard.assign",
      epoch: 0,
      reason: "r",
      plan: "",
      origin: "plan",
      assignments,
    });
  });

  it("is refused as stale only if a shard that the plan moves has changed", () => {
    const world = settledWorld();
    const plan = ask(world, { drain: ["n1"] });
    const touched = plan.steps[0];
    if (touched === undefined) throw new Error("no step");
    world.ok(indexCreate("other"));
    expect(applyPlan(world.view, plan, () => "x").ok).toBe(true);
    const { copies } = world.cluster.shard("logs", touched.shard);
    const replica = copies.find((copy) => copy.role === "replica");
    const swap = { action: "swapPrimary", slot: replica?.slot ?? -1 } as const;
    world.ok(world.cluster.assignCommand("logs", swap, touched.shard));
    expect(applyPlan(world.view, plan, () => "x")).toMatchObject({
      ok: false,
      stale: [{ indexName: "logs", shard: touched.shard }],
    });
  });
});
