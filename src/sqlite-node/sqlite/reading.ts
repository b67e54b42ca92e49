/** Reads documents, log records and the state, and verifies them. */
import { DamagedStoreError } from "../../node-library/engine.js";
import type { LogRecord, StoredDocument } from "../../node-library/engine.js";
import type { Connection } from "./connection.js";
import { documentColumns, documentOf, logColumns, logRecordOf, stateOf } from "./rows.js";
import type { State } from "./rows.js";

export const selectById: string = `SELECT ${documentColumns} FROM documents WHERE id = ?`;

/**
 * A damaged key in the index can hide an ID. The lookup then ends beside that key, so this
 * statement compares the keys on both sides with their rows. Only the background check notices
 * that a page of the index has lost whole entries.
 */
const selectNeighborsIntact = `SELECT ${["< ?1 ORDER BY id DESC", "> ?1 ORDER BY id"]
  .map(
    (side) => `(SELECT id IS (SELECT id FROM documents WHERE number = entry.number)
      FROM documents AS entry WHERE id ${side} LIMIT 1) IS NOT 0`,
  )
  .join(" AND ")}`;

export function readState(connection: Connection): State {
  return stateOf(connection.row("SELECT progress, documents_count, checksum FROM state"));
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
  const key = Buffer.from(id);
  const row = connection.row(selectById, key);
  const document = row === undefined ? undefined : documentOf(row);
  if (document ? document.id === id : connection.value(selectNeighborsIntact, key) === 1) {
    return document;
  }
  throw new DamagedStoreError("the index of the IDs differs from the documents");
}

export function scan(
  connection: Connection,
  afterId: string,
  bytesTarget: number,
): StoredDocument[] {
  const select = `SELECT ${documentColumns} FROM documents WHERE id > ? ORDER BY id`;
  const documents: StoredDocument[] = [];
  let bytesCount = 0;
  for (const row of connection.rows(select, Buffer.from(afterId))) {
    const document = documentOf(row);
    documents.push(document);
    bytesCount += Buffer.byteLength(document.id) + (document.body?.length ?? 0);
    if (bytesCount >= bytesTarget) break;
  }
  // An index that has lost entries would give an incomplete snapshot to another copy.
  if (documents.length === 0) verifyCount(connection);
  return documents;
}

export function verifyCount(connection: Connection): void {
  const count = connection.value(`SELECT
    (SELECT count(id) FROM documents INDEXED BY documents_by_id) -
    (SELECT count(*) FROM documents INDEXED BY markers WHERE body IS NULL)`);
  if (count === readState(connection).documentsCount) return;
  throw new DamagedStoreError("the number of documents differs from the stored count");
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
