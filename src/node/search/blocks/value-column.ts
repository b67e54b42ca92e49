/**
 * The values of one field in a segment: a dictionary of their keys, and the ordinals that each
 * document has. A slot is the position of a document in its segment.
 */
import { Buffer } from "node:buffer";
import type { Key } from "../fields/keys.js";
import {
  type ByteWriter,
  type Span,
  toGaps,
  toTypedSums,
  type TypedList,
  typedListOf,
  type SegmentWriter,
  type ByteReader,
  allSlots,
} from "./bytes.js";
import { type Cost, NumberList } from "./collections.js";
import { Codes } from "./codes.js";
import type { ColumnValues, NewSlots } from "./indexed-fields.js";
import type { KeyList } from "./key-list.js";
import type { DictionaryHead, Dictionary, DictionaryEntry } from "./dictionary.js";
import type { SegmentBytes } from "./segment-bytes.js";
import { keepShapeOf } from "./kept-shapes.js";
import { KeyDictionary, writeDictionary } from "./key-dictionary.js";
import { NumberDictionary, writeNumbers } from "./number-dictionary.js";

export interface ColumnHead {
  /** The number of an entry counts the documents with its key. A payload lists their slots. */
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
  /** Only in format 3. If true, `values` has the gaps between the ordinals. */
  readonly isRising?: boolean;
}

/** With `slots`, the number of a key is its slot. In format 3, `numbers` has no counts. */
export type ColumnUse = "counts" | "slots" | "numbers";

export const bytesPerValue = 12;
/** In format 3, a key with so few documents lists them, so that a search need not read all values. */
const listedSlotsCountMax = 16;

export class ValueColumnBuilder {
  readonly #cost: Cost;
  readonly #codes: Codes;
  readonly #slots = new NumberList();
  readonly #values = new NumberList();
  /** By code: the last slot with that key. */
  readonly #lastSlots = new NumberList();
  #lastSlot = -1;
  #documentsCount = 0;
  #hasRepeats = false;

  constructor(cost: Cost) {
    this.#cost = cost;
    this.#codes = new Codes(cost);
  }

  /** Slots must not fall. */
  add(slot: number, key: Key): void {
    this.#addCode(slot, this.#codes.codeOf(key));
  }

  /** The new slots must be higher than the present ones. */
  copy({ keys, codes, slots, hasRepeats = false }: ColumnValues, newSlots: NewSlots): void {
    const codeOf = this.#codes.translatorOf(keys);
    for (let at = 0; at < codes.length; at++) {
      const slot = newSlots[slots[at] ?? 0] ?? -1;
      if (slot >= 0) this.#addCode(slot, codeOf(codes[at] ?? 0));
    }
    this.#hasRepeats ||= hasRepeats;
  }

