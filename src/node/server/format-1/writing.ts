/**
 * Applies a batch in one transaction. Indexing costs less for many documents together, so a few new
 * documents can stay unindexed until a later batch or a search. They are always the last rows.
 */
import { DamagedStoreError, type StoreBatch, type StoredDocument } from "../../library/engine.js";
import { lastIndexedNumber, storedValueOf } from "./sql.js";
import type { Connection } from "../database/connection.js";
import { shrink } from "../database/shrinking.js";
import { FieldNumbers } from "./field-numbers.js";
import { documentWithId, readState, requireMissing, selectById } from "./reading.js";
import {
  documentChecksum,
  documentColumns,
  documentNumberOf,
  documentOf,
  logChecksum,
  type State,
  stateChecksum,
} from "./rows.js";

const unindexedCountMax = 64;
const unindexedBodyBytesMax = 16_384;

export function applyBatch(connection: Connection, batch: StoreBatch): State {
  return connection.transaction("IMMEDIATE", () => {
    const before = readState(connection);
    const isDeferred = canDefer(connection, batch, before);
    if (!isDeferred) indexLast(connection, before.unindexedCount);
    changeLog(connection, batch);
    if (batch.dropMarkersThrough !== undefined) {
      // SQLite trusts the index for the first condition. The last one reads the row.
      const drop = `DELETE FROM documents
        WHERE body IS NULL AND sequence <= ? AND typeof(body) = 'null'`;
      connection.run(drop, batch.dropMarkersThrough);
    }
    const addedCount = isDeferred
      ? insertUnindexed(connection, batch)
      : changeDocuments(connection, batch);
    const state = {
      progress: batch.progress,
      documentsCount: before.documentsCount + addedCount,
      batchesCount: before.batchesCount + 1,
      unindexedCount: isDeferred ? before.unindexedCount + addedCount : 0,
    };
    writeState(connection, state);
    const freesNoPages = isDeferred && (batch.dropLogAfter ?? batch.dropLogThrough) === undefined;
    if (!freesNoPages) shrink(connection);
    return state;
  });
}

/** Indexes the documents that batches have left unindexed. */
export function indexAll(connection: Connection): void {
  connection.transaction("IMMEDIATE", () => {
    indexWaiting(connection);
  });
}

/** Indexes these documents only while `read` runs. The changes normally stay in the page cache. */
export function withAllIndexed<T>(connection: Connection, read: () => T): T {
  connection.run("BEGIN IMMEDIATE");
  try {
    indexWaiting(connection);
    return read();
  } finally {
    if (connection.database.isTransaction) connection.run("ROLLBACK");
  }
}

function indexWaiting(connection: Connection): void {
  const state = readState(connection);
  if (state.unindexedCount === 0) return;
  indexLast(connection, state.unindexedCount);
  writeState(connection, { ...state, unindexedCount: 0 });
}

/** A batch that removes a row is never deferred, so a search cannot miss a replaced document. */
function canDefer(connection: Connection, batch: StoreBatch, { unindexedCount }: State): boolean {
  const { documents, removedIds, dropMarkersThrough } = batch;
  const isSmallAndNew = ({ id, body }: StoredDocument): boolean =>
    body !== undefined &&
    body.length <= unindexedBodyBytesMax &&
    connection.row(selectById, Buffer.from(id)) === undefined;
  return (
    removedIds.length === 0 &&
    dropMarkersThrough === undefined &&
    unindexedCount + documents.length <= unindexedCountMax &&
    documents.every(isSmallAndNew)
  );
}

function indexLast(connection: Connection, count: number): void {
  if (count === 0) return;
  const fields = new FieldNumbers(connection);
  const select = `SELECT ${documentColumns} FROM documents
    WHERE number > ${lastIndexedNumber} ORDER BY number`;
  const rows = [...connection.rows(select)];
  for (const row of rows) {
    const { body } = documentOf(row);
    if (body === undefined) throw new DamagedStoreError("an unindexed document has no body");
    index(connection, fields, documentNumberOf(row), body);
  }
  if (rows.length !== count) throw new DamagedStoreError("an unindexed document is missing");
}

function writeState(connection: Connection, state: State): void {
  connection.run(
    `UPDATE state SET progress = ?, documents_count = ?, batches_count = ?, unindexed_count = ?,
      checksum = ?`,
    Buffer.from(state.progress),
    state.documentsCount,
    state.batchesCount,
    state.unindexedCount,
    stateChecksum(state),
  );
}

