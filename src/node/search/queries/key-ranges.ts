/**
 * Converts the values of a query to ranges of keys. Each function throws a RequestError for a value
 * that does not fit the field.
 */
import { errorText, MasterError } from "../../../common/base/errors.js";
import { assertDefined } from "../../../common/base/assert.js";
import { DateError } from "../../../common/dates/date-error.js";
import { dateFormatOf } from "../../../common/dates/date-format.js";
import { resolveDate } from "../../../common/dates/date-math.js";
import { timeZoneOf } from "../../../common/dates/time-zones.js";
import {
  afterAllKeys,
  keyAfter,
  keyOfNumber,
  keyOfText,
  keysOfNetwork,
  onlyKey,
} from "../fields/keys.js";
import type { Key, KeyRange } from "../fields/keys.js";
import { isDate, type Rule } from "../fields/rule.js";
import type { Scalar } from "../fields/scalars.js";
import {
  exactValueOf,
  integerRanges,
  keyOf,
  largeDecimalOf,
  roundedFor,
  timeOf,
} from "../fields/values.js";
import { invalidValue, preview, RequestError } from "../request-error.js";
import type { Bounds, Comparison, RangeOptions } from "./clause.js";
import { fieldError } from "./syntax.js";

export interface TimeOptions extends RangeOptions {
  readonly nowMs: number;
}

/** A guessed field can still have such a value under its JSON type. */
export class MisfitError extends RequestError {}

/** False for most terms that do not fit a guessed field. It is much faster than catching an error. */
export function mayFit(rule: Rule, term: Scalar): boolean {
  if (rule.kind === "number" || rule.kind === "boolean") return keyOf(rule, term) !== undefined;
  const text = String(term);
  if (rule.kind === "ip") return keysOfNetwork(text) !== undefined;
  return !isDate(rule) || /^now|\|\|/.test(text) || rule.dates?.parse(text) !== undefined;
}

/** A date stands for a period, and an address can be a network. */
export function keysOfTerm(rule: Rule, term: Scalar, options: TimeOptions): KeyRange {
  if (isDate(rule))
    return keysOfBounds(
      rule,
      [
        [">=", term],
        ["<=", term],
      ],
      options,
    );
  if (rule.kind === "ip") return keysOfNetwork(String(term)) ?? misfit(rule, term);
  return onlyKey(rule.kind === "number" ? numberKeyOf(rule, term, true) : plainKeyOf(rule, term));
}

export function keysOfBounds(rule: Rule, bounds: Bounds, options: TimeOptions): KeyRange {
  let [from, to] = ["", afterAllKeys];
  for (const [comparison, bound] of bounds) {
    const key = isDate(rule)
      ? timeKeyOf(rule, comparison, bound, options)
      : plainKeyOf(rule, bound);
    const edge = isAfterValue(comparison) ? keyAfter(key) : key;
    if (comparison.startsWith(">")) from = edge;
    else to = edge;
  }
  return { from, to };
}

export function plainKeyOf(rule: Rule, given: Scalar): Key {
  if (rule.kind === "number") return numberKeyOf(rule, given, false);
  if (rule.kind === "boolean" || rule.kind === "ip") {
    return (given === "" ? undefined : keyOf(rule, given)) ?? misfit(rule, given);
  }
  return keyOfText(rule.normalizer?.normalize(String(given)) ?? String(given));
}

/** True if the edge of the range is at the end of the given value. */
function isAfterValue(comparison: Comparison): boolean {
  return comparison === ">" || comparison === "<=";
}

/** Unlike a value in a document, it keeps its fraction if the field has integers. */
function numberKeyOf(rule: Rule, given: Scalar, isTerm: boolean): Key {
  const { type, isGuessed } = rule;
  const value = exactValueOf(given) ?? misfit(rule, given);
  if (isGuessed) return keyOfNumber(value);
  const large = largeDecimalOf(rule, given);
  if (large !== undefined && roundedFor(rule, large.whole) !== undefined) {
    const { whole, hasFraction } = large;
    // No integer has the key that directly follows that of another one.
    return hasFraction ? keyAfter(keyOfNumber(whole < 0 ? whole - 1n : whole)) : keyOfNumber(whole);
  }
  // OpenSearch accepts each 32-bit integer in a query on a smaller type.
  const widened = type === "byte" || type === "short" ? { ...rule, type: "integer" } : rule;
  const rounded = roundedFor(widened, value) ?? misfit(rule, given);
  const isCoarse = type === "half_float" || type === "scaled_float";
  return keyOfNumber(integerRanges.has(type) || (isCoarse && !isTerm) ? value : rounded);
}

function timeKeyOf(rule: Rule, comparison: Comparison, given: Scalar, options: TimeOptions): Key {
  const format = options.format === undefined ? rule.dates : dateFormatOf(options.format);
  try {
    const instant = resolveDate(String(given), {
      format: assertDefined(format, "the parser has checked the format"),
      rounding: isAfterValue(comparison) ? "up" : "down",
      zone: options.zone === undefined ? undefined : timeZoneOf(options.zone),
      nowMs: options.nowMs,
    });
    return keyOfNumber(timeOf(rule, instant));
  } catch (error) {
    if (error instanceof DateError) throw new MisfitError("parse_exception", error.message);
    throw error instanceof MasterError ? invalidValue(errorText(error)) : error;
  }
}

function misfit({ name, type }: Rule, given: Scalar): never {
  const error = fieldError(
    `failed to create query: [${preview(given)}] is not valid for field [${name}] of type [${type}]`,
  );
  throw new MisfitError(error.type, error.message);
}
