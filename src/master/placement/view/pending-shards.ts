/**
 * The allocator's queue of shards with unassigned copies, and the nodes that it has reserved for
 * these copies. To check a shard means to try to assign its copies. A shard is identified by its
 * key, `INDEX/NUMBER`.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { limits } from "../limits.js";
import { TimeQueue } from "./time-queue.js";

/** Conditions under which the allocator checks a parked (waiting) shard again. */
export interface Parking {
  /**
   * Events that each cause another check. An entry is {@link anyCapacity}, {@link anyRecovery}, or
   * the ID of a node on which a recovery must end.
   */
  readonly waitsFor: readonly string[];
  /** Time of the next check, on the leader's monotonic clock, or undefined if no time is known. */
  readonly atMs: number | undefined;
}

/** In {@link Parking.waitsFor}: any node must free some capacity. */
export const anyCapacity = "";

/** In {@link Parking.waitsFor}: any recovery in the cluster must end. */
export const anyRecovery = "*";

/**
 * Shards with a lower value are checked first. 0: the primary is unassigned. 1 to 3: the number of
 * in-sync copies, where 3 means three or more.
 */
export type Urgency = 0 | 1 | 2 | 3;

interface Entry {
  urgency: Urgency;
  /** Value of `#round` when the shard was last checked or marked as ready. */
  round: number;
  /** For `passOn`: value of `#releasesCount` at the shard's last check, or -1 before the first. */
  releasesCount: number;
  waitsFor: readonly string[];
  atMs: number | undefined;
}

const nothing: readonly string[] = [];

/**
 * Chooses the next shard to check, the most endangered first. A shard is ready after a change that
 * affects it. If a check leaves copies unassigned, the shard is parked until a time or an event, so
 * that an allocator run does not check all unassigned shards. When nodes or settings change, a new
 * round starts, in which every shard is checked once.
 */
export class PendingShards {
  readonly #entries = new Map<string, Entry>();
  /** The ready shards, in one first-in, first-out queue for each urgency. */
  readonly #ready: readonly KeyQueue[] = makeQueues();
  /**
   * All shards, in one queue for each urgency. A check moves a shard to the end of its queue, so
   * shards that were not checked in this round come first.
   */
  readonly #all: readonly KeyQueue[] = makeQueues();
  readonly #byEvent = new Map<string, KeyQueue>();
  readonly #times = new TimeQueue((key, atMs) => this.#entries.get(key)?.atMs === atMs);
  #round = 1;
  #releasesCount = 0;

