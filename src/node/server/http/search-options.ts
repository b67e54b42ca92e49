/** Parses the body and the parameters of `_search`. The shards parse its query and sort keys. */
import { illegalArgument, invalidRequest, RestError } from "../../../common/rest/errors.js";
import { durationMsOf, type Query } from "../../../common/rest/parameters.js";
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { boostedIndicesCountMax, trackedHitsCount } from "../limits.js";
import { aggregationsIn, parseAggregations, type Tree } from "../../search/aggregations/parse.js";
import type { AggregationsRequest, ShardRequest } from "../../search/queries/messages.js";
import { listOf, withoutDefaults } from "../../search/queries/syntax.js";
import { preview, RequestError } from "../../search/request-error.js";
import { unsupported } from "../requests/errors.js";
import {
  countInBodyOf,
  countOf,
  parsingError,
  requireKeys,
  scalarTextOf,
  sortOfTexts,
  switchOf,
  wordOf,
} from "../requests/options.js";
import { sharesStatistics } from "./search-type.js";
import {
  filterOfBody,
  filterOfQuery,
  type SourceFilter,
  sourceParameters,
  wholeSource,
} from "./source-filter.js";

/** A parameter replaces the value in the body. */
const sharedKeys = [
  "from",
  "size",
  "track_total_hits",
  "version",
  "seq_no_primary_term",
  "timeout",
  "stored_fields",
  "docvalue_fields",
  "include_named_queries_score",
  "track_scores",
  "terminate_after",
  "explain",
  "stats",
];

const bodyKeys = [
  ...sharedKeys,
  "query",
  "sort",
  "search_after",
  "_source",
  "fields",
  "highlight",
  "post_filter",
  "min_score",
  "indices_boost",
  "pit",
  "aggs",
  "aggregations",
];

const unsupportedLists = ["script_fields", "ext", "rescore", "suggest", "derived"];

/** The options of `query_string`, by the name of their parameter. */
const queryStringKeys = {
  q: "query",
  df: "default_field",
  default_operator: "default_operator",
  analyzer: "analyzer",
  analyze_wildcard: "analyze_wildcard",
  lenient: "lenient",
};

export const queryParameters: readonly string[] = Object.keys(queryStringKeys);

/** These tune parts of OpenSearch that do not exist here, and change no result. */
export const tuningParameters: readonly string[] = [
  "preference",
  "request_cache",
  "max_concurrent_shard_requests",
  "batched_reduce_size",
  "ccs_minimize_roundtrips",
  "pre_filter_shard_size",
  "cancel_after_time_interval",
  "phase_took",
];

export const searchParameters: readonly string[] = [
  ...sharedKeys,
  ...sourceParameters,
  ...queryParameters,
  "sort",
  "scroll",
  "typed_keys",
  "rest_total_hits_as_int",
  "search_type",
  "search_pipeline",
  "verbose_pipeline",
  "unfiltered_source",
  "allow_partial_search_results",
  ...tuningParameters,
];

export interface SearchInput {
  readonly body: JsonObject;
  readonly query: Query;
}

export interface SearchOptions {
  readonly input: SearchInput;
  readonly boosts: readonly (readonly [indices: string, boost: number])[];
  readonly shardRequest: ShardRequest;
  readonly from: number;
  readonly filter: SourceFilter;
  /** True if the hits include the fields that their mapping excludes from `_source`. */
  readonly hasWholeSources: boolean;
  /** A higher total is reported as a lower bound. Undefined if the response has no total. */
  readonly trackedCount: number | undefined;
  readonly isTotalNumber: boolean;
  readonly isSortedByScore: boolean;
  readonly hasIds: boolean;
  readonly hasVersions: boolean;
  readonly hasSequences: boolean;
  readonly aggregations: AggregationOptions | undefined;
}

