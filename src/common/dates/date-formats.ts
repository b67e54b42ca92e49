/** Date formats of OpenSearch: built-in names or Java patterns, separated by `||`. */
import { patternProblem } from "./date-patterns.js";

const [date, time, basicTime] = ["uuuu-MM-dd", "HH:mm:ss", "HHmmss"];
const optionalTime = `uuuu[-MM[-dd['T'HH[:mm[:ss[.SSS]]][XXX]]]]`;

/** Formats that end with a time. With the suffix `_no_millis`, the time has no fraction. */
const timeFormats = Object.entries({
  basic_date_time: `uuuuMMdd'T'${basicTime}`,
  basic_ordinal_date_time: `uuuuDDD'T'${basicTime}`,
  basic_t_time: `'T'${basicTime}`,
  basic_time: basicTime,
  basic_week_date_time: `YYYY'W'wwe'T'${basicTime}`,
  date_time: `${date}'T'${time}`,
  ordinal_date_time: `uuuu-DDD'T'${time}`,
  t_time: `'T'${time}`,
  time,
  week_date_time: `YYYY-'W'ww-e'T'${time}`,
}).flatMap(([name, pattern]): [string, string][] => [
  [name, `${pattern}.SSSXXX`],
  [`${name}_no_millis`, `${pattern}XXX`],
]);

const patternsByName: ReadonlyMap<string, string> = new Map([
  ...timeFormats,
  ...Object.entries({
    basic_date: "uuuuMMdd",
    basic_ordinal_date: "uuuuDDD",
    basic_week_date: "YYYY'W'wwe",
    date,
    date_hour: `${date}'T'HH`,
    date_hour_minute: `${date}'T'HH:mm`,
    date_hour_minute_second: `${date}'T'${time}`,
    date_hour_minute_second_fraction: `${date}'T'${time}.SSS`,
    date_hour_minute_second_millis: `${date}'T'${time}.SSS`,
    date_optional_time: optionalTime,
    hour: "HH",
    hour_minute: "HH:mm",
    hour_minute_second: time,
    hour_minute_second_fraction: `${time}.SSS`,
    hour_minute_second_millis: `${time}.SSS`,
    ordinal_date: "uuuu-DDD",
    week_date: "YYYY-'W'ww-e",
    weekyear: "YYYY",
    weekyear_week: "YYYY-'W'ww",
    weekyear_week_day: "YYYY-'W'ww-e",
    year: "uuuu",
    year_month: "uuuu-MM",
    year_month_day: "uuuu[-MM[-dd]]",
  }),
]);

/** Built-in formats with all their names. Basic formats have a strict form only with weeks. */
const builtIn: ReadonlyMap<string, string> = new Map([
  ...[...patternsByName]
    .flatMap(([name, pattern]) => {
      const names = /^basic_(?!week)/.test(name) ? [name] : [name, `strict_${name}`];
      return names.map((one) => [one, pattern] as const);
    })
    .concat([["strict_date_optional_time_nanos", optionalTime]])
    .flatMap(([name, pattern]) => [[name, pattern] as const, [camelCase(name), pattern] as const]),
  ["week_year", "YYYY"],
  ["iso8601", optionalTime],
  ["rfc3339_lenient", optionalTime],
]);

/** These formats are numbers, so they have no pattern. */
export const epochUnitsMs: ReadonlyMap<string, number> = new Map([
  ["epoch_millis", 1],
  ["epoch_second", 1_000],
]);

function camelCase(name: string): string {
  return name.replace(/_(.)/g, (_all, letter: string) => letter.toUpperCase());
}

/** Returns the names and patterns in a format. A leading `8` once selected the syntax of Java 8. */
export function alternativesOf(format: string): readonly string[] {
  return format.replace(/^8/, "").split("||");
}

/** Returns the pattern of a built-in name. Any other text is already a pattern. */
export function patternOf(alternative: string): string {
  return builtIn.get(alternative) ?? alternative;
}

/** Returns OpenSearch's message for an invalid format, followed by its cause if it has one. */
export function dateFormatProblem(format: string): readonly string[] | undefined {
  if (format === "") return ["No date pattern provided"];
  const alternatives = alternativesOf(format);
  if (alternatives.includes("")) {
    return [`Cannot have empty element in multi date format pattern: ${alternatives.join("||")}`];
  }
  for (const untrimmed of alternatives) {
    const alternative = untrimmed.trim();
    if (alternative === "") return ["No date pattern provided"];
    if (builtIn.has(alternative) || epochUnitsMs.has(alternative)) continue;
    const problem = patternProblem(alternative);
    if (problem !== undefined) return [`Invalid format: [${alternative}]: ${problem}`, problem];
  }
  return undefined;
}
