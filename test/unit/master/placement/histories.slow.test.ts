/**
 * Tests random cluster histories with the real rules and planner, checking each decision and the
 * overall result. The state itself is checked after every command, for two copies of a shard on a
 * node and for promotions of copies that are not in-sync.
 */
import { describe, expect, it } from "vitest";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import { decideNode } from "../../../../src/master/placement/rules/decider.js";
import { Loads } from "../../../../src/master/placement/view/loads.js";
import type { DesiredMove } from "../../../../src/master/placement/balancer/planner-port.js";
import type { NodeRegister } from "../../../../src/master/state/commands/nodes.js";
import type { ClusterState, ShardCopy } from "../../../../src/common/model/model.js";
import {
  AllocationDriver,
  type AllocationStep,
} from "../../../support/data-nodes/allocation-driver.js";
import {
  indexCreate,
  intentSet,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const anyTier = { defaultTier: "", tierRules: {} };
const zones = ["a", "b", "c"];

/** A node that reports its location. */
function inZone(n: number): NodeRegister {
  const { attributes } = nodeRegister("n");
  const labels = { zone: zones[n % zones.length] ?? "" };
  return nodeRegister(`n${String(n)}`, { attributes: { ...attributes, labels } });
}

function startLife(random: Random): AllocationDriver {
  const cluster = new StateFixture();
  cluster.isThorough = false;
  const life = new AllocationDriver(cluster);
  const nodes = 3 + random.below(4);
  for (let n = 1; n <= nodes; n += 1) life.apply(inZone(n));
  const changes: Record<string, string> = {};
  if (random.below(3) === 0) changes["cluster.routing.allocation.awareness.attributes"] = "zone";
  if (random.below(4) === 0) {
    changes["cluster.routing.allocation.total_shards_per_node"] = String(4 + random.below(8));
  }
  if (Object.keys(changes).length > 0) life.apply({ kind: "cluster.settings", changes });
  return life;
}

function indexOf(random: Random, name: string): ReturnType<typeof indexCreate> {
  const numberOfShards = 1 + random.below(5);
  return indexCreate(name, {
    numberOfShards,
    numberOfReplicas: random.below(3),
    tiering: anyTier,
  });
}

/** Moves that no reasonable planner would choose. */
function nonsense(random: Random, { view }: AllocationDriver): DesiredMove[] {
  const nodes = view.dataNodes.map((node) => node.nodeId);
  const kinds = ["relocate", "swap", "place"] as const;
  const causes = ["must_leave", "balance"] as const;
  return Array.from({ length: 10 }, () => ({
    indexName: `i${String(random.below(3))}`,
    shard: random.below(5),
    slot: random.below(4),
    fromNode: nodes[random.below(nodes.length)] ?? "",
    toNode: nodes[random.below(nodes.length)] ?? "",
    kind: kinds[random.below(3)] ?? "relocate",
    cause: causes[random.below(2)] ?? "balance",
  }));
}

/** Applies one random event. */
function happen(random: Random, life: AllocationDriver): void {
  const nodeId = `n${String(1 + random.below(6))}`;
  const node = life.view.state.nodes.get(nodeId);
  const name = `i${String(random.below(3))}`;
  switch (random.below(9)) {
    case 0:
      if (node !== undefined) life.apply(nodeOffline(nodeId, { incarnation: node.incarnation }));
      return;
    case 1:
      life.apply(inZone(Number(nodeId.slice(1))));
      return;
    case 2:
      life.apply(indexOf(random, name));
      return;
    case 3:
      if (random.below(4) === 0) life.apply({ kind: "index.delete", name });
      return;
    case 4:
      life.apply({ kind: "index.settings", name, patch: { numberOfReplicas: random.below(3) } });
      return;
    case 5:
      if (random.below(3) === 0) life.apply(intentSet(nodeId, { intent: "drain" }));
      else life.apply(clearDrain(nodeId));
      return;
    case 6:
      life.nowMs += random.below(2) === 0 ? 1_000 : 70_000;
      return;
    case 7:
      fail(random, life);
      return;
    default:
      for (const copy of life.recoveringCopies())
        if (random.below(2) === 0) life.completeRecovery(copy);
  }
}

function clearDrain(nodeId: string): Parameters<AllocationDriver["apply"]>[0] {
  return { kind: "node.intentClear", nodeId, intent: "drain", onlyExpired: false, epoch: 0 };
}

function fail(random: Random, life: AllocationDriver): void {
  const copies = life.recoveringCopies();
  const copy = copies[random.below(Math.max(1, copies.length))];
  if (copy === undefined) return;
  const { allocationId } = life.cluster.copy(copy.name, copy.slot, copy.shard);
  const reason = "allocation_failed" as const;
  const ref = life.cluster.ref(copy.name, copy.shard);
  const items = [{ ...ref, allocationId, reason, detail: "no" }];
  life.apply({ kind: "shard.failed", epoch: 1, items });
}

/** Plans once; whatever it decided was allowed by the rules, one decision after the other. */
function actAllowed(life: AllocationDriver): readonly AllocationStep[] {
  const { view, leaderStats } = life;
  const before = view.state;
  const loads = new Loads(view, leaderStats);
  const planned = life.plan();
  for (const { assignments } of planned.batches) {
    for (const made of assignments) {
      if (made.action !== "assign" && made.action !== "relocate") continue;
      const key = `${made.indexName}/${String(made.shard)}`;
      const place = view.place(key);
      const copy = place?.shard.copies.find((one) => one.slot === made.slot);
      const node = before.nodes.get(made.nodeId);
      if (place === undefined || copy === undefined || node === undefined) throw new Error(key);
      const question = { view, loads, leaderStats, key, ...place, copy, node };
      expect(["yes", "not_preferred"]).toContain(decideNode(question).verdict);
      const primary = copy.role === "primary";
      const { indexName, nodeId } = made;
      if (made.action === "relocate") {
        loads.leave({ nodeId: copy.nodeId, indexName, key, primary });
      }
      const empty = primary && made.action === "assign";
      loads.place({ nodeId, indexName, key, primary, empty });
    }
  }
  return life.applyPlan(planned);
}

function relocations(steps: readonly AllocationStep[]): AllocationStep[] {
  return steps.filter(({ assignment }) => assignment.action === "relocate");
}

/** Locations of the copies, regardless of their roles. */
function places(state: ClusterState): string[] {
  return state.indices.sortedValues().flatMap((index) =>
    index.shards.map((shard) => {
      const nodes = shard.copies.map((copy: ShardCopy) => `${copy.state} ${copy.nodeId}`);
      return `${index.name}/${String(shard.number)}: ${nodes.sort().join(", ")}`;
    }),
  );
}

describe("placement under random cluster events", { timeout: 120_000 }, () => {
  it("never breaks an allocation rule", () => {
    let moves = 0;
    for (let seed = 1; seed <= 550; seed += 1) {
      const random = createRandom(seed);
      const life = startLife(random);
      for (let step = 0; step < 40; step += 1) {
        happen(random, life);
        if (random.below(4) === 0) life.setDesiredMoves(nonsense(random, life));
        else if (random.below(4) === 0) life.computeMoves();
        actAllowed(life);
      }
      const balance = relocations(life.steps).filter(({ reason }) => reason.includes("evenly"));
      moves += balance.length;
      const arrivals = new Map<string, number>();
      for (const { assignment, from, topologyNo } of balance) {
        if (assignment.action !== "relocate") continue;
        const key = `${assignment.indexUuid}/${String(assignment.shard)}`;
        expect(arrivals.get(`${key}@${from}`)).not.toBe(topologyNo);
        arrivals.set(`${key}@${assignment.nodeId}`, topologyNo);
      }
    }
    expect(moves).toBeGreaterThan(20);
  });

  it("converges to a state in which no more moves are planned", () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const random = createRandom(10_000 + seed);
      const life = startLife(random);
      for (let step = 0; step < 12; step += 1) {
        happen(random, life);
        actAllowed(life);
      }
      life.converge();
      const steps = life.steps.length;
      life.computeMoves();
      expect(life.planAndApplyAll()).toEqual([]);
      expect(life.steps.length).toBe(steps);
    }
  });

  it("moves no copy if a node restarts within delayed_timeout", () => {
    for (let seed = 1; seed <= 300; seed += 1) {
      const random = createRandom(20_000 + seed);
      const life = startLife(random);
      for (const name of ["i0", "i1"]) life.apply(indexOf(random, name));
      life.converge();
      const before = places(life.view.state);
      const { length } = life.steps;
      const nodeId = `n${String(1 + random.below(3))}`;
      const incarnation = life.view.state.nodes.get(nodeId)?.incarnation ?? 0;
      life.apply(nodeOffline(nodeId, { incarnation }));
      for (let step = 0; step < 3; step += 1) {
        life.nowMs += 10_000;
        life.computeMoves();
        actAllowed(life);
      }
      life.setLeaderStats({ holds: (id) => id === nodeId });
      life.apply(inZone(Number(nodeId.slice(1))));
      life.computeMoves();
      life.converge();
      expect(places(life.view.state)).toEqual(before);
      const since = life.steps.slice(length);
      expect(relocations(since)).toEqual([]);
      for (const { assignment } of since) {
        if (assignment.action === "assign") expect(assignment.nodeId).toBe(nodeId);
      }
    }
  });
});
