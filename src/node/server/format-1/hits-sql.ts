/** Builds the statement that sorts the matching documents and selects one page of them. */
import type { Value } from "./values.js";
import { inTime } from "./clause-sql.js";
import { missingValueOf, type SortKey } from "./sort.js";
import { joined, raw, sql, storedValueOf, type FieldNumberOf, type Sql } from "./sql.js";

export interface Page {
  /** Without keys, the highest score comes first. */
  readonly keys: readonly SortKey[];
  readonly after: readonly (Value | null)[] | undefined;
  readonly size: number;
}

/** The columns are the number of the document, its score, and one value for each sort key. */
export function hitsSql(matches: Sql, { keys, after, size }: Page, numberOf: FieldNumberOf): Sql {
  const columns = keys.map((key, at) => sql`, ${keySql(key, numberOf)} AS ${columnOf(at)}`);
  const order = keys.map(({ isDescending, isMissingFirst }, at) => {
    const direction = `${isDescending ? "DESC" : "ASC"} NULLS ${isMissingFirst ? "FIRST" : "LAST"}`;
    return sql`${columnOf(at)} ${raw(direction)}`;
  });
  return sql`SELECT * FROM (SELECT document, score ${joined(columns, "")} FROM (${matches}) AS hit)
    WHERE ${inTime("document")} AND ${after === undefined ? raw("1") : afterSql(keys, after)}
    ORDER BY ${keys.length === 0 ? raw("score DESC") : joined(order, ", ")}, document
    LIMIT ${size}`;
}

function columnOf(position: number): Sql {
  return raw(`key${position}`);
}

function keySql(key: SortKey, numberOf: FieldNumberOf): Sql {
  if (key.by === "_score") return sql`score`;
  if (key.by === "_id") return sql`(SELECT id FROM documents WHERE number = hit.document)`;
  if (key.by === "_doc") return sql`(SELECT sequence FROM documents WHERE number = hit.document)`;
  if ("constant" in key.by) return sql`${storedValueOf(key.by.constant)}`;
  return sql`coalesce((SELECT ${raw(key.mode)}(value) FROM field_values
    WHERE document = hit.document AND field = ${numberOf(key.by) ?? 0}), ${missingValueOf(key)})`;
}

/** True if the first key that differs from its value in `after` sorts later. */
function afterSql(keys: readonly SortKey[], after: readonly (Value | null)[]): Sql {
  const cases = keys.map(({ isDescending, isMissingFirst }, at) => {
    const value = storedValueOf(after[at] ?? null);
    const isLater =
      value === null
        ? raw(String(isMissingFirst))
        : sql`coalesce(${columnOf(at)} ${raw(isDescending ? "<" : ">")} ${value},
            ${raw(String(!isMissingFirst))})`;
    return sql`WHEN ${columnOf(at)} IS NOT ${value} THEN ${isLater}`;
  });
  return sql`CASE ${joined(cases, " ")} ELSE false END`;
}
