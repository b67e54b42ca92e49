/**
 * Sorted keys, each with a number and optional bytes, its payload. The position of a key is its
 * ordinal. key-dictionary.ts and number-dictionary.ts have the two ways to store them.
 */
import { afterAllKeys, type Key, type KeyRange } from "../fields/keys.js";
import type { Span } from "./bytes.js";
import type { KeyList } from "./key-list.js";
import type { SegmentBytes } from "./segment-bytes.js";

export interface DictionaryHead {
  readonly count: number;
  readonly index: Span;
  /** No key is outside these bounds. They are the first and the last key, unless those are long. */
  readonly min: Key;
  readonly max: Key;
  /** Omitted in format 2. */
  readonly kind?: "keys" | "numbers";
  readonly alphabet?: Key | undefined;
  /** A list with the `letterBitOf` of all bytes in each group. Only for large dictionaries. */
  readonly letters?: Span | undefined;
  /** A Bloom filter of all keys. Only for large dictionaries. */
  readonly filter?: Span | undefined;
}

export interface DictionaryEntry {
  readonly number: number;
  readonly payload: Span;
}

/** The key is the start of `bytes`. At least `sharedLength` bytes are those of the key before it. */
export type KeyVisitor = (
  bytes: Uint8Array,
  sharedLength: number,
  length: number,
  ordinal: number,
) => void;

const boundLengthMax = 48;
const foundKeysCountMax = 8;

export function boundsOf(keys: KeyList): Pick<DictionaryHead, "count" | "min" | "max"> {
  const { count } = keys;
  const [first, last] = count === 0 ? ["", ""] : [keys.keyAt(0), keys.keyAt(count - 1)];
  return {
    count,
    min: first.slice(0, boundLengthMax),
    max: last.length > boundLengthMax ? last.slice(0, boundLengthMax) + afterAllKeys : last,
  };
}

export abstract class Dictionary {
  readonly head: DictionaryHead;
  protected readonly bytes: SegmentBytes;
  /** A search looks up each word twice: for its weight, and for its documents. */
  #found: Map<Key, DictionaryEntry | undefined> | undefined;

  constructor(bytes: SegmentBytes, head: DictionaryHead) {
    this.bytes = bytes;
    this.head = head;
  }

  abstract keyAt(ordinal: number): Key;

  abstract entryAt(ordinal: number): DictionaryEntry;

  /** Like {@link keyAt}, but faster for neighbours. A scan of all keys should not fill the cache. */
  abstract reader(mode: "cached" | "uncached"): (ordinal: number) => Key;

  /** Returns a function that is like {@link keyAt} for the keys of numbers. */
  abstract numberReader(): (ordinal: number) => number;

  /**
   * Creates no strings, and does not fill the cache.
   *
   * @param letters The scan may omit the keys that lack one of these bits of `letterBitOf`.
   */
  abstract scan(start: number, end: number, visit: KeyVisitor, letters?: number): void;

  /** False only if the key is absent. Reads no keys. */
  abstract mayHave(key: Key): boolean;

  /** The key is within the bounds of the head. */
  protected abstract countBeforeInner(key: Key): number;

  /** Returns the number of lower keys. */
  countBefore(key: Key): number {
    const { count, min, max } = this.head;
    if (key <= min) return 0;
    return key > max ? count : this.countBeforeInner(key);
  }

  ordinalOf(key: Key): number | undefined {
    if (key < this.head.min) return undefined;
    const ordinal = this.countBefore(key);
    return ordinal < this.head.count && this.keyAt(ordinal) === key ? ordinal : undefined;
  }

  /** The end is the first ordinal after the range. */
  ordinalsOf({ from, to }: KeyRange): readonly [start: number, end: number] {
    return [this.countBefore(from), this.countBefore(to)];
  }

  find(key: Key): DictionaryEntry | undefined {
    const found = (this.#found ??= new Map<Key, DictionaryEntry | undefined>());
    if (found.has(key)) return found.get(key);
    const ordinal = this.mayHave(key) ? this.ordinalOf(key) : undefined;
    const entry = ordinal === undefined ? undefined : this.entryAt(ordinal);
    if (found.size < foundKeysCountMax) found.set(key, entry);
    return entry;
  }
}
