/**
 * The planner's copy of the cluster state and of the leader's statistics: indices with one cell of
 * four integers per shard copy (see cells.ts), and nodes with sums over their copies. Each change
 * updates only the sums that it affects.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { PersistentMap } from "../../../common/base/persistent-map.js";
import type { NodeIntent, NodeRecord, Tombstone } from "../../../common/model/model.js";
import { separatesIndices } from "../rules/node-state.js";
import {
  cellBits,
  cellStates,
  cellWidth,
  flagsAt,
  currentNodeAt,
  int,
  type PackedIndex,
  type PackedItem,
  type PackedShard,
  slotAt,
  stateOf,
} from "./cells.js";
import { IndexColumns } from "./index-columns.js";
import { limits } from "../limits.js";
import type { DiskStats, NodeCpuLoad } from "../view/leader-stats.js";

export class Model {
  readonly nodes: NodeColumns = new NodeColumns();
  readonly #indices = new Map<string, IndexColumns>();
  #sorted: readonly IndexColumns[] | undefined;
  readonly #tombstones = new Map<string, Tombstone>();
  readonly #tombstonesByName = new Map<string, readonly Tombstone[]>();
  /**
   * By index name: nodes that have a shard on disk that is neither in the cluster state nor marked
   * for deletion.
   */
  readonly #dangling = new Map<string, string[]>();
  settings: Readonly<Record<string, string>> = {};
  records: PersistentMap<NodeRecord> = PersistentMap.empty();
  intents: PersistentMap<NodeIntent> = PersistentMap.empty();
  version = 0;
  #nowMs = 0;
  #movesCount = 0;
  /**
   * Increases with each change of a node, its readiness, the settings, an intent (a request of an
   * operator, such as a drain) or a tombstone (a deleted index).
   */
  topologyEra = 0;
  /** Numbers of copies, and of primaries, that are neither started nor moving. */
  inactiveCount = 0;
  inactivePrimariesCount = 0;
  copiesCount = 0;
  bytes = 0;
  /** Upper bound of the size of any copy. */
  largestBytes = 0;

  get indices(): readonly IndexColumns[] {
    this.#sorted ??= [...this.#indices.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    return this.#sorted;
  }

  /** Returns the nodes on which files of a deleted index with this name block new copies. */
  *holdersOf(indexName: string): Generator<string, undefined> {
    for (const tombstone of this.#tombstonesByName.get(indexName) ?? []) {
      for (const nodeId of Object.keys(tombstone.holders)) {
        const node = this.records.get(nodeId);
        if (node === undefined || !separatesIndices(node)) yield nodeId;
      }
    }
  }

  danglingOn(indexName: string): readonly string[] {
    return this.#dangling.get(indexName) ?? none;
  }

  get hasTombstones(): boolean {
    return this.#tombstones.size > 0;
  }

  apply(item: PackedItem): void {
    switch (item.kind) {
      case "nodeNumbered":
        this.nodes.add(item.nodeId);
        return;
      case "version":
        this.version = item.version;
        this.#nowMs = item.nowMs;
        return;
      case "packedIndex":
        this.#applyIndex(item);
        return;
      case "packedShard":
        this.#applyShard(item);
        return;
      case "indexGone":
        this.#dropIndex(item.indexName);
        return;
      case "bytes":
        this.#applyBytes(item.indexName, item.shard, item.bytes);
        return;
      case "workload":
        this.#applyWorkload(item);
        return;
      case "moved":
        this.#applyMove(item);
        return;
      case "refusal": {
        const index = this.#indices.get(item.indexName);
        index?.setRefused(item.shard, this.nodes.numberOf(item.nodeId), item.isRefused);
        if (index !== undefined) index.needsCheck = true;
        return;
      }
      case "stats": {
        const entry = this.#entry(item.nodeId);
        entry.disk = item.disk;
        entry.cpuLoad = item.cpuLoad;
        return;
      }
      default:
        this.#applyTopology(item);
    }
  }

  #applyTopology(
    item: Extract<PackedItem, { kind: "settings" | "node" | "intent" | "tombstone" | "ready" }>,
  ): void {
    this.topologyEra += 1;
    switch (item.kind) {
      case "settings":
        this.settings = item.settings;
        return;
      case "node":
        this.#applyNode(item.nodeId, item.node);
        return;
      case "intent":
        if (item.intent === undefined) this.intents = this.intents.delete(item.key);
        else this.intents = this.intents.set(item.key, item.intent);
        return;
      case "tombstone":
        this.#applyTombstone(item.indexUuid, item.tombstone);
        return;
      case "ready":
        this.#entry(item.nodeId).ready = item.isReady;
        return;
    }
  }

  #applyTombstone(uuid: string, tombstone: Tombstone | undefined): void {
    const name = (tombstone ?? this.#tombstones.get(uuid))?.indexName ?? "";
    const others = this.#tombstonesByName.get(name)?.filter((one) => one.indexUuid !== uuid) ?? [];
    if (tombstone === undefined) this.#tombstones.delete(uuid);
    else this.#tombstones.set(uuid, tombstone);
    const all = tombstone === undefined ? others : [...others, tombstone];
    if (all.length === 0) this.#tombstonesByName.delete(name);
    else this.#tombstonesByName.set(name, all);
  }

  #entry(nodeId: string): NodeEntry {
    return this.nodes.entry(this.nodes.numberOf(nodeId));
  }

  #applyNode(nodeId: string, record: NodeRecord | undefined): void {
    const entry = this.#entry(nodeId);
    for (const name of danglingNames(entry.record)) {
      const rest = this.danglingOn(name).filter((holder) => holder !== nodeId);
      if (rest.length === 0) this.#dangling.delete(name);
      else this.#dangling.set(name, rest);
    }
    for (const name of danglingNames(record)) {
      this.#dangling.set(name, [...this.danglingOn(name), nodeId]);
    }
    entry.record = record;
    if (record === undefined) this.records = this.records.delete(nodeId);
    else this.records = this.records.set(nodeId, record);
  }

  #applyIndex(packed: PackedIndex): void {
    const older = this.#indices.get(packed.name);
    const index = new IndexColumns(packed);
    if (older !== undefined) {
      older.spread = undefined;
      this.#countIndex(older, -1);
      index.inherit(older);
    }
    this.#indices.set(packed.name, index);
    this.#sorted = undefined;
    this.#countIndex(index, 1);
    for (let shard = 0; shard < index.shardsCount; shard += 1) this.#updateWaitTimes(index, shard);
  }

  #dropIndex(name: string): void {
    const index = this.#indices.get(name);
    if (index === undefined) return;
    this.#countIndex(index, -1);
    this.#indices.delete(name);
    this.#sorted = undefined;
  }

  #applyShard(packed: PackedShard): void {
    const index = assertDefined(
      this.#indices.get(packed.indexName),
      "an index arrives before its shards",
    );
    this.#countShard(index, packed.shard, -1);
    index.replaceShard(packed);
    this.#countShard(index, packed.shard, 1);
    this.#updateWaitTimes(index, packed.shard);
    index.needsCheck = true;
  }

  #applyBytes(indexName: string, shard: number, bytes: number): void {
    const index = this.#indices.get(indexName);
    // A reported size may belong to a deleted index.
    if (index === undefined || shard >= index.shardsCount) return;
    // A smaller copy may fit on a disk that has rejected it.
    if (index.awaitsCapacity && bytes < index.bytesOf(shard)) index.awaitsBalancing = true;
    this.#countShard(index, shard, -1);
    index.setBytes(shard, bytes);
    this.largestBytes = Math.max(this.largestBytes, bytes);
    this.#countShard(index, shard, 1);
  }

  #applyMove(move: Extract<PackedItem, { kind: "moved" }>): void {
    const index = this.#indices.get(move.indexName);
    if (index?.uuid === move.indexUuid) index.noteMove(move);
    this.#movesCount += 1;
    if (this.#movesCount % limits.movesPerSweepCount !== 0) return;
    const sinceMs = move.atMs - limits.movedShardRestMs;
    for (const other of this.#indices.values()) other.forgetMovesBefore(sinceMs);
  }

  #applyWorkload({ indexName, shard, workload }: Extract<PackedItem, { kind: "workload" }>): void {
    const index = this.#indices.get(indexName);
    if (index === undefined || shard >= index.shardsCount) return;
    this.#countWorkloads(index, shard, -1);
    index.setWorkload(shard, workload);
    this.#countWorkloads(index, shard, 1);
  }

  #countWorkloads(index: IndexColumns, shard: number, sign: 1 | -1): void {
    if (!index.hasWorkloads) return;
    const { cells, stride } = index;
    const { workloads } = this.nodes;
    const begin = index.begin(shard);
    for (let at = begin; at < begin + stride; at += cellWidth) {
      const flags = int(cells, at + flagsAt);
      const home = int(cells, at + currentNodeAt);
      if (stateOf(flags) === cellStates.none || home < 0) continue;
      workloads[home] = (workloads[home] ?? 0) + sign * index.workloadOf(shard, flags);
    }
  }

  #countIndex(index: IndexColumns, sign: 1 | -1): void {
    for (let shard = 0; shard < index.shardsCount; shard += 1) this.#countShard(index, shard, sign);
  }

  /**
   * Adds (`sign` 1) or subtracts (-1) the shard's copies in all sums, each at its current node
   * (`home`).
   */
  #countShard(index: IndexColumns, shard: number, sign: 1 | -1): void {
    const { cells, stride } = index;
    const begin = index.begin(shard);
    const bytes = index.bytesOf(shard);
    const unassignedCount = index.unassignedCount;
    for (let at = begin; at < begin + stride; at += cellWidth) {
      const flags = int(cells, at + flagsAt);
      if (stateOf(flags) !== cellStates.none) {
        this.#countCell(index, { home: int(cells, at + currentNodeAt), flags, bytes }, sign);
      }
    }
    index.setUnassigned(shard, index.unassignedCount > unassignedCount);
    this.#countWorkloads(index, shard, sign);
    const { held, leavingBytes } = this.nodes;
    for (const extra of index.extrasOf(shard)) {
      if (extra.kind === "failed") continue;
      held[extra.node] = int(held, extra.node) + sign;
      leavingBytes[extra.node] = (leavingBytes[extra.node] ?? 0) + sign * bytes;
    }
  }

  #countCell(
    index: IndexColumns,
    cell: { readonly home: number; readonly flags: number; readonly bytes: number },
    sign: 1 | -1,
  ): void {
    const { home, flags } = cell;
    const state = stateOf(flags);
    this.copiesCount += sign;
    this.bytes += sign * cell.bytes;
    if (state !== cellStates.started && (flags & cellBits.moving) === 0) {
      this.inactiveCount += sign;
      if ((flags & cellBits.primary) !== 0) this.inactivePrimariesCount += sign;
    }
    if (state === cellStates.unassigned) index.unassignedCount += sign;
    if (home < 0) return;
    if (index.spread !== undefined) {
      // `spread`, the cached copies of this index per node, has no entry for a node that was added
      // later, so the cache is dropped and rebuilt when needed.
      if (home >= index.spread.nodesCount) index.spread = undefined;
      else index.spread.add(home, sign, (flags & cellBits.primary) !== 0);
    }
    const { copies, primaries, staying, held, bytes, arrivingBytes } = this.nodes;
    copies[home] = int(copies, home) + sign;
    if ((flags & cellBits.primary) !== 0) primaries[home] = int(primaries, home) + sign;
    bytes[home] = (bytes[home] ?? 0) + sign * cell.bytes;
    if (state !== cellStates.unassigned) {
      staying[home] = int(staying, home) + sign;
      held[home] = int(held, home) + sign;
    }
    if (state === cellStates.underWay) {
      arrivingBytes[home] = (arrivingBytes[home] ?? 0) + sign * cell.bytes;
    }
    assert(int(copies, home) >= 0, "only counted copies are subtracted");
  }

  #updateWaitTimes(index: IndexColumns, shard: number): void {
    const { cells, stride } = index;
    const begin = index.begin(shard);
    for (let at = begin; at < begin + stride; at += cellWidth) {
      const slot = int(cells, at + slotAt);
      const flags = int(cells, at + flagsAt);
      if (stateOf(flags) === cellStates.none) continue;
      if ((flags & cellBits.returning) === 0) index.setWaiting(shard, slot, undefined);
      else if (index.waitingSinceMs(shard, slot) === undefined) {
        index.setWaiting(shard, slot, this.#nowMs);
      }
    }
  }
}

