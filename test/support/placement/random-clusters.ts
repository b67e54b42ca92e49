/**
 * Seeded random clusters for property tests of the planner. Some are uniform, so that bounds on the
 * number of moves are exact. Others mix all placement rules.
 */
import type { Random } from "../../../src/base/random.js";
import { assertDefined } from "../../../src/base/assert.js";
import type { ShardCopy, ShardRecord } from "../../../src/state/model/model.js";
import type { DesiredMove } from "../../../src/placement/balancer/planner-port.js";
import type { Planner } from "../../../src/placement/balancer/planner.js";
import type { PlanResult } from "../../../src/placement/balancer/planner-port.js";
import { PlannedCluster, type IndexTraits, type NodeTraits } from "./planned-cluster.js";

/** Plans to the end. */
export function planned(planner: Planner, nowMs = 0): PlanResult {
  planner.begin({ nowMs });
  while (planner.step(1_000) === "more");
  return planner.result();
}

/** Carries out the moves that are still valid, and feeds the changes to the planner. */
export function carryOut(
  cluster: PlannedCluster,
  planner: Planner,
  moves: readonly DesiredMove[],
): void {
  for (const move of moves) {
    const items = cluster.execute(move);
    if (items !== undefined) planner.feed(items);
  }
}

/** Plans and carries out moves until none is left. Returns the relocations. */
export function settle(cluster: PlannedCluster, planner: Planner): DesiredMove[] {
  const relocations: DesiredMove[] = [];
  for (let round = 0; round < roundsMax; round += 1) {
    const { moves } = planned(planner, cluster.nowMs);
    if (moves.length === 0) return relocations;
    relocations.push(...moves.filter(({ kind }) => kind === "relocate"));
    carryOut(cluster, planner, moves);
  }
  throw new Error(`no rest after ${String(roundsMax)} rounds`);
}

/** Equal nodes and equal shards, with only the default rules. */
export function uniformCluster(random: Random): PlannedCluster {
  const cluster = new PlannedCluster();
  const nodesCount = 2 + random.below(12);
  cluster.addNodes(nodesCount);
  const indicesCount = 1 + random.below(12);
  for (let i = 0; i < indicesCount; i += 1) {
    const replicas = random.below(Math.min(3, nodesCount));
    cluster.addIndex(`i${String(i)}`, 1 + random.below(24), { replicas });
  }
  return cluster;
}

type Kinds = readonly (string | undefined)[];

/**
 * Nodes and indices with all rules, partly placed, some copies where they may not be. Nodes and
 * indices get the engine `kinds` in turn.
 */
export function mixedCluster(random: Random, kinds: Kinds = [undefined]): PlannedCluster {
  const cluster = new PlannedCluster();
  const withZones = random.below(3) > 0;
  const withTiers = random.below(3) === 0;
  const withDisks = random.below(2) === 0;
  cluster.addNodes(3 * kinds.length + random.below(10), (i) => ({
    ...nodeTraits(random, i, { withTiers }),
    engineKind: kinds[i % kinds.length],
  }));
  cluster.settings = clusterSettings(random, withZones);
  const indicesCount = 1 + random.below(8);
  for (let i = 0; i < indicesCount; i += 1) {
    const name = `i${String(i)}`;
    const shards = 1 + random.below(10);
    const engineKind = kinds[i % kinds.length];
    cluster.addIndex(name, shards, { ...indexTraits(random, { withTiers }), engineKind });
    if (!withDisks) continue;
    for (let shard = 0; shard < shards; shard += 1) {
      cluster.setSize(name, shard, random.below(20) * 1_000);
    }
  }
  scatter(cluster, random, kinds.length > 1);
  const nodeIds = [...cluster.nodes.keys()];
  if (withDisks) spreadDisks(cluster, random);
  for (const nodeId of nodeIds) {
    if (random.below(8) === 0) {
      const cpuLoad = { searchPerSec: 0, indexingPerSec: 0 };
      cluster.cpuLoad.set(nodeId, { cpuPercent: random.below(100), ...cpuLoad });
    }
    if (random.below(12) === 0) cluster.silent.add(nodeId);
    const kind = (["drain", "exclude", "restart", "replace"] as const)[random.below(4)] ?? "drain";
    if (random.below(8) === 0) cluster.setIntent(kind, nodeId, pick(random, nodeIds));
  }
  if (random.below(3) === 0) cluster.lose(pick(random, nodeIds));
  if (random.below(4) === 0) cluster.refusing.add(pick(random, nodeIds));
  if (random.below(4) === 0) {
    const node = pick(random, [...cluster.nodes.values()]);
    const dangling = [{ indexName: "i0", indexUuid: "deleted", shard: 0 }];
    cluster.nodes.set(node.nodeId, { ...node, dangling });
  }
  return cluster;
}

const roundsMax = 200;

function nodeTraits(random: Random, i: number, { withTiers }: { withTiers: boolean }): NodeTraits {
  const zone = random.below(12) === 0 ? {} : { zone: `z${String(i % 3)}` };
  return {
    labels: { ...zone, rack: `r${String(random.below(4))}` },
    tier: withTiers && random.below(3) === 0 ? "cold" : "hot",
    maxShards: random.below(6) === 0 ? 1 + random.below(20) : 0,
    version: random.below(8) === 0 ? "1.1.0" : "1.0.0",
    host: `host${String(random.below(3) === 0 ? 0 : i)}`,
    status: random.below(12) === 0 ? "offline" : "healthy",
    capabilities: random.below(10) === 0 ? [] : ["fencing", "peer_recovery"],
  };
}

