/** Searches for the engine in memory, and the real {@link HeldPoints} with copied lists. */
import type { StoredDocument } from "../../../src/node/library/engine.js";
import { decodeRequest, encodeResult } from "../../../src/node/search/queries/messages.js";
import { HeldPoints, type HeldPointsDeps } from "../../../src/node/server/points/held-points.js";
import { type CopyState, searchState } from "./memory-segments.js";

export type MemoryPointsDeps = Pick<HeldPointsDeps, "clock" | "newId">;

export function memoryPointsOf(
  deps: MemoryPointsDeps,
  read: () => Promise<StoredDocument[]>,
): HeldPoints {
  const freeze: HeldPointsDeps["freeze"] = async () => {
    const documents = (await read()).sort((one, other) => one.sequence - other.sequence);
    return {
      search: (query) => Promise.resolve(searchDocuments(documents, query)),
      release: () => undefined,
    };
  };
  return new HeldPoints({ ...deps, totals: { count: 0, notesBytes: 0 }, freeze });
}

/**
 * A request with aggregations, and a fetch, gets the real search. In other requests, the query
 * and each filter are lists of IDs, and each hit has its text as the source.
 */
export function searchDocuments(
  documents: readonly StoredDocument[],
  bytes: Uint8Array,
  storeId?: string,
): Uint8Array {
  const request = decodeRequest(bytes);
  const { query, filters, size, afterSequence = -1 } = request;
  const state = stateOf(documents);
  if (request.aggregations !== undefined || request.fetched !== undefined)
    return encodeResult(searchState(state, request, storeId), request);
  const matches = state.filter(({ id, source }) => {
    const hasId = (list: unknown): boolean => !Array.isArray(list) || list.includes(id);
    return source !== undefined && hasId(query) && (filters?.some(hasId) ?? true);
  });
  const hits = matches.filter(({ sequence }) => sequence > afterSequence).slice(0, size);
  return encodeResult({ kind: "hits", total: matches.length, hits, order: [] }, request);
}

export function stateOf(documents: readonly StoredDocument[]): CopyState {
  return documents.map(({ body, ...document }) => {
    return { ...document, score: 1, sort: [], source: body && Buffer.from(body).toString() };
  });
}