interface AggregationOptions {
  readonly request: AggregationsRequest;
  readonly tree: Tree;
  /** The options of each `top_hits`. */
  readonly hits: readonly SearchOptions[];
  readonly hasTypedKeys: boolean;
}

/** @throws RestError or MasterError */
export function searchOptionsOf(input: SearchInput): SearchOptions {
  const { query } = input;
  const body = supportedPartOf(input.body);
  const given: JsonObject = { ...body, ...query };
  requireNeutral(given, query);
  const from = countOf("from", query["from"]) ?? countInBodyOf("from", body["from"]) ?? 0;
  const size = countOf("size", query["size"]) ?? countInBodyOf("size", body["size"]) ?? 10;
  const searchAfter = searchAfterOf(body["search_after"]);
  if (searchAfter !== undefined && from > 0) {
    throw invalidRequest("[from] parameter must be set to 0 when [search_after] is used");
  }
  const sort = sortOf(body["sort"], query["sort"]);
  if (query["scroll"] !== undefined) requireScrollable(given, from, size);
  const { filter, hasIds, details } = hitPartsOf({ body, query });
  const { trackedCount, isTotalNumber } = totalOptionsOf(given);
  const isSortedByScore = sort.length === 0 || (sort.length === 1 && isBestFirst(sort[0]));
  const tracksScores = switchOf("track_scores", given["track_scores"]) === true;
  const aggregations = aggregationOptionsOf(input);
  return {
    shardRequest: {
      aggregations: aggregations?.request,
      query: queryOfParameters(query) ?? body["query"],
      postFilter: body["post_filter"],
      scoreMin: numberOf("min_score", body["min_score"]),
      details,
      scoresNames: switchOf("include_named_queries_score", given["include_named_queries_score"]),
      sort,
      searchAfter,
      size: from + size,
      includesSources: filter !== false,
      totalMax: totalMaxOf(trackedCount, isTotalNumber),
      timeoutMs: timeoutMsOf(given["timeout"]),
      tracksScores: (tracksScores && !isSortedByScore && size > 0) || undefined,
      terminatesAfter: terminatingCountOf(given["terminate_after"]),
    },
    input,
    aggregations,
    boosts: boostsOf(body["indices_boost"]),
    from,
    filter,
    hasWholeSources: switchOf("unfiltered_source", query["unfiltered_source"]) === true,
    hasIds,
    isTotalNumber,
    isSortedByScore,
    trackedCount,
    hasVersions: switchOf("version", given["version"]) === true,
    hasSequences: switchOf("seq_no_primary_term", given["seq_no_primary_term"]) === true,
  };
}

function aggregationOptionsOf({
  body: search,
  query,
}: SearchInput): AggregationOptions | undefined {
  try {
    const body = aggregationsIn(search);
    const tree = parseAggregations(body ?? {});
    if (tree.roots.aggregations.length === 0) return undefined;
    const totals = {
      track_total_hits: "true",
      rest_total_hits_as_int: query["rest_total_hits_as_int"] ?? "false",
    };
    const hits = tree.hits.map((one) => searchOptionsOf({ body: one.body, query: totals }));
    const request = { body, hits: hits.map(({ shardRequest }) => shardRequest) };
    return {
      request,
      tree,
      hits,
      hasTypedKeys: switchOf("typed_keys", query["typed_keys"]) === true,
    };
  } catch (error) {
    throw asRestError(error);
  }
}

export function asRestError(error: unknown): unknown {
  return error instanceof RequestError ? new RestError(400, error.type, error.message) : error;
}

/** Returns the query for the parameter `q`. @throws RestError */
export function queryOfParameters(query: Query): JsonObject | undefined {
  const given = Object.entries(queryStringKeys).filter(([name]) => query[name] !== undefined);
  if (given[0] === undefined) return undefined;
  if (query["q"] === undefined) throw illegalArgument(`the parameter [${given[0][0]}] needs [q]`);
  return { query_string: Object.fromEntries(given.map(([name, key]) => [key, query[name]])) };
}

