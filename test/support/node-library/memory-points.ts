/** Points in time for the engine in memory: the real {@link HeldPoints}, with copied lists. */
import type { StoredDocument } from "../../../src/node-library/engine.js";
import { decodeRequest, encodeResult, type Hit } from "../../../src/search/queries/messages.js";
import { HeldPoints, type HeldPointsDeps } from "../../../src/sqlite-node/points/held-points.js";

export type MemoryPointsDeps = Pick<HeldPointsDeps, "clock" | "newId">;

export function memoryPointsOf(
  deps: MemoryPointsDeps,
  read: () => Promise<StoredDocument[]>,
): HeldPoints {
  const freeze: HeldPointsDeps["freeze"] = async () => {
    const documents = (await read()).sort((one, other) => one.sequence - other.sequence);
    return {
      search: (query) => Promise.resolve(search(documents, query)),
      release: () => undefined,
    };
  };
  return new HeldPoints({ ...deps, totals: { count: 0, notesBytes: 0 }, freeze });
}

/** The query is absent, or a list of IDs. Each hit has its source. */
function search(documents: readonly StoredDocument[], bytes: Uint8Array): Uint8Array {
  const request = decodeRequest(bytes);
  const { query, size, afterSequence = -1 } = request;
  const matches = documents.flatMap(({ body, ...document }): Hit[] => {
    if (body === undefined || (Array.isArray(query) && !query.includes(document.id))) return [];
    return [{ ...document, score: 1, sort: [], source: Buffer.from(body).toString() }];
  });
  const hits = matches.filter(({ sequence }) => sequence > afterSequence).slice(0, size);
  return encodeResult({ kind: "hits", total: matches.length, hits, order: [] }, request);
}
