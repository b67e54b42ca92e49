/**
 * Sorted keys, each with a number and optional bytes, its payload. The position of a key is its
 * ordinal. Keys are stored in groups, without the start that they share with the key before them.
 * The payloads of a group precede it, and an index has the first key of each group.
 */
import { Buffer } from "node:buffer";
import { afterAllKeys, type Key, type KeyRange } from "../fields/keys.js";
import {
  ByteReader,
  type ByteWriter,
  firstNotBefore,
  type Span,
  startAt,
  toSums,
} from "./bytes.js";
import type { SegmentBytes } from "./segment-bytes.js";

export interface DictionaryHead {
  readonly count: number;
  readonly index: Span;
  /** No key is outside these bounds. They are the first and the last key, unless those are long. */
  readonly min: Key;
  readonly max: Key;
}

export interface DictionaryEntry {
  readonly number: number;
  readonly payload: Span;
}

const groupLength = 64;
const boundLengthMax = 48;
const foundKeysCountMax = 8;

/** @param writeEntry Writes the payload of a key, and returns its number. */
export function writeDictionary(
  writer: ByteWriter,
  keys: readonly Key[],
  writeEntry: (ordinal: number) => number,
): DictionaryHead {
  const groups: Span[] = [];
  const firstKeys: Key[] = [];
  for (let first = 0; first < keys.length; first += groupLength) {
    const group = keys.slice(first, first + groupLength);
    const lengths: number[] = [];
    const numbers = group.map((_, at) => {
      const start = writer.length;
      const number = writeEntry(first + at);
      lengths.push(writer.length - start);
      return number;
    });
    groups.push(writeGroup(writer, group, numbers, lengths));
    firstKeys.push(group[0] ?? "");
  }
  const [starts, lengths] = [groups.map(([start]) => start), groups.map(([, length]) => length)];
  const last = keys.at(-1) ?? "";
  return {
    count: keys.length,
    index: writeGroup(writer, firstKeys, starts, lengths),
    min: keys[0]?.slice(0, boundLengthMax) ?? "",
    max: last.length > boundLengthMax ? last.slice(0, boundLengthMax) + afterAllKeys : last,
  };
}

function writeGroup(
  writer: ByteWriter,
  keys: readonly Key[],
  numbers: readonly number[],
  lengths: readonly number[],
): Span {
  const shared = keys.map((key, at) => (at === 0 ? 0 : sharedLength(key, keys[at - 1] ?? "")));
  return writer.spanOf(() => {
    writer.list(numbers);
    writer.list(lengths);
    writer.list(shared);
    writer.list(keys.map(({ length }) => length));
    for (let at = 0; at < keys.length; at++) writer.key(keys[at] ?? "", shared[at]);
  });
}

function sharedLength(one: Key, other: Key): number {
  const lengthMax = Math.min(one.length, other.length);
  let length = 0;
  while (length < lengthMax && one.charCodeAt(length) === other.charCodeAt(length)) length++;
  return length;
}

/** A decoded group. The index is a group whose numbers and lengths are the spans of the others. */
class Group {
  readonly numbers: readonly number[];
  /** The sums of the lengths. */
  readonly ends: readonly number[];
  readonly #keyEnds: readonly number[];
  readonly #keys: string;

  constructor(reader: ByteReader, count: number) {
    this.numbers = reader.list(count);
    this.ends = toSums(reader.list(count));
    const shared = reader.list(count);
    this.#keyEnds = toSums(reader.list(count));
    const bytes = Buffer.allocUnsafe(startAt(this.#keyEnds, count));
    const { buffer } = reader;
    for (let at = 0, to = 0, previous = 0, from = reader.at; at < count; at++) {
      const start = to;
      for (const end = to + (shared[at] ?? 0); to < end;) bytes[to++] = bytes[previous++] ?? 0;
      for (const end = this.#keyEnds[at] ?? 0; to < end;) bytes[to++] = buffer[from++] ?? 0;
      previous = start;
    }
    this.#keys = bytes.toString("latin1");
  }

  static readonly bytesOf = (group: Group): number => group.#keys.length + 24 * group.ends.length;

  keyAt(at: number): Key {
    return this.#keys.slice(startAt(this.#keyEnds, at), this.#keyEnds[at]);
  }

  lengthAt(at: number): number {
    return (this.ends[at] ?? 0) - startAt(this.ends, at);
  }

  countBefore(key: Key): number {
    return firstNotBefore(this.ends.length, (at) => this.#compareAt(at, key) < 0);
  }

  /** Negative if the key at this position is lower. Creates no string. */
  #compareAt(at: number, key: Key): number {
    const keys = this.#keys;
    const start = at === 0 ? 0 : (this.#keyEnds[at - 1] ?? 0);
    const length = (this.#keyEnds[at] ?? 0) - start;
    for (let offset = 0; offset < length && offset < key.length; offset++) {
      const difference = keys.charCodeAt(start + offset) - key.charCodeAt(offset);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }
}

export class Dictionary {
  readonly head: DictionaryHead;
  readonly #bytes: SegmentBytes;
  /** A search looks up each word twice: for its weight, and for its documents. */
  #found: Map<Key, DictionaryEntry | undefined> | undefined;

  constructor(bytes: SegmentBytes, head: DictionaryHead) {
    this.#bytes = bytes;
    this.head = head;
  }

  /** Returns the number of lower keys. */
  countBefore(key: Key): number {
    const { count, min, max } = this.head;
    if (key <= min) return 0;
    if (key > max) return count;
    const first = Math.max(0, this.#index.countBefore(key) - 1) * groupLength;
    return first + this.#groupOf(first).countBefore(key);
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
    const ordinal = this.ordinalOf(key);
    const entry = ordinal === undefined ? undefined : this.entryAt(ordinal);
    if (found.size < foundKeysCountMax) found.set(key, entry);
    return entry;
  }

  keyAt(ordinal: number): Key {
    return this.#groupOf(ordinal).keyAt(ordinal % groupLength);
  }

  /** Like {@link keyAt}, but faster for neighbours. A scan of all keys should not fill the cache. */
  reader(mode: "cached" | "uncached"): (ordinal: number) => Key {
    let group: Group | undefined;
    let first = 0;
    return (ordinal) => {
      if (group === undefined || ordinal < first || ordinal >= first + groupLength) {
        first = ordinal - (ordinal % groupLength);
        group = this.#groupOf(ordinal, mode === "cached");
      }
      return group.keyAt(ordinal - first);
    };
  }

  entryAt(ordinal: number): DictionaryEntry {
    const group = this.#groupOf(ordinal);
    const at = ordinal % groupLength;
    const groupStart = this.#index.numbers[(ordinal - at) / groupLength] ?? 0;
    const start = groupStart - (group.ends.at(-1) ?? 0) + startAt(group.ends, at);
    return { number: group.numbers[at] ?? 0, payload: [start, group.lengthAt(at)] };
  }

  get #index(): Group {
    const count = Math.ceil(this.head.count / groupLength);
    return this.#bytes.decoded(
      this.head.index,
      (reader) => new Group(reader, count),
      Group.bytesOf,
    );
  }

  #groupOf(ordinal: number, isCached = true): Group {
    const index = this.#index;
    const at = Math.floor(ordinal / groupLength);
    const count = Math.min(groupLength, this.head.count - at * groupLength);
    const span = [index.numbers[at] ?? 0, index.lengthAt(at)] as const;
    if (!isCached) return new Group(new ByteReader(this.#bytes.read(span)), count);
    return this.#bytes.decoded(span, (reader) => new Group(reader, count), Group.bytesOf);
  }
}