export function numberOf(name: string, given: unknown): number | undefined {
  if (given === undefined) return undefined;
  const value = Number(scalarTextOf(given)?.trim() || NaN);
  if (Number.isFinite(value)) return value;
  throw parsingError(`[${name}] must be a number, but is [${preview(given)}]`);
}

/** Reads use the primary, which meets each preference that does not exclude shards or copies. */
export function requireAnyCopy(preference = ""): void {
  if (/^(?!_)|^_(?:local|primary|primary_first|replica_first)$|^_prefer_nodes:/.test(preference))
    return;
  throw unsupported(`the preference [${preview(preference)}]`);
}

/** 0 means no limit. @throws RestError */
export function terminatingCountOf(given: unknown): number | undefined {
  return countOf("terminate_after", given) || undefined;
}

/** Some clients always send these unsupported options, with values that have no effect. */
function supportedPartOf(given: JsonObject): JsonObject {
  const defaults = { profile: false, verbose_pipeline: false, search_pipeline: "_none" };
  const members = Object.entries(
    withoutDefaults(withoutDefaults(given, defaults), { profile: "false" }),
  ).filter(([key, value]) => !unsupportedLists.includes(key) || !isEmpty(value));
  const body = Object.fromEntries(members);
  if ("script_fields" in body) throw unsupported("[script_fields]");
  requireKeys(body, bodyKeys);
  return body;
}

function isEmpty(value: unknown): boolean {
  return typeof value === "object" && value !== null && Object.keys(value).length === 0;
}

/** Checks the options that are supported only with values that change no result. */
function requireNeutral(given: JsonObject, query: Query): void {
  sharesStatistics(query);
  for (const name of ["allow_partial_search_results", "request_cache"]) switchOf(name, query[name]);
  durationMsOf(query, "cancel_after_time_interval");
  wordOf("search_pipeline", query["search_pipeline"], ["_none"]);
  for (const name of ["explain", "phase_took", "verbose_pipeline"])
    if (switchOf(name, given[name]) === true) throw unsupported(`[${name}]`);
}

function requireScrollable(given: JsonObject, from: number, size: number): void {
  const total = given["track_total_hits"];
  const problem = [
    from > 0 && "using [from] is not allowed",
    size === 0 && "[size] cannot be [0]",
    given["search_after"] !== undefined && "[search_after] cannot be used",
    terminatingCountOf(given["terminate_after"]) !== undefined &&
      "[terminate_after] cannot be used",
    given["pit"] !== undefined && "using [point in time] is not allowed",
    given["request_cache"] === "true" && "[request_cache] cannot be used",
    total !== undefined &&
      trackedCountOf(total) !== Infinity &&
      "disabling [track_total_hits] is not allowed",
  ].find((text) => text !== false);
  if (problem !== undefined) throw invalidRequest(`${problem} in a scroll context`);
}

/** With `stored_fields`, a hit has its source only on request. */
function hitPartsOf({
  body,
  query,
}: SearchInput): Pick<SearchOptions, "filter" | "hasIds"> & Pick<ShardRequest, "details"> {
  const stored = query["stored_fields"]?.split(",") ?? body["stored_fields"];
  const names = storedNamesOf(stored);
  const hasIds = !names.includes("_none_");
  const byDefault = (stored === undefined || names.includes("_source")) && wholeSource;
  const filter = filterOfQuery(query) ?? filterOfBody(body["_source"]) ?? byDefault;
  if (!hasIds && filter !== false)
    throw illegalArgument("[stored_fields] cannot be disabled if [_source] is requested");
  const details = {
    fields: body["fields"],
    docvalueFields: query["docvalue_fields"]?.split(",") ?? body["docvalue_fields"],
    storedFields: hasIds && names.length > 0 ? names : undefined,
    highlight: body["highlight"],
  };
  const hasDetails = Object.values(details).some((value) => value !== undefined);
  return { filter, hasIds, details: hasDetails ? details : undefined };
}

