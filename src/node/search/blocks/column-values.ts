/** The content of a column that was indexed before, in the form that a builder can copy. */
import { allSlots, ByteReader, type TypedList } from "./bytes.js";
import { KeyList } from "./key-list.js";
import type { Column } from "./value-column.js";

export interface ColumnValues {
  readonly keys: KeyList;
  /** For each value or occurrence of a word: the position of its key, and its slot. */
  readonly codes: TypedList;
  readonly slots: TypedList;
  readonly hasRepeats?: boolean | undefined;
  readonly words?: WordDetails;
}

export interface WordDetails {
  /** For each occurrence. Those of one word are ordered by slot and position. */
  readonly positions: TypedList;
  /** For each document with the field. */
  readonly documentSlots: TypedList;
  readonly lengthCodes: TypedList;
}

/** By the old slot: the new one, or -1 for a document that is left out. */
export type NewSlots = Int32Array;

export function valuesIn(column: Column): ColumnValues {
  const { length, hasRepeats } = column.head;
  const slots = column.slots() ?? allSlots(length);
  return { keys: keysIn(column), codes: column.ordinals(), slots, hasRepeats };
}

export function wordsIn(column: Column): ColumnValues {
  const { keysCount, length, values, keys } = column.head;
  const [codes, positions] = [new Uint32Array(keysCount), new Uint32Array(keysCount)];
  const slots = new Uint16Array(keysCount);
  const [gaps, counts] = [new Uint32Array(length), new Uint32Array(length)];
  for (let ordinal = 0, at = 0; ordinal < keys.count; ordinal++) {
    const { number: documentsCount, payload } = column.keys.entryAt(ordinal);
    const reader = new ByteReader(column.bytes.read(payload));
    reader.fill(gaps, documentsCount);
    reader.fill(counts, documentsCount);
    let count = 0;
    for (let document = 0; document < documentsCount; document++) count += counts[document] ?? 0;
    reader.fill(positions.subarray(at, at + count));
    for (let document = 0, slot = 0; document < documentsCount; document++) {
      slot += gaps[document] ?? 0;
      for (let sum = 0, end = at + (counts[document] ?? 0); at < end; at++) {
        codes[at] = ordinal;
        slots[at] = slot;
        positions[at] = sum += positions[at] ?? 0;
      }
    }
  }
  const lengthCodes = new ByteReader(column.bytes.read(values)).fill(new Uint8Array(length));
  const documentSlots = column.slots() ?? allSlots(length);
  return { keys: keysIn(column), codes, slots, words: { positions, documentSlots, lengthCodes } };
}

function keysIn({ keys }: Column): KeyList {
  const list = new KeyList(keys.head.count);
  keys.scan(0, keys.head.count, (bytes, _, length) => {
    list.add(bytes, 0, length);
  });
  return list;
}
