/** The date formats of disk format 1. The accepted texts and their results must never change. */
import { field } from "../../../common/dates/date-fields.js";
import {
  digits,
  either,
  fraction,
  offset,
  optional,
  readDate,
  type Reader,
  sequence,
  sequenceOf,
} from "../../../common/dates/date-readers.js";

export const defaultDateFormat = "strict_date_optional_time||epoch_millis";

/** `up` completes a missing time to the end of the day, hour, minute or second. */
export type Rounding = "down" | "up";

type Parser = (text: string, rounding: Rounding) => number | undefined;

const readers = {
  yyyy: digits(field.year, 4),
  MM: digits(field.month, 2),
  dd: digits(field.day, 2),
  HH: digits(field.hour, 2),
  mm: digits(field.minute, 2),
  ss: digits(field.second, 2),
  SSS: fraction(3),
  XXX: offset(/Z|([-+]\d\d(?::?\d\d)?)/y),
};
const hoursOffset = offset(/([-+]\d\d)/y);

const { yyyy, MM, dd, HH, mm, ss, XXX } = readers;
// The second form reads `-0000`.
const signedYear = either(digits(field.year, 4, 4, { sign: "minus" }), sequence("-", yyyy));
const seconds = optional(":", ss, optional(either(sequence("."), sequence(",")), fraction(1, 9)));
const time = optional("T", optional(HH, optional(":", mm, seconds), optional(XXX)));
const iso = sequence(signedYear, optional("-", MM, optional("-", dd, time)));

const parsers = new Map<string, Parser | undefined>([
  ["epoch_millis", epochParser(1)],
  ["epoch_second", epochParser(1000)],
  ["strict_date_optional_time", calendarParser(iso)],
  ["date_optional_time", calendarParser(iso)],
  ["strict_date", patternParser("yyyy-MM-dd")],
  ["date", patternParser("yyyy-MM-dd")],
  ["basic_date", patternParser("yyyyMMdd")],
]);
const parsersCountMax = 1000;

/** @param format Names or patterns, separated by `||`. */
export function isSupportedDateFormat(format: string): boolean {
  return format.split("||").every((part) => parserOf(part) !== undefined);
}

/** Returns milliseconds since 1970, or undefined if the text does not have the format. */
export function parseDate(text: string, format: string, rounding: Rounding): number | undefined {
  for (const part of format.split("||")) {
    const timeMs = parserOf(part)?.(text, rounding);
    if (timeMs !== undefined) return timeMs;
  }
  return undefined;
}

function parserOf(format: string): Parser | undefined {
  if (parsers.has(format)) return parsers.get(format);
  const parser = patternParser(format);
  if (parsers.size < parsersCountMax) parsers.set(format, parser);
  return parser;
}

function epochParser(unitMs: number): Parser {
  return (text, rounding) => {
    if (!/^-?\d+(\.\d+)?$/.test(text)) return undefined;
    const restMs = rounding === "up" && !text.includes(".") ? unitMs - 1 : 0;
    const timeMs = Math.floor(Number(text) * unitMs) + restMs;
    return Number.isSafeInteger(timeMs) ? timeMs : undefined;
  };
}

/** Supports patterns such as `yyyy/MM/dd HH:mm:ss`, which have a year and no part twice. */
function patternParser(pattern: string): Parser | undefined {
  const parts: string[] = pattern.match(/yyyy|MM|dd|HH|mm|ss|SSS|XXX|'[TZ]'|[-/:., ]/g) ?? [];
  const names = parts.filter((part) => /^\w/.test(part));
  if (parts.join("") !== pattern || !names.includes("yyyy")) return undefined;
  if (new Set(names).size < names.length) return undefined;
  const parserWith = (table: Readonly<Record<string, Reader>>): Parser =>
    calendarParser(sequenceOf(parts.map((part) => table[part] ?? part[1] ?? part)));
  const parser = parserWith(readers);
  if (!names.includes("XXX")) return parser;
  // Digits after the hours of an offset can belong to the next part.
  const fallback = parserWith({ ...readers, XXX: hoursOffset });
  return (text, rounding) => parser(text, rounding) ?? fallback(text, rounding);
}

function calendarParser(reader: Reader): Parser {
  return (text, rounding) => {
    const date = readDate(text, reader, rounding);
    return date === undefined ? undefined : date.localMs - (date.offsetMs ?? 0);
  };
}
