/** Selects fields of a document: `_source` with includes and excludes. */
import type { Query } from "../../api/http/parameters.js";
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { parseJson } from "../../base/exact-number.js";
import { globOf } from "../../base/glob.js";
import { sourcePatternsMax } from "../limits.js";
import { parsingError, requireKeys } from "../requests/options.js";

export const sourceParameters: readonly string[] = [
  ...["_source", "_source_includes", "_source_excludes"],
];

/** Takes and returns JSON. False means that the response has no `_source`. */
export type SourceFilter = false | ((source: string) => string);

export const wholeSource: SourceFilter = (source) => source;

type Matcher = (path: string) => boolean;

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
export function filterOfBody(given: unknown): SourceFilter | undefined {
  if (given === undefined) return undefined;
  if (typeof given === "boolean") return given && wholeSource;
  if (!isJsonObject(given)) return filterOf(patternsOf(given), []);
  requireKeys(given, ["includes", "excludes", "include", "exclude"]);
  const { includes = given["include"] ?? [], excludes = given["exclude"] ?? [] } = given;
  return filterOf(patternsOf(includes), patternsOf(excludes));
}

function patternsOf(given: unknown): string[] {
  const list: unknown[] = [given].flat();
  if (list.every((one) => typeof one === "string")) return list;
  throw parsingError("[_source] must be true, false, or names of fields");
}

function filterOf(includes: readonly string[], excludes: readonly string[]): SourceFilter {
  const count = includes.length + excludes.length;
  if (count === 0) return wholeSource;
  if (count > sourcePatternsMax) {
    throw parsingError(`[_source] has more than ${sourcePatternsMax} names; use patterns`);
  }
  const isIncluded = includes.length === 0 ? (): boolean => true : matcherOf(includes);
  const rules = { isIncluded, isExcluded: matcherOf(excludes) };
  return (source) => JSON.stringify(selectFields(parseJson(source) as JsonObject, "", rules));
}

/** A pattern also matches the fields inside the objects that it matches. */
function matcherOf(patterns: readonly string[]): Matcher {
  const globs = patterns.flatMap((pattern) => [globOf(pattern), globOf(`${pattern}.*`)]);
  return (path) => globs.some((matches) => matches(path));
}

interface Rules {
  readonly isIncluded: Matcher;
  readonly isExcluded: Matcher;
}

function selectFields(object: JsonObject, prefix: string, rules: Rules): JsonObject {
  const members = Object.entries(object).flatMap(([key, value]) => {
    const path = `${prefix}${key}`;
    if (rules.isExcluded(path)) return [];
    return select(value, path, rules).map((selected) => [key, selected] as const);
  });
  return Object.fromEntries(members);
}

/** Returns the selected part of a value in a list, which is empty if nothing is selected. */
function select(value: unknown, path: string, rules: Rules): unknown[] {
  const isIncluded = rules.isIncluded(path);
  if (!isJsonObject(value) && !Array.isArray(value)) return isIncluded ? [value] : [];
  const part = Array.isArray(value)
    ? value.flatMap((element: unknown) => select(element, path, rules))
    : selectFields(value, `${path}.`, rules);
  return isIncluded || Object.keys(part).length > 0 ? [part] : [];
}
