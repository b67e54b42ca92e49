/** `_search`, `_count`, and the routes that only count copies: `_refresh` and `_flush`. */
import { RestError } from "../../rest/errors.js";
import { selectionParameters } from "../../rest/index-expressions.js";
import type { Query } from "../../rest/parameters.js";
import type { Steps } from "../../base/steps.js";
import { largeTextLength } from "../limits.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { syntaxErrorOf } from "../../search/queries/search-syntax.js";
import { itemError } from "../requests/errors.js";
import type { SearchedIndex } from "../requests/index-names.js";
import { type Found, type FoundHit, search, type ShardFailure } from "../requests/searches.js";
import { largeTurn, runSliced } from "../requests/sliced.js";
import { causeOf } from "./errors.js";
import {
  requestOf,
  parsedBytesOf,
  parsingError,
  requireKeys,
  switchOf,
} from "../requests/options.js";
import { withItems } from "./responses.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import { type SearchOptions, searchOptionsOf, searchParameters } from "./search-options.js";
import { wholeSource } from "./source-filter.js";

const hitsPerStepCount = 64;
const reading = { methods: ["GET", "POST"], permission: "read_documents" } as const;

export const searchRoutes: readonly Route[] = [
  {
    ...reading,
    paths: ["/_search", "/:index/_search"],
    parameters: [...selectionParameters, ...searchParameters],
    respond: respondToSearch,
  },
  {
    ...reading,
    paths: ["/_count", "/:index/_count"],
    parameters: [...selectionParameters, "preference"],
    respond: count,
  },
  {
    ...reading,
    paths: ["/_refresh", "/:index/_refresh"],
    permission: "read",
    parameters: selectionParameters,
    respond: countCopies,
  },
  {
    ...reading,
    paths: ["/_flush", "/:index/_flush"],
    permission: "read",
    parameters: [...selectionParameters, "force", "wait_if_ongoing"],
    respond: countCopies,
  },
];

async function respondToSearch(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  request.hold(parsedBytesOf(request.body));
  const options = searchOptionsOf(request);
  const indices = await indicesOf(request, deps, options.shardRequest);
  const found = await search(deps, indices, options.shardRequest, request.hold);
  requireResults(found, options.shardRequest, request.query);
  const bestScore = options.isSortedByScore ? found.hits[0]?.score : undefined;
  const fields = {
    total: totalOf(found.total, options),
    max_score: found.shardsCount === 0 ? 0 : (bestScore ?? null),
  };
  const page = found.hits.slice(options.from);
  const isParsed = options.filter !== false && options.filter !== wholeSource;
  const isLarge = isParsed && page.some(({ source = "" }) => source.length > largeTextLength);
  const hits = await runSliced(hitTexts(page, options), deps.clock, isLarge);
  const isLate = found.failures.some(({ error }) => error.type === "timeout_exception");
  const head = { took: request.tookMs(), timed_out: isLate, _shards: shardsOf(found) };
  return withItems(JSON.stringify({ ...head, hits: { ...fields, hits: [] } }), hits);
}

async function count(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  request.hold(parsedBytesOf(request.body));
  const shardRequest = countRequestOf(request.body);
  const indices = await indicesOf(request, deps, shardRequest);
  const found = await search(deps, indices, shardRequest, request.hold);
  requireResults(found, shardRequest, request.query);
  return { text: JSON.stringify({ count: found.total, _shards: shardsOf(found) }) };
}

/** For `_count`, OpenSearch has one type for all errors in the syntax. */
function countRequestOf(bytes: Buffer): ShardRequest {
  try {
    const body = requestOf(bytes);
    requireKeys(body, ["query"]);
    const request = { query: body["query"], size: 0, includesSources: false };
    requireSyntax(request);
    return request;
  } catch (error) {
    throw parsingError(itemError(error).message);
  }
}

