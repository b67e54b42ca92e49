/**
 * Finds damage that reads do not notice. A check consists of steps with separate transactions,
 * because the write-ahead log grows while a transaction is open.
 */
import { DamagedStoreError } from "../../library/engine.js";
import { lastIndexedNumber } from "./sql.js";
import type { Connection } from "../database/connection.js";
import { FieldNumbers } from "./field-numbers.js";
import { checkIndexes, type IndexPosition } from "./index-check.js";
import { readLog } from "./reading.js";
import { documentColumns, documentNumberOf, documentOf } from "./rows.js";

/** `after` is the last row that the check has read in this part. */
export type CheckPosition =
  | ({ readonly part: "indexes" } & IndexPosition)
  | { readonly part: "log" | "documents"; readonly after: number };

const stepBytesTarget = 2 ** 20;

/** Returns the position of the next step, or undefined at the end. @throws DamagedStoreError */
export function checkStep(
  connection: Connection,
  position: CheckPosition,
): CheckPosition | undefined {
  return connection.transaction("DEFERRED", () => {
    if (position.part === "indexes") {
      const next = checkIndexes(connection, position);
      return next === undefined ? { part: "log", after: -1 } : { part: "indexes", ...next };
    }
    const { part, after } = position;
    if (part === "log") {
      const last = readLog(connection, after, stepBytesTarget).at(-1);
      return last === undefined ? { part: "documents", after: 0 } : { part, after: last.position };
    }
    const last = checkDocuments(connection, after);
    return last === after ? undefined : { part, after: last };
  });
}

/** Verifies some documents, and that FTS5 finds each by all its words. Returns the last number. */
function checkDocuments(connection: Connection, after: number): number {
  const fields = new FieldNumbers(connection);
  const numbersByToken = new Map<string, number[]>();
  const select = `SELECT ${documentColumns} FROM documents
    WHERE number > ? AND number <= ${lastIndexedNumber} ORDER BY number`;
  let last = after;
  let bytesCount = 0;
  for (const row of connection.rows(select, after)) {
    const { id, body } = documentOf(row);
    last = documentNumberOf(row);
    const tokens = body === undefined ? "" : fields.tokensOf(body);
    for (const token of new Set(tokens.match(/[^ ]+/g))) {
      const numbers = numbersByToken.get(token) ?? [];
      numbers.push(last);
      numbersByToken.set(token, numbers);
    }
    bytesCount += id.length + (body?.length ?? 0);
    if (bytesCount >= stepBytesTarget) break;
  }
  const find = "SELECT rowid FROM words WHERE words MATCH ? AND rowid > ? AND rowid <= ?";
  for (const [token, numbers] of numbersByToken) {
    const rows = connection.rows(find, `"${token}"`, BigInt(after), BigInt(last));
    const found = new Set(Array.from(rows, ([number]) => number));
    if (!numbers.every((number) => found.has(number))) {
      throw new DamagedStoreError("the full-text index lacks a word of a document");
    }
  }
  return last;
}
