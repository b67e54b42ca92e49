/**
 * Hash over all items of the state. It is computed on demand instead of after each entry, so that
 * an item that changes often is encoded and hashed once. Each computation also passes the changed
 * items to a sink, which writes them to the state store.
 *
 * One entry can change thousands of indices, and the item of each contains its whole mapping. Such
 * work continues in slices, while later entries are applied.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { runToEnd, type Steps } from "../../../common/base/steps.js";
import { type PastDelta, pastOf, type StateDelta } from "../../state/changes.js";
import { ItemSum, type StateHash, type TextHash } from "../../state/encoding/hash.js";
import { ChangedItems } from "../../state/encoding/items.js";
import { isLong, textSteps, type ValueText } from "../../state/encoding/long-texts.js";
import { encodedLength } from "../../state/encoding/state-size.js";
import {
  hashedItemLength,
  hashSliceLength,
  keptItemLengthMax,
  unhashedChangesMax,
} from "../limits.js";

/** A long value is a function that encodes it again, so that it needs no memory until then. */
export interface ItemsToStore {
  readonly puts: readonly (readonly [key: string, value: string | ValueText])[];
  readonly deletes: readonly string[];
}

export type ItemSink = (items: ItemsToStore) => void;

export interface Slicing {
  /** Schedules the next slice. */
  readonly soon: (callback: () => void) => void;
  /** Overrides `hashSliceLength`. */
  readonly sliceLength?: number | undefined;
}

/** The hash of the version at which it was created. It does not keep that state in memory. */
export interface HashReader {
  /** Does all missing work at once. */
  read(): StateHash;
  /** True if `read` needs about one slice at most. */
  isQuick(): boolean;
  /**
   * Calls `use` when the background work for this version has finished. For the newest version, the
   * sink has then received exactly the changes up to that version.
   */
  afterHashing(use: () => void): void;
}

/** Consecutive changes of the state. */
interface Segment {
  /** Undefined until the previous segment is hashed. */
  hashBefore: StateHash | undefined;
  readonly deltas: PastDelta[];
  hashAfter: StateHash | undefined;
}

interface Hashed {
  readonly hash: StateHash;
  readonly items: ItemsToStore;
}

/** A segment that gets no more deltas, and is not hashed yet. */
interface Job {
  readonly segment: Segment;
  readonly next: Segment;
  readonly slices: Steps<Hashed>;
  readonly waiting: (() => void)[];
  /** False after a snapshot has replaced the state that the segment belongs to. */
  isStored: boolean;
}

export class RollingHash {
  readonly #hashText: TextHash;
  readonly #soon: ((callback: () => void) => void) | undefined;
  readonly #sliceLength: number;
  /** Oldest first. */
  readonly #jobs: Job[] = [];
  #open: Segment;
  #changesCount = 0;
  /** Estimate of the characters that hashing the open segment encodes. */
  #length = 0;
  #isScheduled = false;
  #sink: ItemSink = () => undefined;

  /** Without `slicing`, all work is done at once. */
  constructor(hash: StateHash, hashText: TextHash, slicing?: Slicing) {
    this.#hashText = hashText;
    this.#soon = slicing?.soon;
    this.#sliceLength = slicing?.sliceLength ?? hashSliceLength;
    this.#open = this.#begin(hash);
  }

  /** Call it once, before the first change. */
  onItems(sink: ItemSink): void {
    this.#sink = sink;
  }

