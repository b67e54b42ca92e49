/** Parses the bodies and parameters of changes by query. Each function throws a RestError. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { illegalArgument, invalidRequest } from "../../../common/rest/errors.js";
import { selectionParameters } from "../../../common/rest/index-expressions.js";
import { durationMsOf, type Query } from "../../../common/rest/parameters.js";
import { hitsMax } from "../../search/limits.js";
import { withoutDefaults } from "../../search/queries/syntax.js";
import { preview } from "../../search/request-error.js";
import type { Effect } from "../changes/change-writes.js";
import { defaultBatchDocumentsCount, defaultKeepAliveMs } from "../changes/limits.js";
import type { ChangeOptions } from "../changes/query-change.js";
import { keepAliveMsMax, keepAliveMsMin } from "../limits.js";
import { unsupported } from "../requests/errors.js";
import {
  countOf,
  parsingError,
  requestOf,
  requiredBody,
  requireKeys,
  requireShortIndex,
  sortOfTexts,
  switchOf,
  wordOf,
} from "../requests/options.js";
import type { RouteRequest } from "./route.js";
import { queryOfParameters, queryParameters } from "./search-options.js";
import { sharesStatistics, sortsByScore } from "./search-type.js";
import { filterOfBody, filterOfQuery, sourceParameters, wholeSource } from "./source-filter.js";
import { createVersionError, versionTypeOf } from "./version-options.js";
import { writeOptionsOf } from "./write-format.js";

export const changeParameters: readonly string[] = [
  "max_docs",
  "refresh",
  "requests_per_second",
  "scroll",
  "slices",
  "timeout",
  "wait_for_active_shards",
  "wait_for_completion",
];

export const byQueryParameters: readonly string[] = [
  ...changeParameters,
  ...selectionParameters,
  ...queryParameters,
  "conflicts",
  "preference",
  "request_cache",
  "scroll_size",
  "search_timeout",
  "search_type",
  "size",
  "sort",
  "stats",
  "version",
  ...sourceParameters,
];

/** `size` is an older name of `max_docs`. */
const commonKeys = ["conflicts", "max_docs", "size"];

/** These describe the hits of the inner search, which no response has. */
const hitKeys = [
  "_source",
  "version",
  "seq_no_primary_term",
  "track_total_hits",
  "track_scores",
  "stats",
];

export interface ParsedChange extends ChangeOptions {
  /** The indices to read. */
  readonly expression: string;
}

export function byQueryOptionsOf(kind: "delete" | "update", request: RouteRequest): ParsedChange {
  const { query, index: expression } = request;
  if (expression === "")
    throw invalidRequest("the index name in the path is empty; name an index, or [_all]");
  const body = withoutDefaults(requestOf(request.body), { explain: false, from: 0 });
  requireKeys(body, ["query", "sort", ...commonKeys, ...hitKeys]);
  if (kind === "update") requireWholeSources(body, query);
  switchOf("request_cache", query["request_cache"]);
  const timeoutMs = durationMsOf(query, "search_timeout");
  const search = {
    query: queryOf(body, query),
    sort: [body["sort"] ?? [], sortOfTexts((query["sort"] ?? "").split(","))].flat(),
    size: batchSizeOf("scroll_size", query["scroll_size"]),
    timeoutMs: timeoutMs === Infinity ? undefined : timeoutMs,
  };
  if (sharesStatistics(query) && sortsByScore(search.sort))
    throw unsupported("[search_type: dfs_query_then_fetch] with a sort by [_score]");
  if (kind === "delete" && search.query === undefined) {
    throw invalidRequest("query is missing; to delete all documents, use [match_all]");
  }
  return { ...commonOptionsOf(request, body, search), effect: { kind }, expression };
}

/** OpenSearch would write only the selected fields back. */
function requireWholeSources(body: JsonObject, query: Query): void {
  const filter = filterOfQuery(query) ?? filterOfBody(body["_source"]) ?? wholeSource;
  if (filter !== wholeSource) throw unsupported("[_source] in an update by query", "remove it");
}

/** In a search, `q` replaces the query of the body. Here, that could delete too much. */
function queryOf(body: JsonObject, query: Query): unknown {
  const ofParameters = queryOfParameters(query);
  if (ofParameters === undefined) return body["query"];
  if (body["query"] === undefined) return ofParameters;
  throw illegalArgument("the request has the parameter [q] and a [query]; remove one of them");
}