  collected(): ColumnValues {
    const [codes, slots] = [this.#values.values, this.#slots.values];
    return { keys: this.#codes.keys, codes, slots, hasRepeats: this.#hasRepeats };
  }

  #addCode(slot: number, code: number): void {
    const lastSlots = this.#lastSlots;
    if (code === lastSlots.length) lastSlots.push(slot);
    else if (lastSlots.at(code) === slot) {
      this.#hasRepeats = true;
      return;
    } else lastSlots.set(code, slot);
    if (slot !== this.#lastSlot) this.#documentsCount++;
    this.#lastSlot = slot;
    this.#slots.push(slot);
    this.#values.push(code);
    this.#cost.bytes += bytesPerValue;
  }

  /** Returns undefined for an empty column. */
  write(
    writer: SegmentWriter,
    slotsCount: number,
    use: ColumnUse = "counts",
  ): ColumnHead | undefined {
    const { length } = this.#values;
    if (length === 0) return undefined;
    const { keys, ordinals } = this.#codes.sorted();
    const [values, slots] = [this.#values.values, this.#slots.values];
    const entries = new Uint32Array(keys.count);
    for (let at = 0; at < length; at++) {
      const ordinal = ordinals[values[at] ?? 0] ?? 0;
      values[at] = ordinal;
      entries[ordinal] = use === "slots" ? (slots[at] ?? 0) : (entries[ordinal] ?? 0) + 1;
    }
    const isDense = length === slotsCount && this.#documentsCount === slotsCount;
    const isOld = writer.format === 2;
    const isRising = isDense && !isOld && rises(values);
    return {
      keys: this.#writeKeys(writer, { keys, entries, slotsCount }, use),
      documentsCount: this.#documentsCount,
      keysCount: length,
      hasRepeats: this.#hasRepeats,
      ...(!isOld && { isRising }),
      ...writeLists(writer, isDense ? undefined : slots, isRising ? toGaps(values) : values),
    };
  }

  #writeKeys(
    writer: SegmentWriter,
    { keys, entries, slotsCount }: { keys: KeyList; entries: Uint32Array; slotsCount: number },
    use: ColumnUse,
  ): DictionaryHead {
    const isNew = writer.format > 2;
    const numbers = isNew && use === "numbers" ? writeNumbers(writer, keys) : undefined;
    if (numbers !== undefined) return numbers;
    const writeSlots =
      isNew && use === "counts" ? this.#slotsWriter(writer, entries, slotsCount) : undefined;
    const writeEntry = (ordinal: number): number => {
      writeSlots?.(ordinal);
      return entries[ordinal] ?? 0;
    };
    return writeDictionary(writer, keys, writeEntry, use === "counts");
  }

  /** The values must be ordinals. Each slot has two bytes, the lower one first. */
  #slotsWriter(
    writer: ByteWriter,
    counts: Uint32Array,
    slotsCount: number,
  ): (ordinal: number) => void {
    const [values, slots] = [this.#values.values, this.#slots.values];
    const countMax = Math.min(listedSlotsCountMax, slotsCount / 2);
    const ends = toTypedSums(counts.map((count) => (count > countMax ? 0 : 2 * count)));
    const [bytes, free] = [Buffer.allocUnsafe(ends.at(-1) ?? 0), ends.slice()];
    for (let at = values.length - 1; at >= 0; at--) {
      const ordinal = values[at] ?? 0;
      if ((counts[ordinal] ?? 0) > countMax) continue;
      bytes.writeUInt16LE(slots[at] ?? 0, (free[ordinal] = (free[ordinal] ?? 0) - 2));
    }
    return (ordinal) => {
      writer.part(bytes, free[ordinal] ?? 0, ends[ordinal] ?? 0);
    };
  }
}

keepShapeOf(ValueColumnBuilder, () => new ValueColumnBuilder({ bytes: 0 }));

function rises(ordinals: TypedList): boolean {
  for (let at = 1; at < ordinals.length; at++)
    if ((ordinals[at] ?? 0) < (ordinals[at - 1] ?? 0)) return false;
  return true;
}

export function dictionaryOf(bytes: SegmentBytes, head: DictionaryHead): Dictionary {
  return head.kind === "numbers"
    ? new NumberDictionary(bytes, head)
    : new KeyDictionary(bytes, head);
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
  readonly hasSlotsAsNumbers: boolean;

  constructor(bytes: SegmentBytes, head: ColumnHead, use: ColumnUse = "counts") {
    this.hasSlotsAsNumbers = use === "slots";
    this.head = head;
    this.keys = dictionaryOf(bytes, head.keys);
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
    const load = (): boolean => rises(this.ordinals());
    return this.head.isRising ?? this.bytes.get(`${this.head.values[0]} rises`, load, () => 0);
  }

  /** Not for a column of words. */
  ordinals(): TypedList {
    const { values, length, keys, isRising = false } = this.head;
    if (isRising && length === keys.count) return allSlots(length);
    const decode = (reader: ByteReader): TypedList => {
      const list = reader.fill(typedListOf(length, keys.count - 1));
      return isRising ? toTypedSums(list) : list;
    };
    return this.bytes.decoded(values, decode, byteLengthOf);
  }

  /** Returns the documents with this key, if the dictionary lists them. Not for a column of words. */
  listedSlotsOf({ number, payload }: DictionaryEntry): Uint16Array | undefined {
    if (this.hasSlotsAsNumbers) return Uint16Array.of(number);
    if (payload[1] === 0) return undefined;
    const bytes = this.bytes.read(payload);
    return new Uint16Array(payload[1] / 2).map((_, at) => bytes.readUInt16LE(2 * at));
  }
}
