/** The calls of DataService that search one shard. */
import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import type { Steps } from "../../../common/base/steps.js";
import type { CountRequest__Output as CountRequest } from "../../../common/generated/quidditch/data/CountRequest.js";
import type { CountResponse } from "../../../common/generated/quidditch/data/CountResponse.js";
import type { SearchRequest__Output as SearchRequest } from "../../../common/generated/quidditch/data/SearchRequest.js";
import { fieldHead } from "../../../common/net/protocol/field-heads.js";
import { dataMessages } from "../../../common/net/protocol/load.js";
import { nodeClock } from "../../library/async.js";
import {
  coordinationMessageBytesMax,
  itemBytes,
  largeTextLength,
  textBytesPerCharacter,
} from "../limits.js";
import { hitsMax, sortKeysMax } from "../../search/limits.js";
import { encodeRequest, type Hit, type ShardRequest } from "../../search/queries/messages.js";
import { unsupported } from "../requests/errors.js";
import type { Hold } from "../requests/memory-budget.js";
import { requestOf, sortOfTexts } from "../requests/options.js";
import { searchShard } from "../requests/shard-requests.js";
import { runSliced } from "../requests/sliced.js";
import type { WriteDeps } from "../requests/writes.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { visibleSourceOf } from "../requests/mapped-source.js";
import { structOfSource } from "./struct-writer.js";

/** Of `SearchResponse.hits`, `SearchHits.hits` and `SearchHit.source`. */
const tags = { hits: 0x22, hit: 0x1a, source: 0x1a };

export async function count(
  request: CountRequest,
  deps: WriteDeps,
  hold: Hold,
): Promise<CountResponse> {
  const { total } = await run(request, { size: 0, includesSources: false }, deps, hold);
  return { count: total };
}

/** Go coordination nodes send no size. They sort, filter and page the hits of all shards. */
export async function search(request: SearchRequest, deps: WriteDeps, hold: Hold): Promise<Buffer> {
  const startMs = performance.now();
  const { from, size } = request;
  if (from < 0 || size < 0) throw illegalArgument("from and size must not be negative");
  if (request.sort.filter((key) => key !== "").length > sortKeysMax) {
    throw illegalArgument(`[sort] has more than ${sortKeysMax} keys`);
  }
  const limits =
    size === 0
      ? { size: hitsMax, hitsBytesMax: coordinationMessageBytesMax }
      : { size: from + size };
  const options = { ...limits, sort: sortOfTexts(request.sort), includesSources: true };
  const found = await run(request, options, deps, hold);
  const length = found.hits.reduce((sum, { source = "" }) => sum + source.length, 0);
  hold(textBytesPerCharacter * length + itemBytes * found.hits.length);
  // A larger response would fail in the client, which would then omit the whole shard.
  const steps = encodedHits(found.hits.slice(from), limits.hitsBytesMax ?? Infinity, hold);
  const totals = dataMessages.SearchHits.serialize({
    total: { value: found.total, relation: "eq" },
    max_score: found.hits.reduce((max, { score }) => Math.max(max, score ?? 0), 0),
  });
  const hits = [totals, ...(await runSliced(steps, nodeClock, length > largeTextLength))];
  const others = dataMessages.SearchResponse.serialize({
    took_millis: Math.round(performance.now() - startMs),
    shards: { total: 1, successful: 1, failed: 0 },
  });
  return Buffer.concat([others, ...fieldOf(tags.hits, hits)]);
}

async function run(
  { index_name: name, shard_id: number, query: bytes, filter_expression: filter }: CountRequest,
  options: ShardRequest,
  deps: WriteDeps,
  hold: Hold,
): Promise<{ readonly total: number; readonly hits: readonly Hit[] }> {
  if (filter.length > 0) throw unsupported("filter_expression", "use a query without [expr]");
  const body = requestOf(bytes);
  const query = "query" in body || Object.keys(body).length === 0 ? body["query"] : body;
  const index = await deps.names.forRead(name);
  if (index.name !== name) throw unsupported("an alias as index_name", "use the name of the index");
  if (number < 0 || number >= index.shardsCount) {
    throw illegalArgument(`[${name}] has no shard ${number}; use 0 to ${index.shardsCount - 1}`);
  }
  const result = await searchShard(deps, { index, number }, encodeRequest({ ...options, query }), {
    hold,
  });
  if (result instanceof RestError) throw result;
  if (index.sourceFilter === undefined) return result;
  return { ...result, hits: await runSliced(visibleHits(result.hits, index), nodeClock) };
}

function* visibleHits(hits: readonly Hit[], index: IndexView): Steps<Hit[]> {
  const visible: Hit[] = [];
  for (const hit of hits)
    visible.push({ ...hit, source: yield* visibleSourceOf(hit.source ?? "{}", index) });
  return visible;
}

/** Returns the first hits that fit. */
function* encodedHits(hits: readonly Hit[], bytesMax: number, hold: Hold): Steps<Buffer[]> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for (const { id, score, source = "{}", sort } of hits) {
    const numbers = sort.map((value) => Number(String(value)));
    const others = dataMessages.SearchHit.serialize({ id, score: score ?? 0, sort: numbers });
    const hit = fieldOf(tags.hit, [others, ...fieldOf(tags.source, [structOfSource(source)])]);
    bytes += lengthOf(hit);
    if (bytes > bytesMax) break;
    hold(lengthOf(hit));
    // The copy frees the spare capacity of the Struct.
    parts.push(Buffer.concat(hit));
    yield;
  }
  return parts;
}

function fieldOf(tag: number, parts: readonly Buffer[]): Buffer[] {
  return [fieldHead(tag, lengthOf(parts)), ...parts];
}

function lengthOf(parts: readonly Buffer[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}
