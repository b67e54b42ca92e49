/**
 * The words of one field in a segment. The payload of a word is its word list: the gaps between its
 * slots, its count in each document, and the gaps between its positions there. The values of the
 * column are the lengths of the documents.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { fieldWordsMax } from "../limits.js";
import type { Analyzer, OnWord } from "../words/analyzers.js";
import {
  ByteReader,
  type ByteWriter,
  startAt,
  toTypedSums,
  type SegmentWriter,
  shortListBytesMaxOf,
} from "./bytes.js";
import { type Cost, NumberList } from "./collections.js";
import { Codes } from "./codes.js";
import type { ColumnValues, NewSlots } from "./indexed-fields.js";
import { type DictionaryEntry } from "./dictionary.js";
import { byteLengthOf, type Column, type ColumnHead, writeLists } from "./value-column.js";
import { keepShapeOf } from "./kept-shapes.js";
import { writeDictionary } from "./key-dictionary.js";

export const bytesPerWord = 20;
/** Only a huge gap between many values reaches this position. */
const positionMax = 2 ** 31 - 1;
/** As in Lucene, only the four highest bits count in the part of a length above this one. */
const exactLengthMax = 24;

/** The number of words that each stored byte stands for. */
export const lengthsOfCodes: readonly number[] = Array.from({ length: 256 }, (_, code) => {
  const rest = code - exactLengthMax;
  return rest < 8 ? code : exactLengthMax + (8 + (rest % 8)) * 2 ** ((rest >> 3) - 1);
});

function codeOfLength(length: number): number {
  const rest = length - exactLengthMax;
  if (rest < 8) return length;
  const shift = 28 - Math.clz32(rest);
  return exactLengthMax + 8 * shift + (rest >> shift);
}

/** All occurrences, ordered by word, slot and position. */
interface Occurrences {
  /** By ordinal. */
  readonly ends: Uint32Array;
  readonly slots: Uint16Array;
  readonly positions: Uint32Array;
}

export class WordColumnBuilder {
  readonly #cost: Cost;
  readonly #codes: Codes;
  /** For each occurrence of a word. */
  readonly #words = new NumberList();
  readonly #wordSlots = new NumberList();
  readonly #positions = new NumberList();
  /** For each document with the field. */
  readonly #slots = new NumberList();
  readonly #lengths = new NumberList();
  /** For the present document. Words at the same position count once in its length. */
  #slot = -1;
  #firstWord = 0;
  #length = 0;
  #firstPosition = 0;
  #lastPosition = -1;
  #seen: Set<string> | undefined;

  constructor(cost: Cost) {
    this.#cost = cost;
    this.#codes = new Codes(cost);
  }

