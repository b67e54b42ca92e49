/**
 * `dfs_query_then_fetch` makes all shards use the same statistics of words. A node cannot do that,
 * so it runs such a search only if the statistics cannot change the result.
 */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { parseStrictJson } from "../../../common/base/strict-json.js";
import type { Query } from "../../../common/rest/parameters.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { listOf } from "../../search/queries/syntax.js";
import { queryLevelsMax } from "../../search/limits.js";
import { wrappedLevelsMax } from "../../search/queries/limits.js";
import { largeTextLength } from "../limits.js";
import { unsupported } from "../requests/errors.js";
import { wordOf } from "../requests/options.js";

const constantQueries =
  "match_all match_none constant_score ids range exists terms prefix wildcard regexp".split(" ");

/** @throws RestError */
export function sharesStatistics({ search_type: type }: Query): boolean {
  const types = ["query_then_fetch", "dfs_query_then_fetch"] as const;
  return wordOf("search_type", type, types) === "dfs_query_then_fetch";
}

/** @throws RestError */
export function requireSearchType(query: Query, request: ShardRequest, shardsCount: number): void {
  if (!sharesStatistics(query) || shardsCount < 2) return;
  const all = [request, ...(request.aggregations?.hits ?? [])];
  const usesScores = request.scoreMin !== undefined || all.some(hasScoredHits);
  const hasScoredNames = all.some(({ size, scoresNames }) => size > 0 && scoresNames === true);
  if (!hasScoredNames && (!usesScores || hasConstantScores(request.query))) return;
  throw unsupported(
    "[search_type: dfs_query_then_fetch] with scores from several shards",
    "use [query_then_fetch], or an index with one shard",
  );
}

export function sortsByScore(sort: unknown): boolean {
  return listOf(sort).some((key) => key === "_score" || (isJsonObject(key) && "_score" in key));
}

function hasScoredHits({ size, sort, tracksScores }: ShardRequest): boolean {
  return size > 0 && (tracksScores === true || listOf(sort).length === 0 || sortsByScore(sort));
}

function hasConstantScores(query: unknown, level = 0): boolean {
  if (!isJsonObject(query)) return query === undefined || query === null;
  const { bool, wrapper, query_string: text } = query;
  if (isJsonObject(text)) return text["query"] === "*" || text["query"] === "*:*";
  if (isJsonObject(wrapper))
    return level < queryLevelsMax && hasConstantScores(unwrapped(wrapper), level + 1);
  if (!isJsonObject(bool)) return Object.keys(query).every((key) => constantQueries.includes(key));
  const scored = [...listOf(bool["must"]), ...listOf(bool["should"])];
  return level < queryLevelsMax && scored.every((one) => hasConstantScores(one, level + 1));
}

/** Returns false for a long or invalid query. */
function unwrapped({ query }: JsonObject): unknown {
  if (typeof query !== "string" || query.length > largeTextLength) return false;
  return parseStrictJson(Buffer.from(query, "base64").toString(), wrappedLevelsMax).value ?? false;
}