/** Checks the syntax of a search that will reach no shard. */
async function indicesOf(
  { index, query, body }: RouteRequest,
  { names }: RouteDeps,
  shardRequest: ShardRequest,
): Promise<SearchedIndex[]> {
  // Parsing a large query and encoding it for the shards must not add up to one pause.
  if (body.length > largeTextLength) await largeTurn();
  const indices = await names.forSearch(index, query).catch(itemError);
  if (!(indices instanceof RestError) && indices.length > 0) return indices;
  requireSyntax(shardRequest);
  if (indices instanceof RestError) throw indices;
  return indices;
}

function requireSyntax(request: ShardRequest): void {
  const error = syntaxErrorOf(request);
  if (error !== undefined) throw new RestError(400, error.type, error.message);
}

/** An acknowledged document is on disk and searchable, so there is no other work. */
async function countCopies(
  request: RouteRequest,
  { names, view }: RouteDeps,
): Promise<RouteResponse> {
  const counts = { total: 0, successful: 0, failed: 0 };
  for (const index of await names.select(request.index || "_all", request.query)) {
    counts.total += index.shardsCount * (index.replicasCount + 1);
    for (let shard = 0; shard < index.shardsCount; shard += 1) {
      counts.successful += view.activeNodeIds(index.name, shard).length;
    }
  }
  return { text: JSON.stringify({ _shards: counts }) };
}

/** @throws RestError unless some shard has a result, and the client accepts a partial one. */
function requireResults(
  { failures, shardsCount }: Found,
  request: ShardRequest,
  query: Query,
): void {
  if (failures.length === 0) return;
  // OpenSearch finds errors in the syntax before it sends a search to the shards.
  requireSyntax(request);
  if (failures.length === shardsCount) throw searchFailed(failures, "all shards failed");
  const name = "allow_partial_search_results";
  if (switchOf(name, query[name]) === false) throw searchFailed(failures, "Partial shards failure");
}

function searchFailed(failures: readonly ShardFailure[], reason: string): RestError {
  const causes = new Map(failures.map(({ error }) => [error.message, causeOf(error)]));
  const status = failures.reduce((max, { error }) => Math.max(max, error.statusCode), 0);
  return new RestError(status, "search_phase_execution_exception", reason, {
    root_cause: [...causes.values()],
    phase: "query",
    grouped: true,
    failed_shards: failures.map(failureOf),
  });
}

function shardsOf({ shardsCount: total, failures }: Found): object {
  const failed = failures.length;
  const counts = { total, successful: total - failed, skipped: 0, failed };
  return failed === 0 ? counts : { ...counts, failures: failures.map(failureOf) };
}

function failureOf({ index, number, error }: ShardFailure): object {
  return { shard: number, index: index.name, reason: causeOf(error) };
}

function totalOf(total: number, { trackedCount, isTotalNumber }: SearchOptions): unknown {
  if (trackedCount === undefined) return isTotalNumber ? -1 : undefined;
  if (isTotalNumber) return total;
  return { value: Math.min(total, trackedCount), relation: total > trackedCount ? "gte" : "eq" };
}

function* hitTexts(hits: readonly FoundHit[], options: SearchOptions): Steps<string[]> {
  const texts: string[] = [];
  const { filter } = options;
  for (const hit of hits) {
    const { source = "{}" } = hit;
    const selected = filter === wholeSource ? source : filter && (yield* filter(source));
    if (texts.push(hitText(hit, selected, options)) % hitsPerStepCount === 0) yield;
  }
  return texts;
}

function hitText(hit: FoundHit, source: string | false, options: SearchOptions): string {
  let text = `{"_index":${JSON.stringify(hit.indexName)},"_id":${JSON.stringify(hit.id)}`;
  if (options.hasVersions) text += `,"_version":${hit.version}`;
  if (options.hasSequences) text += `,"_seq_no":${hit.sequence},"_primary_term":${hit.term}`;
  text += `,"_score":${String(hit.score)}`;
  if (hit.ignored !== undefined) text += `,"_ignored":${JSON.stringify(hit.ignored)}`;
  if (!options.isSortedByScore) text += `,"sort":${JSON.stringify(hit.sort)}`;
  return source === false ? `${text}}` : `${text},"_source":${source}}`;
}
