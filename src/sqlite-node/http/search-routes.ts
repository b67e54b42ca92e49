/** `_search`, `_count`, and the routes that only count copies: `_refresh` and `_flush`. */
import { RestError } from "../../api/http/errors.js";
import { selectionParameters } from "../../api/http/index-expressions.js";
import type { Query } from "../../api/http/parameters.js";
import { bodyBytesMax, hitsMax } from "../limits.js";
import { illegalArgument } from "../requests/errors.js";
import type { SearchedIndex } from "../requests/index-names.js";
import { type Found, type FoundHit, search, type ShardFailure } from "../requests/searches.js";
import { causeOf } from "./errors.js";
import { objectOf, requireKeys, switchOf } from "../requests/options.js";
import {
  type Route,
  type RouteDeps,
  type RouteRequest,
  type RouteResponse,
  withRawMember,
} from "./route.js";
import { type SearchOptions, searchOptionsOf, searchParameters } from "./search-options.js";

const reading = { methods: ["GET", "POST"], permission: "read_documents" } as const;

export const searchRoutes: readonly Route[] = [
  {
    ...reading,
    paths: ["/_search", "/:index/_search"],
    parameters: [...selectionParameters, ...searchParameters],
    bodyBytesMax,
    respond: respondToSearch,
  },
  {
    ...reading,
    paths: ["/_count", "/:index/_count"],
    parameters: [...selectionParameters, "preference"],
    bodyBytesMax,
    respond: count,
  },
  {
    ...reading,
    paths: ["/_refresh", "/:index/_refresh", "/_flush", "/:index/_flush"],
    permission: "read",
    parameters: [...selectionParameters, "force", "wait_if_ongoing"],
    respond: countCopies,
  },
];

async function respondToSearch(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const options = searchOptionsOf(request);
  const indices = await deps.names.forSearch(request.index, request.query);
  requireWindow(options.shardRequest.size, indices);
  const found = await search(deps, indices, options.shardRequest);
  requireResults(found, request.query);
  const isScored = options.isSortedByScore && found.hits.length > 0;
  const fields = {
    total: totalOf(found.total, options),
    max_score: isScored ? found.hits[0]?.score : null,
  };
  const hits = found.hits.slice(options.from).map((hit) => hitText(hit, options));
  const isLate = found.failures.some(({ error }) => error.type === "timeout_exception");
  const head = { took: request.tookMs(), timed_out: isLate, _shards: shardsOf(found) };
  return { text: withRawMember(head, "hits", withRawMember(fields, "hits", `[${hits.join()}]`)) };
}

async function count(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const body = objectOf(request.body);
  requireKeys(body, ["query"]);
  const indices = await deps.names.forSearch(request.index, request.query);
  const shardRequest = { query: body["query"], size: 0, includesSources: false };
  const found = await search(deps, indices, shardRequest);
  requireResults(found, request.query);
  return { text: JSON.stringify({ count: found.total, _shards: shardsOf(found) }) };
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
      counts.successful += view.activeCopiesCount(index.name, shard);
    }
  }
  return { text: JSON.stringify({ _shards: counts }) };
}

function requireWindow(size: number, indices: readonly SearchedIndex[]): void {
  for (const { index } of indices) {
    const setting = Number(index.settings.custom["index.max_result_window"] ?? hitsMax);
    const max = Math.min(setting, hitsMax);
    if (size <= max) continue;
    const reason =
      `Result window is too large, from + size must be less than or equal to: [${max}] but was ` +
      `[${size}]; use [search_after] to get more hits`;
    throw searchFailed([{ index, number: 0, error: illegalArgument(reason) }], "all shards failed");
  }
}

/** @throws RestError unless some shard has a result, and the client accepts a partial one. */
function requireResults({ failures, shardsCount }: Found, query: Query): void {
  // OpenSearch finds errors in the syntax before it sends a search to the shards.
  const syntax = failures.find(({ error }) => error.type.includes("pars"));
  if (syntax !== undefined) throw syntax.error;
  if (failures.length === 0) return;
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

function hitText(hit: FoundHit, options: SearchOptions): string {
  const { filter, hasVersions, hasSequences, hasSortValues } = options;
  const fields = {
    _index: hit.indexName,
    _id: hit.id,
    ...(hasVersions && { _version: hit.version }),
    ...(hasSequences && { _seq_no: hit.sequence, _primary_term: hit.term }),
    _score: hit.score,
    ...(hasSortValues && { sort: hit.sort }),
  };
  return withRawMember(
    fields,
    "_source",
    filter === false ? undefined : filter(hit.source ?? "{}"),
  );
}
