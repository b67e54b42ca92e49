/** Parses dates in the common formats of OpenSearch's mappings. */

export const defaultDateFormat = "strict_date_optional_time||epoch_millis";

/** `up` completes a missing time to the end of the day, hour, minute or second. */
export type Rounding = "down" | "up";

type Parser = (text: string, rounding: Rounding) => number | undefined;

const zone = String.raw`(?<zone>Z|[+-]\d\d(?::?\d\d)?)`;
const seconds = String.raw`(?::(?<ss>\d\d)(?:[.,](?<SSS>\d{1,9}))?)?`;
const time = String.raw`(?:T(?:(?<HH>\d\d)(?::(?<mm>\d\d)${seconds})?${zone}?)?)?`;
const iso = String.raw`(?<yyyy>-?\d{4})(?:-(?<MM>\d\d)(?:-(?<dd>\d\d)${time})?)?`;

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
  const expressions = parts.map((part) => {
    if (part === "XXX") return zone;
    return names.includes(part) ? `(?<${part}>\\d{${part.length}})` : `[${part[1] ?? part}]`;
  });
  return calendarParser(expressions.join(""));
}

function calendarParser(expression: string): Parser {
  const whole = new RegExp(`^${expression}$`);
  return (text, rounding) => {
    const parts = whole.exec(text)?.groups;
    if (parts === undefined) return undefined;
    const part = (name: string, last: number): number =>
      Number(parts[name] ?? (rounding === "up" ? last : 0));
    const [month, day] = [Number(parts["MM"] ?? 1) - 1, Number(parts["dd"] ?? 1)];
    const [hour, minute, second] = [part("HH", 23), part("mm", 59), part("ss", 59)];
    const fraction = parts["SSS"]?.padEnd(3, "0").slice(0, 3) ?? part("SSS", 999);
    const date = new Date(0);
    date.setUTCFullYear(Number(parts["yyyy"]), month, day);
    if (date.getUTCMonth() !== month || hour > 23 || minute > 59 || second > 59) return undefined;
    const offsetMs = zoneOffsetMs(parts["zone"] ?? "Z");
    if (offsetMs === undefined) return undefined;
    return date.setUTCHours(hour, minute, second, Number(fraction)) - offsetMs;
  };
}

function zoneOffsetMs(text: string): number | undefined {
  const [, sign, hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/.exec(text) ?? [];
  const offsetMinutes = Number(hours) * 60 + Number(minutes);
  if (Number(minutes) > 59 || offsetMinutes > 18 * 60) return undefined;
  return (sign === "-" ? -offsetMinutes : offsetMinutes) * 60_000;
}
