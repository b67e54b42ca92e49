/**
 * A group of sorted keys. It has four lists: the number of each key, the length of its payload, the
 * start that it shares with the key before it, and its length. The rest of each key follows. With
 * an alphabet, these bytes are packed as their positions in it, which halves a hexadecimal ID.
 */
import { Buffer } from "node:buffer";
import type { Key } from "../fields/keys.js";
import { type ByteReader, type ByteWriter, firstNotBefore, startAt, toSums } from "./bytes.js";
import type { KeyList } from "./key-list.js";

/** With more different bytes, packing saves too little. */
const alphabetLengthMax = 64;

/** The lists have one item for each key. */
export interface Entries {
  readonly keys: KeyList;
  readonly numbers: Uint32Array;
  readonly lengths: Uint32Array;
}

/** Returns the different bytes of the keys, unless there are too many. */
export function alphabetOf(keys: KeyList): Key | undefined {
  const [{ bytes }, isUsed] = [keys, new Uint8Array(256)];
  const codes: number[] = [];
  for (let at = 0, end = keys.startAt(keys.count); at < end; at++) {
    const code = bytes[at] ?? 0;
    if (isUsed[code] === 0 && codes.push(code) > alphabetLengthMax) return undefined;
    isUsed[code] = 1;
  }
  return String.fromCharCode(...codes);
}

export function widthOf({ length }: Key): number {
  return 32 - Math.clz32(Math.max(1, length - 1));
}

/** The returned function writes the keys from `first` up to `end`. */
export function groupWriterOf(
  writer: ByteWriter,
  alphabet: Key | undefined,
  { keys, numbers, lengths }: Entries,
): (first: number, end: number) => void {
  const positions = new Uint8Array(256);
  for (let at = 0; at < (alphabet?.length ?? 0); at++)
    positions[alphabet?.charCodeAt(at) ?? 0] = at;
  const [shared, keyLengths] = [new Uint32Array(keys.count), new Uint32Array(keys.count)];
  return (first, end) => {
    for (let at = first; at < end; at++) {
      shared[at] = at === first ? 0 : sharedLengthAt(keys, at);
      keyLengths[at] = keys.startAt(at + 1) - keys.startAt(at);
    }
    for (const list of [numbers, lengths, shared, keyLengths]) writer.list(list, first, end);
    const start = writer.length;
    for (let at = first; at < end; at++)
      writer.part(keys.bytes, keys.startAt(at) + (shared[at] ?? 0), keys.startAt(at + 1));
    if (alphabet === undefined) return;
    const rests = writer.written.subarray(start);
    for (let at = 0; at < rests.length; at++) rests[at] = positions[rests[at] ?? 0] ?? 0;
    // Packing never writes ahead of its reading.
    writer.length = start;
    writer.packed(rests, widthOf(alphabet));
  };
}

/** Compares a key with the one before it. */
function sharedLengthAt(keys: KeyList, at: number): number {
  const { bytes } = keys;
  const before = keys.startAt(at - 1);
  const start = keys.startAt(at);
  const lengthMax = Math.min(start - before, keys.startAt(at + 1) - start);
  let length = 0;
  while (length < lengthMax && bytes[before + length] === bytes[start + length]) length++;
  return length;
}

/** The keys of one group as bytes. Each call of {@link read} replaces them. */
class KeyBytes {
  bytes: Buffer = Buffer.alloc(0);
  ends: Uint32Array = new Uint32Array();
  #shared = new Uint32Array();

  /** The reader must be after the first two lists. */
  read(reader: ByteReader, count: number, alphabet: Key | undefined): void {
    if (this.ends.length < count)
      [this.ends, this.#shared] = [new Uint32Array(count), new Uint32Array(count)];
    reader.fill(this.#shared, count);
    const ends = reader.fill(this.ends, count);
    let length = 0;
    for (let at = 0; at < count; at++) ends[at] = length += ends[at] ?? 0;
    if (this.bytes.length < length) this.bytes = Buffer.allocUnsafeSlow(length);
    if (alphabet === undefined) this.#copy(reader, count);
    else this.#unpack(reader, count, alphabet);
  }

  #copy({ buffer, at: first }: ByteReader, count: number): void {
    const [{ bytes, ends }, shared] = [this, this.#shared];
    for (let at = 0, to = 0, previous = 0, from = first; at < count; at++) {
      const start = to;
      for (const end = to + (shared[at] ?? 0); to < end;) bytes[to++] = bytes[previous++] ?? 0;
      for (const end = ends[at] ?? 0; to < end;) bytes[to++] = buffer[from++] ?? 0;
      previous = start;
    }
  }

  #unpack({ buffer, at: first }: ByteReader, count: number, alphabet: Key): void {
    const [{ bytes, ends }, shared] = [this, this.#shared];
    const width = widthOf(alphabet);
    const mask = (1 << width) - 1;
    let bits = 0;
    let bitsCount = 0;
    for (let at = 0, to = 0, previous = 0, from = first; at < count; at++) {
      const start = to;
      for (const end = to + (shared[at] ?? 0); to < end;) bytes[to++] = bytes[previous++] ?? 0;
      for (const end = ends[at] ?? 0; to < end; bits >>= width, bitsCount -= width) {
        if (bitsCount < width) {
          bits |= (buffer[from++] ?? 0) << bitsCount;
          bitsCount += 8;
        }
        bytes[to++] = alphabet.charCodeAt(bits & mask);
      }
      previous = start;
    }
  }
}

const reused = new KeyBytes();
/** The memory for a group of longer keys is not kept. */
const reusedBytesMax = 2 ** 16;

/** A decoded group. */
export class KeyGroup {
  readonly numbers: readonly number[];
  /** The sums of the lengths. */
  readonly ends: readonly number[];
  /** The position after the last payload. */
  readonly payloadsEnd: number;
  readonly #keyEnds: number[];
  readonly #keys: string;

  constructor(reader: ByteReader, count: number, alphabet: Key | undefined, payloadsEnd = 0) {
    this.payloadsEnd = payloadsEnd;
    this.numbers = reader.list(count);
    this.ends = toSums(reader.list(count));
    reused.read(reader, count, alphabet);
    this.#keyEnds = new Array<number>(count);
    for (let at = 0; at < count; at++) this.#keyEnds[at] = reused.ends[at] ?? 0;
    this.#keys = reused.bytes.toString("latin1", 0, startAt(this.#keyEnds, count));
    if (reused.bytes.length > reusedBytesMax) reused.bytes = Buffer.alloc(0);
  }

  static readonly bytesOf = (group: KeyGroup): number =>
    group.#keys.length + 24 * group.ends.length;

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
