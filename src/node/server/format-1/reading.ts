/** Reads documents, log records and the state, and verifies them. */
import { DamagedStoreError } from "../../library/engine.js";
import type { LogRecord, StoredDocument } from "../../library/engine.js";
import { textOf } from "../../search/blocks/body.js";
import type { NumberedDocument } from "../../search/blocks/page.js";
import type { Connection } from "../database/connection.js";
import {
  documentColumns,
  documentNumberOf,
  documentOf,
  logColumns,
  logRecordOf,
  stateOf,
} from "./rows.js";
import type { State } from "./rows.js";
import type { Row } from "../database/connection.js";

export const selectById: string = `SELECT ${documentColumns}
  FROM documents INDEXED BY documents_by_id WHERE id = ?`;

const idsAgain = "SELECT id FROM documents INDEXED BY documents_by_id_again";
const differentIds = "the two indexes of the IDs differ";

export function readState(connection: Connection): State {
  const select = `SELECT progress, documents_count, batches_count, unindexed_count, checksum
    FROM state`;
  return stateOf(connection.row(select));
}

export function read(
  connection: Connection,
  ids: readonly string[],
  bytesTarget: number,
): (StoredDocument | undefined)[] {
  return connection.transaction("DEFERRED", () => {
    const documents: (StoredDocument | undefined)[] = [];
    let bytesCount = 0;
    for (const id of ids) {
      const document = readOne(connection, id);
      documents.push(document);
      bytesCount += document?.body?.length ?? 0;
      if (bytesCount >= bytesTarget) break;
    }
    return documents;
  });
}

function readOne(connection: Connection, id: string): StoredDocument | undefined {
  const row = connection.row(selectById, Buffer.from(id));
  if (row !== undefined) return documentWithId(row, id);
  requireMissing(connection, id);
  return undefined;
}

/** @param row The result of {@link selectById}. */
export function documentWithId(row: Row, id: string): StoredDocument {
  const document = documentOf(row);
  if (document.id === id) return document;
  throw new DamagedStoreError("the index of the IDs differs from the documents");
}

/** Confirms that {@link selectById} is right to find nothing. */
export function requireMissing(connection: Connection, id: string): void {
  if (connection.row(`${idsAgain} WHERE id = ?`, Buffer.from(id)) === undefined) return;
  throw new DamagedStoreError(differentIds);
}

export function scan(
  connection: Connection,
  afterId: string,
  bytesTarget: number,
): StoredDocument[] {
  const after = Buffer.from(afterId);
  const select = `SELECT ${documentColumns}
    FROM documents INDEXED BY documents_by_id WHERE id > ? ORDER BY id`;
  const documents: StoredDocument[] = [];
  let bytesCount = 0;
  for (const row of connection.rows(select, after)) {
    const document = documentOf(row);
    documents.push(document);
    bytesCount += Buffer.byteLength(document.id) + (document.body?.length ?? 0);
    if (bytesCount >= bytesTarget) break;
  }
  // An index that has lost entries would give an incomplete snapshot to another copy.
  const again = `${idsAgain} WHERE id > ? ORDER BY id LIMIT ?`;
  const countMax = documents.length + (bytesCount < bytesTarget ? 1 : 0);
  const ids = [...connection.rows(again, after, BigInt(countMax))];
  const isEqual = ([id]: Row, at: number): boolean =>
    id instanceof Uint8Array && textOf(id) === documents[at]?.id;
  if (ids.length === documents.length && ids.every(isEqual)) return documents;
  throw new DamagedStoreError(differentIds);
}

export function readLog(connection: Connection, after: number, bytesTarget: number): LogRecord[] {
  const select = `SELECT ${logColumns} FROM log WHERE position > ? ORDER BY position`;
  const records: LogRecord[] = [];
  let bytesCount = 0;
  for (const row of connection.rows(select, after)) {
    const record = logRecordOf(row);
    if (record.position !== (records[0] ?? record).position + records.length) {
      throw new DamagedStoreError("the log has a gap");
    }
    records.push(record);
    bytesCount += Buffer.byteLength(record.requestId) + record.bytes.length;
    if (bytesCount >= bytesTarget) break;
  }
  // A damaged page can hide the last records without an error. Then the index still has them.
  const again = "SELECT 1 FROM log INDEXED BY log_by_request WHERE +position > ?";
  if (records.length === 0 && connection.row(again, after) !== undefined) {
    throw new DamagedStoreError("the end of the log is missing");
  }
  return records;
}

export function findRequests(connection: Connection, requestIds: readonly string[]): LogRecord[] {
  return [...new Set(requestIds)].flatMap((id) => {
    const row = connection.row(
      `SELECT ${logColumns} FROM log WHERE request_id = ?`,
      Buffer.from(id),
    );
    return row === undefined ? [] : [logRecordOf(row)];
  });
}

/** Returns the documents and markers from a row number on, in the order in which they were written. */
export function* documentsFrom(
  connection: Connection,
  number: number,
): Generator<NumberedDocument> {
  const select = `SELECT ${documentColumns} FROM documents WHERE number >= ? ORDER BY number`;
  for (const row of connection.rows(select, number)) {
    yield { ...documentOf(row), number: documentNumberOf(row) };
  }
}

export function nextNumberOf(connection: Connection): number {
  return Number(connection.value("SELECT max(number) FROM documents")) + 1;
}
