/** Runs a search on one snapshot of a copy. */
import { sourceOf, textOf } from "../documents/body.js";
import { Mapping } from "../documents/mapping.js";
import { hitsMax, queryValuesMax, resultBytesMax } from "../limits.js";
import { clauseSql } from "../queries/clause-sql.js";
import type { Clause } from "../queries/clause.js";
import { hitsSql } from "../queries/hits-sql.js";
import { decodeRequest, encodeResult } from "../queries/messages.js";
import type { Hit, ShardRequest, ShardResult } from "../queries/messages.js";
import { parseQuery } from "../queries/parse-query.js";
import { parseSearchAfter, parseSort, sortValueOf } from "../queries/sort.js";
import { sql, type FieldNumberOf, type Sql, type SqlValue } from "../queries/sql.js";
import { RequestError } from "../request-error.js";
import { DamagedStoreError } from "../../node-library/engine.js";
import type { Connection } from "./connection.js";
import { monotonicMs } from "./deadline.js";
import { FieldNumbers } from "./field-numbers.js";
import { readState } from "./reading.js";
import { documentColumns, documentOf } from "./rows.js";

/** The deadline of the running search. A thread runs one search at a time. */
let deadlineMs = 0;
const connectionsWithClock = new WeakSet<Connection>();

function inTime(): number {
  if (monotonicMs() < deadlineMs) return 1;
  throw new RequestError("timeout_exception", "the search took too long; use a narrower query");
}

/** @param untilMs The deadline, by {@link monotonicMs}. */
export function search(connection: Connection, query: Uint8Array, untilMs: number): Uint8Array {
  if (!connectionsWithClock.has(connection)) {
    connection.database.function("in_time", inTime);
    connectionsWithClock.add(connection);
  }
  deadlineMs = untilMs;
  try {
    const request = decodeRequest(query);
    return encodeResult(connection.transaction("DEFERRED", () => resultOf(connection, request)));
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return encodeResult({ kind: "rejected", type: error.type, reason: error.message });
  }
}

function resultOf(connection: Connection, request: ShardRequest): ShardResult {
  const { query = { match_all: {} }, searchAfter, size } = request;
  if (!Number.isInteger(size) || size < 0 || size > hitsMax) {
    const reason = `from + size must be from 0 to ${hitsMax}; use [search_after] to get more hits`;
    throw new RequestError("illegal_argument_exception", reason);
  }
  const mapping = new Mapping(request.mapping);
  const fields = new FieldNumbers(connection);
  const numberOf: FieldNumberOf = (field) => fields.find(field);
  const clause = parseQuery(query, mapping);
  const keys = parseSort(request.sort, mapping, numberOf);
  const after = searchAfter === undefined ? undefined : parseSearchAfter(searchAfter, keys);
  if (size === 0) return { kind: "hits", total: countOf(connection, clause, numberOf), hits: [] };

  const isScored = keys.length === 0 || keys.some(({ by }) => by === "_score");
  const select = hitsSql(clauseSql(clause, isScored, numberOf), { keys, after, size }, numberOf);
  let bytesCount = 0;
  const hits = rowsOf(connection, select).map(([number = null, score, ...values]): Hit => {
    const row = connection.row(`SELECT ${documentColumns} FROM documents WHERE number = ?`, number);
    const { body, ...document } = documentOf(row);
    if (body === undefined) throw new DamagedStoreError("an index contains a deleted document");
    if (request.includesSources && (bytesCount += body.length) > resultBytesMax) {
      const reason = `the hits have more than ${resultBytesMax} bytes; use a lower [size]`;
      throw new RequestError("illegal_argument_exception", reason);
    }
    return {
      ...document,
      score: isScored ? Number(score) : null,
      sort: keys.map(({ rule }, position) => sortValueOf(values[position] ?? null, rule.type)),
      ...(request.includesSources && { source: textOf(sourceOf(body)) }),
    };
  });
  const hasAll = after === undefined && hits.length < size;
  return {
    kind: "hits",
    total: hasAll ? hits.length : countOf(connection, clause, numberOf),
    hits,
  };
}

function countOf(connection: Connection, clause: Clause, numberOf: FieldNumberOf): number {
  if (clause.is === "all") return readState(connection).documentsCount;
  const select = sql`SELECT count(*) FROM (${clauseSql(clause, false, numberOf)})`;
  return Number(rowsOf(connection, select)[0]?.[0]);
}

function rowsOf(connection: Connection, { text, parameters }: Sql): SqlValue[][] {
  if (parameters.length > queryValuesMax) {
    const reason = `the query has more than ${queryValuesMax} values`;
    throw new RequestError("illegal_argument_exception", reason);
  }
  inTime();
  const statement = connection.statement(text);
  statement.setReadBigInts(true);
  return statement.all(...parameters) as unknown as SqlValue[][];
}
