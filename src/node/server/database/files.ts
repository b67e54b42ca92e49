/** Finds, creates and measures the files of a copy. */
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, readdirSync } from "node:fs";
import { readFileSync, renameSync, rmSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { countedBlockBytes } from "../../../common/base/files.js";
import { DamagedStoreError } from "../../library/engine.js";
import { schemaChecksum } from "./connection.js";

const draftName = "draft.db";
/** The folder in which a conversion fills the new database. */
export const conversionName = "conversion";

/** The format is in the name, so that damage to the file cannot look like a newer format. */
export function databaseNameOf(format: number): string {
  return `shard-v${format}.db`;
}

export function formatOf(path: string): number {
  return path.endsWith("1.db") ? 1 : 2;
}

/** Returns the format of the database in a folder. Removes what a conversion has left behind. */
export function findFormat(folder: string): number | undefined {
  const names = readdirSync(folder);
  const other = names.find((name) => /^shard-v(?![12]\.)\d+\.db$/.test(name));
  if (other !== undefined) {
    throw new Error(`this release cannot read the format of ${other}; run the one that wrote it`);
  }
  const has = (format: number): boolean => names.some((name) => filesOf(format).includes(name));
  const format = [2, 1].find(has);
  if (format === undefined) return undefined;
  if (!names.includes(databaseNameOf(format)))
    throw new DamagedStoreError("the database file is missing");
  if (format === 2 && has(1)) {
    // The name of the new database must be durable before the old one disappears.
    sync(folder);
    for (const name of filesOf(1)) rmSync(join(folder, name), { force: true });
  }
  if (names.includes(conversionName)) rmSync(join(folder, conversionName), { recursive: true });
  return format;
}

function filesOf(format: number): string[] {
  return ["", "-wal", "-shm"].map((end) => databaseNameOf(format) + end);
}

/** By schema: the bytes of a new database. Copying them saves three transactions. */
const emptyDatabases = new Map<string, Buffer>();

/** The database gets its name only when it is complete, so an incomplete one is always damaged. */
export function createIfMissing(path: string, schema: string): void {
  if (existsSync(path)) return;
  const folder = dirname(path);
  if (!existsSync(folder)) mkdirSync(folder);
  for (const name of readdirSync(folder))
    if (name.startsWith(draftName)) rmSync(join(folder, name));
  const draft = join(folder, draftName);
  const known = emptyDatabases.get(schema);
  if (known === undefined) {
    writeEmptyDatabase(draft, schema);
    prepareMove(draft);
    emptyDatabases.set(schema, readFileSync(draft));
  } else writeFileSync(draft, known, { mode: 0o644, flush: true });
  moveDurably(draft, path);
}

/** The database must be closed. */
export function prepareMove(path: string): void {
  if (sizesOf(path).walBytes > 0) throw new Error(`${path} still has a write-ahead log`);
  sync(path);
}

/** Must follow {@link prepareMove}. It can be repeated after a failure. */
export function moveDurably(from: string, to: string): void {
  if (!existsSync(to)) renameSync(from, to);
  sync(dirname(to));
}

function writeEmptyDatabase(path: string, schema: string): void {
  const database = new DatabaseSync(path);
  try {
    database.exec(`PRAGMA synchronous = OFF; PRAGMA auto_vacuum = INCREMENTAL; BEGIN; ${schema}`);
    database.exec(`PRAGMA user_version = ${schemaChecksum(database)}; COMMIT`);
    database.exec("PRAGMA journal_mode = WAL");
  } finally {
    database.close();
  }
}

function sync(path: string): void {
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

export function sizesOf(path: string): { readonly diskBytes: number; readonly walBytes: number } {
  const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  const walBytes = sizeOf(`${path}-wal`);
  return { diskBytes: sizeOf(path) + walBytes, walBytes };
}

export function freeBytesAt(path: string): number {
  const disk = statfsSync(dirname(path));
  return disk.bavail * countedBlockBytes(disk);
}
