/** Describes documents that were indexed before, so that a new segment can copy their columns. */
import type { ColumnName } from "../fields/rule.js";
import type { TypedList } from "./bytes.js";
import type { KeyList } from "./key-list.js";
import type { Sample } from "./samples.js";

export interface IndexedFields {
  readonly slotsCount: number;
  /** The estimated memory for a segment with all these documents. */
  readonly costBytes: number;
  /** True if the pages lack some of the documents. */
  readonly hasGaps: boolean;
  /** A segment rather ends before a draft than within it, where both parts would lose it. */
  readonly isDraft?: boolean;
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
