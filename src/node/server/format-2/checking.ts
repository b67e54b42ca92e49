/** Verifies the checksum of each row that the state leads to, in steps with separate transactions. */
import { segmentsOf } from "../../search/blocks/layout.js";
import type { Connection } from "../database/connection.js";
import { recordsAfter, requireIndexed } from "./log.js";
import { endKeyOf, readRow, readState, RowReader } from "./rows.js";

/** `after` is the last key that the check has read in this table. */
export interface CheckPosition {
  readonly table: "log" | "recent" | "chunks";
  readonly after: number;
}

const stepBytesTarget = 4 * 2 ** 20;
const nextTables = { log: "recent", recent: "chunks", chunks: undefined } as const;

/** Returns the position of the next step, or undefined at the end. @throws DamagedStoreError */
export function checkStep(
  connection: Connection,
  { table, after }: CheckPosition = { table: "log", after: -1 },
): CheckPosition | undefined {
  const last = connection.transaction("DEFERRED", () =>
    table === "log" ? checkLog(connection, after) : checkRows(connection, table, after),
  );
  if (last !== undefined) return { table, after: last };
  const next = nextTables[table];
  return next && { table: next, after: -1 };
}

/** Like {@link checkRows}, returns the last key unless it has reached the end of the table. */
function checkLog(connection: Connection, after: number): number | undefined {
  const records = recordsAfter(connection, after, stepBytesTarget);
  for (const record of records) requireIndexed(connection, record);
  const last = records.at(-1)?.position;
  return last === readState(connection).logEnd - 1 ? undefined : last;
}

function checkRows(
  connection: Connection,
  table: "recent" | "chunks",
  after: number,
): number | undefined {
  const { root } = readState(connection);
  const extents = segmentsOf(new RowReader(connection), root)
    .flatMap(({ extent, marks }) => (marks === undefined ? [extent] : [extent, marks]))
    .sort((one, other) => one.key - other.key)
    .map((extent) => [extent.key, endKeyOf(extent)] as const);
  let bytesCount = 0;
  for (const [start, end] of table === "chunks"
    ? extents
    : [[root.recentStart, root.recentEnd] as const]) {
    for (let key = Math.max(start, after + 1); key < end; key++) {
      bytesCount += readRow(connection, table, key).length;
      if (bytesCount >= stepBytesTarget) return key;
    }
  }
  return undefined;
}
