/** Reads and searches the documents of a copy. */
import type { NewField, StoredDocument } from "../../library/engine.js";
import type { Slice } from "../../search/aggregations/evaluate.js";
import type { Root } from "../../search/blocks/layout.js";
import { documentAt, documentsAfterId, placesOf } from "../../search/blocks/lookups.js";
import { newFieldsIn } from "../../search/blocks/stored-fields.js";
import type { Mapping } from "../../search/fields/mapping.js";
import { type BlockSizes, defaultBlockSizes } from "../../search/limits.js";
import { searchSegments } from "../../search/matching/shard-search.js";
import type { ShardRequest, ShardResult } from "../../search/queries/messages.js";
import { timeoutError } from "../../search/queries/syntax.js";
import { PendingColumnError, RequestError } from "../../search/request-error.js";
import { isCancelled } from "../database/cancellation.js";
import type { Connection } from "../database/connection.js";
import { monotonicMs } from "../database/deadline.js";
import { requireUninterrupted } from "../database/interruption.js";
import { sizeCacheForSearches, viewOf, withView } from "./views.js";
import type { KeyRange } from "../../search/fields/keys.js";
import type { ColumnName } from "../../search/fields/rule.js";
import { keyBoundsOf } from "../../search/matching/required-ranges.js";

export function read(
  connection: Connection,
  ids: readonly string[],
  bytesTarget: number,
): (StoredDocument | undefined)[] {
  return connection.transaction("DEFERRED", () => {
    const { view } = viewOf(connection);
    const documents: (StoredDocument | undefined)[] = [];
    let bytesCount = 0;
    for (const place of placesOf(view, ids)) {
      const document = place === undefined ? undefined : copyOf(documentAt(view, place));
      documents.push(document);
      bytesCount += document?.body?.length ?? 0;
      if (bytesCount >= bytesTarget) break;
    }
    return documents;
  });
}

export function scan(
  connection: Connection,
  afterId: string,
  bytesTarget: number,
): StoredDocument[] {
  return connection.transaction("DEFERRED", () => {
    const documents: StoredDocument[] = [];
    let bytesCount = 0;
    for (const document of documentsAfterId(viewOf(connection).view, afterId)) {
      documents.push(copyOf(document));
      bytesCount += Buffer.byteLength(document.id) + (document.body?.length ?? 0);
      if (bytesCount >= bytesTarget) break;
    }
    return documents;
  });
}

/** A message to another thread would otherwise contain the whole page of each body. */
function copyOf({ id, sequence, term, version, body }: StoredDocument): StoredDocument {
  return { id, sequence, term, version, body: body && new Uint8Array(body) };
}

export interface ReadOptions {
  /** The deadline, by `monotonicMs`. */
  readonly untilMs: number;
  readonly sizes: BlockSizes;
  /** An earlier state to search. */
  readonly pinned?: Root;
  readonly storeId?: string;
  readonly slice?: Slice;
}

/** @throws RequestError */
export function search(
  connection: Connection,
  request: ShardRequest,
  mapping: Mapping,
  { untilMs, sizes, pinned, storeId, slice }: ReadOptions,
): ShardResult {
  const checkTime = timeCheckOf(request, untilMs);
  const { nowMs = Date.now() } = request;
  return withView(connection, pinned, ({ recent, state, view }) => {
    sizeCacheForSearches();
    const segments = recent.all(mapping, sizes, checkTime, requireUninterrupted);
    const { documentsCount } = state.root;
    const { outsidePathsMax } = sizes;
    const shard = { segments, documentsCount, mapping, nowMs, outsidePathsMax, checkTime };
    try {
      const named = slice && {
        ...slice,
        state: JSON.stringify(state.root),
        sealedCount: view.sealed.length,
      };
      return searchSegments({ ...shard, storeId, slice: named }, request);
    } catch (error) {
      // A pinned state keeps its segments.
      if (!(error instanceof PendingColumnError) || pinned !== undefined) throw error;
      return { kind: "rejected", type: error.type, reason: error.message, isPending: true };
    }
  });
}

/** Returns the result of a copy without documents. @throws RequestError */
export function searchNothing(
  request: ShardRequest,
  mapping: Mapping,
  untilMs: number,
): ShardResult {
  const checkTime = timeCheckOf(request, untilMs);
  const { nowMs = Date.now() } = request;
  const { outsidePathsMax } = defaultBlockSizes;
  const shard = { segments: [], documentsCount: 0, mapping, nowMs, outsidePathsMax, checkTime };
  return searchSegments(shard, request);
}

/** Returns undefined if they cannot be computed now. They include replaced documents. */
export function bounds(
  connection: Connection,
  column: ColumnName,
  mapping: Mapping,
  { untilMs, sizes }: ReadOptions,
): KeyRange | undefined {
  const checkTime = timeCheckOf({}, untilMs);
  try {
    return withView(connection, undefined, ({ recent }) =>
      keyBoundsOf(
        recent.all(mapping, sizes, checkTime, requireUninterrupted),
        column,
        mapping,
        checkTime,
      ),
    );
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}

function timeCheckOf(request: Pick<ShardRequest, "searchId">, untilMs: number): () => void {
  // This clock is faster, but each thread has its own.
  const endMs = performance.now() + untilMs - monotonicMs();
  return () => {
    requireUninterrupted();
    if (performance.now() >= endMs || isCancelled(request.searchId)) throw timeoutError();
  };
}

export function newFields(connection: Connection, mapping: Mapping, sizes: BlockSizes): NewField[] {
  return withView(connection, undefined, ({ recent }) =>
    newFieldsIn(
      recent.all(mapping, sizes, () => undefined, requireUninterrupted),
      mapping,
    ),
  );
}
