/**
 * Health and totals of shards, indices and the cluster. Totals, which include a lookup from aliases
 * to indices, are cached for each state object. {@link carryTotals} derives them from the previous
 * state, so that a log entry needs no scan of all shards.
 */
import { assertDefined } from "../../common/base/assert.js";
import { ownValue } from "../../common/base/own-value.js";
import { PersistentMap } from "../../common/base/persistent-map.js";
import { type Bookkeeping, type Change, isBookkeeping } from "./changes.js";
import {
  intentKey,
  isActive,
  isRelocationTarget,
  primaryOf,
  type ClusterState,
  type IndexRecord,
  type NodeRecord,
  type ShardCopy,
  type ShardRecord,
  type UnassignedCopy,
} from "../../common/model/model.js";

/**
 * Green: all copies except relocation targets are active. Yellow: some copies are not active, but
 * each primary is active or belongs to a new shard. Red: a primary is lost, has failed, or is not
 * allowed on any node.
 */
export type HealthStatus = "GREEN" | "YELLOW" | "RED";

export interface ShardTotals {
  readonly status: HealthStatus;
  readonly redShards: number;
  readonly activePrimaryShards: number;
  /** Includes relocating copies. */
  readonly activeShards: number;
  readonly relocatingShards: number;
  /** Includes relocation targets. */
  readonly initializingShards: number;
  readonly unassignedShards: number;
  /**
   * Replicas that are unassigned because their node left, whether or not their delay has ended.
   * {@link isDelayed} is true for the replicas that still wait for the node to return.
   */
  readonly awaitedShards: number;
  /** Includes relocation targets. */
  readonly totalShards: number;
}

export interface ClusterHealth extends ShardTotals {
  /** Registered nodes that are not offline. */
  readonly numberOfNodes: number;
  /** Registered data nodes that are not offline. */
  readonly numberOfDataNodes: number;
}

interface Totals extends Omit<ShardTotals, "status" | "totalShards"> {
  readonly yellowShards: number;
}

interface ClusterTotals {
  readonly shards: Totals;
  readonly numberOfNodes: number;
  readonly numberOfDataNodes: number;
  /** Sorted index names by alias. */
  readonly aliases: PersistentMap<readonly string[]>;
}

const zeroTotals: Totals = {
  redShards: 0,
  yellowShards: 0,
  activePrimaryShards: 0,
  activeShards: 0,
  relocatingShards: 0,
  initializingShards: 0,
  unassignedShards: 0,
  awaitedShards: 0,
};

const totalsOfState = new WeakMap<ClusterState, ClusterTotals>();
const totalsOfIndex = new WeakMap<IndexRecord, Totals>();
/** For an index with fewer shards, counting again is cheaper than an entry in the cache. */
const cachedShardsMin = 4;

export function shardHealth(shard: ShardRecord): HealthStatus {
  const primary = primaryOf(shard);
  if (primary === undefined) return "RED";
  if (isActive(primary)) {
    return shard.copies.every((copy) => isActive(copy) || isRelocationTarget(copy))
      ? "GREEN"
      : "YELLOW";
  }
  const hasNoAllowedNode = primary.state === "UNASSIGNED" && primary.noPlace !== undefined;
  return shard.everStarted || primary.failedAttempts > 0 || hasNoAllowedNode ? "RED" : "YELLOW";
}

/**
 * True if a copy still waits for its lost node: during the `delayed_timeout` of its index, or while
 * an operator has announced a restart of the node (the intent `restart`). `nowMs` is wall clock
 * time. A new leader restarts the delay, so the copy may wait a little longer.
 */
export function isDelayed(
  state: ClusterState,
  { settings }: IndexRecord,
  copy: ShardCopy,
  nowMs: number,
): boolean {
  if (!isAwaited(copy) || state.nodes.get(copy.nodeId)?.status === "healthy") return false;
  if (state.intents.has(intentKey("restart", copy.nodeId))) return true;
  return nowMs < copy.sinceMs + settings.delayedTimeoutMs;
}

