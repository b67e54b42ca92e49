/** Checks the shapes of the parts of a search request. Each function throws a RequestError. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { ownValue } from "../../../common/base/own-value.js";
import { hasDateMath } from "../../../common/dates/date-math.js";
import { isScalar, type Scalar } from "../fields/scalars.js";
import { clausesMax } from "../limits.js";
import { invalidValue, preview, RequestError } from "../request-error.js";

export function tooManyClauses(): RequestError {
  const reason = `the query has more than ${clausesMax} clauses and words`;
  return new RequestError("too_many_clauses", reason);
}

export function syntaxError(reason: string): RequestError {
  return new RequestError("parsing_exception", reason);
}

/** Gives the errors in the syntax of a part the type that OpenSearch has for `bool` and `sort`. */
export function asContent<Result>(parse: () => Result): Result {
  try {
    return parse();
  } catch (error) {
    const types = ["parsing_exception", "illegal_argument_exception"];
    if (!(error instanceof RequestError) || !types.includes(error.type)) throw error;
    throw new RequestError("x_content_parse_exception", error.message);
  }
}

const matchDefaults = { auto_generate_synonyms_phrase_query: true };
const patternDefaults = { rewrite: "constant_score" };
const regexpDefaults = { ...patternDefaults, max_determinized_states: 10_000 };

const defaultsOfQueries: Readonly<Record<string, JsonObject>> = {
  match: matchDefaults,
  multi_match: matchDefaults,
  query_string: { ...matchDefaults, ...regexpDefaults, enable_position_increments: true },
  simple_query_string: matchDefaults,
  prefix: patternDefaults,
  wildcard: patternDefaults,
  regexp: regexpDefaults,
  bool: {
    adjust_pure_negative: true,
    minimum_should_match: null,
    must: null,
    filter: null,
    should: null,
    must_not: null,
  },
};

/** Removes unsupported options that have their default values. Some clients always send them. */
export function withoutDefaults(options: JsonObject, defaults: JsonObject): JsonObject {
  const isDefault = (key: string): boolean => {
    const value = ownValue(options, key);
    return (typeof value === "string" ? value.toLowerCase() : value) === defaults[key];
  };
  const keys = Object.keys(defaults).filter(isDefault);
  if (keys.length === 0) return options;
  return Object.fromEntries(Object.entries(options).filter(([key]) => !keys.includes(key)));
}

/** Returns an object that has no other keys than the allowed ones. */
export function optionsOf(owner: string, given: unknown, allowed: readonly string[]): JsonObject {
  if (!isJsonObject(given)) throw syntaxError(`[${owner}] must be an object`);
  const value = withoutDefaults(given, ownValue(defaultsOfQueries, owner) ?? {});
  const unknown = Object.keys(value).find((key) => !allowed.includes(key));
  if (unknown === undefined) return value;
  throw syntaxError(
    `[${owner}] does not support [${preview(unknown)}]; it supports [${allowed.join(", ")}]`,
  );
}

export function onlyMemberOf(owner: string, value: unknown): [string, unknown] {
  const [member, ...others] = isJsonObject(value) ? Object.entries(value) : [];
  if (member?.[0] === "" && owner !== "query") throw invalidValue(`[${owner}] has an empty name`);
  if (member !== undefined && others.length === 0) return member;
  const isEmpty = isJsonObject(value) && member === undefined;
  const errorOf = isEmpty && !/match|terms/.test(owner) ? invalidValue : syntaxError;
  throw errorOf(`[${owner}] must be an object with exactly one key`);
}

export function scalarOf(owner: string, value: unknown): Scalar {
  if (isScalar(value)) return value;
  throw syntaxError(`[${owner}] must be a string, a number or a boolean`);
}

/** A single value counts as a list of one. */
export function listOf(value: unknown): readonly unknown[] {
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}

/** The first choice is the default. */
export function choiceOf<T extends string>(owner: string, value: unknown, choices: [T, ...T[]]): T {
  if (value === undefined) return choices[0];
  const choice = choices.find((one) => typeof value === "string" && one === value.toLowerCase());
  if (choice !== undefined) return choice;
  throw invalidValue(
    `[${owner}] does not support [${preview(value)}]; it supports [${choices.join(", ")}]`,
  );
}

/** Evaluates `minimum_should_match`, which is a number or a percentage, and can be negative. */
export function shouldCountOf(value: unknown, clausesCount: number): number {
  const parts = /^(-?)(\d{1,9})(%?)$/.exec(String(scalarOf("minimum_should_match", value)));
  if (parts === null) {
    throw syntaxError("[minimum_should_match] supports only an integer or a percentage");
  }
  const [, sign, digits, percent] = parts;
  const count = percent === "" ? Number(digits) : Math.trunc((clausesCount * Number(digits)) / 100);
  return sign === "" ? count : Math.max(0, clausesCount - count);
}

export function fieldError(reason: string): RequestError {
  return new RequestError("query_shard_exception", reason);
}

/** The options of a field rule out a query. A lenient query skips the field. */
export class UnsuitedFieldError extends RequestError {
  constructor(reason: string) {
    super("query_shard_exception", reason);
  }
}

const probableMath = /^now$|^\s*(now|Now|NOW)\s*(\/|[-+]\s*(\d|[a-zA-Z]?$))|\d[Zz]?\|\|[-+/]/;

/** True for date math, and for a text that is probably misspelt date math. */
export function isDateMath(bound: Scalar): boolean {
  return typeof bound === "string" && (probableMath.test(bound) || hasDateMath(bound));
}

/** Comparing `now-30d` as text would find all times. */
export function dateMathError(name: string, advice: string): RequestError {
  return fieldError(`[range] has date math, but [${preview(name)}] is not a date field; ${advice}`);
}

export function timeoutError(): RequestError {
  return new RequestError("timeout_exception", "the search took too long; use a narrower query");
}
