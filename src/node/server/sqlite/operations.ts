/** The operations that a worker thread runs on the database at a path. */
import { dirname } from "node:path";
import { DamagedStoreError } from "../../library/engine.js";
import type { LogRecord, NewField, Prepared, Proposal } from "../../library/engine.js";
import type { StoredDocument, StoreSizes } from "../../library/engine.js";
import { draftOfBodies } from "../../search/blocks/drafts.js";
import type { Root } from "../../search/blocks/layout.js";
import { bytesOf } from "../../search/blocks/page.js";
import type { Rebuilt } from "../../search/blocks/rebuilds.js";
import type { BlockSizes } from "../../search/limits.js";
import { decodeRequest, encodeResult, withLimitedHits } from "../../search/queries/messages.js";
import type { ShardRequest, ShardResult } from "../../search/queries/messages.js";
import { RequestError } from "../../search/request-error.js";
import { Connection } from "../database/connection.js";
import { monotonicMs } from "../database/deadline.js";
import {
  createIfMissing,
  findFormat,
  formatOf,
  freeBytesAt,
  moveDurably,
  prepareMove,
  sizesOf,
} from "../database/files.js";
import { noteBatches, notedBatchesCount, requireNoNotedDamage } from "../database/notes.js";
import { indexAll } from "../format-1/writing.js";
import { type ImagePlan, planImage, readImagePart, type ReadPart } from "../format-2/images.js";
import { newFields, bounds, type ReadOptions } from "../format-2/reading.js";
import {
  type Backlog,
  build,
  type Built,
  type Goal,
  type BuildOptions,
} from "../format-2/rebuilding.js";
import { readState } from "../format-2/rows.js";
import { hasUnusedRows, removeUnusedRows } from "../format-2/unused-rows.js";
import { applyRebuilt, shrinkQuietCopy } from "../format-2/writing.js";
import { rebuildReserveBytes } from "../limits.js";
import { type Drafted, draftSources } from "./drafting.js";
import { formatAt, searchEmpty, type SearchOptions, type Summary, withBacklog } from "./formats.js";
import { OpenConnections } from "./open-connections.js";
import {
  packed,
  type PackedBatch,
  type PackedBytes,
  type PackedPage,
  unpacked,
  unpackedBytes,
} from "./packed-documents.js";
import { ParsedRules } from "./parsed-rules.js";
import { preparerFor } from "./prepare.js";
import type { KeyRange } from "../../search/fields/keys.js";
import type { ColumnName } from "../../search/fields/rule.js";

export interface Stored {
  readonly sizes: StoreSizes;
  readonly walBytes: number;
  readonly hasUnindexed: boolean;
  readonly isUnused: boolean;
  readonly backlog: Backlog | undefined;
}

export interface Operations {
  /** Uses only the folder of the path. */
  findFormat(path: string): number | undefined;
  open(path: string, sizes: BlockSizes): Stored & { readonly hasUnusedRows?: boolean };
  apply(path: string, batch: PackedBatch, sizes: BlockSizes): Stored;
  /** Empties the write-ahead log. No other connection may be reading. */
  resetWal(path: string): Stored;
  progress(path: string): string;
  read(path: string, ids: readonly string[], bytesTarget: number): (StoredDocument | undefined)[];
  scan(path: string, afterId: string, bytesTarget: number): StoredDocument[];
  scanStored(path: string, cursor: string, bytesTarget: number): PackedPage;
  readLog(path: string, afterPosition: number, bytesTarget: number): LogRecord[];
  findRequests(path: string, requestIds: readonly string[]): LogRecord[];
  search(path: string, query: Uint8Array, rulesText: string, options: SearchOptions): Uint8Array;
  checkStep(path: string, position: object | undefined): object | undefined;
  /** Closes the files. The next operation opens them again. */
  release(path: string): void;

  // These use no database.
  prepare(path: string, proposal: Proposal, rulesText: string): Prepared;
  draftSources(path: string, sources: PackedBytes, rulesText: string, sizes: BlockSizes): Drafted;
  draftBodies(
    path: string,
    bodies: PackedBytes,
    rulesText: string,
    sizes: BlockSizes,
  ): Uint8Array | undefined;
  searchEmpty(path: string, query: Uint8Array, rulesText: string, untilMs: number): Uint8Array;

