/** Parses the body and the parameters of `_search`. The shards parse its query and sort keys. */
import { durationMsOf } from "../../api/http/parameters.js";
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { trackedHitsCount } from "../limits.js";
import type { ShardRequest } from "../queries/messages.js";
import { preview } from "../request-error.js";
import { illegalArgument, invalidRequest } from "../requests/errors.js";
import {
  countOf,
  objectOf,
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

/** The last three have nothing to change: there are no replica reads, caches or aggregations. */
export const searchParameters: readonly string[] = [
  ...[...sharedKeys, ...sourceParameters, "sort", "rest_total_hits_as_int", "search_type"],
  ...["allow_partial_search_results", "preference", "request_cache", "typed_keys"],
];

export interface SearchOptions {
  readonly shardRequest: ShardRequest;
  readonly from: number;
  readonly filter: SourceFilter;
  /** A higher total is reported as a lower bound. Undefined if the response has no total. */
  readonly trackedCount: number | undefined;
  readonly isTotalNumber: boolean;
  readonly isSortedByScore: boolean;
  readonly hasSortValues: boolean;
  readonly hasVersions: boolean;
  readonly hasSequences: boolean;
}

/** @throws RestError or MasterError */
export function searchOptionsOf({ body: bytes, query }: RouteRequest): SearchOptions {
  const body = objectOf(bytes);
  requireKeys(body, ["query", "sort", "search_after", "_source", ...sharedKeys]);
  const given: JsonObject = { ...body, ...query };
  wordOf("search_type", query["search_type"], ["query_then_fetch"]);
  const from = countOf("from", given["from"]) ?? 0;
  const size = countOf("size", given["size"]) ?? 10;
  const { search_after: searchAfter } = body;
  if (searchAfter !== undefined && from > 0) {
    throw invalidRequest("[from] parameter must be set to 0 when [search_after] is used");
  }
  const sort = [body["sort"] ?? [], sortOfTexts(query["sort"]?.split(",") ?? [])].flat();
  const filter = filterOfQuery(query) ?? filterOfBody(body["_source"]) ?? wholeSource;
  const isTotalNumber =
    switchOf("rest_total_hits_as_int", query["rest_total_hits_as_int"]) === true;
  const isSortedByScore = sort.length === 0 || (sort.length === 1 && isBestFirst(sort[0]));
  return {
    shardRequest: {
      ...{ query: body["query"], sort, searchAfter, size: from + size },
      includesSources: filter !== false,
      timeoutMs: timeoutMsOf(given["timeout"]),
    },
    ...{ from, filter, isTotalNumber, isSortedByScore, hasSortValues: !isSortedByScore },
    trackedCount: trackedCountOf(given["track_total_hits"]),
    hasVersions: switchOf("version", given["version"]) === true,
    hasSequences: switchOf("seq_no_primary_term", given["seq_no_primary_term"]) === true,
  };
}

function isBestFirst(key: unknown): boolean {
  if (!isJsonObject(key)) return key === "_score";
  const { _score: options } = key;
  return (isJsonObject(options) ? (options["order"] ?? "desc") : options) === "desc";
}

function trackedCountOf(given: unknown): number | undefined {
  const text = given === undefined ? undefined : preview(given);
  if (text === "true" || text === "") return Infinity;
  if (text === "false" || text === "-1") return undefined;
  return countOf("track_total_hits", given) ?? trackedHitsCount;
}

function timeoutMsOf(given: unknown): number | undefined {
  if (given === undefined) return undefined;
  if (typeof given !== "string") throw illegalArgument("[timeout] must be a time such as [30s]");
  const timeoutMs = durationMsOf({ timeout: given }, "timeout");
  return timeoutMs === Infinity ? undefined : timeoutMs;
}
