/**
 * Converts the values of a source to the keys of a field. A changed result needs a new
 * {@link valuesVersion}, which makes the nodes rebuild their columns.
 */
import type { Instant } from "../../../common/dates/date-format.js";
import { keywordBytesMax } from "../limits.js";
import { type Key, keyOfAddress, keyOfNumber, keyOfText } from "./keys.js";
import { type Rule, textOf } from "./rule.js";
import { isScalar, type Scalar } from "./scalars.js";

export const valuesVersion = 1;

/** The lowest value of each integer type, and the first one that is too high. */
export const integerRanges: ReadonlyMap<string, readonly [number, number]> = new Map([
  ["long", [-(2 ** 63), 2 ** 63]],
  ["unsigned_long", [0, 2 ** 64]],
  ["integer", [-(2 ** 31), 2 ** 31]],
  ["short", [-(2 ** 15), 2 ** 15]],
  ["byte", [-(2 ** 7), 2 ** 7]],
]);

const booleans = new Map<Scalar, Key>([
  [true, keyOfNumber(1)],
  ["true", keyOfNumber(1)],
  [false, keyOfNumber(0)],
  ["false", keyOfNumber(0)],
  ["", keyOfNumber(0)],
]);

/**
 * Returns a key, or for the kind `text` the text to analyze. Returns null if there is nothing to
 * index, and undefined if the value does not fit.
 */
export function keyOf(rule: Rule, given: unknown): Key | null | undefined {
  const isEmpty = given === null || (given === "" && rule.kind === "number" && rule.coerces);
  const value = isEmpty ? rule.nullValue : given;
  if (value === undefined) return null;
  if (rule.kind === "other") return rule.type === "alias" ? undefined : "";
  return isScalar(value) ? keyOfScalar(rule, value) : undefined;
}

function keyOfScalar(rule: Rule, value: Scalar): Key | null | undefined {
  switch (rule.kind) {
    case "text":
      return String(value);
    case "keyword":
      return keywordOf(rule, String(value));
    case "number":
      return typedNumberOf(rule, value);
    case "boolean":
      return booleans.get(value);
    case "ip":
      return keyOfAddress(String(value));
    default:
      return dateOf(rule, String(value));
  }
}

function keywordOf(rule: Rule, text: string): Key | null | undefined {
  if (rule.type === "constant_keyword")
    return text === textOf(rule.json["value"]) ? null : undefined;
  if (text.length > rule.lengthMax) return null;
  const key = keyOfText(rule.normalizer?.normalize(text) ?? text);
  return key.length <= keywordBytesMax || rule.type === "wildcard" ? key : undefined;
}

function dateOf(rule: Rule, text: string): Key | undefined {
  const instant = rule.dates?.parse(text);
  if (instant === undefined) return undefined;
  const time = timeOf(rule, instant);
  return rule.kind === "date" || (time >= 0 && time < 2 ** 63) ? keyOfNumber(time) : undefined;
}

/** Returns milliseconds or nanoseconds since 1970. */
export function timeOf({ kind }: Rule, { ms, nanos }: Instant): number | bigint {
  if (kind === "date") return ms;
  return Math.abs(ms) < 1e13 ? BigInt(ms) * 1_000_000n + BigInt(nanos) : ms * 1e6;
}

function typedNumberOf(rule: Rule, given: Scalar): Key | undefined {
  // OpenSearch ignores spaces around a number, except for a 64-bit integer.
  const isTrimmed = typeof given === "string" && !rule.isGuessed && !rule.type.endsWith("long");
  const value = exactValueOf(isTrimmed ? given.trim() : given);
  if (value === undefined) return undefined;
  return rule.isGuessed ? keyOfNumber(value) : declaredNumberOf(rule, given, value);
}

function declaredNumberOf(rule: Rule, given: Scalar, value: number | bigint): Key | undefined {
  if (!rule.coerces && typeof given === "string") return undefined;
  const large = largeDecimalOf(rule, given);
  const rounded = roundedFor(rule, large?.whole ?? value);
  if (rounded === undefined) return undefined;
  const losesFraction = large?.hasFraction ?? (rounded !== value && integerRanges.has(rule.type));
  return losesFraction && !rule.coerces ? undefined : keyOfNumber(rounded);
}

/** For a 64-bit field: reads a number with a decimal point that a double would round. */
export function largeDecimalOf(
  { type }: Rule,
  given: Scalar,
): { readonly whole: bigint; readonly hasFraction: boolean } | undefined {
  if (typeof given === "number" || !type.endsWith("long")) return undefined;
  const [, whole, fraction = ""] = /^([+-]?[1-9]\d{14,19})\.(\d*)$/.exec(String(given)) ?? [];
  if (whole === undefined) return undefined;
  return { whole: BigInt(whole), hasFraction: /[1-9]/.test(fraction) };
}

/** Returns the number that a declared field stores, or undefined if it is out of range. */
export function roundedFor(
  { type, json }: Rule,
  value: number | bigint,
): number | bigint | undefined {
  const range = integerRanges.get(type);
  if (range !== undefined) {
    if (value < range[0] || value >= range[1]) return undefined;
    return typeof value === "bigint" ? value : Math.trunc(value);
  }
  let rounded = Number(value);
  if (type === "float") rounded = Math.fround(rounded);
  if (type === "half_float") rounded = halfFloatOf(Math.fround(rounded));
  if (type === "scaled_float") {
    const factor = Number(textOf(json["scaling_factor"]) ?? 1);
    rounded = Math.round(rounded * factor) / factor;
  }
  return Number.isFinite(rounded) ? rounded : undefined;
}

/** A half float has 11 significant bits. A value between two of them goes to the even one. */
function halfFloatOf(value: number): number {
  if (Math.abs(value) >= 65_520) return Infinity;
  let step = 2 ** -24;
  while (Math.abs(value) >= 2048 * step) step *= 2;
  const count = Math.round(value / step);
  return (count - value / step === 0.5 && count % 2 !== 0 ? count - 1 : count) * step;
}

export function isNumeric(text: string): boolean {
  // Most other texts fail these faster checks, also addresses and versions.
  if (text.charCodeAt(0) > 0x39 || text.charCodeAt(text.length - 1) > 0x39) return false;
  if (text.includes(".", text.indexOf(".") + 1)) return false;
  return /^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?$/.test(text);
}

/** Reads a finite number, also from a string. Integers of up to 64 bits keep all their digits. */
export function exactValueOf(given: Scalar): number | bigint | undefined {
  if (typeof given === "number" && Math.abs(given) < 2 ** 53) return given;
  const text = String(given);
  const value = isNumeric(text) ? Number(text) : NaN;
  if (!Number.isFinite(value)) return undefined;
  const isLarge = Math.abs(value) >= 2 ** 53 && Math.abs(value) <= 2 ** 64;
  return isLarge && /^[+-]?\d+$/.test(text) ? BigInt(text) : value;
}
