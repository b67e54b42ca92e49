/** The records of the replication log. The state has their range, so none can vanish unnoticed. */
import { assert } from "../../../common/base/assert.js";
import { DamagedStoreError, type LogRecord, type StoreBatch } from "../../library/engine.js";
import { textOf } from "../../search/blocks/body.js";
import { bufferOf } from "../../search/blocks/bytes.js";
import { compressed, decompressed } from "../../search/blocks/compression.js";
import type { Connection } from "../database/connection.js";
import { readState } from "./rows.js";
import { checksumOf, type State } from "./schema.js";

type LogRange = Pick<State, "logStart" | "logEnd">;

export function changeLog(connection: Connection, before: LogRange, batch: StoreBatch): LogRange {
  const { dropLogAfter, dropLogThrough } = batch;
  let { logStart, logEnd } = before;
  if (dropLogAfter !== undefined) {
    connection.run("DELETE FROM log WHERE key > ?", dropLogAfter);
    logEnd = Math.min(logEnd, dropLogAfter + 1);
  }
  if (dropLogThrough !== undefined) {
    connection.run("DELETE FROM log WHERE key <= ?", dropLogThrough);
    logStart = Math.max(logStart, dropLogThrough + 1);
  }
  for (const { position, requestId, bytes: plain } of batch.log) {
    if (logStart >= logEnd) [logStart, logEnd] = [position, position];
    assert(position === logEnd++, "the positions of a log are consecutive");
    writeRecord(connection, { position, requestId, bytes: compressed(plain) });
  }
  return { logStart, logEnd };
}

/** The bytes must be compressed. */
export function writeRecord(
  connection: Connection,
  { position, requestId, bytes }: LogRecord,
): void {
  const checksum = checksumOf(requestId, position, bytes);
  const id = Buffer.from(requestId);
  connection.run("INSERT INTO log VALUES (?, ?, ?, ?)", position, checksum, id, bytes);
}

export function readLog(connection: Connection, after: number, bytesTarget: number): LogRecord[] {
  return connection.transaction("DEFERRED", () => recordsAfter(connection, after, bytesTarget));
}

export function recordsAfter(
  connection: Connection,
  after: number,
  bytesTarget: number,
): LogRecord[] {
  const { logStart, logEnd } = readState(connection);
  const records: LogRecord[] = [];
  let bytesCount = 0;
  for (let position = Math.max(after + 1, logStart); position < logEnd; position++) {
    const record = recordAt(connection, position);
    records.push(record);
    bytesCount += Buffer.byteLength(record.requestId) + record.bytes.length;
    if (bytesCount >= bytesTarget) break;
  }
  return records;
}

export function findRequests(connection: Connection, requestIds: readonly string[]): LogRecord[] {
  return [...new Set(requestIds)].flatMap((id) => {
    const position = positionOf(connection, id);
    if (position === undefined) return [];
    const record = recordAt(connection, Number(position));
    if (record.requestId === id) return record;
    throw wrongIndex();
  });
}

/** @throws DamagedStoreError unless {@link findRequests} would find the record. */
export function requireIndexed(connection: Connection, { requestId, position }: LogRecord): void {
  if (positionOf(connection, requestId) !== position) throw wrongIndex();
}

function positionOf(connection: Connection, requestId: string): unknown {
  return connection.value("SELECT key FROM log WHERE request_id = ?", Buffer.from(requestId));
}

function wrongIndex(): DamagedStoreError {
  return new DamagedStoreError("the index of the requests differs from the log");
}

function recordAt(connection: Connection, position: number): LogRecord {
  const { requestId, bytes } = storedRecordAt(connection, position);
  return { position, requestId, bytes: decompressed(bytes) };
}

/** The bytes are compressed. @throws DamagedStoreError */
export function storedRecordAt(
  connection: Connection,
  position: number,
): { readonly requestId: string; readonly bytes: Buffer } {
  const select = "SELECT checksum, request_id, bytes FROM log WHERE key = ?";
  const [checksum, id, bytes] = connection.row(select, position) ?? [];
  if (id instanceof Uint8Array && bytes instanceof Uint8Array) {
    const requestId = textOf(id);
    if (checksum === checksumOf(requestId, position, bytes))
      return { requestId, bytes: bufferOf(bytes) };
  }
  throw new DamagedStoreError("a log record is missing or has a wrong checksum");
}
