/**
 * The view is the cluster state plus lookup tables that the leader derives from it to place shard
 * copies and to manage data nodes: the copies on each node (its load), in total and per index, and
 * the unassigned copies. Each applied log entry updates the tables, so that applying a change of
 * one shard takes the same time in a cluster of any size.
 */
import { assert } from "../../../common/base/assert.js";
import { compareStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import { type Change, isBookkeeping, type StateDelta } from "../../state/changes.js";
import {
  type ClusterState,
  type IndexRecord,
  type InitializingCopy,
  initialState,
  type NodeIntent,
  type NodeRecord,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
  type Tombstone,
  type UnassignedCopy,
  isActive,
} from "../../../common/model/model.js";
import { copyInSlot } from "../../state/indices/shard-copies.js";
import { indexIntents, type IntentIndex } from "./intent-index.js";
import { type LoadOrder, LoadOrders } from "./load-order.js";
import { LostNodes } from "./lost-nodes.js";
import {
  anyRecovery,
  anyCapacity,
  PendingShards,
  NodeReservations,
  type Urgency,
} from "./pending-shards.js";
import { lostReplicas } from "../../state/indices/lost-replicas.js";

/** Returns `index/shard`, which is unique because index names contain no slash. */
export function shardKey(indexName: string, shard: number): string {
  return `${indexName}/${String(shard)}`;
}

export interface IndexAndShard {
  readonly index: IndexRecord;
  readonly shard: ShardRecord;
}

export function findShardByKey({ indices }: ClusterState, key: string): IndexAndShard | undefined {
  const slash = key.lastIndexOf("/");
  const index = indices.get(key.slice(0, slash));
  const shard = index?.shards[Number(key.slice(slash + 1))];
  return index === undefined || shard === undefined ? undefined : { index, shard };
}

export interface IndexLoad {
  /** Copies of one index on one node, excluding those that are moving away. */
  readonly copies: number;
  readonly primaries: number;
  /** All copies that occupy the node, including those that are leaving. */
  readonly held: number;
}

/** The copies on one node. Shards are given by their keys. */
export interface NodeLoad {
  /** Shards with an assigned copy on the node, including those that are leaving. */
  readonly held: Set<string>;
  /** Shards of `held` whose copy is leaving: it is the source of a running move. */
  readonly leaving: Set<string>;
  /** Shards with an unassigned copy that was last on the node. */
  readonly returning: Set<string>;
  /** Number of copies in `returning` that were lost because the node left. */
  awaited: number;
  /** Shards whose copy on the node was replaced, but whose files the node has not deleted yet. */
  readonly superseded: Set<string>;
  /** UUIDs of deleted indices whose files may be on the node, by index name. */
  readonly deleted: Map<string, Set<string>>;
  /** UUIDs in `deleted` whose files the node must delete now. */
  readonly deleting: Set<string>;
  readonly indices: Map<string, IndexLoad>;
  /** Number of copies, excluding those that are leaving. */
  copies: number;
  primaries: number;
  /** Shards with a copy that the node is receiving from a primary. */
  readonly incoming: Set<string>;
  /** Shards whose primary the node is restoring from a snapshot. */
  readonly restoring: Set<string>;
  /** Number of copies that the node is sending from its primaries. */
  outgoing: number;
  /** Number of primaries that the node is creating, empty or from its own stale files. */
  initialPrimaries: number;
}

interface CountedCopy {
  readonly indexName: string;
  readonly key: string;
  readonly shard: ShardRecord;
  readonly copy: ShardCopy;
  readonly sign: 1 | -1;
}

/** Time at which this leader first saw a copy unassigned for the reason that `copy` has. */
interface Observation {
  readonly copy: UnassignedCopy;
  readonly atMs: number;
}

/** Lookup tables that many components read, but that only their owner may update with `apply`. */
export class ClusterView {
  /** Queue of the shards with unassigned copies, which tells when each is due for a check. */
  readonly pending: PendingShards = new PendingShards();
  /** Nodes that the allocator has chosen for unassigned copies that must still wait. */
  readonly reserved: NodeReservations = new NodeReservations((nodeId, by) => {
    this.#orders.count(nodeId, by);
  });
  /** Keys of shards with an unassigned copy. */
  readonly unassigned: Set<string> = new Set<string>();
  readonly lostNodes: LostNodes = new LostNodes(this);
  #state: ClusterState;
  readonly #loads = new Map<string, NodeLoad>();
  readonly #orders = new LoadOrders();
  readonly #observed = new Map<string, Map<number, Observation>>();
  /** IDs of nodes whose `NodeLoad` is shared with a fork, and must be cloned before a change. */
  readonly #shared = new Set<string>();
  #origin: ClusterView | undefined;
  #dataNodes: readonly NodeRecord[] | undefined;
  #intentIndex: IntentIndex | undefined;
  #relocations = 0;
  #initializing = 0;
  #recoveries = 0;
  #topologyNo = 0;
  #indicesNo = 0;
  #topologyAtMs: number;

  constructor(state: ClusterState, nowMs: number) {
    this.#state = state;
    this.#topologyAtMs = nowMs;
    for (const nodeId of state.absences.keys()) this.lostNodes.noteAbsence(nodeId, nowMs, 0);
    for (const index of state.indices.sortedValues()) this.#addIndex(index, nowMs);
    for (const tombstone of state.tombstones.values()) this.#countTombstone(tombstone, 1);
    this.lostNodes.update(nowMs);
  }

  /**
   * Builds the view of a large state index by index, sorted by name. Other work can run between the
   * steps.
   *
   * @param nowMs Current monotonic time.
   * @param timeMs Current wall-clock time, comparable to the timestamps in the state. Without
   *   `timeMs`, lost nodes count as lost just now. This restarts the delay before replicas are
   *   rebuilt after the loss of many nodes (mass-loss.ts).
   */
  static *buildInSteps(state: ClusterState, nowMs: number, timeMs: number = 0): Steps<ClusterView> {
    const { indices, absences } = initialState();
    const view = new ClusterView({ ...state, indices, absences }, nowMs);
    view.#state = state;
    for (const nodeId of state.absences.keys()) view.lostNodes.noteAbsence(nodeId, nowMs, timeMs);
    for (const index of state.indices.sortedValues()) {
      view.#addIndex(index, nowMs, timeMs);
      yield;
    }
    view.lostNodes.update(nowMs);
    return view;
  }

  get state(): ClusterState {
    return this.#state;
  }

  /**
   * Returns a clone of the view (a fork) for simulations. Cloning takes time in proportion to the
   * number of nodes, not to the number of shards. In the fork, `pending` and `unassigned` start
   * empty, and get only the shards that change there or that {@link include} adds.
   */
  fork(): ClusterView {
    const fork = new ClusterView(initialState(), this.#topologyAtMs);
    fork.#state = this.#state;
    fork.#origin = this;
    fork.#relocations = this.#relocations;
    fork.#initializing = this.#initializing;
    fork.#recoveries = this.#recoveries;
    fork.#topologyNo = this.#topologyNo;
    fork.#indicesNo = this.#indicesNo;
    for (const [nodeId, load] of this.#loads) {
      fork.#loads.set(nodeId, load);
      fork.#shared.add(nodeId);
      this.#shared.add(nodeId);
    }
    fork.#dataNodes = this.dataNodes;
    fork.#intentIndex = this.#intents();
    return fork;
  }

  /**
   * Makes an unassigned shard known to a fork, so that the simulated allocator tries to place it.
   */
  include(key: string): void {
    const shard = this.place(key)?.shard;
    if (shard?.copies.some((copy) => copy.state === "UNASSIGNED") !== true) return;
    this.unassigned.add(key);
    this.pending.touch(key, urgencyOf(shard));
  }

  get relocations(): number {
    return this.#relocations;
  }

  /** Number of copies that are being created, excluding the targets of moves. */
  get initializing(): number {
    return this.#initializing;
  }

  /** Number of copies that are being sent from a primary, including those that are moving. */
  get recoveries(): number {
    return this.#recoveries;
  }

  /**
   * Time of the last change of nodes, settings, intents or the record of a deleted index, on the
   * leader's monotonic clock.
   */
  get topologyAtMs(): number {
    return this.#topologyAtMs;
  }

  /**
   * Number of changes of settings, intents (requests of operators for a node), and node fields that
   * affect placement. A node chosen for a copy before such a change may no longer be the best.
   */
  get topologyNo(): number {
    return this.#topologyNo;
  }

  /** Counter that grows when an index is created or deleted, or its metadata changes. */
  get indicesNo(): number {
    return this.#indicesNo;
  }

  /** Registered data nodes with any status, sorted by ID. */
  get dataNodes(): readonly NodeRecord[] {
    this.#dataNodes ??= [...this.#state.nodes.values()]
      .filter((node) => node.nodeType === "data")
      .sort((a, b) => compareStrings(a.nodeId, b.nodeId));
    return this.#dataNodes;
  }

  intentsOf(nodeId: string): readonly NodeIntent[] {
    return this.#intents().byNode.get(nodeId) ?? none;
  }

  intentsWithReplacement(nodeId: string): readonly NodeIntent[] {
    return this.#intents().byReplacement.get(nodeId) ?? none;
  }

  /**
   * Returns true while a node that left or stopped responding may still return with its copies, so
   * that rebalancing should wait.
   */
  awaitsNodes(nowMs: number): boolean {
    return this.lostNodes.isAnyAwaited(nowMs);
  }

  /** Returns the load of a node, which callers must not change. */
  load(nodeId: string): NodeLoad {
    return this.#loads.get(nodeId) ?? sharedEmptyLoad;
  }

  /**
   * Returns these nodes sorted by their number of copies, including the unassigned copies for which
   * the allocator has reserved the node. Callers must clone the result before they change it.
   */
  orderOf(nodes: readonly NodeRecord[]): LoadOrder {
    const copiesOn = (nodeId: string): number =>
      this.load(nodeId).copies + this.reserved.copies(nodeId);
    return this.#orders.of(nodes, copiesOn);
  }

  /** Looks up a shard and its index by {@link shardKey}. */
  place(key: string): IndexAndShard | undefined {
    return findShardByKey(this.#state, key);
  }

  /**
   * Returns the monotonic time at which this leader first saw the copy unassigned for its current
   * reason.
   */
  unassignedSinceMs(key: string, slot: number): number {
    return this.#observationsOf(key)?.get(slot)?.atMs ?? this.#topologyAtMs;
  }

  /** Like {@link unassignedSinceMs}, for the last of the lost replicas that are still in-sync. */
  lastLossMs({ index, shard }: IndexAndShard): number {
    const key = shardKey(index.name, shard.number);
    return Math.max(...lostReplicas(shard).map(({ slot }) => this.unassignedSinceMs(key, slot)));
  }

  /** Updates the view to the next state version, at `nowMs` on the leader's monotonic clock. */
  apply(delta: StateDelta, nowMs: number): void {
    assert(delta.before.version === this.#state.version, "state versions are consecutive");
    this.#state = delta.after;
    for (const change of delta.changes) this.#applyChange(change, nowMs);
    this.lostNodes.update(nowMs);
  }

  #observationsOf(key: string): ReadonlyMap<number, Observation> | undefined {
    const own = this.#observed.get(key);
    if (own !== undefined || this.#origin === undefined) return own;
    return this.#origin.#observationsOf(key);
  }

  #mutableLoad(nodeId: string): NodeLoad {
    const known = this.#loads.get(nodeId);
    if (known !== undefined && !this.#shared.delete(nodeId)) return known;
    const own = known === undefined ? emptyLoad() : clonedLoad(known);
    this.#loads.set(nodeId, own);
    return own;
  }

  #dropUnusedLoads(): void {
    for (const [nodeId, load] of this.#loads) {
      if (this.#state.nodes.has(nodeId) || !isEmptyLoad(load)) continue;
      this.#loads.delete(nodeId);
      this.#shared.delete(nodeId);
    }
  }

  #intents(): IntentIndex {
    this.#intentIndex ??= indexIntents(this.#state.intents.values());
    return this.#intentIndex;
  }

  #applyChange(change: Change, nowMs: number): void {
    if (isBookkeeping(change)) return;
    switch (change.kind) {
      case "absence":
        this.lostNodes.noteAbsence(change.nodeId, nowMs, 0);
        this.pending.touchAll();
        return;
      case "settings":
        this.#topologyChanged(nowMs);
        this.#invalidateChoices();
        return;
      case "node":
        this.#dataNodes = undefined;
        this.#topologyChanged(nowMs);
        if (affectsPlacement(change.before, change.after)) this.#invalidateChoices();
        if (change.after === undefined) this.#dropUnusedLoads();
        return;
      case "index":
        this.#applyIndex(change, nowMs);
        return;
      case "shard":
        this.#applyShard(change, nowMs);
        return;
      case "tombstone":
        this.#applyTombstone(change, nowMs);
        return;
      case "intent":
        this.#intentIndex = undefined;
        this.#topologyChanged(nowMs);
        this.#invalidateChoices();
        return;
    }
  }

  #applyShard(change: Extract<Change, { kind: "shard" }>, nowMs: number): void {
    const { indexName, before, after } = change;
    if (before !== undefined) this.#removeShard(indexName, before);
    if (after !== undefined) this.#addShard(indexName, after, nowMs);
    if (before !== undefined) this.#releaseWaiting(indexName, before);
  }

  #applyIndex(change: Extract<Change, { kind: "index" }>, nowMs: number): void {
    const { before, after, name } = change;
    this.#indicesNo += 1;
    if (before === undefined && after !== undefined) {
      this.#addIndex(after, nowMs);
    } else if (before !== undefined && after === undefined) {
      for (const shard of before.shards) this.#removeShard(name, shard);
      for (const shard of before.shards) this.#forgetShard(shardKey(name, shard.number));
      for (const shard of before.shards) this.#releaseWaiting(name, shard);
    } else if (after !== undefined) {
      for (const shard of after.shards) {
        const key = shardKey(name, shard.number);
        if (!this.unassigned.has(key)) continue;
        this.reserved.forget(key);
        this.pending.touch(key);
      }
    }
  }

  #applyTombstone(change: Extract<Change, { kind: "tombstone" }>, nowMs: number): void {
    const { before, after } = change;
    if (before !== undefined) this.#countTombstone(before, -1);
    if (after !== undefined) this.#countTombstone(after, 1);
    if (before === undefined) return;
    // A node that had files of the deleted index may now be able to take copies of a new index with
    // the same name.
    this.#topologyAtMs = nowMs;
    for (const shard of this.#state.indices.get(before.indexName)?.shards ?? []) {
      const key = shardKey(before.indexName, shard.number);
      if (this.unassigned.has(key)) this.pending.touch(key);
    }
  }

  #countTombstone({ indexUuid, indexName, holders, kept }: Tombstone, sign: 1 | -1): void {
    for (const nodeId of Object.keys(holders)) {
      const { deleted, deleting } = this.#mutableLoad(nodeId);
      if (sign > 0 && kept === undefined) deleting.add(indexUuid);
      else deleting.delete(indexUuid);
      const uuids = deleted.get(indexName) ?? new Set<string>();
      if (sign > 0) uuids.add(indexUuid);
      else uuids.delete(indexUuid);
      if (uuids.size === 0) deleted.delete(indexName);
      else deleted.set(indexName, uuids);
    }
  }

  #topologyChanged(nowMs: number): void {
    this.lostNodes.noteChange();
    this.#topologyAtMs = nowMs;
    this.pending.touchAll();
  }

  /**
   * Discards the nodes that were chosen for waiting copies (`reserved`) and the sorted node lists,
   * because both depend on nodes, settings and intents.
   */
  #invalidateChoices(): void {
    this.#topologyNo += 1;
    this.reserved.clear();
    this.#orders.clear();
  }

  /**
   * Makes waiting shards due for a check if the change of this shard has freed capacity on a node,
   * or has ended a recovery.
   */
  #releaseWaiting(indexName: string, before: ShardRecord): void {
    const key = shardKey(indexName, before.number);
    let hasFreedCapacity = false;
    for (const copy of before.copies) {
      if (copy.state === "UNASSIGNED") continue;
      const load = this.load(copy.nodeId);
      if (!load.held.has(key)) hasFreedCapacity = true;
      if (copy.state !== "INITIALIZING" || load.incoming.has(key)) continue;
      this.pending.release(anyRecovery);
      this.pending.release(copy.nodeId);
      const source = primaryOf(before)?.nodeId ?? copy.nodeId;
      if (source !== copy.nodeId) this.pending.release(source);
    }
    if (hasFreedCapacity) this.pending.release(anyCapacity);
  }

  #forgetShard(key: string): void {
    this.reserved.forget(key);
    this.pending.forget(key);
    this.#observed.delete(key);
  }

  #addIndex({ name, shards }: IndexRecord, nowMs: number, timeMs = 0): void {
    for (const shard of shards) this.#addShard(name, shard, nowMs, timeMs);
  }

  #addShard(indexName: string, shard: ShardRecord, nowMs: number, timeMs = 0): void {
    const key = shardKey(indexName, shard.number);
    for (const copy of shard.copies) this.#count({ indexName, key, shard, copy, sign: 1 });
    for (const old of shard.superseded) this.#mutableLoad(old.nodeId).superseded.add(key);
    const waiting = shard.copies.filter((copy) => copy.state === "UNASSIGNED");
    if (waiting.length === 0) {
      this.#forgetShard(key);
      return;
    }
    this.unassigned.add(key);
    this.pending.touch(key, urgencyOf(shard));
    this.#dropObsoleteReservations(key, waiting);
    const observed = new Map<number, Observation>();
    const earlier = this.#observationsOf(key);
    for (const copy of waiting) {
      const known = earlier?.get(copy.slot);
      const isKnown = known !== undefined && hasSameReason(known.copy, copy);
      observed.set(copy.slot, isKnown ? known : { copy, atMs: nowMs });
      if (!isKnown) this.lostNodes.note(indexName, copy, nowMs, timeMs);
    }
    this.#observed.set(key, observed);
  }

  #dropObsoleteReservations(key: string, waiting: readonly ShardCopy[]): void {
    const reservations = this.reserved.ofShard(key);
    if (reservations === undefined) return;
    for (const slot of [...reservations.keys()]) {
      if (!waiting.some((copy) => copy.slot === slot)) this.reserved.drop(key, slot);
    }
  }

  #removeShard(indexName: string, shard: ShardRecord): void {
    const key = shardKey(indexName, shard.number);
    for (const copy of shard.copies) this.#count({ indexName, key, shard, copy, sign: -1 });
    for (const old of shard.superseded) this.#mutableLoad(old.nodeId).superseded.delete(key);
    this.unassigned.delete(key);
  }

  #count(entry: CountedCopy): void {
    const { indexName, key, shard, copy, sign } = entry;
    if (copy.nodeId === "") return;
    const load = this.#mutableLoad(copy.nodeId);
    if (copy.state === "UNASSIGNED") {
      if (sign > 0) load.returning.add(key);
      else load.returning.delete(key);
      if (copy.reason === "node_left") load.awaited += sign;
      return;
    }
    if (sign > 0) load.held.add(key);
    else load.held.delete(key);
    if (copy.state === "INITIALIZING") this.#countInitializing({ ...entry, copy }, load);
    if (copy.state === "RELOCATING") {
      this.#relocations += sign;
      if (sign > 0) load.leaving.add(key);
      else load.leaving.delete(key);
      addToIndex(load, indexName, { copies: 0, primaries: 0, held: sign });
      return;
    }
    const primaries = willBePrimary(shard, copy) ? sign : 0;
    load.copies += sign;
    this.#orders.count(copy.nodeId, sign);
    load.primaries += primaries;
    addToIndex(load, indexName, { copies: sign, primaries, held: sign });
  }

  #countInitializing(
    { key, shard, copy, sign }: CountedCopy & { readonly copy: InitializingCopy },
    load: NodeLoad,
  ): void {
    if (copy.relocatesSlot < 0) this.#initializing += sign;
    if (copy.source === "snapshot") {
      if (sign > 0) load.restoring.add(key);
      else load.restoring.delete(key);
    }
    if (copy.source !== "peer") {
      if (copy.role === "primary") load.initialPrimaries += sign;
      return;
    }
    this.#recoveries += sign;
    if (sign > 0) load.incoming.add(key);
    else load.incoming.delete(key);
    const source = primaryOf(shard)?.nodeId ?? "";
    if (source !== "") this.#mutableLoad(source).outgoing += sign;
  }
}

