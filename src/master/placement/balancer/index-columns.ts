/** The planner's data about one index (see cells.ts), and checks of where a shard's copies are. */
import { assert } from "../../../common/base/assert.js";
import type { IndexSettings, MoveRecord } from "../../../common/model/model.js";
import { limits } from "../limits.js";
import type { ShardWorkload } from "../view/leader-stats.js";
import {
  cellBits,
  cellStates,
  cellWidth,
  type Extra,
  flagsAt,
  currentNodeAt,
  int,
  num,
  type PackedIndex,
  type PackedShard,
  stateOf,
  plannedNodeAt,
} from "./cells.js";

type RecentMove = Pick<MoveRecord, "shard" | "toNode" | "atMs">;

export class IndexColumns {
  readonly name: string;
  readonly uuid: string;
  readonly createdAtMs: number;
  readonly engineKind: string | undefined;
  readonly formats: PackedIndex["formats"];
  readonly nameHash: number;
  readonly settings: IndexSettings;
  readonly shardsCount: number;
  #width: number;
  cells: Int32Array;
  #sizes: Float64Array | undefined;
  /**
   * Two values per shard: the workload (search and write time) of a replica, then that of the
   * primary.
   */
  #workloads: Float64Array | undefined;
  #moves: Map<number, readonly RecentMove[]> | undefined;
  /** By shard: nodes that a copy is leaving, or on which the creation of a copy has failed. */
  readonly #extras = new Map<number, readonly Extra[]>();
  /**
   * Monotonic time at which each copy began to wait for its lost node, by the {@link pairKey} of
   * its shard and its slot (the number of the copy within the shard).
   */
  readonly #waitingSinceMs = new Map<number, number>();
  /** Contains `pairKey(shard, node)` if the node has rejected the shard. */
  readonly #refusals = new Set<number>();
  unassignedCount = 0;
  readonly #hasUnassigned: Uint8Array;
  /** Copies per node in the current plan, or undefined until they are counted. */
  spread: Spread | undefined;
  /**
   * True if the next plan must check this index, for example because the index or a placement rule
   * has changed.
   */
  needsCheck = true;
  /** True if the last check of this index has left its balancing to a later plan. */
  awaitsBalancing = false;
  /** True if a node without capacity has rejected a move for balance (see shortages.ts). */
  awaitsCapacity = false;
  /**
   * Highest gain from `crowding` among the moves whose total gain was too low in the last complete
   * search. Infinite if unknown.
   */
  spreadGainMax: number = Infinity;
  /** Highest number of copies, and of primaries, of this index on any node. Infinite if unknown. */
  mostHere: number = Infinity;
  mostPrimariesHere: number = Infinity;
  /** True if copies had to leave their nodes in the last plan. */
  hasLeavers = false;

  constructor(packed: PackedIndex) {
    const { name, uuid, settings, shardsCount, width, cells, extras } = packed;
    assert(cells.length === shardsCount * width * cellWidth, "each shard has its cells");
    this.name = name;
    this.uuid = uuid;
    this.createdAtMs = packed.createdAtMs;
    this.engineKind = packed.engineKind;
    this.formats = packed.formats;
    let hash = 0;
    for (let i = 0; i < name.length; i += 1) hash = (Math.imul(hash, 31) + name.charCodeAt(i)) | 0;
    this.nameHash = hash;
    this.settings = settings;
    this.shardsCount = shardsCount;
    this.#hasUnassigned = new Uint8Array(shardsCount);
    this.#width = width;
    this.cells = cells;
    for (const extra of extras) {
      this.#extras.set(extra.shard, [...(this.#extras.get(extra.shard) ?? []), extra]);
    }
  }

  /** Returns the position of the shard's first cell in `cells`. */
  begin(shard: number): number {
    return shard * this.#width * cellWidth;
  }

  /** Number of integers per shard in `cells`. */
  get stride(): number {
    return this.#width * cellWidth;
  }