function storedNamesOf(given: unknown): string[] {
  const names = listOf(given).filter((name) => typeof name === "string");
  if (names.length < listOf(given).length) throw parsingError("[stored_fields] must have names");
  if (names.length < 2 || !names.includes("_none_")) return names;
  throw illegalArgument("[stored_fields] cannot combine _none_ with other fields");
}

function totalOptionsOf(given: JsonObject): Pick<SearchOptions, "trackedCount" | "isTotalNumber"> {
  const isTotalNumber =
    switchOf("rest_total_hits_as_int", given["rest_total_hits_as_int"]) === true;
  const trackedCount =
    given["scroll"] === undefined ? trackedCountOf(given["track_total_hits"]) : Infinity;
  if (isTotalNumber && given["track_total_hits"] !== undefined && Number.isFinite(trackedCount)) {
    throw illegalArgument(
      "[rest_total_hits_as_int] cannot be used if the tracking of total hits is not accurate, " +
        `got ${trackedCount}; set [track_total_hits] to true or false`,
    );
  }
  return { trackedCount, isTotalNumber };
}

function boostsOf(given: unknown): SearchOptions["boosts"] {
  const entries = listOf(given).flatMap((one) => {
    if (isJsonObject(one)) return Object.entries(one);
    throw parsingError('[indices_boost] must be a list such as [{"books": 2}]');
  });
  if (entries.length > boostedIndicesCountMax)
    throw illegalArgument(`[indices_boost] can have ${boostedIndicesCountMax} names; use patterns`);
  return entries.map(([expression, value]) => {
    const boost = numberOf("indices_boost", value) ?? 1;
    if (boost >= 0 && boost <= 1e9) return [expression, boost];
    throw illegalArgument("a boost in [indices_boost] must be from 0 to 1000000000");
  });
}

function sortOf(inBody: unknown, parameter = ""): unknown[] {
  const added = sortOfTexts(parameter.split(","));
  if (added.some((key) => typeof key === "string" && key.includes(":"))) {
    throw illegalArgument("the order in the parameter [sort] must be [asc] or [desc]");
  }
  const keys: unknown[] = [inBody ?? [], added].flat();
  return keys.filter((key) => !isJsonObject(key) || Object.keys(key).length > 0);
}

function searchAfterOf(given: unknown): unknown {
  if (given === undefined) return undefined;
  if (!Array.isArray(given) || given.some((one) => isJsonObject(one) || Array.isArray(one))) {
    throw parsingError("[search_after] must be an array of sort values");
  }
  if (given.length === 0) throw illegalArgument("[search_after] must have at least one value");
  return given;
}

function isBestFirst(key: unknown): boolean {
  if (!isJsonObject(key)) return key === "_score";
  const { _score: options } = key;
  const order = isJsonObject(options) ? (options["order"] ?? "desc") : options;
  return Object.keys(key).length === 1 && preview(order).toLowerCase() === "desc";
}

function trackedCountOf(given: unknown): number | undefined {
  const text = given === undefined ? undefined : preview(given);
  if (text === "true" || text === "") return Infinity;
  if (text === "false" || text === "-1") return undefined;
  return countOf("track_total_hits", given) ?? trackedHitsCount;
}

/** One more than the tracked number shows that the total is a lower bound. */
function totalMaxOf(trackedCount: number | undefined, isTotalNumber: boolean): number | undefined {
  if (trackedCount === undefined) return 0;
  return isTotalNumber || trackedCount === Infinity ? undefined : trackedCount + 1;
}

function timeoutMsOf(given: unknown): number | undefined {
  if (given === undefined) return undefined;
  if (typeof given !== "string") throw illegalArgument("[timeout] must be a time such as [30s]");
  const timeoutMs = durationMsOf({ timeout: given }, "timeout");
  return timeoutMs === Infinity ? undefined : timeoutMs;
}