const none: readonly NodeIntent[] = [];

/** Returns true if the change affects which copies the node may have. */
function affectsPlacement(before: NodeRecord | undefined, after: NodeRecord | undefined): boolean {
  if (before === undefined || after === undefined) return true;
  return (
    before.status !== after.status ||
    before.nodeType !== after.nodeType ||
    before.engineKind !== after.engineKind ||
    JSON.stringify(before.attributes) !== JSON.stringify(after.attributes) ||
    before.capabilities.join() !== after.capabilities.join()
  );
}

/**
 * Returns 0 (most urgent) if the primary is unassigned, or else the number of active copies,
 * limited to the range from 1 to 3.
 */
function urgencyOf(shard: ShardRecord): Urgency {
  if (primaryOf(shard)?.state === "UNASSIGNED") return 0;
  const activeCount = shard.copies.filter(isActive).length;
  if (activeCount >= 3) return 3;
  return activeCount === 2 ? 2 : 1;
}

function emptyLoad(): NodeLoad {
  return {
    held: new Set(),
    leaving: new Set(),
    returning: new Set(),
    superseded: new Set(),
    deleted: new Map(),
    deleting: new Set(),
    indices: new Map(),
    copies: 0,
    primaries: 0,
    awaited: 0,
    incoming: new Set(),
    restoring: new Set(),
    outgoing: 0,
    initialPrimaries: 0,
  };
}

