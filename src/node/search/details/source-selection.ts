/** Selects the fields of a parsed source by patterns. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { globOf } from "../../../common/base/glob.js";
import { objectOf } from "../../../common/base/large-json.js";
import type { Steps } from "../../../common/base/steps.js";

export interface SourcePatterns {
  /** If empty, all fields are included. */
  readonly includes: readonly string[];
  readonly excludes: readonly string[];
}

type Matcher = (path: string) => boolean;

export function selectedFields(source: JsonObject, patterns: SourcePatterns): Steps<JsonObject> {
  const { includes, excludes } = patterns;
  return selectFields(source, "", {
    isIncluded: includes.length === 0 ? (): boolean => true : matcherOf(includes),
    isExcluded: matcherOf(excludes),
    mayExcludeInside: innerMatcherOf(excludes),
  });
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
