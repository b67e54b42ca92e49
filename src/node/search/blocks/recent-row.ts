/**
 * A part of a batch that is not sealed yet: a summary and a page. Each thread reads the summaries
 * of all rows, so they are not compressed. In format 3, a row with an empty page can end with the
 * draft for the documents of the next rows.
 */
import type { Buffer } from "node:buffer";
import { type Key, keyOfText } from "../fields/keys.js";
import { ByteReader, ByteWriter, toGaps, toSums } from "./bytes.js";
import { bytesOf, encodePage, type NumberedDocument } from "./page.js";

export interface RowSummary {
  /** The numbers of the documents in the recent rows are consecutive. */
  readonly firstNumber: number;
  /** The IDs one after the other, and the end of each. */
  readonly ids: Key;
  readonly idEnds: readonly number[];
}

export interface RecentRow extends RowSummary {
  /** The numbers of earlier documents and markers that the batch has replaced or removed. */
  readonly removedNumbers: readonly number[];
  readonly markers: readonly (readonly [number: number, sequence: number])[];
  /** The size of the documents without compression. */
  readonly bytes: number;
  readonly encodedPage: Buffer;
  readonly draft: Buffer | undefined;
}

const emptyPageLength = encodePage([]).length;

export function encodeRecentRow(
  removedNumbers: readonly number[],
  firstNumber: number,
  documents: readonly NumberedDocument[],
  draft: Uint8Array = new Uint8Array(),
): Buffer {
  const page = encodePage(documents);
  const writer = new ByteWriter(page.length + draft.length + 32 * (documents.length + 2));
  const markers = documents.filter(({ body }) => body === undefined);
  const ids = documents.map(({ id }) => keyOfText(id));
  writer.number(removedNumbers.length);
  writer.list(toGaps(removedNumbers.toSorted((one, other) => one - other)));
  writer.number(markers.length);
  writer.list(markers.map(({ number }) => number));
  writer.list(markers.map(({ sequence }) => sequence));
  writer.number(documents.reduce((sum, document) => sum + bytesOf(document), 0));
  writer.number(firstNumber);
  writer.number(ids.length);
  writer.list(ids.map(({ length }) => length));
  for (const id of ids) writer.key(id);
  writer.bytes(page);
  writer.bytes(draft);
  return writer.written;
}

export function decodeRecentRow(row: Buffer): RecentRow {
  const reader = new ByteReader(row);
  const removedNumbers = toSums(reader.list(reader.number()));
  const markerNumbers = reader.list(reader.number());
  const markers = reader
    .list(markerNumbers.length)
    .map((sequence, at) => [markerNumbers[at] ?? 0, sequence] as const);
  const bytes = reader.number();
  const firstNumber = reader.number();
  const idEnds = toSums(reader.list(reader.number()));
  const pageStart = reader.at + (idEnds.at(-1) ?? 0);
  const ids = row.toString("latin1", reader.at, pageStart);
  const pageEnd = idEnds.length === 0 ? pageStart + emptyPageLength : row.length;
  return {
    removedNumbers,
    markers,
    bytes,
    firstNumber,
    ids,
    idEnds,
    encodedPage: row.subarray(pageStart, pageEnd),
    draft: pageEnd < row.length ? row.subarray(pageEnd) : undefined,
  };
}
