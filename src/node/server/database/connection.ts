/** A connection to the database of one copy, with a cache of prepared statements. */
import { existsSync, rmSync, statSync } from "node:fs";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { crc32 } from "node:zlib";
import { DamagedStoreError } from "../../library/engine.js";
import {
  droppedStatementsLengthMax,
  keptParameterBytesMax,
  keptStatementsCountMax,
} from "../limits.js";
import { ownSizing } from "../sizing.js";
import { sqliteCodeOf, sqliteCodes } from "./failures.js";

export type SqlValue = string | number | bigint | Uint8Array | null;

/** The columns of a row, which can have any type if the file is damaged. */
export type Row = readonly unknown[];

const statementsCountMax = 100;
/** Longer statements come from large queries, which rarely repeat. */
const cachedLengthMax = 4000;

const settings = `
  PRAGMA synchronous = FULL;
  PRAGMA cell_size_check = ON;
  PRAGMA wal_autocheckpoint = 2000;
  PRAGMA journal_size_limit = ${16 * 2 ** 20};`;

/** Returns the checksum of the table definitions, which is stored as `user_version`. */
export function schemaChecksum(database: DatabaseSync): number {
  const rows = database.prepare("SELECT * FROM sqlite_schema ORDER BY name").all();
  return crc32(JSON.stringify(rows.map((row) => Object.values(row)))) | 0;
}

/**
 * The first connection creates a file for the index of the write-ahead log. On a full disk, it
 * keeps that index in memory instead, where the later connections of this process find it.
 */
function openDatabase(path: string): DatabaseSync {
  // A connection waits for a lock only while another one opens or closes the file.
  const options = { timeout: 60_000 };
  const database = new DatabaseSync(path, options);
  try {
    database.exec("PRAGMA schema_version");
    return database;
  } catch (error) {
    // The caller gets the same error again, and classifies it.
    if (sqliteCodeOf(error) !== sqliteCodes.inputOutput) return database;
    database.close();
    removeUnusableIndex(`${path}-shm`);
    return new DatabaseSync(`${pathToFileURL(path).href}?vfs=unix-excl`, options);
  }
}

/** SQLite maps this file in regions of 32 KiB, so no connection uses a smaller one. */
function removeUnusableIndex(path: string): void {
  const { size = Infinity } = statSync(path, { throwIfNoEntry: false }) ?? {};
  if (size < 32 * 1024) rmSync(path, { force: true });
}

export class Connection {
  readonly database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();
  /** V8 does not know the size of a statement, so it can keep unused ones for a long time. */
  #droppedLength = 0;
  /** True after a large parameter, for which FTS5 can have enlarged its hash table. */
  #hasGrown = false;

  /** @param setup A statement that the format of the file needs first. */
  constructor(path: string, setup?: string) {
    if (!existsSync(path)) throw new DamagedStoreError("the database file is missing");
    this.database = openDatabase(path);
    try {
      this.database.exec(settings);
      this.database.exec(`PRAGMA cache_size = -${Math.floor(ownSizing().pageCacheBytes / 1024)}`);
      this.#verify();
      if (setup !== undefined) this.row(setup);
    } catch (error) {
      this.database.close();
      // These statements are valid, so a general error means that the definitions have changed.
      if (sqliteCodeOf(error) !== sqliteCodes.error) throw error;
      throw new DamagedStoreError(`the table definitions are invalid: ${String(error)}`);
    }
  }

  /** True if the connection should be closed to free its unused statements. */
  get hasGarbage(): boolean {
    return this.#droppedLength > droppedStatementsLengthMax;
  }

  /** Frees the page cache. Returns false if the connection still uses much memory. */
  shrink(): boolean {
    this.database.exec("PRAGMA shrink_memory");
    const hasFewStatements = this.#statements.size <= keptStatementsCountMax;
    return hasFewStatements && this.#droppedLength === 0 && !this.#hasGrown;
  }

  #verify(): void {
    const isIntact =
      this.value("PRAGMA user_version") === schemaChecksum(this.database) &&
      this.value("PRAGMA journal_mode") === "wal";
    if (!isIntact) throw new DamagedStoreError("the header or the table definitions are damaged");
  }

  statement(text: string): StatementSync {
    let statement = this.#statements.get(text);
    if (statement === undefined) {
      statement = this.database.prepare(text);
      statement.setReturnArrays(true);
      if (this.#statements.size >= statementsCountMax) {
        for (const cached of this.#statements.keys()) this.#droppedLength += cached.length;
        this.#statements.clear();
      }
      if (text.length <= cachedLengthMax) this.#statements.set(text, statement);
      else this.#droppedLength += text.length;
    }
    return statement;
  }

  /** Returns the row ID of the last insertion. */
  run(text: string, ...parameters: SqlValue[]): number {
    const statement = this.statement(text);
    const { lastInsertRowid } = statement.run(...parameters);
    this.freeParameters(statement, parameters);
    return Number(lastInsertRowid);
  }

  /** SQLite keeps a copy of the parameters of a statement until it gets new ones. */
  freeParameters(statement: StatementSync, parameters: readonly SqlValue[]): void {
    let bytes = 0;
    for (const value of parameters) {
      if (typeof value === "string" || value instanceof Uint8Array) bytes += value.length;
    }
    if (bytes <= keptParameterBytesMax) return;
    this.#hasGrown ||= bytes > 16 * keptParameterBytesMax;
    // This binds no parameters, and does not run the statement.
    statement.iterate().return?.();
  }

  row(text: string, ...parameters: SqlValue[]): Row | undefined {
    return this.statement(text).get(...parameters) as Row | undefined;
  }

  /** Returns the first column of the first row. */
  value(text: string, ...parameters: SqlValue[]): unknown {
    return this.row(text, ...parameters)?.[0];
  }

  /** Reads the rows one at a time, so that a caller can stop early. */
  rows(text: string, ...parameters: SqlValue[]): Iterable<Row> {
    return this.statement(text).iterate(...parameters) as Iterable<unknown> as Iterable<Row>;
  }

  transaction<T>(mode: "DEFERRED" | "IMMEDIATE", work: () => T): T {
    this.run(`BEGIN ${mode}`);
    try {
      const result = work();
      this.run("COMMIT");
      return result;
    } finally {
      if (this.database.isTransaction) this.run("ROLLBACK");
    }
  }
}