function isAwaited(copy: ShardCopy): copy is UnassignedCopy {
  return copy.state === "UNASSIGNED" && copy.role === "replica" && copy.reason === "node_left";
}

export function indexHealth(index: IndexRecord): ShardTotals {
  return publicTotals(indexTotals(index));
}

export function clusterHealth(state: ClusterState): ClusterHealth {
  const { shards, numberOfNodes, numberOfDataNodes } = clusterTotals(state);
  return { ...publicTotals(shards), numberOfNodes, numberOfDataNodes };
}

export function indexNamesOfAlias(state: ClusterState, alias: string): readonly string[] {
  return clusterTotals(state).aliases.get(alias) ?? [];
}

export function aliasNames(state: ClusterState): Iterable<string> {
  return clusterTotals(state).aliases.keys();
}

/**
 * Computes the totals of `after` from those of `before`. The state machine calls it for each new
 * state.
 */
export function carryTotals(
  before: ClusterState,
  after: ClusterState,
  changes: readonly Change[],
): void {
  const known = clusterTotals(before);
  const totals = { ...known, shards: { ...known.shards } };
  const edits: AliasEdits = new Map();
  for (const change of changes) {
    if (!isBookkeeping(change)) addChange(totals, edits, change);
  }
  totals.aliases = withEdits(totals.aliases, edits);
  totalsOfState.set(after, totals);
}

function addChange(
  totals: Mutable<ClusterTotals>,
  edits: AliasEdits,
  change: Exclude<Change, Bookkeeping>,
): void {
  switch (change.kind) {
    case "shard":
      addShard(totals.shards, change.before, -1);
      addShard(totals.shards, change.after, 1);
      return;
    case "node":
      addNode(totals, change.before, -1);
      addNode(totals, change.after, 1);
      return;
    case "index":
      noteAliases(edits, change.before, change.after);
      // Each changed shard of a remaining index has a separate change in the list.
      if (change.before === undefined) addIndex(totals, change.after, 1);
      if (change.after === undefined) addIndex(totals, change.before, -1);
      return;
    case "absence":
    case "settings":
    case "tombstone":
    case "intent":
      return;
  }
}

type Sign = 1 | -1;
type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

function addNode(totals: Mutable<ClusterTotals>, node: NodeRecord | undefined, sign: Sign): void {
  if (node === undefined || node.status === "offline") return;
  totals.numberOfNodes += sign;
  if (node.nodeType === "data") totals.numberOfDataNodes += sign;
}

function addIndex(
  totals: Mutable<ClusterTotals>,
  index: IndexRecord | undefined,
  sign: Sign,
): void {
  if (index !== undefined) totals.shards = sum(totals.shards, indexTotals(index), sign);
}

/**
 * By alias and index name: true if the index gets the alias, false if it loses it. Edits are
 * collected, so that the list of an alias is sorted once even if thousands of its indices change.
 */
type AliasEdits = Map<string, Map<string, boolean>>;

function noteAliases(
  edits: AliasEdits,
  before: IndexRecord | undefined,
  after: IndexRecord | undefined,
): void {
  if (before?.aliases === after?.aliases) return;
  const note = (index: IndexRecord | undefined, other: typeof index, isAdded: boolean): void => {
    if (index === undefined) return;
    for (const alias of Object.keys(index.aliases)) {
      if (other !== undefined && Object.hasOwn(other.aliases, alias)) continue;
      edits.set(alias, (edits.get(alias) ?? new Map<string, boolean>()).set(index.name, isAdded));
    }
  };
  note(before, after, false);
  note(after, before, true);
}