function changeLog(
  connection: Connection,
  { dropLogAfter, dropLogThrough, log }: StoreBatch,
): void {
  if (dropLogAfter !== undefined)
    connection.run("DELETE FROM log WHERE position > ?", dropLogAfter);
  if (dropLogThrough !== undefined) {
    connection.run("DELETE FROM log WHERE position <= ?", dropLogThrough);
  }
  for (const record of log) {
    const { position, requestId, bytes } = record;
    // node:sqlite can bind an empty array as NULL.
    const insert = "INSERT INTO log VALUES (?, ?, ?, coalesce(?, x''))";
    connection.run(insert, position, Buffer.from(requestId), logChecksum(record), bytes);
  }
}

function newestById({ documents }: StoreBatch): Map<string, StoredDocument> {
  return new Map(documents.map((document) => [document.id, document]));
}

/** For a batch whose documents are all new. Returns their number. */
function insertUnindexed(connection: Connection, batch: StoreBatch): number {
  const newest = newestById(batch);
  for (const document of newest.values()) insert(connection, document);
  return newest.size;
}

/** Returns the change in the number of documents. */
function changeDocuments(connection: Connection, batch: StoreBatch): number {
  const { removedIds } = batch;
  const newest = newestById(batch);
  const fields = new FieldNumbers(connection);
  const { removedCount, fieldNumbers } = remove(connection, fields, [
    ...removedIds,
    ...newest.keys(),
  ]);
  // For the other IDs, the second index rejects the insertion if the first one has hidden a row.
  for (const id of removedIds) requireMissing(connection, id);
  let addedCount = 0;
  for (const document of newest.values()) {
    const number = insert(connection, document);
    if (document.body === undefined) continue;
    index(connection, fields, number, document.body);
    addedCount++;
  }
  for (const number of fieldNumbers) {
    const drop = `DELETE FROM fields
      WHERE number = ?1 AND NOT EXISTS (SELECT 1 FROM field_values WHERE field = ?1)`;
    connection.run(drop, number);
  }
  return addedCount - removedCount;
}

/** Returns the number of removed documents without markers, and the fields that they had. */
function remove(
  connection: Connection,
  fields: FieldNumbers,
  ids: readonly string[],
): { removedCount: number; fieldNumbers: Set<number> } {
  const fieldNumbers = new Set<number>();
  const texts: [number, string][] = [];
  for (const id of ids) {
    const row = connection.row(selectById, Buffer.from(id));
    if (row === undefined) continue;
    const [number, { body }] = [documentNumberOf(row), documentWithId(row, id)];
    connection.run("DELETE FROM documents WHERE number = ?", number);
    if (body === undefined) continue;
    const tokens = fields.tokensOf(body, (value) => fieldNumbers.add(fields.find(value) ?? 0));
    connection.run("DELETE FROM field_values WHERE document = ?", number);
    texts.push([number, tokens]);
  }
  // FTS5 writes a new segment whenever a row ID is lower than the one before it.
  for (const [number, tokens] of texts.sort(([a], [b]) => a - b)) {
    const drop = "INSERT INTO words (words, rowid, tokens) VALUES ('delete', ?, ?)";
    if (tokens !== "") connection.run(drop, BigInt(number), tokens);
  }
  return { removedCount: texts.length, fieldNumbers };
}

/** Returns the number of the document. */
function insert(connection: Connection, document: StoredDocument): number {
  const { id, sequence, term, version, body } = document;
  return connection.run(
    "INSERT INTO documents VALUES (NULL, ?, ?, ?, ?, ?, ?)",
    Buffer.from(id),
    sequence,
    term,
    version,
    documentChecksum(document),
    body ?? null,
  );
}

function index(
  connection: Connection,
  fields: FieldNumbers,
  number: number,
  body: Uint8Array,
): void {
  const tokens = fields.tokensOf(body, (field) => {
    const value = field.kind === "text" ? 0 : field.value;
    // SQLite stores an integer in fewer bytes than a floating-point number.
    const stored = Number.isSafeInteger(value) ? BigInt(value) : storedValueOf(value);
    const add = "INSERT OR IGNORE INTO field_values VALUES (?, ?, ?)";
    connection.run(add, number, fields.findOrAdd(field), stored);
  });
  if (tokens === "") return;
  connection.run("INSERT INTO words (rowid, tokens) VALUES (?, ?)", BigInt(number), tokens);
}
