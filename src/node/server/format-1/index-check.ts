/**
 * Compares each index with its table, in short steps. SQLite's `integrity_check` is one statement
 * that cannot be interrupted: it would delay a stop, and let the write-ahead log grow meanwhile.
 */
import { DamagedStoreError } from "../../library/engine.js";
import type { SqlValue } from "../database/connection.js";
import type { Connection } from "../database/connection.js";

/** Reads the entries of one b-tree in their order, and finds each in another b-tree. */
interface Pass {
  readonly table: string;
  readonly index: string;
  /** `NOT INDEXED` or `INDEXED BY`, for the two b-trees. */
  readonly from: string;
  readonly to: string;
  /** The unique key of the first b-tree. */
  readonly key: readonly string[];
  readonly columns: readonly string[];
  readonly condition: string;
  /** The same, or true for a table: a step must not skip any number of rows. */
  readonly filter: string;
}

export interface IndexPosition {
  readonly pass: number;
  /** The last key that this pass has read. */
  readonly key?: readonly SqlValue[];
}

const stepRowsCount = 2000;

/** Returns the position of the next step, or undefined at the end. @throws DamagedStoreError */
export function checkIndexes(
  connection: Connection,
  { pass: at, key }: IndexPosition,
): IndexPosition | undefined {
  const pass = passesOf(connection)[at];
  if (pass === undefined) return undefined;
  const statement = connection.statement(selectOf(pass, key !== undefined));
  statement.setReadBigInts(true);
  const rows = statement.all(...(key ?? [])) as unknown as SqlValue[][];
  if (rows.some(([isIntact]) => isIntact !== 1n)) {
    throw new DamagedStoreError(`the index ${pass.index} differs from its table`);
  }
  const last = rows[stepRowsCount - 1];
  return last === undefined ? { pass: at + 1 } : { pass: at, key: last.slice(1) };
}

function selectOf(pass: Pass, hasKey: boolean): string {
  const { table, from, to, key, columns, condition, filter } = pass;
  const names = key.join(", ");
  const start = `(${key.map((_, at) => `?${at + 1}`).join(", ")})`;
  const isEqual = columns.map((name) => `other.${name} = entry.${name}`).join(" AND ");
  // A damaged pointer can lead back to earlier keys, and the pass would never end.
  const isLater = hasKey ? `(${key.map((name) => `+${name}`).join(", ")}) > ${start}` : "1";
  return `SELECT ${isLater} AND (NOT (${condition}) OR
      (SELECT 1 FROM ${table} AS other ${to} WHERE ${isEqual} AND ${condition})), ${names}
    FROM ${table} AS entry ${from}
    WHERE ${filter} ${hasKey ? `AND (${names}) > ${start}` : ""}
    ORDER BY ${names} LIMIT ${stepRowsCount}`;
}

function passesOf(connection: Connection): Pass[] {
  const namesOf = (select: string, name: string): string[] =>
    Array.from(connection.rows(select, name), ([column]) => String(column));
  const indexes = "SELECT name, tbl_name, sql FROM sqlite_schema WHERE sql LIKE 'CREATE%INDEX %'";
  return [...connection.rows(indexes)].flatMap((row) => {
    const [index = "", table = "", definition = ""] = row.map(String);
    const condition = definition.split(" WHERE ")[1] ?? "1";
    const columns = namesOf("SELECT coalesce(name, 'rowid') FROM pragma_index_xinfo(?)", index);
    const key = namesOf("SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk", table);
    const [primary] = namesOf("SELECT name FROM pragma_index_list(?) WHERE origin = 'pk'", table);
    const inTable = primary === undefined ? "NOT INDEXED" : `INDEXED BY ${primary}`;
    const inIndex = `INDEXED BY ${index}`;
    const both = { table, index, columns, condition };
    return [
      { ...both, from: inTable, to: inIndex, key, filter: "1" },
      { ...both, from: inIndex, to: inTable, key: columns, filter: condition },
    ];
  });
}
