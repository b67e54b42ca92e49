/**
 * Format 2 of a shard copy. SQLite only stores bytes by number, and makes a batch atomic and
 * durable. search/blocks/ defines those bytes. Each row has a checksum, which also covers its key.
 */
import { crc32 } from "node:zlib";
import { emptyRoot, type Root } from "../../search/blocks/layout.js";

/** Part of the disk format. Two overflow pages and a quarter of a leaf page hold such a row. */
export const chunkBytes = 9170;

/** Threads keep decoded parts, so SQLite needs a cache of only 512 KiB for its inner pages. */
export const setup = "PRAGMA cache_size = -512";

export type Table = "state" | "recent" | "chunks";

export interface State {
  readonly progress: string;
  readonly batchesCount: number;
  readonly root: Root;
  readonly nextChunk: number;
  /** The log has the positions from the start up to, but not including, the end. */
  readonly logStart: number;
  readonly logEnd: number;
  /** Only in format 3. If true, all rows of the other tables belong to an incomplete image. */
  readonly hasImageParts?: true | undefined;
}

export function checksumOf(label: string, key: number, bytes: Uint8Array): number {
  // Signed, so that SQLite stores it in four bytes.
  return crc32(bytes, crc32(`${label} ${key}`)) | 0;
}

const empty: State = {
  progress: "",
  batchesCount: 0,
  root: emptyRoot,
  nextChunk: 0,
  logStart: 0,
  logEnd: 0,
};
const emptyBytes = Buffer.from(JSON.stringify(empty));
const columns = "key INTEGER PRIMARY KEY, checksum INTEGER NOT NULL";

export const schema: string = `
  -- One row with the key 0 and a State as JSON.
  CREATE TABLE state (${columns}, bytes BLOB NOT NULL);
  INSERT INTO state VALUES (0, ${checksumOf("state", 0, emptyBytes)}, x'${emptyBytes.toString("hex")}');

  -- The documents and removals of the batches that are not sealed yet.
  CREATE TABLE recent (${columns}, bytes BLOB NOT NULL);

  -- Segments, their marks and their list, each in rows with consecutive keys.
  CREATE TABLE chunks (${columns}, bytes BLOB NOT NULL);

  -- Compressed records by their position.
  CREATE TABLE log (${columns}, request_id BLOB NOT NULL, bytes BLOB NOT NULL);
  CREATE INDEX log_by_request ON log (request_id);
`;
