/**
 * A dictionary of numbers, of which each one can be read without decoding another. It has no
 * payloads and no counts. A table has one row for each block of numbers:
 *
 *     first number (8 bytes), smallest gap (4), position of the block (4), width in bits (1)
 *
 * A block of integers has what each one adds to that line, so evenly spaced times need no bits.
 * Other blocks have floats or doubles. All values are little-endian.
 */
import { Buffer } from "node:buffer";
import { type Key, keyOfNumber, numberOfBytes } from "../fields/keys.js";
import { ByteWriter, firstNotBefore, packedBitsMax } from "./bytes.js";
import {
  boundsOf,
  Dictionary,
  type DictionaryEntry,
  type DictionaryHead,
  type KeyVisitor,
} from "./dictionary.js";
import type { KeyList } from "./key-list.js";

const blockBits = 7;
const blockLength = 1 << blockBits;
const rowBytes = 17;
/** The widths that stand for other types than packed integers. */
const widths = { word: 32, float: 33, double: 34 } as const;
const noEntry: DictionaryEntry = { number: 0, payload: [0, 0] };

/** Returns undefined, and writes nothing, if a key needs more digits than a double has. */
export function writeNumbers(writer: ByteWriter, keys: KeyList): DictionaryHead | undefined {
  const numbers = new Float64Array(keys.count);
  for (let at = 0; at < keys.count; at++) {
    const number = numberOfBytes(keys.bytes, keys.startAt(at), keys.startAt(at + 1));
    if (typeof number === "bigint") return undefined;
    numbers[at] = number;
  }
  const table = Buffer.alloc(rowBytes * Math.ceil(keys.count / blockLength));
  const blocks = new ByteWriter();
  for (let first = 0, row = 0; first < keys.count; first += blockLength, row += rowBytes) {
    table.writeDoubleLE(numbers[first] ?? 0, row);
    table.writeUInt32LE(table.length + blocks.length, row + 12);
    const { gap, width } = writeBlock(blocks, numbers.subarray(first, first + blockLength));
    table.writeUInt32LE(gap, row + 8);
    table[row + 16] = width;
  }
  const index = writer.spanOf(() => {
    writer.bytes(table);
    writer.bytes(blocks.written);
    // A reader always takes four bytes.
    writer.bytes(new Uint8Array(4));
  });
  return { ...boundsOf(keys), index, kind: "numbers" };
}

function writeBlock(writer: ByteWriter, numbers: Float64Array): { gap: number; width: number } {
  const first = numbers[0] ?? 0;
  let gap = 2 ** 32 - 1;
  for (let at = 1; at < numbers.length; at++)
    gap = Math.min(gap, (numbers[at] ?? 0) - (numbers[at - 1] ?? 0));
  const rests = numbers.map((number, at) => number - first - at * gap);
  const restMax = rests.at(-1) ?? 0;
  if (numbers.every(Number.isSafeInteger) && restMax < 2 ** 32) {
    const width = 32 - Math.clz32(restMax);
    if (width <= packedBitsMax) writer.packed(rests, width);
    else writeEach(writer, rests, 4, (bytes, rest, at) => bytes.writeUInt32LE(rest, at));
    return { gap, width: width <= packedBitsMax ? width : widths.word };
  }
  if (numbers.every((number) => Math.fround(number) === number)) {
    writeEach(writer, numbers, 4, (bytes, number, at) => bytes.writeFloatLE(number, at));
    return { gap: 0, width: widths.float };
  }
  writeEach(writer, numbers, 8, (bytes, number, at) => bytes.writeDoubleLE(number, at));
  return { gap: 0, width: widths.double };
}

function writeEach(
  writer: ByteWriter,
  numbers: Float64Array,
  size: number,
  write: (bytes: Buffer, number: number, at: number) => void,
): void {
  const bytes = Buffer.allocUnsafe(size * numbers.length);
  for (const [at, number] of numbers.entries()) write(bytes, number, size * at);
  writer.bytes(bytes);
}

function numberIn(view: DataView, ordinal: number): number {
  const row = rowBytes * (ordinal >>> blockBits);
  const at = ordinal & (blockLength - 1);
  const start = view.getUint32(row + 12, true);
  const width = view.getUint8(row + 16);
  if (width === widths.float) return view.getFloat32(start + 4 * at, true);
  if (width === widths.double) return view.getFloat64(start + 8 * at, true);
  const bit = at * width;
  const word = view.getUint32(start + (bit >>> 3), true);
  const rest = width === widths.word ? word : (word >>> (bit & 7)) & ((1 << width) - 1);
  return view.getFloat64(row, true) + (at * view.getUint32(row + 8, true) + rest);
}

export class NumberDictionary extends Dictionary {
  keyAt(ordinal: number): Key {
    return keyOfNumber(numberIn(this.#view, ordinal));
  }

  mayHave(): boolean {
    return true;
  }

  entryAt(): DictionaryEntry {
    return noEntry;
  }

  reader(): (ordinal: number) => Key {
    const view = this.#view;
    return (ordinal) => keyOfNumber(numberIn(view, ordinal));
  }

  numberReader(): (ordinal: number) => number {
    const view = this.#view;
    return (ordinal) => numberIn(view, ordinal);
  }

  scan(start: number, end: number, visit: KeyVisitor): void {
    const [keyAt, bytes] = [this.reader(), new Uint8Array(8)];
    for (let ordinal = start; ordinal < end; ordinal++) {
      const key = keyAt(ordinal);
      for (let at = 0; at < key.length; at++) bytes[at] = key.charCodeAt(at);
      visit(bytes, 0, key.length, ordinal);
    }
  }

  protected countBeforeInner(key: Key): number {
    const keyAt = this.reader();
    return firstNotBefore(this.head.count, (at) => keyAt(at) < key);
  }

  get #view(): DataView {
    return this.bytes.decoded(
      this.head.index,
      // A part of a larger buffer would keep all of it in memory.
      ({ buffer }) => new DataView(new Uint8Array(buffer).buffer),
      ({ byteLength }) => byteLength,
    );
  }
}
