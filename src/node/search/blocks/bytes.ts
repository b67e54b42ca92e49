/** Writes and reads the numbers and lists of the disk format. All numbers are whole and not negative. */
import { Buffer } from "node:buffer";
import { slotsMax } from "../limits.js";
import { keepShapeOf } from "./kept-shapes.js";

/** The start and the length of some bytes in a segment. */
export type Span = readonly [start: number, length: number];

/** A list has groups of this size. Each has its minimum, a width in bits, and the differences. */
const groupLength = 128;
/** With a higher width, the differences are written as numbers of variable length. */
export const packedBitsMax = 24;

/** No list of numbers below 2^16 is longer. */
export function shortListBytesMaxOf(count: number): number {
  return 2 * count + 4 * Math.ceil(count / groupLength);
}

export class ByteWriter {
  length = 0;
  #buffer: Buffer;

  constructor(capacityBytes = 1024) {
    this.#buffer = Buffer.allocUnsafe(capacityBytes);
  }

  /** Shares the memory of the writer. */
  get written(): Buffer {
    return this.#buffer.subarray(0, this.length);
  }

  spanOf(write: () => void): Span {
    const start = this.length;
    write();
    return [start, this.length - start];
  }

  /** Writes 7 bits in each byte, the lowest first. */
  number(value: number): void {
    const buffer = this.#reserve(8);
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) buffer[this.length++] = (rest % 128) | 128;
    buffer[this.length++] = rest;
  }

  bytes(bytes: Uint8Array): void {
    // From shared memory, `set` copies one byte at a time.
    this.length += bufferOf(bytes).copy(this.#reserve(bytes.length), this.length);
  }

  /** Faster than {@link bytes} for a few bytes. */
  part(bytes: Uint8Array, start: number, end: number): void {
    const buffer = this.#reserve(end - start);
    for (let at = start; at < end; at++) buffer[this.length++] = bytes[at] ?? 0;
  }

  /** Writes one byte for each character from `start` on. */
  key(key: string, start = 0): void {
    const buffer = this.#reserve(key.length);
    let end = this.length;
    for (let at = start; at < key.length; at++) buffer[end++] = key.charCodeAt(at);
    this.length = end;
  }

  json(value: unknown): void {
    this.bytes(Buffer.from(JSON.stringify(value)));
  }

  /** Does not write the length of the list. */
  list(values: ArrayLike<number>, start = 0, end: number = values.length): void {
    for (let at = start; at < end; at += groupLength) {
      this.#group(values, at, Math.min(at + groupLength, end));
    }
  }

  /** Writes the lowest bits of each value, and fills the last byte with zeros. */
  packed(values: ArrayLike<number>, width: number): void {
    this.#pack(values, 0, values.length, { min: 0, width });
  }

  #group(values: ArrayLike<number>, start: number, end: number): void {
    let min = values[start] ?? 0;
    let max = min;
    for (let at = start + 1; at < end; at++) {
      const value = values[at] ?? 0;
      if (value < min) min = value;
      if (value > max) max = value;
    }
    this.number(min);
    if (end - start === 1) return;
    const width = 32 - Math.clz32(Math.min(max - min, 2 ** packedBitsMax));
    this.number(width);
    if (width > packedBitsMax) {
      for (let at = start; at < end; at++) this.number((values[at] ?? 0) - min);
      return;
    }
    this.#pack(values, start, end, { min, width });
  }

  #pack(
    values: ArrayLike<number>,
    start: number,
    end: number,
    { min, width }: { min: number; width: number },
  ): void {
    const buffer = this.#reserve(3 * (end - start));
    let { length } = this;
    let bits = 0;
    let bitsCount = 0;
    for (let at = start; at < end; at++) {
      bits |= ((values[at] ?? 0) - min) << bitsCount;
      for (bitsCount += width; bitsCount >= 8; bitsCount -= 8, bits >>= 8) buffer[length++] = bits;
    }
    if (bitsCount > 0) buffer[length++] = bits;
    this.length = length;
  }

  #reserve(bytesCount: number): Buffer {
    if (this.length + bytesCount > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(2 * this.length + bytesCount);
      this.#buffer.copy(larger, 0, 0, this.length);
      this.#buffer = larger;
    }
    return this.#buffer;
  }
}

/** In format 3, a dictionary can have numbers or packed keys, and rare keys list their documents. */
export type SegmentFormat = 2 | 3;

export class SegmentWriter extends ByteWriter {
  readonly format: SegmentFormat;

  constructor(format: SegmentFormat = 3) {
    super();
    this.format = format;
  }
}

