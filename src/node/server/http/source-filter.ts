/** Selects fields of a document: `_source` with includes and excludes. */
import type { RestError } from "../../../common/rest/errors.js";
import type { Query } from "../../../common/rest/parameters.js";
import { isJsonObject } from "../../../common/base/canonical-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { sourcePatternsMax } from "../limits.js";
import { selectorOf } from "../requests/mapped-source.js";
import { parsingError, requireKeys } from "../requests/options.js";

export const sourceParameters: readonly string[] = [
  "_source",
  "_source_includes",
  "_source_excludes",
];

/** Takes and returns JSON. False means that the response has no `_source`. */
export type SourceFilter = false | ((source: string) => Steps<string>);

export const wholeSource: SourceFilter = function* (source) {
  yield;
  return source;
};

/** Returns undefined if the query has none of {@link sourceParameters}. */
export function filterOfQuery(query: Query): SourceFilter | undefined {
  if (sourceParameters.every((name) => query[name] === undefined)) return undefined;
  const {
    _source: source = "true",
    _source_includes: includes,
    _source_excludes: excludes,
  } = query;
  if (source === "false") return false;
  const listOf = (text = ""): string[] => text.split(",").filter((one) => one !== "");
  return filterOf(listOf(includes ?? (source === "true" ? "" : source)), listOf(excludes));
}

/** @throws RestError */
export function filterOfBody(
  given: unknown,
  errorOf: (reason: string) => RestError = parsingError,
): SourceFilter | undefined {
  if (given === undefined) return undefined;
  if (typeof given === "boolean") return given && wholeSource;
  const patternsOf = (names: unknown): string[] => {
    const list: unknown[] = [names].flat();
    if (list.every((one) => typeof one === "string")) return list;
    throw errorOf("[_source] must be true, false, or names of fields");
  };
  if (!isJsonObject(given)) return filterOf(patternsOf(given), []);
  requireKeys(given, ["includes", "excludes", "include", "exclude"], errorOf);
  const { includes = given["include"] ?? [], excludes = given["exclude"] ?? [] } = given;
  return filterOf(patternsOf(includes), patternsOf(excludes));
}

function filterOf(includes: readonly string[], excludes: readonly string[]): SourceFilter {
  const count = includes.length + excludes.length;
  if (count === 0) return wholeSource;
  if (count > sourcePatternsMax) {
    throw parsingError(`[_source] has more than ${sourcePatternsMax} names; use patterns`);
  }
  return selectorOf({ includes, excludes });
}