function danglingNames(record: NodeRecord | undefined): ReadonlySet<string> {
  return new Set(record?.dangling.map(({ indexName }) => indexName));
}

const none: readonly string[] = [];

/** `record` is undefined if the node is not registered. */
interface NodeEntry {
  readonly nodeId: string;
  record: NodeRecord | undefined;
  ready: boolean;
  disk: DiskStats | undefined;
  cpuLoad: NodeCpuLoad | undefined;
}

class NodeColumns {
  readonly entries: NodeEntry[] = [];
  readonly #numbers = new Map<string, number>();
  /**
   * Number of copies that stay on each node, are arriving there or will return to it. All arrays of
   * this class are indexed by node number.
   */
  copies: Int32Array<ArrayBuffer> = new Int32Array(firstCapacity);
  /** Like `copies`, but without the unassigned ones that will return. */
  staying: Int32Array<ArrayBuffer> = new Int32Array(firstCapacity);
  /** Number of assigned copies, including those that are leaving. */
  held: Int32Array<ArrayBuffer> = new Int32Array(firstCapacity);
  /** `primaries`, `bytes` and `workloads` are sums over the copies that `copies` counts. */
  primaries: Int32Array<ArrayBuffer> = new Int32Array(firstCapacity);
  bytes: Float64Array<ArrayBuffer> = new Float64Array(firstCapacity);
  workloads: Float64Array<ArrayBuffer> = new Float64Array(firstCapacity);
  arrivingBytes: Float64Array<ArrayBuffer> = new Float64Array(firstCapacity);
  leavingBytes: Float64Array<ArrayBuffer> = new Float64Array(firstCapacity);