  // Only for format 1.
  indexAll(path: string): void;
  freeBytes(path: string): number;
  prepareMove(path: string, from: string): void;
  move(path: string, from: string, to: string): void;

  // Only for format 2.
  bounds(
    path: string,
    column: ColumnName,
    rulesText: string,
    options: ReadOptions,
  ): KeyRange | undefined;
  newFields(path: string, rulesText: string, sizes: BlockSizes): NewField[];
  build(path: string, goal: Goal, rulesText: string, options: BuildOptions): Built | undefined;
  applyRebuilt(path: string, rebuilt: Rebuilt, sizes: BlockSizes, pinned?: Root): Stored;
  root(path: string): Root;
  planImage(path: string): ImagePlan;
  readImagePart(path: string, plan: ImagePlan, cursor: string, bytesTarget: number): ReadPart;
  /** Returns undefined if there are none. */
  removeUnusedRows(path: string, pinned: readonly Root[]): Stored | undefined;
  shrink(path: string): boolean;
}

export const connections: OpenConnections = new OpenConnections();

function connectionTo(path: string): Connection {
  return connections.use(path, connect);
}

function connect(path: string): Connection {
  const format = formatAt(path);
  const connection = new Connection(path, format.setup);
  try {
    // In this order, a concurrent batch cannot make the database look too old.
    const lostCount = notedBatchesCount(path) - format.summaryOf(connection).batchesCount;
    if (lostCount > 0) throw new DamagedStoreError(`it has lost its last ${lostCount} batches`);
  } catch (error) {
    connection.database.close();
    throw error;
  }
  return connection;
}

/** The state must be durable. */
function noted(
  path: string,
  { batchesCount, documentsCount, unindexedCount = 0, isUnused = false, backlog }: Summary,
): Stored {
  noteBatches(path, batchesCount);
  const { diskBytes, walBytes } = sizesOf(path);
  return {
    sizes: { documentsCount, diskBytes },
    hasUnindexed: unindexedCount > 0,
    isUnused,
    walBytes,
    backlog,
  };
}

/** A cursor has the format, the next number, and the first number that the first call did not see. */
function scanStored(path: string, cursor: string, bytesTarget: number): PackedPage {
  const [format, connection] = [formatAt(path), connectionTo(path)];
  const [given, ...numbers] = /^\d \d+ \d+$/.test(cursor) ? cursor.split(" ").map(Number) : [];
  // A conversion changes all numbers, so the scan then restarts.
  const [next = 0, end = format.nextNumberOf(connection)] = given === formatOf(path) ? numbers : [];
  const documents: StoredDocument[] = [];
  let bytesCount = 0;
  for (const { number, id, sequence, term, version, body } of format.documentsFrom(
    connection,
    next,
  )) {
    if (number >= end) break;
    if (bytesCount >= bytesTarget)
      return { documents: packed(documents), cursor: `${formatOf(path)} ${number} ${end}` };
    const document = { id, sequence, term, version, body };
    documents.push(document);
    bytesCount += bytesOf(document);
  }
  return { documents: packed(documents), cursor: undefined };
}

/** A rebuild that filled the disk would fail the writes of all copies. */
function requireSpaceFor(path: string, { segment }: Rebuilt): void {
  // Both the write-ahead log and the database get the new bytes.
  const neededBytes = 2 * (segment?.bytes.length ?? 0);
  if (freeBytesAt(path) >= neededBytes + rebuildReserveBytes) return;
  throw new Error("the disk lacks space for new segments; free some space");
}

function runSearch(
  query: Uint8Array,
  rulesText: string,
  untilMsMax: number,
  search: (request: ShardRequest, rules: ParsedRules, untilMs: number) => ShardResult,
): Uint8Array {
  try {
    const request = decodeRequest(query);
    const untilMs = Math.min(untilMsMax, monotonicMs() + (request.timeoutMs ?? Infinity));
    const rules = ParsedRules.ofText(rulesText);
    const result = withLimitedHits(request, (limited) => search(limited, rules, untilMs));
    return encodeResult(result, request);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return encodeResult({ kind: "rejected", type: error.type, reason: error.message });
  }
}