  shardOf(at: number): number {
    return Math.floor(at / this.stride);
  }

  extrasOf(shard: number): readonly Extra[] {
    return this.#extras.size === 0 ? none : (this.#extras.get(shard) ?? none);
  }

  *leavingExtras(): Generator<Extra, undefined> {
    for (const extras of this.#extras.values()) {
      for (const extra of extras) if (extra.kind !== "failed") yield extra;
    }
  }

  /** Returns the bytes of one copy, or 0 if they are unknown. */
  bytesOf(shard: number): number {
    return this.#sizes === undefined ? 0 : num(this.#sizes, shard);
  }

  setBytes(shard: number, bytes: number): void {
    assert(shard >= 0 && shard < this.shardsCount, "the index has this shard");
    this.#sizes ??= new Float64Array(this.shardsCount);
    this.#sizes[shard] = bytes;
  }

  get hasWorkloads(): boolean {
    return this.#workloads !== undefined;
  }

  workloadOf(shard: number, flags: number): number {
    if (this.#workloads === undefined) return 0;
    return num(this.#workloads, 2 * shard + ((flags & cellBits.primary) === 0 ? 0 : 1));
  }

  setWorkload(shard: number, workload: ShardWorkload | undefined): void {
    this.#workloads ??= new Float64Array(2 * this.shardsCount);
    this.#workloads.set([workload?.replica ?? 0, workload?.primary ?? 0], 2 * shard);
  }

  /**
   * Returns the wall-clock time at which the last move of a copy of the shard ended, or -Infinity
   * if none is recorded. If `toNode` is given, moves to other nodes are ignored.
   */
  movedAtMs(shard: number, toNode?: string): number {
    let lastMs = -Infinity;
    for (const move of this.#moves?.get(shard) ?? []) {
      if (move.toNode === (toNode ?? move.toNode)) lastMs = Math.max(lastMs, move.atMs);
    }
    return lastMs;
  }

  noteMove(move: RecentMove): void {
    this.#moves ??= new Map();
    const sinceMs = move.atMs - limits.movedShardRestMs;
    const recent = this.#moves.get(move.shard)?.filter(({ atMs }) => atMs > sinceMs) ?? [];
    this.#moves.set(move.shard, [...recent, move]);
  }

  forgetMovesBefore(sinceMs: number): void {
    for (const shard of this.#moves?.keys() ?? []) {
      if (this.movedAtMs(shard) < sinceMs) this.#moves?.delete(shard);
    }
  }

  inherit(older: IndexColumns): void {
    if (older.uuid !== this.uuid) return;
    this.#sizes = older.#sizes;
    this.#workloads = older.#workloads;
    this.#moves = older.#moves;
    for (const [key, sinceMs] of older.#waitingSinceMs) this.#waitingSinceMs.set(key, sinceMs);
    for (const key of older.#refusals) this.#refusals.add(key);
  }

  replaceShard({ shard, cells, extras }: PackedShard): void {
    assert(shard >= 0 && shard < this.shardsCount, "the index has this shard");
    this.mostHere = Infinity;
    this.mostPrimariesHere = Infinity;
    if (cells.length > this.stride) this.#widen(cells.length / cellWidth);
    const at = this.begin(shard);
    this.cells.fill(0, at, at + this.stride);
    this.cells.set(cells, at);
    if (extras.length === 0) this.#extras.delete(shard);
    else this.#extras.set(shard, extras);
  }

  nextUnassigned(shard: number): number {
    return this.#hasUnassigned.indexOf(1, shard);
  }

  setUnassigned(shard: number, isUnassigned: boolean): void {
    this.#hasUnassigned[shard] = isUnassigned ? 1 : 0;
  }

  resetPlanned(at: number): void {
    const { cells } = this;
    const current = int(cells, at + currentNodeAt);
    const planned = int(cells, at + plannedNodeAt);
    if (planned === current) return;
    // These maxima may describe the discarded plan.
    this.mostHere = this.mostPrimariesHere = Infinity;
    cells[at + plannedNodeAt] = current;
    const isPrimary = (int(cells, at + flagsAt) & cellBits.primary) !== 0;
    if (planned >= 0) this.spread?.add(planned, -1, isPrimary);
    if (current >= 0) this.spread?.add(current, 1, isPrimary);
  }

  waitingSinceMs(shard: number, slot: number): number | undefined {
    return this.#waitingSinceMs.get(pairKey(shard, slot));
  }

  setWaiting(shard: number, slot: number, sinceMs: number | undefined): void {
    if (sinceMs === undefined) this.#waitingSinceMs.delete(pairKey(shard, slot));
    else this.#waitingSinceMs.set(pairKey(shard, slot), sinceMs);
  }

  setRefused(shard: number, node: number, isRefused: boolean): void {
    if (isRefused) this.#refusals.add(pairKey(shard, node));
    else this.#refusals.delete(pairKey(shard, node));
  }

  isRefused(shard: number, node: number): boolean {
    return this.#refusals.size > 0 && this.#refusals.has(pairKey(shard, node));
  }

  #widen(width: number): void {
    const cells = new Int32Array(this.shardsCount * width * cellWidth);
    for (let shard = 0; shard < this.shardsCount; shard += 1) {
      const from = this.begin(shard);
      cells.set(this.cells.subarray(from, from + this.stride), shard * width * cellWidth);
    }
    this.cells = cells;
    this.#width = width;
  }
}

function pairKey(shard: number, part: number): number {
  return shard * 2 ** 32 + part;
}

const none: readonly Extra[] = [];

class NodeCounts {
  readonly of: Int32Array;
  /** Element n is the number of nodes whose count is n. Element 0 has no meaning. */
  readonly #nodesWith: number[] = [0];
  most = 0;

  constructor(nodesCount: number) {
    this.of = new Int32Array(nodesCount);
  }

  add(node: number, sign: 1 | -1): void {
    const before = int(this.of, node);
    const after = before + sign;
    this.of[node] = after;
    const nodesWith = this.#nodesWith;
    nodesWith[before] = (nodesWith[before] ?? 0) - 1;
    nodesWith[after] = (nodesWith[after] ?? 0) + 1;
    if (after > this.most) this.most = after;
    else if (before === this.most && nodesWith[before] === 0) this.most = after;
  }

  /** Resets all counts, given `nodes` that include every node whose count is not 0. */
  clear(nodes: Iterable<number>): void {
    for (const node of nodes) this.of[node] = 0;
    this.#nodesWith.length = 1;
    this.most = 0;
  }
}

/**
 * Copies and primaries of an index per node. A large index keeps its counts between plans, so that
 * they are only updated. Small indices share one object, which is filled again for each index that
 * the planner checks.
 */
export class Spread {
  readonly copies: NodeCounts;
  readonly primaries: NodeCounts;

  constructor(nodesCount: number) {
    this.copies = new NodeCounts(nodesCount);
    this.primaries = new NodeCounts(nodesCount);
  }

  get nodesCount(): number {
    return this.copies.of.length;
  }

  add(node: number, sign: 1 | -1, isPrimary: boolean): void {
    this.copies.add(node, sign);
    if (isPrimary) this.primaries.add(node, sign);
  }

  count(cells: Int32Array): void {
    for (let at = 0; at < cells.length; at += cellWidth) {
      const planned = int(cells, at + plannedNodeAt);
      const flags = int(cells, at + flagsAt);
      if (planned < 0 || stateOf(flags) === cellStates.none) continue;
      this.add(planned, 1, (flags & cellBits.primary) !== 0);
    }
  }

  clear(cells: Int32Array): void {
    const nodes = new Set<number>();
    for (let at = 0; at < cells.length; at += cellWidth) {
      for (const node of [int(cells, at + plannedNodeAt), int(cells, at + currentNodeAt)]) {
        if (node >= 0) nodes.add(node);
      }
    }
    this.copies.clear(nodes);
    this.primaries.clear(nodes);
  }
}

export interface CellRef {
  readonly index: IndexColumns;
  readonly at: number;
}

/**
 * Returns true if no copy of the shard is on the node, or will be. The steps of a plan run in any
 * order, so this function, `isFreeOf` and `countOthersWithLabel` count both the current and the
 * planned node of a copy.
 */
export function isFree({ index, at }: CellRef, node: number): boolean {
  const { cells, stride } = index;
  const shard = index.shardOf(at);
  const begin = index.begin(shard);
  for (let other = begin; other < begin + stride; other += cellWidth) {
    const state = stateOf(int(cells, other + flagsAt));
    if (state === cellStates.none) continue;
    if (int(cells, other + plannedNodeAt) === node) return false;
    // An unassigned copy may return to its node.
    const comesBack = other === at && state === cellStates.unassigned;
    if (int(cells, other + currentNodeAt) === node && !comesBack) return false;
  }
  return !index.extrasOf(shard).some((extra) => extra.kind !== "failed" && extra.node === node);
}

/**
 * Returns true if no other copy of the shard is, or will be, on a node whose entry in `valueOf`
 * (its host or label value, by node number) is `value`.
 */
export function isFreeOf(cell: CellRef, valueOf: Int32Array, value: number): boolean {
  const extras = cell.index.extrasOf(cell.index.shardOf(cell.at));
  if (extras.some((extra) => extra.kind !== "failed" && int(valueOf, extra.node) === value)) {
    return false;
  }
  const { cells } = cell.index;
  return (
    countOthers(cell, (other) => {
      const current = int(cells, other + currentNodeAt);
      const planned = int(cells, other + plannedNodeAt);
      const isOnCurrentNode = current >= 0 && int(valueOf, current) === value;
      return isOnCurrentNode || (planned >= 0 && int(valueOf, planned) === value);
    }) === 0
  );
}

export function countOthersWithLabel(cell: CellRef, valueOf: Int32Array, value: number): number {
  const { cells } = cell.index;
  return countOthers(cell, (other) => {
    const isAssigned = stateOf(int(cells, other + flagsAt)) !== cellStates.unassigned;
    const current = int(cells, other + currentNodeAt);
    if (isAssigned && current >= 0 && int(valueOf, current) === value) return true;
    const planned = int(cells, other + plannedNodeAt);
    return planned >= 0 && int(valueOf, planned) === value;
  });
}

/**
 * Returns the node that sends data to new copies: the node that has the primary's data now, else
 * the primary's planned node, else -1.
 */
export function sourceOf(index: IndexColumns, shard: number): number {
  for (const extra of index.extrasOf(shard)) {
    if (extra.kind === "leaving_primary") return extra.node;
  }
  const { cells, stride } = index;
  const begin = index.begin(shard);
  for (let at = begin; at < begin + stride; at += cellWidth) {
    const flags = int(cells, at + flagsAt);
    if (stateOf(flags) === cellStates.none || (flags & cellBits.primary) === 0) continue;
    const current = int(cells, at + currentNodeAt);
    return current >= 0 ? current : int(cells, at + plannedNodeAt);
  }
  return -1;
}

/**
 * True for any unassigned primary, because the planner places only new primaries and never the lost
 * primary of a shard that has started.
 */
export function isNewPrimary(flags: number): boolean {
  return stateOf(flags) === cellStates.unassigned && (flags & cellBits.primary) !== 0;
}

function countOthers({ index, at }: CellRef, matches: (other: number) => boolean): number {
  const begin = index.begin(index.shardOf(at));
  let count = 0;
  for (let other = begin; other < begin + index.stride; other += cellWidth) {
    if (other === at || stateOf(int(index.cells, other + flagsAt)) === cellStates.none) continue;
    if (matches(other)) count += 1;
  }
  return count;
}
