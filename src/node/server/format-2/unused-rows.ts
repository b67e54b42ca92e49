/** Removes the rows that rebuilds have kept for points in time, after those have ended. */
import { type Root, segmentsOf } from "../../search/blocks/layout.js";
import type { Connection } from "../database/connection.js";
import { shrink } from "../database/shrinking.js";
import { endKeyOf, readState, RowReader } from "./rows.js";

type Keys = readonly [start: number, end: number];

interface Rows {
  readonly table: "recent" | "chunks";
  readonly keys: Keys;
}

/** Keeps each transaction short. */
const stepRowsCountMax = 2048;

/** True if a process has ended while it had points in time. */
export function hasUnusedRows(connection: Connection): boolean {
  return unusedRowsOf(connection, []).next().done !== true;
}

/** Removes some rows that neither the state nor a root leads to. Returns false if there are none. */
export function removeUnusedRows(connection: Connection, roots: readonly Root[]): boolean {
  return connection.transaction("IMMEDIATE", () => {
    let count = 0;
    for (const { table, keys } of unusedRowsOf(connection, roots)) {
      connection.run(`DELETE FROM ${table} WHERE key >= ? AND key < ?`, ...keys);
      count += keys[1] - keys[0];
      if (count >= stepRowsCountMax) break;
    }
    if (count > 0) shrink(connection);
    return count > 0;
  });
}

function* unusedRowsOf(connection: Connection, pinned: readonly Root[]): Generator<Rows> {
  const roots = [readState(connection).root, ...pinned];
  const reader = new RowReader(connection);
  const layouts = new Map(roots.map((root) => [root.layout?.key, root]));
  const extents = [...layouts.values()].flatMap((root) => [
    root.layout,
    ...segmentsOf(reader, root).flatMap(({ extent, marks }) => [extent, marks]),
  ]);
  const used = {
    recent: roots.map(({ recentStart, recentEnd }): Keys => [recentStart, recentEnd]),
    chunks: extents.filter((one) => one !== undefined).map((one): Keys => [one.key, endKeyOf(one)]),
  };
  for (const table of ["recent", "chunks"] as const) {
    const select = `SELECT min(key) FROM ${table} WHERE key >= ? AND key < ?`;
    for (const [start, end] of gapsOf(used[table])) {
      const [first] = connection.row(select, start, end) ?? [];
      // A damaged page can return any key.
      if (typeof first === "number" && first >= start && first < end)
        yield { table, keys: [first, Math.min(end, first + stepRowsCountMax)] };
    }
  }
}

/** The state always uses the highest keys, so there is no gap after them. */
function* gapsOf(used: readonly Keys[]): Generator<Keys> {
  let next = 0;
  for (const [start, end] of used.toSorted((one, other) => one[0] - other[0])) {
    if (start > next) yield [next, start];
    next = Math.max(next, end);
  }
}
