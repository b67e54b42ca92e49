/** `_search`, which can also start a scroll or use a point in time. */
import { isJsonObject } from "../../../common/base/canonical-json.js";
import { illegalArgument, invalidRequest, RestError } from "../../../common/rest/errors.js";
import { selectionParameters } from "../../../common/rest/index-expressions.js";
import type { Query } from "../../../common/rest/parameters.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { syntaxErrorOf } from "../../search/queries/search-syntax.js";
import { largeTextLength } from "../limits.js";
import { itemError } from "../requests/errors.js";
import type { SearchedIndex } from "../requests/index-names.js";
import { parsedBytesOf, parsingError, requestOf } from "../requests/options.js";
import { requireKeys, switchOf } from "../requests/options.js";
import { searchFailed } from "../requests/search-failures.js";
import { type Found, shardsOf } from "../requests/searches.js";
import { largeTurn } from "../requests/sliced.js";
import { placeOf, readNote } from "../scrolls/notes.js";
import { searchPoints } from "../scrolls/point-search.js";
import { firstPage } from "../scrolls/stored-scroll.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import { keepAliveMsOf } from "./scroll-options.js";
import { aggregationsTextOf, withAggregationLimits } from "./search-aggregations.js";
import { type SearchOptions, searchOptionsOf, searchParameters } from "./search-options.js";
import { searchResponseOf } from "./search-response.js";
import { requireSearchType } from "./search-type.js";
import { searchInPhases } from "../requests/search-phases.js";
import { MissingInnerError } from "../../search/aggregations/core/buckets.js";
import { ownerOf } from "../cluster/owners.js";

export const searchRoute: Route = {
  methods: ["GET", "POST"],
  paths: ["/_search", "/:index/_search"],
  permission: "read_documents",
  parameters: [...selectionParameters, ...searchParameters],
  respond: (request, deps) => {
    request.hold(parsedBytesOf(request.body));
    const options = searchOptionsOf({ body: requestOf(request.body), query: request.query });
    return respondToSearch(request, options, deps);
  },
};

export async function respondToSearch(
  request: RouteRequest,
  given: SearchOptions,
  deps: RouteDeps,
): Promise<RouteResponse> {
  const options = withAggregationLimits(given, deps);
  const find = options.input.body["pit"] === undefined ? findInIndices : findInPoint;
  const { found, ...ids } = await find(request, options, deps);
  const aggregations = await aggregationsTextOf(found, options, request.hold, deps).catch(
    (error: unknown) => {
      if (!(error instanceof MissingInnerError)) throw error;
      return error;
    },
  );
  if (aggregations instanceof MissingInnerError)
    return respondToSearch(request, withoutDeferring(given), deps);
  return searchResponseOf(
    { ...found, aggregations },
    options,
    { ...ids, took: request.tookMs() },
    deps,
  );
}

function withoutDeferring({ aggregations, ...others }: SearchOptions): SearchOptions {
  return {
    ...others,
    aggregations: aggregations && {
      ...aggregations,
      tree: { ...aggregations.tree, deferrable: [] },
    },
  };
}

async function findInIndices(
  request: RouteRequest,
  options: SearchOptions,
  deps: RouteDeps,
): Promise<{ found: Found; _scroll_id?: string }> {
  const { shardRequest, input } = options;
  const keepAliveMs = keepAliveMsOf("scroll", request.query["scroll"], deps);
  const named = await indicesOf(request, deps, shardRequest);
  const boosts = await boostsOf(options, deps);
  const indices = named.map((one) => ({ ...one, boost: boosts.get(one.index.name) }));
  const shardsCount = named.reduce((sum, { index }) => sum + index.shardsCount, 0);
  requireSearchType(input.query, shardRequest, shardsCount);
  if (keepAliveMs === undefined) {
    const found = await searchInPhases(
      deps,
      shardsOf(indices),
      { request: shardRequest, tree: options.aggregations?.tree },
      request,
    );
    requireResults(found, shardRequest, request.query);
    return { found };
  }
  requireSyntax(shardRequest);
  const { id, found } = await firstPage(deps, indices, {
    request: shardRequest,
    format: { ...input, body: { ...input.body, query: undefined } },
    owner: ownerOf(request.caller),
    keepAliveMs,
    hold: request.hold,
    signal: request.signal,
  });
  return { found, _scroll_id: id };
}

async function findInPoint(
  request: RouteRequest,
  options: SearchOptions,
  deps: RouteDeps,
): Promise<{ found: Found; pit_id: string }> {
  const { pit } = options.input.body;
  if (!isJsonObject(pit)) throw parsingError("[pit] must be an object with [id]");
  requireKeys(pit, ["id", "keep_alive"]);
  const { id } = pit;
  if (typeof id !== "string") throw illegalArgument("[pit] needs the [id] of a point in time");
  if (request.index !== "") throw invalidRequest("[indices] cannot be used with point in time");
  requireSyntax(options.shardRequest);
  const keepAliveMs = keepAliveMsOf("keep_alive", pit["keep_alive"], deps);
  const place = { ...placeOf(id, "point in time"), kind: "point in time" } as const;
  const reader = { owner: ownerOf(request.caller), keepAliveMs, hold: request.hold };
  const note = place.indexName === "" ? undefined : await readNote(deps, place, reader);
  const boosts = await boostsOf(options, deps);
  const shards = (note?.shards ?? []).map((shard) => ({
    ...shard,
    members: { ...shard.members, boost: boosts.get(shard.index.name) },
  }));
  requireSearchType(options.input.query, options.shardRequest, shards.length);
  return { found: await searchPoints(deps, shards, options.shardRequest, request), pit_id: id };
}

/** The first expression that names an index decides. */
async function boostsOf(
  { boosts, input }: SearchOptions,
  { names }: RouteDeps,
): Promise<Map<string, number>> {
  const byName = new Map<string, number>();
  for (const [expression, boost] of boosts.toReversed()) {
    await largeTurn();
    for (const { name } of await names.select(expression, input.query)) byName.set(name, boost);
  }
  return byName;
}

/** Checks the syntax of a search that will reach no shard. */
export async function indicesOf(
  { index, query, body }: RouteRequest,
  { names }: RouteDeps,
  shardRequest: ShardRequest,
): Promise<SearchedIndex[]> {
  // Parsing a large query and encoding it for the shards must not add up to one pause.
  if (body.length > largeTextLength) await largeTurn();
  const indices = await names.forSearch(index || "_all", query).catch(itemError);
  if (!(indices instanceof RestError) && indices.length > 0) return indices;
  requireSyntax(shardRequest);
  if (indices instanceof RestError) throw indices;
  return indices;
}

export function requireSyntax(request: ShardRequest): void {
  const error = syntaxErrorOf(request);
  if (error !== undefined) throw new RestError(400, error.type, error.message);
}

/**
 * @throws RestError unless some shard has a result, and the client accepts a partial one. A query
 * that is invalid for all indices with documents has no result.
 */
export function requireResults(found: Found, request: ShardRequest, query: Query): void {
  if (found.failures.length === 0) return;
  // OpenSearch finds errors in the syntax before it sends a search to the shards.
  requireSyntax(request);
  const name = "allow_partial_search_results";
  const hasFailed = found.failures.length === found.shardsCount || found.isRejected === true;
  if (hasFailed || switchOf(name, query[name]) === false) throw searchFailed(found);
}