  /**
   * Starts over with the hash of another state. The sink does not receive the items of that state,
   * so the caller must store them.
   */
  restart(hash: StateHash): void {
    for (const job of this.#jobs) job.isStored = false;
    this.#open = this.#begin(hash);
  }

  add(delta: StateDelta): void {
    const { deltas } = this.#open;
    deltas.push(pastOf(delta, deltas.at(-1)));
    this.#changesCount += delta.changes.length;
    const length = encodedLength(delta.changes);
    this.#length += length;
    const isFull = this.#changesCount >= unhashedChangesMax || this.#length >= this.#sliceLength;
    // While a job runs, the open segment grows, so that repeated changes are hashed once.
    if (!isFull || this.#jobs.length > 0) return;
    this.#close();
    // Applying a large entry has used up this iteration of the event loop.
    if (delta.changes.length < unhashedChangesMax && length < this.#sliceLength) this.#work();
    else this.#schedule(true);
  }

  reader(): HashReader {
    const isShort = this.#length < this.#sliceLength && this.#changesCount < unhashedChangesMax;
    return new Position(this, this.#open, isShort);
  }

  hashAt(segment: Segment, count: number): StateHash {
    this.#closeAt(segment, count);
    while (this.#jobFor(segment, count) !== undefined) this.#runSlice();
    const known = knownHash(segment, count);
    if (known !== undefined) return known;
    return runToEnd(hashSlices(segment, count, this.#hashText, this.#sliceLength)).hash;
  }

  afterHashing(segment: Segment, count: number, use: () => void): void {
    this.#closeAt(segment, count);
    const job = this.#jobFor(segment, count);
    if (job === undefined) {
      use();
      return;
    }
    job.waiting.push(use);
    this.#work();
  }

  /** The job that must finish before the hash after `count` deltas of `segment` can be read. */
  #jobFor(segment: Segment, count: number): Job | undefined {
    const own =
      count === segment.deltas.length && this.#jobs.find((job) => job.segment === segment);
    return own || this.#jobs.find((job) => job.next === segment);
  }

  #begin(hashBefore: StateHash | undefined): Segment {
    this.#changesCount = 0;
    this.#length = 0;
    return { hashBefore, deltas: [], hashAfter: undefined };
  }

  #closeAt(segment: Segment, count: number): void {
    if (segment === this.#open && count > 0 && count === segment.deltas.length) this.#close();
  }

  #close(): void {
    const segment = this.#open;
    this.#open = this.#begin(undefined);
    const slices = hashSlices(segment, segment.deltas.length, this.#hashText, this.#sliceLength);
    this.#jobs.push({ segment, next: this.#open, slices, waiting: [], isStored: true });
  }

  #work(): void {
    if (!this.#isScheduled && this.#jobs.length > 0) this.#runSlice();
    this.#schedule();
  }

  /** A callback of `soon` can still run in this iteration, which `skipsIteration` prevents. */
  #schedule(skipsIteration = false): void {
    if (this.#soon === undefined) while (this.#jobs.length > 0) this.#runSlice();
    if (this.#isScheduled || this.#jobs.length === 0) return;
    this.#isScheduled = true;
    this.#soon?.(() => {
      this.#isScheduled = false;
      if (skipsIteration) this.#schedule();
      else this.#work();
    });
  }

  #runSlice(): void {
    const job = assertDefined(this.#jobs[0], "a slice belongs to a job");
    const slice = job.slices.next();
    if (slice.done !== true) return;
    this.#jobs.shift();
    job.segment.hashAfter = slice.value.hash;
    job.next.hashBefore = slice.value.hash;
    if (job.isStored) this.#sink(slice.value.items);
    for (const use of job.waiting) use();
  }
}

class Position implements HashReader {
  readonly #owner: RollingHash;
  readonly #segment: Segment;
  readonly #count: number;
  readonly #isShort: boolean;

  constructor(owner: RollingHash, segment: Segment, isShort: boolean) {
    this.#owner = owner;
    this.#segment = segment;
    this.#count = segment.deltas.length;
    this.#isShort = isShort;
  }

  read(): StateHash {
    return this.#owner.hashAt(this.#segment, this.#count);
  }

  isQuick(): boolean {
    if (knownHash(this.#segment, this.#count) !== undefined) return true;
    return this.#isShort && this.#segment.hashBefore !== undefined;
  }

  afterHashing(use: () => void): void {
    this.#owner.afterHashing(this.#segment, this.#count, use);
  }
}

function knownHash(segment: Segment, count: number): StateHash | undefined {
  if (count === 0) return segment.hashBefore;
  return count === segment.deltas.length ? segment.hashAfter : undefined;
}

/** Hashes the first `count` deltas, and yields after each slice. */
function* hashSlices(
  segment: Segment,
  count: number,
  hashText: TextHash,
  sliceLength: number,
): Steps<Hashed> {
  const sum = new ItemSum(hashText, assertDefined(segment.hashBefore, "jobs run in order"));
  let length = 0;
  const isSliceFull = (addedLength: number): boolean => {
    length += addedLength;
    if (length < sliceLength) return false;
    length = 0;
    return true;
  };
  const changed = new ChangedItems();
  for (const delta of segment.deltas.slice(0, count)) {
    changed.add(delta);
    if (isSliceFull(delta.changes.length * hashedItemLength)) yield;
  }
  const puts: [string, string | ValueText][] = [];
  const deletes: string[] = [];
  for (const [key, { before, after }] of changed.items) {
    const old = isLong(before) ? yield* textSteps(before) : (before?.() ?? "");
    if (before !== undefined) sum.subtract(key, old);
    const text = isLong(after) ? yield* textSteps(after) : (after?.() ?? "");
    if (after !== undefined) {
      sum.add(key, text);
      puts.push([key, text.length > keptItemLengthMax ? after : text]);
    } else if (before !== undefined) {
      deletes.push(key);
    }
    if (isSliceFull(hashedItemLength + old.length + text.length)) yield;
  }
  return { hash: sum.hash, items: { puts, deletes } };
}
