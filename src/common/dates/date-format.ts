/**
 * Parses dates in the formats of mappings and queries. No result depends on the locale. Only the
 * rules of a region such as `Europe/Paris` come from Node.js.
 */
import { builtInReaders } from "./built-in-readers.js";
import type { ParsedDate, Rounding } from "./date-fields.js";
import { alternativesOf, dateFormatProblem, epochUnitsMs, patternOf } from "./date-formats.js";
import { patternParts } from "./date-patterns.js";
import { countDigits, nanosAt, numberAt, readDate } from "./date-readers.js";
import { readIsoTime } from "./iso-time.js";
import { patternReader } from "./pattern-reader.js";
import { regionOf, type TimeZone } from "./time-zones.js";
import { dateMsMax, dayMs, ZonedTime } from "./zoned-time.js";

export type { Rounding };

export const defaultDateFormat = "strict_date_optional_time||epoch_millis";

export interface Instant {
  readonly ms: number;
  /** Nanoseconds within the millisecond, from 0 to 999,999. */
  readonly nanos: number;
}

export interface DateFormat {
  /** The argument of `dateFormatOf`. */
  readonly name: string;
  /**
   * Returns undefined if the text does not have the format. Never throws.
   *
   * @param zone Applies if the text has no offset; as in OpenSearch, also to `epoch_millis`.
   */
  parse(text: string, rounding?: Rounding, zone?: TimeZone): Instant | undefined;
}

type Parser = (text: string, rounding: Rounding) => ParsedDate | undefined;

const formats = new Map<string, DateFormat | undefined>();
const formatsCountMax = 256;
const formatLengthMax = 4_096;

/**
 * Returns undefined if the format is invalid or unsupported.
 *
 * @param format Names or Java patterns, separated by `||`.
 */
export function dateFormatOf(format: string): DateFormat | undefined {
  const known = formats.get(format);
  if (known !== undefined || formats.has(format) || format.length > formatLengthMax) return known;
  const created = createFormat(format);
  if (formats.size >= formatsCountMax) formats.clear();
  formats.set(format, created);
  return created;
}

function createFormat(name: string): DateFormat | undefined {
  if (dateFormatProblem(name) !== undefined) return undefined;
  const parsers = alternativesOf(name).map((alternative) => parserOf(alternative.trim()));
  if (!parsers.every((parser) => parser !== undefined)) return undefined;
  return {
    name,
    parse(text, rounding = "down", zone) {
      for (const parser of parsers) {
        const date = parser(text, rounding);
        if (date !== undefined) return instantOf(date, zone);
      }
      return undefined;
    },
  };
}

function instantOf({ localMs, nanos, offsetMs }: ParsedDate, zone?: TimeZone): Instant | undefined {
  if (offsetMs !== undefined || zone === undefined) return { ms: localMs - (offsetMs ?? 0), nanos };
  if (Math.abs(localMs) > dateMsMax - dayMs) return undefined;
  return { ms: ZonedTime.atLocal(localMs, zone).epochMs, nanos };
}

/** Built-in formats in which OpenSearch adjusts February 30 and 24:00 without rounding up. */
const adjustingNames = /^strict_date_hour(_minute(_second)?)?$/;

function parserOf(alternative: string): Parser | undefined {
  const unitMs = epochUnitsMs.get(alternative);
  if (unitMs !== undefined) return (text, rounding) => readEpoch(text, rounding, unitMs);
  const isPattern = patternOf(alternative) === alternative;
  const name = isPattern ? "" : alternative.replace(/[A-Z]/g, "_$&").toLowerCase();
  const reader = isPattern ? patternReader(patternParts(alternative)) : builtInReaders.get(name);
  if (reader === undefined) return undefined;
  const isAdjusting = adjustingNames.test(name);
  const plain: Parser = (text, rounding) =>
    readDate(text, reader, rounding, isAdjusting || rounding === "up");
  const parser: Parser = isPattern
    ? plain
    : (text, rounding) => plain(text, rounding) ?? readInRegion(text, rounding, plain);
  if (!/date_optional_time|iso8601/.test(name)) return parser;
  return (text, rounding) => {
    // OpenSearch reads -86400 as a year. Here, it is left to `epoch_millis`, as in release 0.6.
    if (text[0] === "-" && /^-\d{5,}$/.test(text)) return undefined;
    return readIsoTime(text, rounding) ?? parser(text, rounding);
  };
}

const regionalLengthMax = 80;
const regionalTime = /^([-+\dT][-\d:.,TW]*\d)([A-Z][A-Za-z][\w/+-]*)$/;

/** Each built-in format that accepts `Z` after the time also accepts the name of a region there. */
function readInRegion(text: string, rounding: Rounding, parse: Parser): ParsedDate | undefined {
  const [, time, name] = (text.length <= regionalLengthMax && regionalTime.exec(text)) || [];
  if (time === undefined || name === undefined) return undefined;
  const date = parse(`${time}Z`, rounding);
  if (date === undefined || Math.abs(date.localMs) > dateMsMax - dayMs) return undefined;
  const zone = regionOf(name.toLowerCase());
  return (
    zone && { ...date, offsetMs: date.localMs - ZonedTime.atLocal(date.localMs, zone).epochMs }
  );
}

function readEpoch(text: string, rounding: Rounding, unitMs: number): ParsedDate | undefined {
  const start = text[0] === "-" ? 1 : 0;
  const point = start + countDigits(text, start, 19);
  if (point === start) return undefined;
  const places = countDigits(text, point + 1, unitMs === 1 ? 6 : 9);
  if (point < text.length && (text[point] !== "." || point + 1 + places < text.length)) {
    return undefined;
  }
  const sign = start === 0 ? 1 : -1;
  const nanos =
    point === text.length && rounding === "up"
      ? unitMs * 1e6 - 1
      : (sign * nanosAt(text, point + 1, places) * unitMs) / 1_000;
  const restMs = Math.floor(nanos / 1e6);
  // Adding to 0 avoids a negative zero.
  const localMs = 0 + sign * numberAt(text, start, point - start) * unitMs + restMs;
  if (!Number.isSafeInteger(localMs)) return undefined;
  return { localMs, nanos: nanos - restMs * 1e6, offsetMs: undefined };
}