  get count(): number {
    return this.entries.length;
  }

  numberOf(nodeId: string): number {
    return this.#numbers.get(nodeId) ?? -1;
  }

  entry(node: number): NodeEntry {
    return assertDefined(this.entries[node], "the node number is in use");
  }

  find(nodeId: string): NodeEntry | undefined {
    return this.entries[this.numberOf(nodeId)];
  }

  hasCopies(nodeId: string): boolean {
    const node = this.numberOf(nodeId);
    return int(this.held, node) + int(this.copies, node) > 0;
  }

  add(nodeId: string): void {
    assert(!this.#numbers.has(nodeId), "a node is numbered once");
    this.#numbers.set(nodeId, this.entries.length);
    const unknown = { record: undefined, disk: undefined, cpuLoad: undefined };
    this.entries.push({ nodeId, ready: false, ...unknown });
    if (this.entries.length > this.copies.length) this.#grow(this.copies.length * 2);
  }

  #grow(capacity: number): void {
    this.copies = copiedTo(new Int32Array(capacity), this.copies);
    this.staying = copiedTo(new Int32Array(capacity), this.staying);
    this.held = copiedTo(new Int32Array(capacity), this.held);
    this.primaries = copiedTo(new Int32Array(capacity), this.primaries);
    this.bytes = copiedTo(new Float64Array(capacity), this.bytes);
    this.workloads = copiedTo(new Float64Array(capacity), this.workloads);
    this.arrivingBytes = copiedTo(new Float64Array(capacity), this.arrivingBytes);
    this.leavingBytes = copiedTo(new Float64Array(capacity), this.leavingBytes);
  }
}

const firstCapacity = 64;

function copiedTo<Column extends Int32Array | Float64Array>(to: Column, from: Column): Column {
  to.set(from);
  return to;
}
