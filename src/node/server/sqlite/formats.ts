/** The functions that both disk formats have. */
import type { LogRecord, StoredDocument } from "../../library/engine.js";
import type { DraftedBatch } from "../../search/blocks/batches.js";
import { documentsFromNumber } from "../../search/blocks/lookups.js";
import type { NumberedDocument } from "../../search/blocks/page.js";
import type { BlockSizes } from "../../search/limits.js";
import type { ShardRequest, ShardResult } from "../../search/queries/messages.js";
import { parseFilteredQuery } from "../../search/queries/parse-query.js";
import { RequestError } from "../../search/request-error.js";
import type { Connection } from "../database/connection.js";
import { formatOf } from "../database/files.js";
import * as checking1 from "../format-1/checking.js";
import { fieldQueriesOf } from "../format-1/field-queries.js";
import * as reading1 from "../format-1/reading.js";
import * as schema1 from "../format-1/schema.js";
import * as searching1 from "../format-1/searching.js";
import { parseSort } from "../format-1/sort.js";
import * as writing1 from "../format-1/writing.js";
import { type CheckPosition, checkStep } from "../format-2/checking.js";
import { isUnused } from "../format-2/images.js";
import { findRequests, readLog } from "../format-2/log.js";
import { read, scan, search, searchNothing, type ReadOptions } from "../format-2/reading.js";
import { type Backlog, backlogOf } from "../format-2/rebuilding.js";
import { readState } from "../format-2/rows.js";
import { schema, setup, type State } from "../format-2/schema.js";
import { viewOf } from "../format-2/views.js";
import { applyBatch } from "../format-2/writing.js";
import type { ParsedRules } from "./parsed-rules.js";

export interface Summary {
  readonly progress: string;
  readonly batchesCount: number;
  readonly documentsCount: number;
  /** Only in format 1. */
  readonly unindexedCount?: number;
  /** Only in format 2: true if the copy can receive an image. */
  readonly isUnused?: boolean;
  /** Only in format 2, after a change. */
  readonly backlog?: Backlog;
}

export interface SearchOptions extends ReadOptions {
  /** If true, a search in format 1 also finds unindexed documents. Only the writer can run it. */
  readonly includesUnindexed: boolean;
}

export interface Format {
  readonly schema: string;
  /** A statement that each connection runs first. */
  readonly setup: string;
  summaryOf(connection: Connection): Summary;
  apply(connection: Connection, batch: DraftedBatch, sizes: BlockSizes): Summary;
  read(
    connection: Connection,
    ids: readonly string[],
    bytesTarget: number,
  ): (StoredDocument | undefined)[];
  scan(connection: Connection, afterId: string, bytesTarget: number): StoredDocument[];
  /** A document keeps its number until it changes. */
  documentsFrom(connection: Connection, number: number): Iterable<NumberedDocument>;
  nextNumberOf(connection: Connection): number;
  readLog(connection: Connection, after: number, bytesTarget: number): LogRecord[];
  findRequests(connection: Connection, requestIds: readonly string[]): LogRecord[];
  /** @throws RequestError */
  search(
    connection: Connection,
    request: ShardRequest,
    rules: ParsedRules,
    options: SearchOptions,
  ): ShardResult;
  /** Begins without a position, and returns none at the end. */
  checkStep(connection: Connection, position: object | undefined): object | undefined;
}

const format1: Format = {
  ...schema1,
  ...reading1,
  summaryOf: reading1.readState,
  apply: writing1.applyBatch,
  search(connection, request, parsed, options) {
    if (parsed.rules.format === 1)
      return searching1.search(connection, request, parsed.format1Mapping, options);
    const reason =
      "the files of this copy must be converted first; see `quidditch-admin shard recoveries`";
    throw new RequestError("no_shard_available_action_exception", reason);
  },
  checkStep: (connection, position = { part: "indexes", pass: 0 }) =>
    checking1.checkStep(connection, position as checking1.CheckPosition),
};

const format2: Format = {
  schema,
  setup,
  read,
  scan,
  readLog,
  findRequests,
  summaryOf: (connection) => summaryOf(readState(connection)),
  apply: (connection, batch, sizes) =>
    withBacklog(connection, applyBatch(connection, batch, sizes), sizes),
  documentsFrom: (connection, number) => documentsFromNumber(viewOf(connection).view, number),
  nextNumberOf: (connection) => readState(connection).root.nextNumber,
  search(connection, request, parsed, options) {
    if (parsed.rules.format === 1) requireFormat1Support(request, parsed);
    return search(connection, request, parsed.mapping, options);
  },
  checkStep: (connection, position) => checkStep(connection, position as CheckPosition | undefined),
};

export function formatAt(path: string): Format {
  return formatOf(path) === 1 ? format1 : format2;
}

/** Searches a copy of format 2 that has no database. @throws RequestError */
export function searchEmpty(
  request: ShardRequest,
  parsed: ParsedRules,
  untilMs: number,
): ShardResult {
  if (parsed.rules.format === 1) requireFormat1Support(request, parsed);
  return searchNothing(request, parsed.mapping, untilMs);
}

export function withBacklog(connection: Connection, state: State, sizes: BlockSizes): Summary {
  return { ...summaryOf(state), backlog: backlogOf(viewOf(connection, state).view, sizes) };
}

function summaryOf(state: State): Summary {
  const { progress, batchesCount, root } = state;
  return { progress, batchesCount, documentsCount: root.documentsCount, isUnused: isUnused(state) };
}

/** Until its index has format 2, a converted copy rejects the searches that the other copies reject. */
function requireFormat1Support(request: ShardRequest, { format1Mapping }: ParsedRules): void {
  const { query = { match_all: {} }, filters = [] } = request;
  parseFilteredQuery(
    query,
    filters,
    fieldQueriesOf(format1Mapping, () => undefined),
  );
  parseSort(request, format1Mapping, () => undefined);
}