/**
 * V8 is several times slower if one statement stores into both typed and ordinary arrays. So each
 * kind has separate functions.
 */
export type TypedList = Uint8Array | Uint16Array | Uint32Array;

/** Returns the smallest kind of list for values up to `max`. */
export function typedListOf(length: number, max: number): TypedList {
  if (max < 2 ** 8) return new Uint8Array(length);
  return max < 2 ** 16 ? new Uint16Array(length) : new Uint32Array(length);
}

const differences = new Int32Array(groupLength);

/** The bytes must have passed their checksum. */
export class ByteReader {
  at = 0;
  readonly buffer: Buffer;

  constructor(buffer: Buffer) {
    this.buffer = buffer;
  }

  get rest(): Buffer {
    return this.buffer.subarray(this.at);
  }

  number(): number {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.buffer[this.at++] ?? 0;
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
  }

  list(count: number): number[] {
    const values = new Array<number>(count);
    for (let start = 0; start < count; start += groupLength) {
      const length = Math.min(groupLength, count - start);
      const min = this.number();
      const isPacked = this.#unpack(length);
      for (let at = 0; at < length; at++)
        values[start + at] = min + (isPacked ? (differences[at] ?? 0) : this.number());
    }
    return values;
  }

  skipList(count: number): void {
    for (let start = 0; start < count; start += groupLength) {
      const length = Math.min(groupLength, count - start);
      this.number();
      const width = length === 1 ? 0 : this.number();
      if (width <= packedBitsMax) this.at += (width * length + 7) >> 3;
      else for (let at = 0; at < length; at++) this.number();
    }
  }

  /** Reads a list into the start of `values`. */
  fill<List extends TypedList>(values: List, count: number = values.length): List {
    for (let start = 0; start < count; start += groupLength) {
      const length = Math.min(groupLength, count - start);
      const min = this.number() | 0;
      if (!this.#unpack(length))
        for (let at = 0; at < length; at++) differences[at] = this.number();
      for (let at = 0; at < length; at++) values[start + at] = (min + (differences[at] ?? 0)) | 0;
    }
    return values;
  }

  /** Reads the differences of a group. Returns false if they follow as numbers of variable length. */
  #unpack(length: number): boolean {
    const width = length === 1 ? 0 : this.number() | 0;
    if (width > packedBitsMax) return false;
    const { buffer } = this;
    const mask = (1 << width) - 1;
    let next = this.at;
    let bits = 0;
    let bitsCount = 0;
    for (let at = 0; at < length; at++) {
      for (; bitsCount < width; bitsCount += 8) bits |= (buffer[next++] ?? 0) << bitsCount;
      differences[at] = bits & mask;
      bits >>= width;
      bitsCount -= width;
    }
    this.at = next;
    return true;
  }
}

keepShapeOf(ByteWriter, () => new ByteWriter(0));
keepShapeOf(ByteReader, () => new ByteReader(Buffer.alloc(0)));

/** Replaces each value with its difference from the one before it. */
export function toGaps<List extends number[] | TypedList>(values: List): List {
  for (let at = values.length - 1; at > 0; at--)
    values[at] = (values[at] ?? 0) - (values[at - 1] ?? 0);
  return values;
}

/** Replaces each value with the sum of all values up to it. */
export function toSums(values: number[]): number[] {
  let sum = 0;
  for (let at = 0; at < values.length; at++) values[at] = sum += values[at] ?? 0;
  return values;
}

export function toTypedSums<List extends TypedList>(values: List): List {
  let sum = 0;
  for (let at = 0; at < values.length; at++) values[at] = sum += values[at] ?? 0;
  return values;
}

/** Returns the start of an item, if each one begins at the end of the one before it. */
export function startAt(ends: ArrayLike<number>, at: number): number {
  return at === 0 ? 0 : (ends[at - 1] ?? 0);
}

/** Returns the first position for which `isBefore` is false. It must stay false after that. */
export function firstNotBefore(count: number, isBefore: (at: number) => boolean): number {
  let low = 0;
  for (let high = count; low < high;) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** For short lists, the pool of buffers is much faster than new memory. */
export function pooledZeros(length: number): Uint8Array {
  return Buffer.allocUnsafe(length).fill(0);
}

/** Shares the memory of `bytes`. */
export function bufferOf(bytes: Uint8Array): Buffer {
  if (Buffer.isBuffer(bytes)) return bytes;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

let everySlot: Uint16Array | undefined;

/** Returns the numbers from 0 on, in shared memory. */
export function allSlots(count: number): Uint16Array {
  everySlot ??= new Uint16Array(slotsMax).map((_, slot) => slot);
  return everySlot.subarray(0, count);
}
