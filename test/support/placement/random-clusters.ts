/**
 * Seeded random clusters for property tests of the planner, which computes shard moves. Uniform
 * clusters let a test predict the number of moves. Mixed clusters use all placement rules.
 */
import type { Random } from "../../../src/common/base/random.js";
import type { ShardCopy, ShardRecord } from "../../../src/common/model/model.js";
import type {
  DesiredMove,
  PlanResult,
} from "../../../src/master/placement/balancer/planner-port.js";
import { Planner } from "../../../src/master/placement/balancer/planner.js";
import { pick } from "../../sim/seeded.js";
import { PlannedCluster, type IndexTraits, type NodeTraits } from "./planned-cluster.js";

const workUnitsPerStep = 1_000;
const roundsMax = 200;

export function plannerOf(cluster: PlannedCluster): Planner {
  const planner = new Planner();
  planner.feed(cluster.allFeedItems());
  return planner;
}

/** Runs the planner, which works in short steps, until its plan is complete. */
export function planToEnd(planner: Planner, nowMs = 0): PlanResult {
  planner.begin({ nowMs });
  while (planner.step(workUnitsPerStep) === "more");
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

/** Plans and carries out moves until none is left. Returns the relocations among them. */
export function settle(cluster: PlannedCluster, planner: Planner): DesiredMove[] {
  const relocations: DesiredMove[] = [];
  for (let round = 0; round < roundsMax; round += 1) {
    const { moves } = planToEnd(planner, cluster.nowMs);
    if (moves.length === 0) return relocations;
    relocations.push(...moves.filter(({ kind }) => kind === "relocate"));
    carryOut(cluster, planner, moves);
  }
  throw new Error(`the planner still has moves after ${String(roundsMax)} rounds`);
}

/** Returns a cluster of identical nodes and unassigned shards, with only the default rules. */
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

type EngineKinds = readonly (string | undefined)[];

/**
 * A cluster that uses all placement rules. Some copies are unassigned, and some violate the rules.
 * Nodes and indices get the storage `engines` round-robin. An undefined entry means no engine.
 */
export function mixedCluster(random: Random, engines: EngineKinds = [undefined]): PlannedCluster {
  const cluster = new PlannedCluster();
  const withZones = random.below(3) > 0;
  const withTiers = random.below(3) === 0;
  const withDisks = random.below(2) === 0;
  cluster.addNodes(3 * engines.length + random.below(10), (i) => ({
    ...nodeTraits(random, i, { withTiers }),
    engineKind: engines[i % engines.length],
  }));
  cluster.settings = clusterSettings(random, withZones);
  const indicesCount = 1 + random.below(8);
  for (let i = 0; i < indicesCount; i += 1) {
    const name = `i${String(i)}`;
    const shards = 1 + random.below(10);
    const engineKind = engines[i % engines.length];
    cluster.addIndex(name, shards, { ...indexTraits(random, { withTiers }), engineKind });
    if (!withDisks) continue;
    for (let shard = 0; shard < shards; shard += 1) {
      cluster.setSize(name, shard, random.below(20) * 1_000);
    }
  }
  placeRandomly(cluster, random, { mustFixEngine: engines.length > 1 });
  const nodeIds = [...cluster.nodes.keys()];
  if (withDisks) addRandomDisks(cluster, random);
  for (const nodeId of nodeIds) {
    if (random.below(8) === 0) {
      const noRequests = { searchPerSec: 0, indexingPerSec: 0 };
      cluster.cpuLoad.set(nodeId, { cpuPercent: random.below(100), ...noRequests });
    }
    if (random.below(12) === 0) cluster.unreportedNodes.add(nodeId);
    const intent = pick(random, ["drain", "exclude", "restart", "replace"] as const);
    if (random.below(8) === 0) cluster.setIntent(intent, nodeId, pick(random, nodeIds));
  }
  if (random.below(3) === 0) cluster.loseNode(pick(random, nodeIds));
  if (random.below(4) === 0) cluster.rejectingNodes.add(pick(random, nodeIds));
  if (random.below(4) === 0) {
    // A node still has files of a deleted index with the same name as the first index.
    const node = pick(random, [...cluster.nodes.values()]);
    const dangling = [{ indexName: "i0", indexUuid: "deleted", shard: 0 }];
    cluster.nodes.set(node.nodeId, { ...node, dangling });
  }
  return cluster;
}

function nodeTraits(random: Random, i: number, { withTiers }: { withTiers: boolean }): NodeTraits {
  const zoneLabel = random.below(12) === 0 ? {} : { zone: `z${String(i % 3)}` };
  return {
    labels: { ...zoneLabel, rack: `r${String(random.below(4))}` },
    tier: withTiers && random.below(3) === 0 ? "cold" : "hot",
    maxShards: random.below(6) === 0 ? 1 + random.below(20) : 0, // 0 means no limit.
    version: random.below(8) === 0 ? "1.1.0" : "1.0.0",
    host: `host${String(random.below(3) === 0 ? 0 : i)}`,
    status: random.below(12) === 0 ? "offline" : "healthy",
    capabilities: random.below(10) === 0 ? [] : ["fencing", "peer_recovery"],
  };
}

function clusterSettings(random: Random, withZones: boolean): Readonly<Record<string, string>> {
  const oneIn = (count: number): boolean => random.below(count) === 0;
  const routing = "cluster.routing";
  return {
    ...(withZones && { [`${routing}.allocation.awareness.attributes`]: "zone" }),
    ...(withZones &&
      oneIn(3) && { [`${routing}.allocation.awareness.force.zone.values`]: "z0,z1,z2,z3" }),
    ...(oneIn(6) && { [`${routing}.allocation.same_shard.host`]: "true" }),
    ...(oneIn(6) && { [`${routing}.allocation.total_shards_per_node`]: "12" }),
    ...(oneIn(6) && { [`${routing}.allocation.exclude.rack`]: "r0" }),
    ...(oneIn(8) && { [`${routing}.allocation.allow_rebalance`]: "indices_primaries_active" }),
    ...(oneIn(8) && { [`${routing}.allocation.enable`]: "new_primaries" }),
    ...(oneIn(8) && { [`${routing}.rebalance.enable`]: "replicas" }),
  };
}

function indexTraits(random: Random, { withTiers }: { withTiers: boolean }): IndexTraits {
  const oneIn = (count: number): boolean => random.below(count) === 0;
  const routing = "index.routing";
  const custom = {
    ...(oneIn(6) && { [`${routing}.allocation.include.rack`]: "r1,r2,r3" }),
    ...(oneIn(8) && { [`${routing}.allocation.require._tier`]: "hot" }),
    ...(oneIn(6) && { [`${routing}.allocation.total_shards_per_node`]: "2" }),
    ...(oneIn(8) && { [`${routing}.rebalance.enable`]: "none" }),
    ...(oneIn(10) && { [`${routing}.allocation.enable`]: "none" }),
  };
  const tier = withTiers ? pick(random, ["hot", "cold", "cold,hot", ""]) : ""; // "" is any tier.
  return { replicas: random.below(4), tier, custom, delayedTimeoutMs: 60_000 };
}

/**
 * Assigns most copies to nodes regardless of the rules, but never two of a shard to one node.
 * The storage engine of an index is fixed only after a copy is assigned. So with `mustFixEngine`,
 * this function always assigns shard 0, or removes the index if no healthy node has its engine.
 */
function placeRandomly(
  cluster: PlannedCluster,
  random: Random,
  { mustFixEngine }: { mustFixEngine: boolean },
): void {
  const healthy = [...cluster.nodes.values()].filter(({ status }) => status === "healthy");
  const leavesAllUnassigned = random.below(4) === 0;
  for (const index of cluster.indices.values()) {
    const nodeIds = healthy
      .filter(({ engineKind }) => engineKind === index.engineKind)
      .map(({ nodeId }) => nodeId);
    if (mustFixEngine && nodeIds.length === 0) {
      cluster.indices.delete(index.name);
      continue;
    }
    for (const shard of index.shards) {
      const mustAssign = mustFixEngine && shard.number === 0;
      if (!mustAssign && (leavesAllUnassigned || random.below(10) === 0)) continue;
      const placed = withRandomNodes(shard, nodeIds, random);
      const isRecovering = random.below(8) === 0;
      cluster.putShard(index.name, isRecovering ? withRecovery(placed, nodeIds, random) : placed);
    }
  }
}

function withRandomNodes(
  shard: ShardRecord,
  nodeIds: readonly string[],
  random: Random,
): ShardRecord {
  const taken = new Set<string>();
  const copies = shard.copies.map((copy): ShardCopy => {
    const nodeId = pick(random, nodeIds);
    const { slot, role } = copy;
    // A replica stays unassigned if its primary does, and otherwise with a probability of 1/5.
    const staysUnassigned = role === "replica" && (taken.size === 0 || random.below(5) === 0);
    if (nodeIds.length === 0 || taken.has(nodeId) || staysUnassigned) return copy;
    taken.add(nodeId);
    const allocationId = `s${String(shard.number)}-${String(slot)}-${nodeId}`;
    return { slot, role, nodeId, allocationId, state: "STARTED" };
  });
  const inSync = copies.filter(({ state }) => state === "STARTED").map((copy) => copy.allocationId);
  return { ...shard, copies, everStarted: inSync.length > 0, inSync };
}

/** Makes a random copy relocate, if it is started. A replica may initialize again instead. */
function withRecovery(shard: ShardRecord, nodeIds: readonly string[], random: Random): ShardRecord {
  const position = random.below(shard.copies.length);
  const copy = shard.copies[position];
  if (copy?.state !== "STARTED") return shard;
  const { nodeId, role } = copy;
  const recovery = { sinceMs: 0, failedAttempts: 0, source: "peer" } as const;
  const freeNodeIds = nodeIds.filter((id) => shard.copies.every((other) => other.nodeId !== id));
  if (role === "replica" && random.below(2) === 0) {
    const { slot, allocationId } = copy;
    const base = { slot, role, allocationId, nodeId, relocatesSlot: -1 }; // -1: not a relocation.
    const initializing: ShardCopy = { ...base, ...recovery, state: "INITIALIZING" };
    const inSync = shard.inSync.filter((id) => id !== allocationId);
    return { ...shard, copies: shard.copies.with(position, initializing), inSync };
  }
  if (freeNodeIds.length === 0) return shard;
  const slot = shard.copies.length; // The target of the relocation is an additional copy.
  const relocating: ShardCopy = { ...copy, state: "RELOCATING", targetSlot: slot };
  const allocationId = `t${String(shard.number)}-${String(slot)}`;
  const base = { slot, role: "replica", allocationId, nodeId: pick(random, freeNodeIds) } as const;
  const relocatesSlot = copy.slot;
  const target: ShardCopy = { ...base, ...recovery, relocatesSlot, state: "INITIALIZING" };
  return { ...shard, copies: [...shard.copies.with(position, relocating), target] };
}

function addRandomDisks(cluster: PlannedCluster, random: Random): void {
  for (const nodeId of cluster.nodes.keys()) {
    if (random.below(4) === 0) continue;
    const totalBytes = 200_000;
    cluster.disks.set(nodeId, { totalBytes, usedBytes: random.below(totalBytes) });
  }
}
