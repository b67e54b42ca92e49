/** Describes documents that were indexed before, so that a new segment can copy their columns. */
import { columnIdOf } from "../fields/indexers.js";
import type { Mapping } from "../fields/mapping.js";
import type { ColumnName } from "../fields/rule.js";
import { bytesPerKey } from "./codes.js";
import { type ColumnValues, valuesIn, wordsIn } from "./column-values.js";
import type { MarkedSegment } from "./marked-segment.js";
import type { Sample } from "./samples.js";
import { pathsOf } from "./segment-paths.js";
import { mayLackRegions, storedColumnOf } from "./stored-columns.js";
import { bytesPerValue, Column } from "./value-column.js";
import { bytesPerWord } from "./word-column.js";

export interface IndexedFields {
  readonly slotsCount: number;
  /** The estimated memory for a segment with all these documents. */
  readonly costBytes: number;
  /** True if the pages lack some of the documents. */
  readonly hasGaps: boolean;
  /** The numbers of the calls must rise. */
  slotOf(number: number): number;
  paths(): Iterable<readonly [path: string, samples: readonly Sample[]]>;
  /** Returns undefined if the column is missing, or has other rules. */
  column(name: ColumnName, signature: string): IndexedColumn | undefined;
}

export interface IndexedColumn {
  readonly costBytes: number;
  /** True if a document has a key several times. The values do not show which one. */
  readonly hasRepeats: boolean;
  /** Undefined for an empty column. */
  readonly read: (() => ColumnValues) | undefined;
}

export const emptyColumn: IndexedColumn = { costBytes: 0, hasRepeats: false, read: undefined };

export function indexedFieldsOf(part: MarkedSegment, mapping: Mapping): IndexedFields {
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
      if (stored?.signature !== signature || mayLackRegions(segment, mapping, name))
        return undefined;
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
