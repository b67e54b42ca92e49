/** Reads the columns of a segment, so that a new segment can copy them. */
import { columnIdOf, ignoredColumn } from "../fields/indexers.js";
import { isDate } from "../fields/rule.js";
import { allSlots, ByteReader } from "./bytes.js";
import { bytesPerKey } from "./codes.js";
import type { ColumnValues, IndexedColumn, IndexedFields } from "./indexed-fields.js";
import { KeyList } from "./key-list.js";
import type { MarkedSegment } from "./marked-segment.js";
import { pathsOf } from "./segment-paths.js";
import { storedColumnOf } from "./stored-columns.js";
import { bytesPerValue, Column } from "./value-column.js";
import { bytesPerWord } from "./word-column.js";

const emptyColumn: IndexedColumn = { costBytes: 0, hasRepeats: false, read: undefined };

export function indexedFieldsOf(part: MarkedSegment): IndexedFields {
  const { segment, marksCount } = part;
  const { slotsCount, costBytes } = segment.facts;
  let numberAt: ((slot: number) => number) | undefined;
  let slot = 0;
  return {
    slotsCount,
    costBytes,
    hasGaps: marksCount > 0,
    slotOf(number) {
      numberAt ??= segment.numberReader();
      while (numberAt(slot) < number) slot++;
      return slot;
    },
    paths: () => pathsOf(segment),
    column(name, signature) {
      const stored = storedColumnOf(segment, columnIdOf(name));
      if (stored?.signature !== signature) return undefined;
      // Release 0.7 took fewer texts for dates, with the same signature.
      const dependsOnDates = isDate(name) || name.name === ignoredColumn.name;
      if (dependsOnDates && segment.head.readsRegions !== true) return undefined;
      if (stored.head === undefined) return emptyColumn;
      const column = new Column(segment.bytes, stored.head);
      return name.kind === "text" ? indexedWordsOf(column) : indexedValuesOf(column);
    },
  };
}

function indexedWordsOf(column: Column): IndexedColumn {
  const costBytes = bytesPerKey * column.head.keys.count + bytesPerWord * column.head.keysCount;
  return { costBytes, hasRepeats: false, read: () => wordsIn(column) };
}

/** A column that does not say if it has repeats is built again, which finds that out. */
function indexedValuesOf(column: Column): IndexedColumn | undefined {
  const { keys, keysCount, hasRepeats } = column.head;
  const costBytes = bytesPerKey * keys.count + bytesPerValue * keysCount;
  return hasRepeats === undefined
    ? undefined
    : { costBytes, hasRepeats, read: () => valuesIn(column) };
}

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