  /** Returns some of the most urgent shards, ready or not. */
  mostUrgent(countMax: number): readonly string[] {
    for (const all of this.#all) if (all.size > 0) return all.firstFew(countMax);
    return nothing;
  }

  get hasReady(): boolean {
    return this.next() !== undefined;
  }

  /** Returns the next shard to check. It stays the next one until it is parked or forgotten. */
  next(): string | undefined {
    for (const [urgency, ready] of this.#ready.entries()) {
      const first = ready.first();
      if (first !== undefined) return first;
      const oldest = assertDefined(this.#all[urgency], "one queue per urgency").first();
      if (oldest === undefined) continue;
      if (assertDefined(this.#entries.get(oldest), "listed").round < this.#round) return oldest;
    }
    return undefined;
  }

  /**
   * Marks a shard as ready for a check. Callers must give the urgency of new and changed shards.
   */
  touch(key: string, urgency?: Urgency): void {
    let entry = this.#entries.get(key);
    if (entry !== undefined && urgency !== undefined && entry.urgency !== urgency) {
      this.forget(key);
      entry = undefined;
    }
    if (entry === undefined) {
      assert(urgency !== undefined, "a new shard has an urgency");
      entry = {
        urgency,
        round: this.#round,
        releasesCount: -1,
        waitsFor: nothing,
        atMs: undefined,
      };
      this.#entries.set(key, entry);
    }
    this.#stopWaiting(key, entry);
    this.#moveToEnd(key, entry);
    queueOf(this.#ready, entry.urgency).add(key);
  }

  /** Starts a new round, which makes every shard ready. */
  touchAll(): void {
    this.#round += 1;
  }

  forget(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#stopWaiting(key, entry);
    this.#entries.delete(key);
    queueOf(this.#ready, entry.urgency).delete(key);
    queueOf(this.#all, entry.urgency).delete(key);
  }

  park(key: string, parking: Parking): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#stopWaiting(key, entry);
    queueOf(this.#ready, entry.urgency).delete(key);
    this.#moveToEnd(key, entry);
    entry.releasesCount = this.#releasesCount;
    entry.waitsFor = parking.waitsFor;
    entry.atMs = parking.atMs;
    for (const event of parking.waitsFor) {
      const waiting = this.#byEvent.get(event) ?? new KeyQueue();
      this.#byEvent.set(event, waiting);
      waiting.add(key);
    }
    if (parking.atMs !== undefined) this.#times.add(key, parking.atMs);
  }

  /**
   * Marks as ready some of the shards that wait for `event`, which can be any entry of {@link
   * Parking.waitsFor}.
   */
  release(event: string): void {
    this.#releasesCount += 1;
    const few = this.#byEvent.get(event)?.firstFew(limits.releasedPerRoomCountMax);
    for (const key of few ?? nothing) this.touch(key);
  }

  /**
   * Marks more shards that wait for the node as ready, because a checked shard could not use the
   * node's free recovery slot. Skips shards that were checked since the last call of `release`.
   * Otherwise, two shards could pass the slot to each other forever.
   */
  passOn(nodeId: string): void {
    for (const key of this.#byEvent.get(nodeId)?.firstFew(limits.releasedPerRoomCountMax) ??
      nothing) {
      const { releasesCount } = assertDefined(
        this.#entries.get(key),
        "a waiting shard has an entry",
      );
      if (releasesCount < this.#releasesCount) this.touch(key);
    }
  }

  /** Marks the shards that have waited longest as ready, in case an event was missed. */
  releaseOldest(): void {
    for (const all of this.#all) {
      for (const key of all.firstFew(limits.releasedPerRoomCountMax)) this.touch(key);
    }
  }

  releaseDue(nowMs: number): void {
    for (const key of this.#times.takeDue(nowMs)) this.touch(key);
  }

  nextDueMs(): number | undefined {
    return this.#times.nextMs();
  }

  #moveToEnd(key: string, entry: Entry): void {
    entry.round = this.#round;
    queueOf(this.#all, entry.urgency).addLast(key);
  }

  #stopWaiting(key: string, entry: Entry): void {
    for (const event of entry.waitsFor) {
      const waiting = assertDefined(this.#byEvent.get(event), "a waiting shard is in a queue");
      waiting.delete(key);
      if (waiting.size === 0) this.#byEvent.delete(event);
    }
    entry.waitsFor = nothing;
    entry.atMs = undefined;
  }
}

function makeQueues(): readonly KeyQueue[] {
  return [new KeyQueue(), new KeyQueue(), new KeyQueue(), new KeyQueue()];
}

function queueOf(queues: readonly KeyQueue[], urgency: Urgency): KeyQueue {
  return assertDefined(queues[urgency], "one queue per urgency");
}

/**
 * A set of keys in the order of insertion that finds the first key fast. In a plain set, each
 * search for the first key skips all keys deleted since the last rehash.
 */
class KeyQueue {
  readonly #keys = new Set<string>();
  #cursor: Iterator<string> = this.#keys.values();
  /**
   * The first key, or undefined until `first()` finds it. All other keys that `#cursor` has passed
   * were deleted from the set.
   */
  #first: string | undefined;

  get size(): number {
    return this.#keys.size;
  }

  first(): string | undefined {
    if (this.#first !== undefined || this.#keys.size === 0) return this.#first;
    let next = this.#cursor.next();
    if (next.done === true) {
      this.#cursor = this.#keys.values();
      next = this.#cursor.next();
    }
    this.#first = next.done === true ? undefined : next.value;
    return this.#first;
  }

  firstFew(countMax: number): string[] {
    const first = this.first();
    if (first === undefined) return [];
    const few = [first];
    for (const key of this.#keys) {
      if (few.length >= countMax) break;
      if (key !== first) few.push(key);
    }
    return few;
  }

  add(key: string): void {
    this.#keys.add(key);
  }

  addLast(key: string): void {
    this.delete(key);
    this.#keys.add(key);
  }

  delete(key: string): void {
    this.#keys.delete(key);
    if (key === this.#first) this.#first = undefined;
  }
}

interface Reserved {
  copies: number;
  /** Slot (number within its shard) of each reserved copy, by index name and then by shard key. */
  readonly indices: Map<string, Map<string, number>>;
}

const noneOfIndex: ReadonlyMap<string, number> = new Map();

/**
 * Nodes that are reserved for unassigned copies. The allocator chooses these nodes when it first
 * checks a shard. Copies of one index are placed in many allocator runs, because each replica must
 * wait until its primary has started. Reservations spread these copies as if one run had placed
 * them all. Reservations affect only the choice of nodes: the allocation rules are checked again
 * before a copy is placed.
 */
export class NodeReservations {
  /** ID of the reserved node, by shard key and then by the slot of the copy. */
  readonly #nodeBySlot = new Map<string, Map<number, string>>();
  readonly #nodes = new Map<string, Reserved>();
  readonly #onCountChange: (nodeId: string, by: 1 | -1) => void;

  constructor(onCountChange: (nodeId: string, by: 1 | -1) => void) {
    this.#onCountChange = onCountChange;
  }

  of(key: string, slot: number): string | undefined {
    return this.#nodeBySlot.get(key)?.get(slot);
  }

  isReservedFor(key: string, nodeId: string): boolean {
    return this.#nodes.get(nodeId)?.indices.get(indexNameOf(key))?.has(key) === true;
  }

  ofShard(key: string): ReadonlyMap<number, string> | undefined {
    return this.#nodeBySlot.get(key);
  }

  copies(nodeId: string): number {
    return this.#nodes.get(nodeId)?.copies ?? 0;
  }

  indexCopies(nodeId: string, indexName: string): number {
    return this.#nodes.get(nodeId)?.indices.get(indexName)?.size ?? 0;
  }

  /** Returns the copies of an index for which the node is reserved, as slots by shard key. */
  ofIndexOn(nodeId: string, indexName: string): ReadonlyMap<string, number> {
    return this.#nodes.get(nodeId)?.indices.get(indexName) ?? noneOfIndex;
  }

  set(key: string, slot: number, nodeId: string): void {
    assert(!this.isReservedFor(key, nodeId), "a node is reserved for one copy of a shard");
    assert(this.of(key, slot) === undefined, "a copy has one reservation");
    const slots = this.#nodeBySlot.get(key);
    if (slots === undefined) this.#nodeBySlot.set(key, new Map([[slot, nodeId]]));
    else slots.set(slot, nodeId);
    const reserved: Reserved = this.#nodes.get(nodeId) ?? { copies: 0, indices: new Map() };
    this.#nodes.set(nodeId, reserved);
    reserved.copies += 1;
    this.#onCountChange(nodeId, 1);
    const keys = reserved.indices.get(indexNameOf(key)) ?? new Map<string, number>();
    reserved.indices.set(indexNameOf(key), keys);
    keys.set(key, slot);
  }

  drop(key: string, slot: number): void {
    const slots = this.#nodeBySlot.get(key);
    const nodeId = slots?.get(slot);
    if (slots === undefined || nodeId === undefined) return;
    slots.delete(slot);
    if (slots.size === 0) this.#nodeBySlot.delete(key);
    const reserved = assertDefined(this.#nodes.get(nodeId), "the node has reservations");
    reserved.copies -= 1;
    this.#onCountChange(nodeId, -1);
    const keys = assertDefined(
      reserved.indices.get(indexNameOf(key)),
      "the index has reservations",
    );
    keys.delete(key);
    if (keys.size === 0) reserved.indices.delete(indexNameOf(key));
  }

  forget(key: string): void {
    const slots = this.#nodeBySlot.get(key);
    if (slots === undefined) return;
    for (const slot of [...slots.keys()]) this.drop(key, slot);
  }

  /** Removes all reservations without calling `onCountChange`. */
  clear(): void {
    this.#nodeBySlot.clear();
    this.#nodes.clear();
  }
}

export function indexNameOf(key: string): string {
  return key.slice(0, key.lastIndexOf("/"));
}

export function shardNumberOf(key: string): number {
  return Number(key.slice(key.lastIndexOf("/") + 1));
}
