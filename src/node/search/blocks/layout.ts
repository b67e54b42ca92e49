/** The records that describe the documents of a copy, and the storage that holds them. */
import type { Buffer } from "node:buffer";
import type { Span } from "./bytes.js";
import type { SegmentFacts } from "./segment-builder.js";

/** Stored bytes that never change. No other extent of the copy ever has the same key. */
export interface Extent {
  readonly key: number;
  readonly length: number;
}

export interface SealedSegment extends SegmentFacts {
  readonly extent: Extent;
  /** One bit for each slot, which is set if the document was replaced or removed. */
  readonly marks?: Extent;
  readonly marksCount: number;
}

/** Everything else is reached from here, so a missing row is always noticed. */
export interface Root {
  /** The list of {@link SealedSegment}s as JSON, in the order of their numbers. */
  readonly layout?: Extent;
  /** The keys of the recent rows are consecutive. The end is the key of the next one. */
  readonly recentStart: number;
  readonly recentEnd: number;
  readonly nextNumber: number;
  /** Without markers. */
  readonly documentsCount: number;
}

export const emptyRoot: Root = { recentStart: 0, recentEnd: 0, nextNumber: 0, documentsCount: 0 };

/** Each method throws if its bytes are missing or damaged. */
export interface BlockReader {
  read(extent: Extent, span?: Span): Buffer;
  recentRow(key: number): Buffer;
}

/** Writes within one transaction. */
export interface BlockWriter {
  add(bytes: Uint8Array): Extent;
  remove(extent: Extent): void;
  addRecentRow(key: number, bytes: Uint8Array): void;
  removeRecentRows(start: number, end: number): void;
}

export function segmentsOf(reader: BlockReader, { layout }: Root): SealedSegment[] {
  return layout === undefined
    ? []
    : (JSON.parse(reader.read(layout).toString()) as SealedSegment[]);
}