function clusterSettings(random: Random, withZones: boolean): Readonly<Record<string, string>> {
  const chance = (one: number): boolean => random.below(one) === 0;
  const routing = "cluster.routing";
  return {
    ...(withZones && { [`${routing}.allocation.awareness.attributes`]: "zone" }),
    ...(withZones &&
      chance(3) && { [`${routing}.allocation.awareness.force.zone.values`]: "z0,z1,z2,z3" }),
    ...(chance(6) && { [`${routing}.allocation.same_shard.host`]: "true" }),
    ...(chance(6) && { [`${routing}.allocation.total_shards_per_node`]: "12" }),
    ...(chance(6) && { [`${routing}.allocation.exclude.rack`]: "r0" }),
    ...(chance(8) && { [`${routing}.allocation.allow_rebalance`]: "indices_primaries_active" }),
    ...(chance(8) && { [`${routing}.allocation.enable`]: "new_primaries" }),
    ...(chance(8) && { [`${routing}.rebalance.enable`]: "replicas" }),
  };
}

function indexTraits(random: Random, { withTiers }: { withTiers: boolean }): IndexTraits {
  const chance = (one: number): boolean => random.below(one) === 0;
  const routing = "index.routing";
  const custom = {
    ...(chance(6) && { [`${routing}.allocation.include.rack`]: "r1,r2,r3" }),
    ...(chance(8) && { [`${routing}.allocation.require._tier`]: "hot" }),
    ...(chance(6) && { [`${routing}.allocation.total_shards_per_node`]: "2" }),
    ...(chance(8) && { [`${routing}.rebalance.enable`]: "none" }),
    ...(chance(10) && { [`${routing}.allocation.enable`]: "none" }),
  };
  const tier = withTiers ? (["hot", "cold", "cold,hot", ""][random.below(4)] ?? "") : "";
  return { replicas: random.below(4), tier, custom, delayedTimeoutMs: 60_000 };
}

/** Assigns most copies to nodes regardless of the rules, but never two of a shard to one node. */
function scatter(cluster: PlannedCluster, random: Random, mustBind: boolean): void {
  const healthy = [...cluster.nodes.values()].filter(({ status }) => status === "healthy");
  const isEmpty = random.below(4) === 0;
  for (const index of cluster.indices.values()) {
    const nodeIds = healthy
      .filter(({ engineKind }) => engineKind === index.engineKind)
      .map(({ nodeId }) => nodeId);
    if (mustBind && nodeIds.length === 0) {
      cluster.indices.delete(index.name);
      continue;
    }
    for (const shard of index.shards) {
      // The first shard binds the index to its kind.
      const binds = mustBind && shard.number === 0;
      if (!binds && (isEmpty || random.below(10) === 0)) continue;
      const placed = scattered(shard, nodeIds, random);
      cluster.put(index.name, random.below(8) === 0 ? underWay(placed, nodeIds, random) : placed);
    }
  }
}

function scattered(shard: ShardRecord, nodeIds: readonly string[], random: Random): ShardRecord {
  const taken = new Set<string>();
  const copies = shard.copies.map((copy): ShardCopy => {
    const nodeId = pick(random, nodeIds);
    const { slot, role } = copy;
    // A replica cannot be there without its primary.
    const isMissing = role === "replica" && (taken.size === 0 || random.below(5) === 0);
    if (nodeIds.length === 0 || taken.has(nodeId) || isMissing) return copy;
    taken.add(nodeId);
    const allocationId = `s${String(shard.number)}-${String(slot)}-${nodeId}`;
    return { slot, role, nodeId, allocationId, state: "STARTED" };
  });
  const inSync = copies.filter(({ state }) => state === "STARTED").map((copy) => copy.allocationId);
  return { ...shard, copies, everStarted: inSync.length > 0, inSync };
}

/** Makes one copy of the shard relocate, or initialize on its first node. */
function underWay(shard: ShardRecord, nodeIds: readonly string[], random: Random): ShardRecord {
  const at = random.below(shard.copies.length);
  const copy = shard.copies[at];
  if (copy?.state !== "STARTED") return shard;
  const { nodeId, role } = copy;
  const since = { sinceMs: 0, failedAttempts: 0, source: "peer" } as const;
  const free = nodeIds.filter((one) => shard.copies.every((other) => other.nodeId !== one));
  if (role === "replica" && random.below(2) === 0) {
    const { slot, allocationId } = copy;
    const base = { slot, role, allocationId, nodeId, relocatesSlot: -1 };
    const begun: ShardCopy = { ...base, ...since, state: "INITIALIZING" };
    const inSync = shard.inSync.filter((id) => id !== allocationId);
    return { ...shard, copies: shard.copies.with(at, begun), inSync };
  }
  if (free.length === 0) return shard;
  const slot = shard.copies.length;
  const left: ShardCopy = { ...copy, state: "RELOCATING", targetSlot: slot };
  const allocationId = `t${String(shard.number)}-${String(slot)}`;
  const base = { slot, role: "replica", allocationId, nodeId: pick(random, free) } as const;
  const target: ShardCopy = { ...base, ...since, relocatesSlot: copy.slot, state: "INITIALIZING" };
  return { ...shard, copies: [...shard.copies.with(at, left), target] };
}

function spreadDisks(cluster: PlannedCluster, random: Random): void {
  for (const nodeId of cluster.nodes.keys()) {
    if (random.below(4) === 0) continue;
    const totalBytes = 200_000;
    cluster.disks.set(nodeId, { totalBytes, usedBytes: random.below(totalBytes) });
  }
}

function pick<T>(random: Random, from: readonly T[]): T {
  return assertDefined(from[random.below(Math.max(1, from.length))], "there is something to pick");
}
