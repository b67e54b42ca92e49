/** Field types, and the conversion of JSON values to the values that are indexed. */
import type { Scalar } from "../../search/fields/scalars.js";
import { defaultDateFormat, parseDate } from "./dates.js";

/** An integer is a bigint only if a number cannot hold it. A boolean is 0 or 1. */
export type Value = string | number | bigint;

/** Values of different kinds are indexed separately, even if their fields have the same name. */
export type Kind = "text" | "keyword" | "number" | "date" | "boolean";

export const kindOfType = {
  text: "text",
  keyword: "keyword",
  long: "number",
  integer: "number",
  short: "number",
  byte: "number",
  double: "number",
  float: "number",
  /** The type of unmapped numbers: a long if the value is one, otherwise a double. */
  number: "number",
  date: "date",
  boolean: "boolean",
} as const;

export type FieldType = keyof typeof kindOfType;

/** The parts of a field's mapping that affect indexing. Bodies store them under these names. */
export interface FieldRule {
  readonly type: FieldType;
  readonly format?: string;
  readonly coerce?: boolean;
  readonly ignore_above?: number;
  readonly ignore_malformed?: boolean;
  readonly null_value?: Scalar;
  readonly fields?: Readonly<Record<string, FieldRule>>;
}

/** Each integer type has the values from `-bound` to `bound - 1`. */
export const integerBounds: Readonly<Partial<Record<FieldType, bigint>>> = {
  long: 2n ** 63n,
  integer: 2n ** 31n,
  short: 2n ** 15n,
  byte: 2n ** 7n,
};

/** Returns undefined if the value is not valid for the type. Integers lose their fraction. */
export function valueOf(given: Scalar, rule: FieldRule): Value | undefined {
  switch (kindOfType[rule.type]) {
    case "text":
    case "keyword":
      return String(given);
    case "boolean":
      return booleans.get(given);
    case "date":
      return parseDate(String(given), rule.format ?? defaultDateFormat, "down");
    default:
      return typedNumberOf(given, rule);
  }
}

const booleans = new Map<Scalar, number>([
  [true, 1],
  ["true", 1],
  [false, 0],
  ["false", 0],
  ["", 0],
]);

function typedNumberOf(given: Scalar, { type, coerce = true }: FieldRule): Value | undefined {
  const value = numberOf(given);
  if (value === undefined || (!coerce && typeof given === "string")) return undefined;
  const bound = integerBounds[type];
  if (bound !== undefined) {
    const whole = typeof value === "bigint" ? value : Math.trunc(value);
    return value >= -bound && value < bound && (coerce || whole === value) ? whole : undefined;
  }
  if (type === "number") return value;
  const rounded = type === "float" ? Math.fround(Number(value)) : Number(value);
  return Number.isFinite(rounded) ? rounded : undefined;
}

/** Reads a finite number, also from a string. Integers of 64 bits keep all their digits. */
export function numberOf(given: Scalar): number | bigint | undefined {
  if (typeof given === "number" && Math.abs(given) < 2 ** 53) return given;
  const text = String(given);
  if (!/^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?$/.test(text)) return undefined;
  const value = Number(text);
  if (!Number.isFinite(value)) return undefined;
  if (Number.isSafeInteger(value) || !/^[+-]?\d+$/.test(text)) return value;
  const exact = BigInt(text);
  // The factor keeps a value just below the range of a long from being rounded into it.
  if (BigInt.asIntN(64, exact) !== exact)
    return value === -(2 ** 63) ? value * (1 + 2 ** -52) : value;
  return exact;
}