export function reindexOptionsOf(request: RouteRequest): ParsedChange {
  const body = requestOf(requiredBody(request));
  requireKeys(body, ["source", "dest", ...commonKeys]);
  const source = sectionOf(body, "source");
  if (source["remote"] !== undefined) {
    throw unsupported("[source.remote]", "use quidditch-admin index export and index import");
  }
  requireKeys(source, ["index", "query", "sort", "size", "_source"]);
  const names: unknown[] = [source["index"]].flat();
  if (names.length === 0 || !names.every(isName)) {
    throw invalidRequest("[source.index] must be a name, a pattern, or an array of them");
  }
  const search = {
    query: source["query"],
    sort: [source["sort"] ?? []].flat(),
    size: batchSizeOf("source.size", source["size"]),
  };
  const effect = copyEffectOf(source, sectionOf(body, "dest"));
  return { ...commonOptionsOf(request, body, search), effect, expression: names.join() };
}

function copyEffectOf(source: JsonObject, given: JsonObject): Effect {
  const defaults = { routing: "keep", pipeline: "_none" };
  const dest = withoutDefaults(given, defaults);
  requireKeys(dest, ["index", "op_type", "version_type"]);
  const destination = dest["index"];
  if (!isName(destination)) throw invalidRequest("[dest.index] must name an index or an alias");
  requireShortIndex(destination);
  const filter = filterOfBody(source["_source"]);
  if (filter === false) throw invalidRequest("[source._source] is false; list the fields to copy");
  const action = wordOf("dest.op_type", dest["op_type"], ["index", "create"]) ?? "index";
  const versionType = versionTypeOf(dest["version_type"]);
  if (versionType !== undefined && action === "create") throw createVersionError();
  return { kind: "copy", destination, action, filter, versionType };
}

function isName(given: unknown): given is string {
  return typeof given === "string" && given !== "";
}

function sectionOf(body: JsonObject, name: string): JsonObject {
  const section = body[name] ?? {};
  if (isJsonObject(section)) return section;
  throw parsingError(`[${name}] must be an object`);
}

function commonOptionsOf(
  request: RouteRequest,
  body: JsonObject,
  search: ChangeOptions["search"],
): Omit<ChangeOptions, "effect"> {
  const { query } = request;
  wordOf("slices", query["slices"], ["1", "auto"]);
  const conflicts = query["conflicts"] ?? body["conflicts"];
  const skipsConflicts = wordOf("conflicts", conflicts, ["abort", "proceed"]) === "proceed";
  const documentsCountMax = documentsCountMaxOf(body, query);
  const documentsPerSec = rateOf(query["requests_per_second"]);
  const size = skipsConflicts ? search.size : Math.min(search.size, documentsCountMax);
  const pauseMs = Math.ceil((1000 * size) / documentsPerSec);
  const scrollMs = durationMsOf(query, "scroll") ?? defaultKeepAliveMs;
  const keepAliveMs = Math.max(scrollMs, keepAliveMsMin) + pauseMs;
  if (keepAliveMs > keepAliveMsMax) {
    throw illegalArgument(
      `[scroll] and the pause between two batches exceed ${keepAliveMsMax / 1000} s; ` +
        "use a shorter [scroll], smaller batches, or a higher [requests_per_second]",
    );
  }
  return {
    search: { ...search, size },
    skipsConflicts,
    documentsCountMax,
    documentsPerSec,
    keepAliveMs,
    waitMs: writeOptionsOf(request).waitMs,
  };
}

function documentsCountMaxOf(body: JsonObject, query: Query): number {
  const given = [body["max_docs"], body["size"], query["max_docs"], query["size"]];
  const counts = new Set(given.flatMap((one) => countOf("max_docs", one) ?? []));
  const [count = Infinity, other] = counts;
  if (other !== undefined) {
    throw illegalArgument(`[max_docs] is both [${count}] and [${other}]; set it once`);
  }
  if (count === 0) throw invalidRequest("[max_docs] must be at least 1");
  return count;
}

function batchSizeOf(name: string, given: unknown): number {
  const size = countOf(name, given) ?? defaultBatchDocumentsCount;
  if (size >= 1 && size <= hitsMax) return size;
  throw illegalArgument(`[${name}] must be from 1 to ${hitsMax}, but is [${size}]`);
}

function rateOf(given = "-1"): number {
  const rate = Number(given);
  if (rate === -1) return Infinity;
  if (rate > 0) return rate;
  throw illegalArgument(
    `[requests_per_second] must be above 0, or -1 for no limit, but is [${preview(given)}]`,
  );
}
