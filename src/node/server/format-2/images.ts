/**
 * An image has the rows of one root and its log, with their keys and checksums. Both copies verify
 * each row. The receiver stores the rows beside its empty state, which only the last part replaces.
 *
 * A part is a list of records: the number of a table, a key, a checksum, and two lists of bytes
 * with their lengths. The last record of an image is for the table `state`.
 */
import { assert } from "../../../common/base/assert.js";
import type { ReceivedPart } from "../../library/engine.js";
import { textOf } from "../../search/blocks/body.js";
import { bufferOf, ByteReader, ByteWriter } from "../../search/blocks/bytes.js";
import { segmentsOf } from "../../search/blocks/layout.js";
import type { Connection } from "../database/connection.js";
import { storedRecordAt, writeRecord } from "./log.js";
import { endKeyOf, readRow, readState, RowReader, writeRow } from "./rows.js";
import { checksumOf, type State } from "./schema.js";

/** Changes if a release cannot read each row that another one writes. */
export const imageKind = "sqlite-3";

const tables = ["state", "recent", "chunks", "log"] as const;

type ImageState = Pick<State, "root" | "nextChunk" | "logStart" | "logEnd">;
type Rows = readonly [table: Exclude<(typeof tables)[number], "state">, start: number, end: number];

export interface ImagePlan {
  readonly state: ImageState;
  readonly rows: readonly Rows[];
  readonly totalBytes: number;
}

export interface ReadPart {
  /** It has its own memory. */
  readonly part: Uint8Array;
  /** The position in the rows of the plan, and the next key there. */
  readonly cursor: string | undefined;
}

interface Row {
  readonly table: (typeof tables)[number];
  readonly key: number;
  /** Only in the log. */
  readonly requestId: string;
  readonly bytes: Buffer;
}

/** True if the copy has never had a document, and has no log. */
export function isUnused({ root, nextChunk, logStart, logEnd }: State): boolean {
  return root.recentEnd === 0 && nextChunk === 0 && logStart >= logEnd;
}

export function planImage(connection: Connection): ImagePlan {
  const { root, nextChunk, logStart, logEnd } = readState(connection);
  const segments = segmentsOf(new RowReader(connection), root);
  const extents = [root.layout, ...segments.flatMap(({ extent, marks }) => [extent, marks])]
    .filter((extent) => extent !== undefined)
    .sort((one, other) => one.key - other.key);
  const others: Rows[] = [
    ["recent", root.recentStart, root.recentEnd],
    ["log", logStart, logEnd],
  ];
  const sizes = others.map(([table, start, end]) =>
    connection.value(
      `SELECT total(length(bytes)) FROM ${table} WHERE key >= ? AND key < ?`,
      start,
      end,
    ),
  );
  return {
    state: { root, nextChunk, logStart, logEnd },
    rows: [...extents.map((one): Rows => ["chunks", one.key, endKeyOf(one)]), ...others],
    totalBytes: [...extents.map(({ length }) => length), ...sizes.map(Number)].reduce(
      (sum, one) => sum + one,
    ),
  };
}

/** The root of the plan must be pinned. @throws DamagedStoreError */
export function readImagePart(
  connection: Connection,
  { rows, state }: ImagePlan,
  cursor: string,
  bytesTarget: number,
): ReadPart {
  const writer = new ByteWriter(bytesTarget + Buffer.poolSize + 2 ** 16);
  const [first = 0, firstKey = 0] = /^\d+ \d+$/.test(cursor) ? cursor.split(" ").map(Number) : [];
  const next = connection.transaction("DEFERRED", () => {
    for (const [at, [table, start, end]] of [...rows.entries()].slice(first)) {
      if (table === "log") requireRecords(connection, state);
      for (let key = Math.max(start, at === first ? firstKey : 0); key < end; key++) {
        if (writer.length >= bytesTarget) return `${at} ${key}`;
        const row =
          table === "log"
            ? storedRecordAt(connection, key)
            : { requestId: "", bytes: readRow(connection, table, key) };
        encodeRow(writer, { ...row, table, key });
      }
    }
    const bytes = Buffer.from(JSON.stringify(state));
    encodeRow(writer, { table: "state", key: 0, requestId: "", bytes });
    return undefined;
  });
  return { part: writer.written, cursor: next };
}

/** A call can still run after the release of its image. Missing records are then no damage. */
function requireRecords(connection: Connection, { logStart, logEnd }: ImageState): void {
  const present = readState(connection);
  if (logStart >= logEnd || (present.logStart <= logStart && present.logEnd >= logEnd)) return;
  throw new Error("the log no longer has the records of the image");
}

/** Must run in a transaction. Returns the new state. */
export function storeImagePart(connection: Connection, before: State, part: ReceivedPart): State {
  assert(isUnused(before), "only an unused copy receives an image");
  assert(part.isFirst || before.hasImageParts === true, "the parts of an image are in order");
  if (part.isFirst) discardImageParts(connection, before);
  let image: ImageState | undefined;
  for (const reader = new ByteReader(bufferOf(part.bytes)); reader.at < part.bytes.length;) {
    const { table, key, requestId, bytes } = decodeRow(reader);
    if (table === "state") image = JSON.parse(bytes.toString()) as ImageState;
    else if (table === "log") writeRecord(connection, { position: key, requestId, bytes });
    else writeRow(connection, table, key, bytes);
  }
  assert(part.isLast === (image !== undefined), "the last part of an image has its state");
  return { ...before, ...image, hasImageParts: part.isLast ? undefined : true };
}

/** Must run in a transaction. Returns the new state. */
export function discardImageParts(connection: Connection, before: State): State {
  if (before.hasImageParts !== true) return before;
  for (const table of tables.slice(1)) connection.run(`DELETE FROM ${table}`);
  return { ...before, hasImageParts: undefined };
}

function checksumOfRow({ table, key, requestId, bytes }: Row): number {
  return checksumOf(table + requestId, key, bytes) >>> 0;
}

function encodeRow(writer: ByteWriter, row: Row): void {
  for (const number of [tables.indexOf(row.table), row.key, checksumOfRow(row)])
    writer.number(number);
  for (const bytes of [Buffer.from(row.requestId), row.bytes]) {
    writer.number(bytes.length);
    writer.bytes(bytes);
  }
}

function decodeRow(reader: ByteReader): Row {
  const [table, key, checksum] = [tables[reader.number()], reader.number(), reader.number()];
  const next = (): Buffer => {
    const length = reader.number();
    return reader.buffer.subarray(reader.at, (reader.at += length));
  };
  const row = table && { table, key, requestId: textOf(next()), bytes: next() };
  const isWhole = reader.at <= reader.buffer.length;
  if (row !== undefined && isWhole && checksum === checksumOfRow(row)) return row;
  throw new Error("a row of the image was damaged on its way");
}
