/** Creates and measures the files of a copy. */
import { closeSync, fsyncSync, openSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { DamagedStoreError } from "../../node-library/engine.js";
import { schemaChecksum } from "./connection.js";
import { stateChecksum } from "./rows.js";
import { databaseName, schema } from "./schema.js";

const draftName = "draft.db";

/** The database gets its name only when it is complete, so an incomplete one is always damaged. */
export function createIfMissing(path: string): void {
  const folder = dirname(path);
  const names = readdirSync(folder);
  if (names.includes(databaseName)) return;
  if (names.includes(`${databaseName}-wal`)) {
    throw new DamagedStoreError("the database file is missing");
  }
  const other = names.find((name) => /^shard-v\d+\.db$/.test(name));
  if (other !== undefined) {
    throw new Error(`this release cannot read the format of ${other}; run the one that wrote it`);
  }
  for (const name of names) if (name.startsWith(draftName)) rmSync(join(folder, name));
  const draft = join(folder, draftName);
  writeEmptyDatabase(draft);
  sync(draft);
  renameSync(draft, path);
  sync(folder);
}

function writeEmptyDatabase(path: string): void {
  const database = new DatabaseSync(path);
  try {
    database.exec(`PRAGMA synchronous = OFF; PRAGMA auto_vacuum = INCREMENTAL; BEGIN; ${schema}`);
    const checksum = stateChecksum({
      progress: "",
      documentsCount: 0,
      batchesCount: 0,
      unindexedCount: 0,
    });
    database.prepare("INSERT INTO state VALUES (x'', 0, 0, 0, ?)").run(checksum);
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
