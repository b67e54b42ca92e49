/** Selects fields of a document: `_source` with includes and excludes. */
import type { RestError } from "../../../common/rest/errors.js";
import type { Query } from "../../../common/rest/parameters.js";
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { parseJsonSteps } from "../../../common/base/exact-number.js";
import { globOf } from "../../../common/base/glob.js";
import { jsonTextSteps, objectOf } from "../../../common/base/large-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { largeTextLength, sourcePatternsMax } from "../limits.js";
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
  return selectorOf(includes, excludes);
}

/** Without `includes`, all fields are included. */
export function selectorOf(
  includes: readonly string[],
  excludes: readonly string[],
): Exclude<SourceFilter, false> {
  return function* (source) {
    const isIncluded = includes.length === 0 ? (): boolean => true : matcherOf(includes);
    const rules = {
      isIncluded,
      isExcluded: matcherOf(excludes),
      mayExcludeInside: innerMatcherOf(excludes),
    };
    const object = (yield* parseJsonSteps(source)) as JsonObject;
    const fields = yield* selectFields(object, "", rules);
    return source.length > largeTextLength ? yield* jsonTextSteps(fields) : JSON.stringify(fields);
  };
}

/** A pattern also matches the fields inside the objects that it matches. */
function matcherOf(patterns: readonly string[]): Matcher {
  const globs = patterns.flatMap((pattern) => [globOf(pattern), globOf(`${pattern}.*`)]);
  return (path) => globs.some((matches) => matches(path));
}

/** The matcher is true if a pattern can match a field inside the path. */
function innerMatcherOf(patterns: readonly string[]): Matcher {
  return (path) =>
    patterns.some((pattern) => {
      const star = pattern.indexOf("*");
      const isInside = pattern.startsWith(`${path}.`);
      return isInside || (star >= 0 && `${path}.`.startsWith(pattern.slice(0, star)));
    });
}

interface Rules {
  readonly isIncluded: Matcher;
  readonly isExcluded: Matcher;
  readonly mayExcludeInside: Matcher;
}

interface Field {
  readonly path: string;
  readonly isIncluded: boolean;
}

function* selectFields(object: JsonObject, prefix: string, rules: Rules): Steps<JsonObject> {
  const members: [string, unknown][] = [];
  for (const key of Object.keys(object)) {
    yield;
    const path = `${prefix}${key}`;
    if (rules.isExcluded(path)) continue;
    const isIncluded = rules.isIncluded(path);
    const isWhole = isIncluded && !rules.mayExcludeInside(path);
    const part = isWhole ? object[key] : yield* select(object[key], { path, isIncluded }, rules);
    if (part !== undefined && (isIncluded || !isEmpty(part))) members.push([key, part]);
  }
  return objectOf(members);
}

/** Returns undefined for a scalar that is not selected. Arrays lose their empty elements. */
function* select(value: unknown, field: Field, rules: Rules): Steps<unknown> {
  if (isJsonObject(value)) return yield* selectFields(value, `${field.path}.`, rules);
  if (!Array.isArray(value)) return field.isIncluded ? value : undefined;
  const parts: unknown[] = [];
  for (const element of value) {
    const part = yield* select(element, field, rules);
    if (part !== undefined && !isEmpty(part)) parts.push(part);
    yield;
  }
  return parts;
}

function isEmpty(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return isJsonObject(value) && Object.keys(value).length === 0;
}
