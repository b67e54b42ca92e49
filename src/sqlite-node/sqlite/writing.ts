/** Applies a batch to all tables in one transaction. */
import type { StoreBatch, StoredDocument } from "../../node-library/engine.js";
import { fieldValuesOfBody } from "../documents/body.js";
import { storedValueOf } from "../queries/sql.js";
import type { Connection } from "./connection.js";
import { FieldNumbers } from "./field-numbers.js";
import { documentWithId, readState, requireMissing, selectById } from "./reading.js";
import { documentChecksum, documentNumberOf } from "./rows.js";
import { logChecksum, type State, stateChecksum } from "./rows.js";

/** SQLite reuses free pages. The file shrinks only if more than a quarter of it is free. */
const freePagesMin = 256;
/** For one batch. More than a batch frees when it trims the log. */
const shrinkPagesMax = 2048;

/** Returns the state after the batch. */
export function applyBatch(connection: Connection, batch: StoreBatch): State {
  return connection.transaction("IMMEDIATE", () => {
    changeLog(connection, batch);
    if (batch.dropMarkersThrough !== undefined) {
      // SQLite trusts the index for the first condition. The last one reads the row.
      const drop = `DELETE FROM documents
        WHERE body IS NULL AND sequence <= ? AND typeof(body) = 'null'`;
      connection.run(drop, batch.dropMarkersThrough);
    }
    const before = readState(connection);
    const state = {
      progress: batch.progress,
      documentsCount: before.documentsCount + changeDocuments(connection, batch),
      batchesCount: before.batchesCount + 1,
    };
    connection.run(
      "UPDATE state SET progress = ?, documents_count = ?, batches_count = ?, checksum = ?",
      Buffer.from(state.progress),
      state.documentsCount,
      state.batchesCount,
      stateChecksum(state),
    );
    shrink(connection);
    return state;
  });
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

/** Returns the change in the number of documents. */
function changeDocuments(connection: Connection, { removedIds, documents }: StoreBatch): number {
  const newest = new Map(documents.map((document) => [document.id, document]));
  const fields = new FieldNumbers(connection);
  const { removedCount, fieldNumbers } = remove(connection, fields, [
    ...removedIds,
    ...newest.keys(),
  ]);
  // For the other IDs, the second index rejects the insertion if the first one has hidden a row.
  for (const id of removedIds) requireMissing(connection, id);
  let addedCount = 0;
  for (const document of newest.values()) {
    insert(connection, fields, document);
    if (document.body !== undefined) addedCount++;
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
    const values = fieldValuesOfBody(body);
    for (const value of values) fieldNumbers.add(fields.find(value) ?? 0);
    connection.run("DELETE FROM field_values WHERE document = ?", number);
    texts.push([number, fields.tokensOf(values)]);
  }
  // FTS5 writes a new segment whenever a row ID is lower than the one before it.
  for (const [number, tokens] of texts.sort(([a], [b]) => a - b)) {
    const drop = "INSERT INTO words (words, rowid, tokens) VALUES ('delete', ?, ?)";
    if (tokens !== "") connection.run(drop, BigInt(number), tokens);
  }
  return { removedCount: texts.length, fieldNumbers };
}

function insert(connection: Connection, fields: FieldNumbers, document: StoredDocument): void {
  const { id, sequence, term, version, body } = document;
  const number = connection.run(
    "INSERT INTO documents VALUES (NULL, ?, ?, ?, ?, ?, ?)",
    ...[Buffer.from(id), sequence, term, version, documentChecksum(document), body ?? null],
  );
  if (body === undefined) return;
  const values = fieldValuesOfBody(body);
  for (const field of values) {
    const value = field.kind === "text" ? 0 : field.value;
    // SQLite stores an integer in fewer bytes than a floating-point number.
    const stored = Number.isSafeInteger(value) ? BigInt(value) : storedValueOf(value);
    const add = "INSERT OR IGNORE INTO field_values VALUES (?, ?, ?)";
    connection.run(add, number, fields.findOrAdd(field), stored);
  }
  const tokens = fields.tokensOf(values);
  if (tokens === "") return;
  connection.run("INSERT INTO words (rowid, tokens) VALUES (?, ?)", BigInt(number), tokens);
}

function shrink(connection: Connection): void {
  const freeCount = Number(connection.value("PRAGMA freelist_count"));
  if (freeCount <= freePagesMin) return;
  const excessCount = Math.ceil(
    (4 * freeCount - Number(connection.value("PRAGMA page_count"))) / 3,
  );
  if (excessCount <= 0) return;
  const count = Math.min(Math.max(excessCount, freePagesMin), shrinkPagesMax);
  connection.database.exec(`PRAGMA incremental_vacuum(${count})`);
}
