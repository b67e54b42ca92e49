/** Runs a search on one snapshot of a copy. */
import type { JsonObject } from "../../base/canonical-json.js";
import { parseJson } from "../../base/exact-number.js";
import { sourceOf, textOf } from "../documents/body.js";
import { Mapping } from "../documents/mapping.js";
import { hitsMax, queryValuesMax, resultBytesMax, searchedMappingsCountMax } from "../limits.js";
import { clauseSql } from "../queries/clause-sql.js";
import type { Clause } from "../queries/clause.js";
import { hitsSql } from "../queries/hits-sql.js";
import { decodeRequest, encodeResult } from "../queries/messages.js";
import type { Hit, ShardRequest, ShardResult } from "../queries/messages.js";
import { parseFilteredQuery } from "../queries/parse-query.js";
import { parseSearchAfter, parseSort, type SortKey, sortValueOf } from "../queries/sort.js";
import { sql, type FieldNumberOf, type Sql, type SqlValue } from "../queries/sql.js";
import { invalidValue, RequestError } from "../request-error.js";
import { DamagedStoreError } from "../../node-library/engine.js";
import type { Connection } from "./connection.js";
import { monotonicMs } from "./deadline.js";
import { FieldNumbers } from "./field-numbers.js";
import { readState } from "./reading.js";
import { documentColumns, documentOf } from "./rows.js";
import { withAllIndexed } from "./writing.js";

/** The deadline of the running search. A thread runs one search at a time. */
let deadlineMs = 0;
const connectionsWithClock = new WeakSet<Connection>();

function inTime(): number {
  if (monotonicMs() < deadlineMs) return 1;
  throw new RequestError("timeout_exception", "the search took too long; use a narrower query");
}

export interface Search {
  readonly query: Uint8Array;
  readonly mappingText: string;
  /** The deadline, by {@link monotonicMs}. */
  readonly untilMs: number;
  /** If true, the search also finds unindexed documents. Only the writer can run it. */
  readonly includesUnindexed?: boolean;
}

/** By their JSON text, the oldest first. */
const mappings = new Map<string, Mapping>();

function mappingOf(text: string): Mapping {
  const mapping = mappings.get(text) ?? new Mapping(parseJson(text) as JsonObject);
  mappings.set(text, mapping);
  const [oldest = ""] = mappings.keys();
  if (mappings.size > searchedMappingsCountMax) mappings.delete(oldest);
  return mapping;
}

export function search(
  connection: Connection,
  { query, mappingText, untilMs, includesUnindexed = false }: Search,
): Uint8Array {
  if (!connectionsWithClock.has(connection)) {
    connection.database.function("in_time", inTime);
    connectionsWithClock.add(connection);
  }
  try {
    const request = decodeRequest(query);
    deadlineMs = Math.min(untilMs, monotonicMs() + (request.timeoutMs ?? Infinity));
    const mapping = mappingOf(mappingText);
    const run = (): ShardResult => resultOf(connection, request, mapping);
    return encodeResult(
      includesUnindexed ? withAllIndexed(connection, run) : connection.transaction("DEFERRED", run),
    );
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return encodeResult({ kind: "rejected", type: error.type, reason: error.message });
  }
}

function resultOf(connection: Connection, request: ShardRequest, mapping: Mapping): ShardResult {
  const { query = { match_all: {} }, filters = [], searchAfter, size } = request;
  if (!Number.isInteger(size) || size < 0 || size > hitsMax) {
    const reason = `from + size must be from 0 to ${hitsMax}; use [search_after] to get more hits`;
    throw invalidValue(reason);
  }
  const fields = new FieldNumbers(connection);
  const numberOf: FieldNumberOf = (field) => fields.find(field);
  const clause = parseFilteredQuery(query, filters, mapping);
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
  if (parameters.length > queryValuesMax) {
    throw invalidValue(`the query has more than ${queryValuesMax} values`);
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

function tooLarge(): RequestError {
  return invalidValue(`the hits have more than ${resultBytesMax} bytes; use a lower [size]`);
}
