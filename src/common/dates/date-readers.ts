/** The elements of date formats. Like Java's parser, they never revise an element that matched. */
import {
  type DateField,
  DateFields,
  dateOf,
  field,
  type ParsedDate,
  type Rounding,
} from "./date-fields.js";
import { offsetMsOf, regionOf } from "./time-zones.js";

/** Adds values to `fields`. Returns the position after the element, or -1 if it does not match. */
export type Reader = (text: string, at: number, fields: DateFields) => number;

/** A string is literal text. */
type Element = Reader | string;

/** Reused, so that rejecting a text allocates nothing. */
const collected = new DateFields();

/** Returns undefined unless the whole text matches and the date exists. */
export function readDate(
  text: string,
  reader: Reader,
  rounding: Rounding,
  isAdjusting = false,
): ParsedDate | undefined {
  collected.present = 0;
  if (reader(text, 0, collected) !== text.length || collected.present === 0) return undefined;
  return dateOf(collected, rounding, isAdjusting);
}

export function sequence(...elements: readonly Element[]): Reader {
  return sequenceOf(elements);
}

export function sequenceOf(elements: readonly Element[]): Reader {
  return (text, start, fields) => {
    let at = start;
    for (const element of elements) {
      if (typeof element !== "string") at = element(text, at, fields);
      else at = text.startsWith(element, at) ? at + element.length : -1;
      if (at < 0) break;
    }
    return at;
  };
}

export function either(first: Reader, second: Reader): Reader {
  return (text, at, fields) => {
    const { present } = fields;
    const end = first(text, at, fields);
    if (end >= 0) return end;
    fields.present = present;
    return second(text, at, fields);
  };
}

export function optional(...elements: readonly Element[]): Reader {
  return either(sequenceOf(elements), (_text, at) => at);
}

export interface NumberOptions {
  /** `minus` allows a minus sign. `wide` also requires a sign before more than `min` digits. */
  readonly sign?: "minus" | "wide";
  /** Number of digits to leave to the next fields, as in `yyyyMMdd`. */
  readonly reserved?: number;
  /** Added to the value. */
  readonly base?: number;
}

/** Reads `min` to `max` digits. */
export function digits(
  target: DateField,
  min: number,
  max: number = min,
  { sign, reserved = 0, base = 0 }: NumberOptions = {},
): Reader {
  return (text, at, fields) => {
    const isNegative = sign !== undefined && text[at] === "-";
    const hasPlus = sign === "wide" && text[at] === "+";
    const start = isNegative || hasPlus ? at + 1 : at;
    const available = countDigits(text, start, max + reserved);
    if (available < min) return -1;
    const count = Math.max(min, available - reserved);
    if (sign === "wide" && !isNegative && hasPlus !== count > min) return -1;
    const value = base + numberAt(text, start, count);
    if (isNegative) return value > 0 && fields.add(target, -value) ? start + count : -1;
    return fields.add(target, value) ? start + count : -1;
  };
}

/** Reads the digits after the decimal point of the seconds. */
export function fraction(min: number, max: number = min): Reader {
  return (text, at, fields) => {
    const count = countDigits(text, at, max);
    return count >= min && fields.add(field.nanos, nanosAt(text, at, count)) ? at + count : -1;
  };
}

/** The first name stands for the minimum of the field. */
export function named(target: DateField, names: readonly string[]): Reader {
  return (text, at, fields) => {
    const index = names.findIndex((name) => text.startsWith(name, at));
    return fields.add(target, target.min + index) ? at + (names[index]?.length ?? 0) : -1;
  };
}

/** @param expression Must be sticky. Its first group is the offset, and is absent for UTC. */
export function offset(expression: RegExp): Reader {
  return (text, at, fields) => {
    expression.lastIndex = at;
    const match = expression.exec(text);
    if (match === null) return -1;
    const ms = match[1] === undefined ? 0 : offsetMsOf(match[1]);
    return ms !== undefined && fields.add(field.offsetMs, ms) ? expression.lastIndex : -1;
  };
}

/** Rejects regions such as `Europe/Paris`, whose offsets depend on the date. */
export const fixedZone: Reader = offset(
  /(?:UTC?|GMT)?([-+]\d\d:\d\d(?::\d\d)?)|(?:Etc\/)?(?:UTC|GMT0?)|UT|Z/y,
);

const regionName = /[A-Za-z][\w+-]{1,30}(?:\/[\w+-]{1,30}){0,2}/y;

/** Reads an offset or the name of a region. */
export const anyZone: Reader = (text, at, fields) => {
  regionName.lastIndex = at;
  const [whole = ""] = regionName.exec(text) ?? [];
  if (/^(?:(?:Etc\/)?(?:UTC|GMT0?)|UT|(?:UTC?|GMT)[-+].*|)$/.test(whole))
    return fixedZone(text, at, fields);
  // The next element of the pattern can look like the rest of a name.
  const name = regionOf(whole.toLowerCase()) ? whole : whole.replace(/[-+_/]?\d[^/]*$/, "");
  const region = regionOf(name.toLowerCase());
  if (region === undefined) return fixedZone(text, at, fields);
  fields.add(field.hasRegion, 1);
  fields.region = region;
  return at + name.length;
};

export function countDigits(text: string, start: number, max: number): number {
  const end = Math.min(text.length, start + max);
  let at = start;
  while (at < end && (text.charCodeAt(at) ^ 0x30) < 10) at += 1;
  return at - start;
}

/** The characters must be digits. */
export function numberAt(text: string, start: number, count: number): number {
  let value = 0;
  for (let at = start; at < start + count; at++) value = value * 10 + (text.charCodeAt(at) - 0x30);
  return value;
}

/** Returns a fraction of at most nine digits in billionths. */
export function nanosAt(text: string, start: number, count: number): number {
  let value = numberAt(text, start, count);
  for (let place = count; place < 9; place++) value *= 10;
  return value;
}
