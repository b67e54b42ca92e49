/**
 * The values of one field in a segment: a dictionary of their keys, and the ordinals that each
 * document has. A slot is the position of a document in its segment.
 */
import type { Key } from "../fields/keys.js";
import {
  type ByteWriter,
  type Span,
  toGaps,
  toTypedSums,
  type TypedList,
  typedListOf,
} from "./bytes.js";
import { type Cost, NumberList } from "./collections.js";
import { Codes } from "./codes.js";
import { Dictionary, type DictionaryHead, writeDictionary } from "./dictionary.js";
import type { SegmentBytes } from "./segment-bytes.js";

export interface ColumnHead {
  /** The number of an entry counts the documents with its key. */
  readonly keys: DictionaryHead;
  /** The documents with at least one key, and the sum of their keys. BM25 needs both. */
  readonly documentsCount: number;
  readonly keysCount: number;
  /** Two parallel lists. `slots` is omitted if it would have each slot once. */
  readonly slots?: Span;
  readonly values: Span;
  readonly length: number;
  /** True if a document has a key several times. Unknown if omitted. */
  readonly hasRepeats?: boolean;
}

const bytesPerValue = 12;

export class ValueColumnBuilder {
  readonly #cost: Cost;
  readonly #codes: Codes;
  readonly #slots = new NumberList();
  readonly #values = new NumberList();
  /** By code: the last slot with that key. */
  readonly #lastSlots: number[] = [];
  #lastSlot = -1;
  #documentsCount = 0;
  #hasRepeats = false;

  constructor(cost: Cost) {
    this.#cost = cost;
    this.#codes = new Codes(cost);
  }

  /** Slots must not fall. */
  add(slot: number, key: Key): void {
    const code = this.#codes.codeOf(key);
    if (code < this.#lastSlots.length && this.#lastSlots[code] === slot) {
      this.#hasRepeats = true;
      return;
    }
    this.#lastSlots[code] = slot;
    if (slot !== this.#lastSlot) this.#documentsCount++;
    this.#lastSlot = slot;
    this.#slots.push(slot);
    this.#values.push(code);
    this.#cost.bytes += bytesPerValue;
  }

  /**
   * Returns undefined for an empty column.
   *
   * @param numbers With `slots`, the dictionary has the slot of each key instead of its count.
   */
  write(
    writer: ByteWriter,
    slotsCount: number,
    numbers: "counts" | "slots" = "counts",
  ): ColumnHead | undefined {
    const { length } = this.#values;
    if (length === 0) return undefined;
    const { keys, ordinals } = this.#codes.sorted();
    const [values, slots] = [this.#values.values, this.#slots.values];
    const entries = new Uint32Array(keys.length);
    for (let at = 0; at < length; at++) {
      const ordinal = ordinals[values[at] ?? 0] ?? 0;
      values[at] = ordinal;
      entries[ordinal] = numbers === "slots" ? (slots[at] ?? 0) : (entries[ordinal] ?? 0) + 1;
    }
    const isDense = length === slotsCount && this.#documentsCount === slotsCount;
    return {
      keys: writeDictionary(writer, keys, (ordinal) => entries[ordinal] ?? 0),
      documentsCount: this.#documentsCount,
      keysCount: length,
      hasRepeats: this.#hasRepeats,
      ...writeLists(writer, isDense ? undefined : slots, values),
    };
  }
}

export function writeLists(
  writer: ByteWriter,
  slots: Uint32Array | undefined,
  values: Uint32Array,
): Pick<ColumnHead, "slots" | "values" | "length"> {
  const write = (list: Uint32Array): Span =>
    writer.spanOf(() => {
      writer.list(list);
    });
  return {
    ...(slots && { slots: write(toGaps(slots)) }),
    values: write(values),
    length: values.length,
  };
}

export function byteLengthOf({ byteLength }: ArrayBufferView): number {
  return byteLength;
}

export class Column {
  readonly head: ColumnHead;
  readonly keys: Dictionary;
  readonly bytes: SegmentBytes;

  constructor(bytes: SegmentBytes, head: ColumnHead) {
    this.head = head;
    this.keys = new Dictionary(bytes, head.keys);
    this.bytes = bytes;
  }

  /** Returns the slot of each value, or undefined if that is the position of the value. */
  slots(): Uint16Array | undefined {
    const { slots, length } = this.head;
    if (slots === undefined) return undefined;
    return this.bytes.decoded(
      slots,
      (reader) => toTypedSums(reader.fill(new Uint16Array(length))),
      byteLengthOf,
    );
  }

  /** True if each slot has one value, and none is lower than the one before it, as times often are. */
  isRising(): boolean {
    if (this.head.slots !== undefined) return false;
    const load = (): boolean =>
      this.ordinals().every((ordinal, at, all) => at === 0 || ordinal >= (all[at - 1] ?? 0));
    return this.bytes.get(`${this.head.values[0]} rises`, load, () => 0);
  }

  /** Not for a column of words. */
  ordinals(): TypedList {
    const { values, length, keys } = this.head;
    return this.bytes.decoded(
      values,
      (reader) => reader.fill(typedListOf(length, keys.count - 1)),
      byteLengthOf,
    );
  }
}