/** Shared by all nodes without copies, so it must never change. */
const sharedEmptyLoad: NodeLoad = emptyLoad();

function isEmptyLoad({ held, returning, superseded, deleted, outgoing }: NodeLoad): boolean {
  return held.size + returning.size + superseded.size + deleted.size + outgoing === 0;
}

function clonedLoad(load: NodeLoad): NodeLoad {
  return {
    ...load,
    held: new Set(load.held),
    returning: new Set(load.returning),
    superseded: new Set(load.superseded),
    deleted: new Map([...load.deleted].map(([name, uuids]) => [name, new Set(uuids)])),
    deleting: new Set(load.deleting),
    indices: new Map(load.indices),
    incoming: new Set(load.incoming),
    restoring: new Set(load.restoring),
    leaving: new Set(load.leaving),
  };
}

function addToIndex(load: NodeLoad, indexName: string, by: IndexLoad): void {
  const current = load.indices.get(indexName) ?? { copies: 0, primaries: 0, held: 0 };
  const copies = current.copies + by.copies;
  const primaries = current.primaries + by.primaries;
  const held = current.held + by.held;
  assert(copies >= 0 && primaries >= 0, "only counted copies are subtracted");
  assert(held >= copies, "a copy that stays also occupies the node");
  if (held === 0) load.indices.delete(indexName);
  else load.indices.set(indexName, sharedLoad(copies, primaries, held));
}

/**
 * Shares one object for the most frequent case, a single copy of an index on a node, to save
 * memory.
 */
function sharedLoad(copies: number, primaries: number, held: number): IndexLoad {
  if (copies !== 1 || held !== 1) return { copies, primaries, held };
  return primaries === 0 ? oneReplica : onePrimary;
}

const oneReplica: IndexLoad = { copies: 1, primaries: 0, held: 1 };
const onePrimary: IndexLoad = { copies: 1, primaries: 1, held: 1 };

/** True for a primary, and for the target of a moving primary. */
export function willBePrimary(shard: ShardRecord, copy: ShardCopy): boolean {
  if (copy.role === "primary") return true;
  if (copy.state !== "INITIALIZING" || copy.relocatesSlot < 0) return false;
  return copyInSlot(shard, copy.relocatesSlot)?.role === "primary";
}

function hasSameReason(one: UnassignedCopy, other: UnassignedCopy): boolean {
  return (
    one.reason === other.reason &&
    one.failedAttempts === other.failedAttempts &&
    one.allocationId === other.allocationId &&
    one.nodeId === other.nodeId
  );
}