  /** Slots must not fall. */
  add(slot: number, text: string, analyzer: Analyzer): void {
    if (slot !== this.#slot) this.#continueAt(slot);
    const before = this.#words.length;
    if (before - this.#firstWord >= fieldWordsMax) return;
    const positionsCount = analyzer.analyze(
      text,
      analyzer.countsOnce === true ? this.#onFirstOccurrence : this.#onWord,
    );
    this.#firstPosition += positionsCount + analyzer.positionGap;
    this.#cost.bytes += bytesPerWord * (this.#words.length - before);
  }

  readonly #onWord: OnWord = (word, offset) => {
    const position = Math.min(this.#firstPosition + offset, positionMax);
    if (position !== this.#lastPosition) this.#length++;
    this.#lastPosition = position;
    this.#push(this.#codes.codeOfText(word), this.#slot, position);
  };

  readonly #onFirstOccurrence: OnWord = (word, ...place) => {
    const seen = (this.#seen ??= new Set());
    if (!seen.has(word)) this.#onWord(word, ...place);
    seen.add(word);
  };

  /** The new slots must be higher than the present ones. */
  copy({ keys, codes, slots, words }: ColumnValues, newSlots: NewSlots): void {
    const { positions, documentSlots, lengthCodes } = assertDefined(words, "a text has words");
    this.#continueAt(-1);
    const [codeOf, before] = [this.#codes.translatorOf(keys), this.#words.length];
    for (let at = 0; at < codes.length; at++) {
      const slot = newSlots[slots[at] ?? 0] ?? -1;
      if (slot >= 0) this.#push(codeOf(codes[at] ?? 0), slot, positions[at] ?? 0);
    }
    for (let at = 0; at < documentSlots.length; at++) {
      const slot = newSlots[documentSlots[at] ?? 0] ?? -1;
      if (slot < 0) continue;
      this.#slots.push(slot);
      this.#lengths.push(lengthCodes[at] ?? 0);
    }
    this.#cost.bytes += bytesPerWord * (this.#words.length - before);
  }

  collected(): ColumnValues {
    this.#continueAt(-1);
    const words = {
      positions: this.#positions.values,
      documentSlots: this.#slots.values,
      lengthCodes: this.#lengths.values,
    };
    const [codes, slots] = [this.#words.values, this.#wordSlots.values];
    return { keys: this.#codes.keys, codes, slots, words };
  }

  #push(code: number, slot: number, position: number): void {
    this.#words.push(code);
    this.#wordSlots.push(slot);
    this.#positions.push(position);
  }

  /** Returns undefined for an empty column. */
  write(writer: SegmentWriter, slotsCount: number): ColumnHead | undefined {
    this.#continueAt(-1);
    const [slots, lengths] = [this.#slots.values, this.#lengths.values];
    if (slots.length === 0) return undefined;
    const { keys, ordinals } = this.#codes.sorted();
    const writeList = listWriter(writer, this.#occurrences(ordinals), slots.length);
    return {
      keys: writeDictionary(writer, keys, writeList, true),
      documentsCount: lengths.reduce((count, code) => count + Number(code > 0), 0),
      keysCount: this.#words.length,
      ...writeLists(writer, slots.length === slotsCount ? undefined : slots, lengths),
    };
  }

  #continueAt(slot: number): void {
    if (this.#slot >= 0) {
      this.#slots.push(this.#slot);
      this.#lengths.push(codeOfLength(this.#length));
    }
    this.#slot = slot;
    this.#firstWord = this.#words.length;
    this.#length = 0;
    this.#firstPosition = 0;
    this.#lastPosition = -1;
    this.#seen = undefined;
  }

  /** A counting sort, which keeps the order of the occurrences of each word. */
  #occurrences(ordinals: Uint32Array): Occurrences {
    const [words, givenPositions] = [this.#words.values, this.#positions.values];
    const givenSlots = this.#wordSlots.values;
    const ends = new Uint32Array(ordinals.length + 1);
    for (let at = 0; at < words.length; at++) {
      const ordinal = ordinals[words[at] ?? 0] ?? 0;
      words[at] = ordinal;
      ends[ordinal + 1] = (ends[ordinal + 1] ?? 0) + 1;
    }
    toTypedSums(ends);
    const [slots, positions] = [new Uint16Array(words.length), new Uint32Array(words.length)];
    for (let at = 0; at < words.length; at++) {
      const ordinal = words[at] ?? 0;
      const to = ends[ordinal] ?? 0;
      ends[ordinal] = to + 1;
      slots[to] = givenSlots[at] ?? 0;
      positions[to] = givenPositions[at] ?? 0;
    }
    return { ends, slots, positions };
  }
}

keepShapeOf(WordColumnBuilder, () => new WordColumnBuilder({ bytes: 0 }));

/** The returned function writes the list of a word, and returns the number of its documents. */
function listWriter(
  writer: ByteWriter,
  { ends, slots, positions }: Occurrences,
  documentsCount: number,
): (ordinal: number) => number {
  const [gaps, counts] = [new Uint32Array(documentsCount), new Uint32Array(documentsCount)];
  return (ordinal) => {
    const start = startAt(ends, ordinal);
    const end = ends[ordinal] ?? 0;
    let length = 0;
    for (let at = start, lastSlot = 0; at < end; length++) {
      const first = at;
      const slot = slots[at] ?? 0;
      for (let lastPosition = 0; at < end && slots[at] === slot; at++) {
        const position = positions[at] ?? 0;
        positions[at] = position - lastPosition;
        lastPosition = position;
      }
      gaps[length] = slot - lastSlot;
      counts[length] = at - first;
      lastSlot = slot;
    }
    writer.list(gaps, 0, length);
    writer.list(counts, 0, length);
    writer.list(positions, start, end);
    return length;
  };
}

export interface WordList {
  readonly slots: Uint16Array;
  /** For each document: the number of occurrences in it and in the documents before it. */
  readonly ends: Uint32Array;
  /** Returns the positions of all occurrences. */
  readonly positions: () => Uint32Array;
}

/** Reads only the start of the word list. */
function readSlots(
  { bytes }: Column,
  { number: count, payload: [start, length] }: DictionaryEntry,
): { readonly slots: Uint16Array; readonly length: number } {
  const reader = new ByteReader(bytes.read([start, Math.min(length, shortListBytesMaxOf(count))]));
  return { slots: toTypedSums(reader.fill(new Uint16Array(count))), length: reader.at };
}

function cachedSlotsOf(column: Column, entry: DictionaryEntry): ReturnType<typeof readSlots> {
  const load = (): ReturnType<typeof readSlots> => readSlots(column, entry);
  return column.bytes.get(entry.payload[0], load, ({ slots }) => slots.byteLength);
}

export function slotsOfWord(column: Column, entry: DictionaryEntry): Uint16Array {
  return cachedSlotsOf(column, entry).slots;
}

export function wordListOf(column: Column, entry: DictionaryEntry): WordList {
  const { bytes } = column;
  const [start, total] = entry.payload;
  const { slots, length } = cachedSlotsOf(column, entry);
  const counts = bytes.decoded(
    [start + length, total - length],
    (reader) => ({
      ends: toTypedSums(reader.fill(new Uint32Array(slots.length))),
      length: length + reader.at,
    }),
    ({ ends }) => ends.byteLength,
  );
  const { ends } = counts;
  const span = [start + counts.length, total - counts.length] as const;
  const positions = (): Uint32Array =>
    bytes.decoded(span, (reader) => positionsOf(reader, ends), byteLengthOf);
  return { slots, ends, positions };
}

function positionsOf(reader: ByteReader, ends: Uint32Array): Uint32Array {
  const positions = reader.fill(new Uint32Array(startAt(ends, ends.length)));
  for (let document = 0, at = 0; document < ends.length; document++) {
    const end = ends[document] ?? 0;
    for (let sum = 0; at < end; at++) positions[at] = sum += positions[at] ?? 0;
  }
  return positions;
}

/** For a query with many words, which would push everything else out of the cache. */
export function uncachedSlotsOf(column: Column, entry: DictionaryEntry): Uint16Array {
  return readSlots(column, entry).slots;
}

/** Returns the code of each document's length, by slot. */
export function lengthCodesOf(column: Column): Uint8Array {
  const { values, length } = column.head;
  const decode = (reader: ByteReader): Uint8Array => {
    const [codes, slots] = [reader.fill(new Uint8Array(length)), column.slots()];
    if (slots === undefined) return codes;
    const bySlot = new Uint8Array((slots.at(-1) ?? 0) + 1);
    for (let at = 0; at < length; at++) bySlot[slots[at] ?? 0] = codes[at] ?? 0;
    return bySlot;
  };
  return column.bytes.decoded(values, decode, byteLengthOf);
}

/** The length of the shortest document that has a word so many times. */
interface Shortest {
  readonly count: number;
  readonly length: number;
}

const countsByCode = new Uint32Array(lengthsOfCodes.length);

export function shortestLengthsOf(column: Column, entry: DictionaryEntry): readonly Shortest[] {
  const load = (): Shortest[] => {
    const [{ slots, ends }, codes] = [wordListOf(column, entry), lengthCodesOf(column)];
    const counts = countsByCode.fill(0);
    for (let at = 0, start = 0; at < slots.length; start = ends[at++] ?? 0) {
      const code = codes[slots[at] ?? 0] ?? 0;
      counts[code] = Math.max(counts[code] ?? 0, (ends[at] ?? 0) - start);
    }
    const shortest: Shortest[] = [];
    for (let code = 0, countMax = 0; code < counts.length; code++) {
      if ((counts[code] ?? 0) <= countMax) continue;
      countMax = counts[code] ?? 0;
      shortest.push({ count: countMax, length: lengthsOfCodes[code] ?? 0 });
    }
    return shortest;
  };
  // The start of the payload is the key of the word list itself.
  return column.bytes.get(-1 - entry.payload[0], load, ({ length }) => 50 * length);
}
