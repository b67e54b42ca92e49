/** `_count` and `_validate/query`, which take only a query. */
import { RestError } from "../../../common/rest/errors.js";
import { selectionParameters } from "../../../common/rest/index-expressions.js";
import { flagOf } from "../../../common/rest/parameters.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { preview } from "../../search/request-error.js";
import { itemError } from "../requests/errors.js";
import { parsedBytesOf, parsingError, requestOf } from "../requests/options.js";
import { searchFailed, shardCountsOf } from "../requests/search-failures.js";
import { searchShards, shardsOf } from "../requests/searches.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import {
  numberOf,
  queryOfParameters,
  queryParameters,
  terminatingCountOf,
} from "./search-options.js";
import { terminationOf } from "./search-response.js";
import { indicesOf, requireResults, requireSyntax } from "./search-route.js";
import { searchInPhases } from "../requests/search-phases.js";

const reading = { methods: ["GET", "POST"], permission: "read_documents" } as const;

export const countRoutes: readonly Route[] = [
  {
    ...reading,
    paths: ["/_count", "/:index/_count"],
    parameters: [
      ...selectionParameters,
      ...queryParameters,
      "preference",
      "min_score",
      "terminate_after",
    ],
    respond: count,
  },
  {
    ...reading,
    paths: ["/_validate/query", "/:index/_validate/query"],
    parameters: [...selectionParameters, ...queryParameters, "explain", "all_shards"],
    respond: validate,
  },
];

async function count(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const shardRequest = countRequestOf(request);
  if (shardRequest instanceof RestError) throw shardRequest;
  const indices = await indicesOf(request, deps, shardRequest);
  const found = await searchInPhases(deps, shardsOf(indices), { request: shardRequest }, request);
  requireResults(found, shardRequest, request.query);
  const body = { ...terminationOf(found, shardRequest), count: found.total };
  return { text: JSON.stringify({ ...body, _shards: shardCountsOf(found) }) };
}

async function validate(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const explains = flagOf(request.query, "explain");
  const parsed = countRequestOf(request);
  if (parsed instanceof RestError)
    return { text: JSON.stringify({ valid: false, ...(explains && { error: parsed.message }) }) };
  const hasAllShards = flagOf(request.query, "all_shards");
  const indices = await indicesOf(request, deps, parsed);
  const shards = shardsOf(indices).filter(({ number }) => hasAllShards || number === 0);
  const found = await searchShards(deps, shards, { ...parsed, totalMax: 0 }, request);
  if (found.failures.some(({ error }) => error.statusCode !== 400)) throw searchFailed(found);
  const errors = new Map(found.failures.map(({ index, error }) => [index.name, error.message]));
  const explanations = shards.map(({ index: { name }, number }) => ({
    index: name,
    ...(hasAllShards && { shard: number }),
    valid: !errors.has(name),
    error: errors.get(name),
  }));
  const _shards = { total: shards.length, successful: shards.length, failed: 0 };
  const valid = errors.size === 0;
  return { text: JSON.stringify({ _shards, valid, ...(explains && { explanations }) }) };
}

/** Here, OpenSearch has one type for all errors in the syntax. */
function countRequestOf({ body: bytes, query, hold }: RouteRequest): ShardRequest | RestError {
  hold(parsedBytesOf(bytes));
  try {
    const body = requestOf(bytes);
    const other = Object.keys(body).find((key) => key !== "query");
    if (other !== undefined)
      throw parsingError(`request does not support [${preview(other)}]; use only [query]`);
    if ("query" in body && "q" in query) throw parsingError("use either [q] or a [query]");
    const request = {
      query: queryOfParameters(query) ?? body["query"],
      scoreMin: numberOf("min_score", query["min_score"]),
      terminatesAfter: terminatingCountOf(query["terminate_after"]),
      size: 0,
      includesSources: false,
    };
    requireSyntax(request);
    return request;
  } catch (error) {
    return parsingError(itemError(error).message);
  }
}
