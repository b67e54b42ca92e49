/** Parses the body and the parameters of `_search`. The shards parse its query and sort keys. */
import { illegalArgument, invalidRequest } from "../../rest/errors.js";
import { durationMsOf } from "../../rest/parameters.js";
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { trackedHitsCount } from "../limits.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { withoutDefaults } from "../../search/queries/syntax.js";
import { preview } from "../../search/request-error.js";
import {
  countInBodyOf,
  countOf,
  parsingError,
  requestOf,
  requireKeys,
  sortOfTexts,
  switchOf,
  wordOf,
} from "../requests/options.js";
import type { RouteRequest } from "./route.js";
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
];

/** These tune parts of OpenSearch that do not exist here, and change no result. */
const tuningParameters = [
  "preference",
  "request_cache",
  "typed_keys",
  "max_concurrent_shard_requests",
  "batched_reduce_size",
  "ccs_minimize_roundtrips",
  "pre_filter_shard_size",
];

export const searchParameters: readonly string[] = [
  ...sharedKeys,
  ...sourceParameters,
  "sort",
  "rest_total_hits_as_int",
  "search_type",
  "allow_partial_search_results",
  ...tuningParameters,
];

export interface SearchOptions {
  readonly shardRequest: ShardRequest;
  readonly from: number;
  readonly filter: SourceFilter;
  /** A higher total is reported as a lower bound. Undefined if the response has no total. */
  readonly trackedCount: number | undefined;
  readonly isTotalNumber: boolean;
  readonly isSortedByScore: boolean;
  readonly hasVersions: boolean;
  readonly hasSequences: boolean;
}

/** @throws RestError or MasterError */
export function searchOptionsOf({ body: bytes, query }: RouteRequest): SearchOptions {
  const body = withoutDefaults(requestOf(bytes), {
    explain: false,
    profile: false,
    track_scores: false,
  });
  requireKeys(body, ["query", "sort", "search_after", "_source", ...sharedKeys]);
  const given: JsonObject = { ...body, ...query };
  wordOf("search_type", query["search_type"], ["query_then_fetch"]);
  for (const name of ["allow_partial_search_results", "request_cache"]) switchOf(name, query[name]);
  const from = countOf("from", query["from"]) ?? countInBodyOf("from", body["from"]) ?? 0;
  const size = countOf("size", query["size"]) ?? countInBodyOf("size", body["size"]) ?? 10;
  const searchAfter = searchAfterOf(body["search_after"]);
  if (searchAfter !== undefined && from > 0) {
    throw invalidRequest("[from] parameter must be set to 0 when [search_after] is used");
  }
  const sort = sortOf(body["sort"], query["sort"]);
  const filter = filterOfQuery(query) ?? filterOfBody(body["_source"]) ?? wholeSource;
  const isTotalNumber =
    switchOf("rest_total_hits_as_int", query["rest_total_hits_as_int"]) === true;
  const trackedCount = trackedCountOf(given["track_total_hits"]);
  if (isTotalNumber && given["track_total_hits"] !== undefined && Number.isFinite(trackedCount)) {
    throw illegalArgument("[rest_total_hits_as_int] needs [track_total_hits] to be true or false");
  }
  const isSortedByScore = sort.length === 0 || (sort.length === 1 && isBestFirst(sort[0]));
  return {
    shardRequest: {
      query: body["query"],
      sort,
      searchAfter,
      size: from + size,
      includesSources: filter !== false,
      totalMax: totalMaxOf(trackedCount, isTotalNumber),
      timeoutMs: timeoutMsOf(given["timeout"]),
    },
    from,
    filter,
    isTotalNumber,
    isSortedByScore,
    trackedCount,
    hasVersions: switchOf("version", given["version"]) === true,
    hasSequences: switchOf("seq_no_primary_term", given["seq_no_primary_term"]) === true,
  };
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
