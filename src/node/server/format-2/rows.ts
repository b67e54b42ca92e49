/** Reads and writes the rows with the state and the blocks, and verifies their checksums. */
import { DamagedStoreError } from "../../library/engine.js";
import { bufferOf, type Span } from "../../search/blocks/bytes.js";
import type { BlockReader, BlockWriter, Extent, Root } from "../../search/blocks/layout.js";
import type { Connection } from "../database/connection.js";
import { checksumOf, chunkBytes, type State, type Table } from "./schema.js";

function statementsOf(table: Table): Readonly<Record<"select" | "replace" | "remove", string>> {
  return {
    select: `SELECT checksum, bytes FROM ${table} WHERE key = ?`,
    replace: `REPLACE INTO ${table} VALUES (?, ?, ?)`,
    remove: `DELETE FROM ${table} WHERE key >= ? AND key < ?`,
  };
}

const statements = {
  state: statementsOf("state"),
  recent: statementsOf("recent"),
  chunks: statementsOf("chunks"),
};

export function readRow(connection: Connection, table: Table, key: number): Buffer {
  const [checksum, bytes] = connection.row(statements[table].select, key) ?? [];
  if (bytes instanceof Uint8Array && checksum === checksumOf(table, key, bytes))
    return bufferOf(bytes);
  throw new DamagedStoreError(
    `row ${key} of the table ${table} is missing or has a wrong checksum`,
  );
}

export function writeRow(
  connection: Connection,
  table: Table,
  key: number,
  bytes: Uint8Array,
): void {
  connection.run(statements[table].replace, key, checksumOf(table, key, bytes), bytes);
}

export function readState(connection: Connection): State {
  return JSON.parse(readRow(connection, "state", 0).toString()) as State;
}

export function writeState(connection: Connection, state: State): void {
  writeRow(connection, "state", 0, Buffer.from(JSON.stringify(state)));
}

/** Returns the key after the last chunk of an extent. */
export function endKeyOf({ key, length }: Extent): number {
  return key + Math.ceil(length / chunkBytes);
}

export class RowReader implements BlockReader {
  readonly #connection: Connection;
  /** The next read often needs the same chunk. */
  #last: { readonly key: number; readonly bytes: Buffer } | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  read(extent: Extent, [start, length]: Span = [0, extent.length]): Buffer {
    const pieces: Buffer[] = [];
    for (let at = start - (start % chunkBytes); at < start + length; at += chunkBytes) {
      const key = extent.key + at / chunkBytes;
      if (this.#last?.key !== key)
        this.#last = { key, bytes: readRow(this.#connection, "chunks", key) };
      pieces.push(this.#last.bytes.subarray(Math.max(0, start - at), start + length - at));
    }
    return (pieces.length === 1 ? pieces[0] : undefined) ?? Buffer.concat(pieces);
  }

  recentRow(key: number): Buffer {
    return readRow(this.#connection, "recent", key);
  }
}

export class RowWriter implements BlockWriter {
  nextChunk: number;
  readonly #connection: Connection;
  readonly #pinned: Root | undefined;

  /** @param pinned An earlier root whose rows must stay. */
  constructor(connection: Connection, { nextChunk }: State, pinned?: Root) {
    this.#pinned = pinned;
    this.#connection = connection;
    this.nextChunk = nextChunk;
  }

  add(bytes: Uint8Array): Extent {
    const key = this.nextChunk;
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      writeRow(this.#connection, "chunks", this.nextChunk++, bytes.subarray(at, at + chunkBytes));
    }
    return { key, length: bytes.length };
  }

  remove(extent: Extent): void {
    // Keys rise, and a layout is written after all its extents.
    if (extent.key <= (this.#pinned?.layout?.key ?? -1)) return;
    this.#connection.run(statements.chunks.remove, extent.key, endKeyOf(extent));
  }

  addRecentRow(key: number, bytes: Uint8Array): void {
    writeRow(this.#connection, "recent", key, bytes);
  }

  removeRecentRows(start: number, end: number): void {
    this.#connection.run(
      statements.recent.remove,
      Math.max(start, this.#pinned?.recentEnd ?? 0),
      end,
    );
  }
}