function withEdits(known: ClusterTotals["aliases"], edits: AliasEdits): ClusterTotals["aliases"] {
  let aliases = known;
  for (const [alias, edited] of edits) {
    const others = (aliases.get(alias) ?? []).filter((name) => !edited.has(name));
    const added = [...edited.keys()].filter((name) => edited.get(name) === true);
    const names = [...others, ...added].sort();
    aliases = names.length === 0 ? aliases.delete(alias) : aliases.set(alias, names);
  }
  return aliases;
}

function clusterTotals(state: ClusterState): ClusterTotals {
  const known = totalsOfState.get(state);
  if (known !== undefined) return known;
  const totals: Mutable<ClusterTotals> = {
    shards: zeroTotals,
    numberOfNodes: 0,
    numberOfDataNodes: 0,
    aliases: PersistentMap.empty(),
  };
  for (const node of state.nodes.values()) addNode(totals, node, 1);
  const edits: AliasEdits = new Map();
  for (const index of state.indices.values()) {
    addIndex(totals, index, 1);
    noteAliases(edits, undefined, index);
  }
  totals.aliases = withEdits(totals.aliases, edits);
  totalsOfState.set(state, totals);
  return totals;
}

function indexTotals(index: IndexRecord): Totals {
  const isCached = index.shards.length >= cachedShardsMin;
  const known = isCached ? totalsOfIndex.get(index) : undefined;
  if (known !== undefined) return known;
  const totals = { ...zeroTotals };
  for (const shard of index.shards) addShard(totals, shard, 1);
  if (isCached) totalsOfIndex.set(index, totals);
  return totals;
}

function addShard(totals: Mutable<Totals>, shard: ShardRecord | undefined, sign: Sign): void {
  if (shard === undefined) return;
  const status = shardHealth(shard);
  if (status === "RED") totals.redShards += sign;
  if (status === "YELLOW") totals.yellowShards += sign;
  for (const copy of shard.copies) {
    if (isActive(copy)) totals.activeShards += sign;
    if (isActive(copy) && copy.role === "primary") totals.activePrimaryShards += sign;
    if (copy.state === "RELOCATING") totals.relocatingShards += sign;
    if (copy.state === "INITIALIZING") totals.initializingShards += sign;
    if (copy.state === "UNASSIGNED") totals.unassignedShards += sign;
    if (isAwaited(copy)) totals.awaitedShards += sign;
  }
}

function sum(a: Totals, b: Totals, sign: Sign): Totals {
  return {
    redShards: a.redShards + sign * b.redShards,
    yellowShards: a.yellowShards + sign * b.yellowShards,
    activePrimaryShards: a.activePrimaryShards + sign * b.activePrimaryShards,
    activeShards: a.activeShards + sign * b.activeShards,
    relocatingShards: a.relocatingShards + sign * b.relocatingShards,
    initializingShards: a.initializingShards + sign * b.initializingShards,
    unassignedShards: a.unassignedShards + sign * b.unassignedShards,
    awaitedShards: a.awaitedShards + sign * b.awaitedShards,
  };
}

function publicTotals(totals: Totals): ShardTotals {
  const { redShards, yellowShards, activeShards, initializingShards, unassignedShards } = totals;
  return {
    status: redShards > 0 ? "RED" : yellowShards > 0 ? "YELLOW" : "GREEN",
    redShards,
    activePrimaryShards: totals.activePrimaryShards,
    activeShards,
    relocatingShards: totals.relocatingShards,
    initializingShards,
    unassignedShards,
    awaitedShards: totals.awaitedShards,
    totalShards: activeShards + initializingShards + unassignedShards,
  };
}

export function whyUnassigned({ noPlace, detail }: UnassignedCopy): string {
  return noPlace === true ? "allocation rules exclude all data nodes; see shard explain" : detail;
}

/** Returns a query as JSON, or an empty text if the alias shows the whole index. */
export function aliasFilterOf(state: ClusterState, alias: string, indexName: string): string {
  const aliases = state.indices.get(indexName)?.aliases ?? {};
  return assertDefined(ownValue(aliases, alias), "the index has the alias");
}