export const operations: Operations = {
  findFormat(path) {
    requireNoNotedDamage(path);
    return findFormat(dirname(path));
  },
  open(path, sizes) {
    createIfMissing(path, formatAt(path).schema);
    const connection = connectionTo(path);
    // A killed process can leave a batch that is written but not synced. A checkpoint syncs it.
    connection.row("PRAGMA wal_checkpoint(PASSIVE)");
    if (formatOf(path) === 1) return noted(path, formatAt(path).summaryOf(connection));
    const stored = noted(path, withBacklog(connection, readState(connection), sizes));
    return { ...stored, hasUnusedRows: hasUnusedRows(connection) };
  },
  apply(path, { documents, ...others }, sizes) {
    const batch = { ...others, documents: unpacked(documents) };
    return noted(path, formatAt(path).apply(connectionTo(path), batch, sizes));
  },
  resetWal(path) {
    const connection = connectionTo(path);
    connection.row("PRAGMA wal_checkpoint(TRUNCATE)");
    return noted(path, formatAt(path).summaryOf(connection));
  },
  progress: (path) => formatAt(path).summaryOf(connectionTo(path)).progress,
  read: (path, ...rest) => formatAt(path).read(connectionTo(path), ...rest),
  scan: (path, ...rest) => formatAt(path).scan(connectionTo(path), ...rest),
  scanStored,
  readLog: (path, ...rest) => formatAt(path).readLog(connectionTo(path), ...rest),
  findRequests: (path, requestIds) => formatAt(path).findRequests(connectionTo(path), requestIds),
  search(path, query, rulesText, options) {
    const connection = connectionTo(path);
    return runSearch(query, rulesText, options.untilMs, (request, rules, untilMs) =>
      formatAt(path).search(connection, request, rules, { ...options, untilMs }),
    );
  },
  searchEmpty: (_, ...rest) => runSearch(...rest, searchEmpty),
  checkStep: (path, position) => formatAt(path).checkStep(connectionTo(path), position),
  release(path) {
    connections.close(path);
  },
  prepare: (_, proposal, rulesText) => preparerFor(ParsedRules.ofText(rulesText))(proposal),
  draftSources: (_, sources, text, sizes) => draftSources(sources, ParsedRules.ofText(text), sizes),
  draftBodies: (_, bodies, text, sizes) =>
    draftOfBodies(unpackedBytes(bodies), ParsedRules.ofText(text).mapping, sizes),
  indexAll(path) {
    indexAll(connectionTo(path));
  },
  freeBytes: freeBytesAt,
  prepareMove(_, from) {
    prepareMove(from);
  },
  move(_, from, to) {
    moveDurably(from, to);
  },
  bounds: (path, column, text, options) =>
    bounds(connectionTo(path), column, ParsedRules.ofText(text).mapping, options),
  newFields: (path, text, sizes) =>
    newFields(connectionTo(path), ParsedRules.ofText(text).mapping, sizes),
  build: (path, goal, text, options) =>
    build(connectionTo(path), goal, ParsedRules.ofText(text).mapping, options),
  applyRebuilt(path, rebuilt, sizes, pinned) {
    requireSpaceFor(path, rebuilt);
    const connection = connectionTo(path);
    return noted(path, withBacklog(connection, applyRebuilt(connection, rebuilt, pinned), sizes));
  },
  root: (path) => readState(connectionTo(path)).root,
  planImage: (path) => planImage(connectionTo(path)),
  readImagePart: (path, ...rest) => readImagePart(connectionTo(path), ...rest),
  removeUnusedRows(path, pinned) {
    const connection = connectionTo(path);
    if (!removeUnusedRows(connection, pinned)) return undefined;
    return noted(path, formatAt(path).summaryOf(connection));
  },
  shrink: (path) => shrinkQuietCopy(connectionTo(path)),
};
