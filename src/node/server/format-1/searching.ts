/** Runs a search on one snapshot of a copy. */
import { sourceOf, textOf } from "../../search/blocks/body.js";
import { fieldQueriesOf } from "./field-queries.js";
import type { Mapping } from "./mapping.js";
import { timeoutError } from "../../search/queries/syntax.js";
import { format1ValuesMax, resultBytesMax } from "../../search/limits.js";
import { clauseSql } from "./clause-sql.js";
import type { Clause } from "./clause.js";
import { hitsSql } from "./hits-sql.js";
import { tooLarge } from "../../search/queries/messages.js";
import type { Hit, ShardRequest, ShardResult } from "../../search/queries/messages.js";
import { parseFilteredQuery } from "../../search/queries/parse-query.js";
import { parseSearchAfter, parseSort, type SortKey, sortValueOf } from "./sort.js";
import { sql, type FieldNumberOf, type Sql } from "./sql.js";
import type { SqlValue } from "../database/connection.js";
import { invalidValue } from "../../search/request-error.js";
import { DamagedStoreError } from "../../library/engine.js";
import type { Connection } from "../database/connection.js";
import { monotonicMs } from "../database/deadline.js";
import { FieldNumbers } from "./field-numbers.js";
import { readState } from "./reading.js";
import { documentColumns, documentOf } from "./rows.js";
import { withAllIndexed } from "./writing.js";

/** The deadline of the running search. A thread runs one search at a time. */
let deadlineMs = 0;
const connectionsWithClock = new WeakSet<Connection>();

function inTime(): number {
  if (monotonicMs() < deadlineMs) return 1;
  throw timeoutError();
}

export function search(
  connection: Connection,
  request: ShardRequest,
  mapping: Mapping,
  { untilMs, includesUnindexed }: { readonly untilMs: number; readonly includesUnindexed: boolean },
): ShardResult {
  if (!connectionsWithClock.has(connection)) {
    connection.database.function("in_time", inTime);
    connectionsWithClock.add(connection);
  }
  deadlineMs = untilMs;
  const run = (): ShardResult => resultOf(connection, request, mapping);
  return includesUnindexed
    ? withAllIndexed(connection, run)
    : connection.transaction("DEFERRED", run);
}

function resultOf(connection: Connection, request: ShardRequest, mapping: Mapping): ShardResult {
  const { query = { match_all: {} }, filters = [], searchAfter, size } = request;
  const fields = new FieldNumbers(connection);
  const numberOf: FieldNumberOf = (field) => fields.find(field);
  const clause = parseFilteredQuery(query, filters, fieldQueriesOf(mapping, numberOf));
  const keys = parseSort(request, mapping, numberOf);
  const after = searchAfter === undefined ? undefined : parseSearchAfter(searchAfter, keys);
  if (size === 0) return { kind: "hits", total: countOf(connection, clause, numberOf), hits: [] };

  const isScored = keys.length === 0 || keys.some(({ by }) => by === "_score");
  const select = hitsSql(clauseSql(clause, isScored, numberOf), { keys, after, size }, numberOf);
  const rows = rowsOf(connection, select);
  const hasAll = after === undefined && rows.length < size;
  return {
    kind: "hits",
    total: hasAll ? rows.length : countOf(connection, clause, numberOf),
    hits: hitsOf(connection, rows, { ...request, keys, isScored }),
    order: keys.map(({ rule, isDescending, isMissingFirst }) => {
      return { isKeyword: rule.type === "keyword", isDescending, isMissingFirst };
    }),
  };
}

function hitsOf(
  connection: Connection,
  rows: readonly SqlValue[][],
  request: ShardRequest & { readonly keys: readonly SortKey[]; readonly isScored: boolean },
): Hit[] {
  const { keys, isScored, includesSources, hitsBytesMax = Infinity } = request;
  const hits: Hit[] = [];
  let bytesCount = 0;
  for (const [number = null, score, ...values] of rows) {
    const row = connection.row(`SELECT ${documentColumns} FROM documents WHERE number = ?`, number);
    const { body, ...document } = documentOf(row);
    if (body === undefined) throw new DamagedStoreError("an index contains a deleted document");
    if (includesSources) bytesCount += body.length;
    if (bytesCount > hitsBytesMax) break;
    if (bytesCount > resultBytesMax) throw tooLarge();
    hits.push({
      ...document,
      score: isScored ? Number(score) : null,
      sort: keys.map(({ rule }, position) => sortValueOf(values[position] ?? null, rule.type)),
      ...(includesSources && { source: textOf(sourceOf(body)) }),
    });
  }
  return hits;
}

function countOf(connection: Connection, clause: Clause, numberOf: FieldNumberOf): number {
  if (clause.is === "all") {
    const { documentsCount, unindexedCount } = readState(connection);
    return documentsCount - unindexedCount;
  }
  const select = sql`SELECT count(*) FROM (${clauseSql(clause, false, numberOf)})`;
  return Number(rowsOf(connection, select)[0]?.[0]);
}

function rowsOf(connection: Connection, { text, parameters }: Sql): SqlValue[][] {
  if (parameters.length > format1ValuesMax) {
    throw invalidValue(`the query has more than ${format1ValuesMax} values`);
  }
  inTime();
  const statement = connection.statement(text);
  statement.setReadBigInts(true);
  const rows: SqlValue[][] = [];
  let bytesCount = 0;
  try {
    for (const row of statement.iterate(...parameters) as Iterable<unknown> as Iterable<
      SqlValue[]
    >) {
      // Keywords as sort values can be larger than the sources.
      for (const value of row) if (value instanceof Uint8Array) bytesCount += value.length;
      if (bytesCount > resultBytesMax) throw tooLarge();
      rows.push(row);
    }
  } finally {
    connection.freeParameters(statement, parameters);
  }
  return rows;
}
