/** Computes and verifies the checksums of rows, because SQLite has none. */
import { crc32 } from "node:zlib";
import { DamagedStoreError } from "../../library/engine.js";
import type { LogRecord, StoredDocument } from "../../library/engine.js";
import type { Row } from "../database/connection.js";
import { textOf } from "../../search/blocks/body.js";

export interface State {
  readonly progress: string;
  readonly documentsCount: number;
  readonly batchesCount: number;
  readonly unindexedCount: number;
}

export const documentColumns = "id, sequence, term, version, checksum, body, number";
export const logColumns = "position, request_id, checksum, bytes";

function checksumOf(fields: string, bytes: Uint8Array | undefined): number {
  // Signed, so that SQLite stores it in four bytes.
  return (
    (bytes === undefined || bytes.length === 0 ? crc32(fields) : crc32(bytes, crc32(fields))) | 0
  );
}

export function documentChecksum({ id, sequence, term, version, body }: StoredDocument): number {
  return checksumOf(`${sequence} ${term} ${version} ${body?.length ?? -1} ${id}`, body);
}

export function logChecksum({ position, requestId, bytes }: LogRecord): number {
  return checksumOf(`${position} ${bytes.length} ${requestId}`, bytes);
}

export function stateChecksum(state: State): number {
  const { progress, documentsCount, batchesCount, unindexedCount } = state;
  return checksumOf(`${documentsCount} ${batchesCount} ${unindexedCount} ${progress}`, undefined);
}

/** @param row The {@link documentColumns}. */
export function documentOf(row: Row | undefined): StoredDocument {
  const [id, sequence, term, version, checksum, body] = row ?? [];
  if (id instanceof Uint8Array && (body === null || body instanceof Uint8Array)) {
    const fields = { id: textOf(id), sequence, term, version, body: body ?? undefined };
    const document = fields as StoredDocument;
    if (documentChecksum(document) === checksum) return document;
  }
  throw new DamagedStoreError("a document is missing or has a wrong checksum");
}

/** Returns the column `number` of the {@link documentColumns}. */
export function documentNumberOf(row: Row): number {
  return row[6] as number;
}

/** @param row The {@link logColumns}. */
export function logRecordOf([position, requestId, checksum, bytes]: Row): LogRecord {
  if (requestId instanceof Uint8Array && bytes instanceof Uint8Array) {
    const record = { position: position as number, requestId: textOf(requestId), bytes };
    if (logChecksum(record) === checksum) return record;
  }
  throw new DamagedStoreError("a log record has a wrong checksum");
}

export function stateOf(row: Row | undefined): State {
  const [progress, documentsCount, batchesCount, unindexedCount, checksum] = row ?? [];
  if (progress instanceof Uint8Array) {
    const state = {
      progress: textOf(progress),
      documentsCount,
      batchesCount,
      unindexedCount,
    } as State;
    if (stateChecksum(state) === checksum) return state;
  }
  throw new DamagedStoreError("the progress is missing or has a wrong checksum");
}
