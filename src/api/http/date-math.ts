/** Resolves date math in index names. For example, `<logs-{now/d-1d}>` is yesterday's index. */
import { RestError } from "./errors.js";
import { MasterError } from "../../base/errors.js";

const defaultFormat = "yyyy.MM.dd";

/**
 * Resolves the names in a list that have the form `<...>`. As in OpenSearch, exclusions cannot
 * contain date math.
 *
 * @throws RestError `parse_exception`
 */
export function resolveNames(expression: string, nowMs: number): string {
  if (!expression.includes("<")) return expression;
  const names = expression.split(",").map((name) => {
    const [, template] = /^<(.*)>$/.exec(name) ?? [];
    if (template === "") {
      throw new RestError(400, "parse_exception", "[<>] contains no name; write <logs-{now/d}>");
    }
    return template === undefined ? name : resolveTemplate(template, nowMs);
  });
  return names.join(",");
}

/**
 * Replaces each `{date math{format|time zone}}` by the formatted date. Literal braces in the name
 * are written as `\{` and `\}`.
 */
function resolveTemplate(template: string, nowMs: number): string {
  return template.replace(
    /\\([{}])|\{([^{}]*)(\{([^{}]*)\})?\}|[{}]/g,
    (part: string, ...groups: (string | undefined)[]) => {
      const [escaped, math, formatPart, format = defaultFormat] = groups;
      if (escaped !== undefined) return escaped;
      if (math === undefined || (formatPart !== undefined && format === "")) {
        const text =
          `[<${template}>] contains an invalid [${part}]; ` +
          "write {now/d{yyyy.MM.dd}}, and \\{ or \\} for a brace in the name";
        throw new RestError(400, "parse_exception", text);
      }
      const [pattern = "", ...zone] = format.split("|");
      return formatDate(applyDateMath(math, ZonedTime.at(nowMs, zone.join("|") || "UTC")), pattern);
    },
  );
}

/**
 * Applies steps such as `-1d` (subtract a day) and `/M` (round down to the month) to the current
 * time, from left to right.
 */
function applyDateMath(math: string, now: ZonedTime): ZonedTime {
  const [, steps] = /^now((?:[+-]\d{0,6}[yMwdhHms]|\/[yMwdhHms])*)$/.exec(math) ?? [];
  if (steps === undefined) {
    const text = `invalid date math [${math}]; use [now], and steps such as [-1d] and [/M]`;
    throw new RestError(400, "parse_exception", text, dateParseCause(math));
  }
  let time = now;
  for (const [, sign, count, letter] of steps.matchAll(/([+\-/])(\d*)(\w)/g)) {
    const unit = (letter === "H" ? "h" : letter) as DateUnit;
    if (sign === "/") time = time.roundedDown(unit);
    else time = time.plus(Number(`${sign ?? ""}${count === "" ? "1" : (count ?? "")}`), unit);
  }
  return time;
}

/** OpenSearch parses a text without `now` as a date, and reports that failure as the cause. */
function dateParseCause(math: string): RestError["details"] {
  if (math === "" || math.startsWith("now")) return {};
  const reason = `failed to parse date field [${math}]`;
  const cause = { type: "date_time_parse_exception", reason };
  return { caused_by: { type: "illegal_argument_exception", reason, caused_by: cause } };
}

const namedFormats: ReadonlyMap<string, string> = new Map([
  ["basic_date", "yyyyMMdd"],
  ["basic_ordinal_date", "yyyyDDD"],
  ["date", "yyyy-MM-dd"],
  ["year_month_day", "yyyy-MM-dd"],
  ["ordinal_date", "yyyy-DDD"],
  ["year_month", "yyyy-MM"],
  ["year", "yyyy"],
  ["weekyear", "YYYY"],
]);

/** Date fields by their letter in a format pattern. Weeks follow ISO 8601. */
const fields: Readonly<Record<string, (time: ZonedTime) => number>> = {
  y: ({ local }) => local.getUTCFullYear(),
  u: ({ local }) => local.getUTCFullYear(),
  Y: (time) => isoWeekOf(time).year,
  w: (time) => isoWeekOf(time).week,
  q: ({ local }) => Math.floor(local.getUTCMonth() / 3) + 1,
  M: ({ local }) => local.getUTCMonth() + 1,
  d: ({ local }) => local.getUTCDate(),
  D: ({ local }) => (startOfDayMs(local) - Date.UTC(local.getUTCFullYear(), 0)) / dayMs + 1,
  e: ({ local }) => local.getUTCDay() || 7,
  H: ({ local }) => local.getUTCHours(),
  k: ({ local }) => local.getUTCHours() || 24,
  K: ({ local }) => local.getUTCHours() % 12,
  h: ({ local }) => local.getUTCHours() % 12 || 12,
  m: ({ local }) => local.getUTCMinutes(),
  s: ({ local }) => local.getUTCSeconds(),
};
const letterSynonyms: Readonly<Record<string, string>> = { L: "M", Q: "q", c: "e" };

/**
 * Formats a date with a pattern such as `yyyy.MM.dd`, or with a named format of OpenSearch.
 *
 * @throws RestError `parse_exception` for a pattern that produces words, such as month names,
 * because index names cannot contain their capital letters.
 */
function formatDate(time: ZonedTime, format: string): string {
  const name = format.replace(/^strict_/, "");
  if (name === "epoch_millis") return String(time.epochMs);
  if (name === "epoch_second") return String(Math.floor(time.epochMs / 1_000));
  const pattern = namedFormats.get(name) ?? format;
  return pattern.replace(
    /'((?:[^']|'')*)'|([A-Za-z])\2*/g,
    (letters: string, quoted: string | undefined, letter: string) => {
      if (quoted !== undefined) return quoted === "" ? "'" : quoted.replaceAll("''", "'");
      return numberText(time, letters, letter);
    },
  );
}

function numberText(time: ZonedTime, letters: string, letter: string): string {
  const { length } = letters;
  if (letter === "S") {
    const digits = String(time.local.getUTCMilliseconds()).padStart(3, "0");
    return digits.padEnd(length, "0").slice(0, length);
  }
  const field = letterSynonyms[letter] ?? letter;
  const value = Object.hasOwn(fields, field) ? fields[field]?.(time) : undefined;
  const isWord = length > 2 && ["M", "q", "e"].includes(field);
  if (value === undefined || isWord) {
    const text = `date format [${letters}] is not numeric; use a format such as [yyyy.MM.dd]`;
    throw new RestError(400, "parse_exception", text);
  }
  const isShortYear = length === 2 && ["y", "u", "Y"].includes(field);
  return String(isShortYear ? value % 100 : value).padStart(length, "0");
}

/** A week belongs to the year of its Thursday. */
function isoWeekOf({ local }: ZonedTime): { readonly year: number; readonly week: number } {
  const thursday = new Date(startOfDayMs(local) + (4 - (local.getUTCDay() || 7)) * dayMs);
  const year = thursday.getUTCFullYear();
  return { year, week: Math.floor((thursday.getTime() - Date.UTC(year, 0)) / dayMs / 7) + 1 };
}

function startOfDayMs(local: Date): number {
  return Date.UTC(local.getUTCFullYear(), local.getUTCMonth(), local.getUTCDate());
}

type DateUnit = "y" | "M" | "w" | "d" | "h" | "m" | "s";

/** Units with a fixed length. Daylight saving time does not affect them. */
const unitMs: Readonly<Partial<Record<DateUnit, number>>> = { h: 3_600_000, m: 60_000, s: 1_000 };
const dayMs = 86_400_000;

class ZonedTime {
  readonly #zone: string;
  /** Local date and time, stored as if the zone were UTC, so read it with the `getUTC` methods. */
  readonly local: Date;

  private constructor(zone: string, localMs: number) {
    requireInRange(localMs);
    this.#zone = zone;
    this.local = new Date(localMs);
  }

  /** `zone` is an offset such as `+02:00` or a name such as `Europe/Berlin`. @throws MasterError */
  static at(instantMs: number, zone: string): ZonedTime {
    return new ZonedTime(zone, instantMs + offsetMs(instantMs, zone));
  }

  plus(count: number, unit: DateUnit): ZonedTime {
    const fixedMs = unitMs[unit];
    if (fixedMs !== undefined) return ZonedTime.at(this.epochMs + count * fixedMs, this.#zone);
    const { local } = this;
    if (unit === "d" || unit === "w") {
      return this.#withLocal(local.getTime() + count * dayMs * (unit === "w" ? 7 : 1));
    }
    const months = local.getUTCMonth() + count * (unit === "y" ? 12 : 1);
    const lastDay = new Date(Date.UTC(local.getUTCFullYear(), months + 1, 0)).getUTCDate();
    const next = new Date(local);
    next.setUTCDate(1);
    next.setUTCMonth(months, Math.min(local.getUTCDate(), lastDay));
    return this.#withLocal(next.getTime());
  }

  /** Weeks start on Monday. */
  roundedDown(unit: DateUnit): ZonedTime {
    const { local } = this;
    const [year, month] = [local.getUTCFullYear(), local.getUTCMonth()];
    if (unit === "y") return this.#withLocal(Date.UTC(year, 0));
    if (unit === "M") return this.#withLocal(Date.UTC(year, month));
    const localMs = local.getTime();
    const startMs = localMs - (((localMs % dayMs) + dayMs) % dayMs);
    if (unit === "d") return this.#withLocal(startMs);
    if (unit === "w") return this.#withLocal(startMs - ((local.getUTCDay() + 6) % 7) * dayMs);
    const lengthMs = unitMs[unit] ?? 1;
    return this.#withLocal(Math.floor(localMs / lengthMs) * lengthMs);
  }

  get epochMs(): number {
    const localMs = this.local.getTime();
    // The offset depends on the instant, so the first lookup only estimates that instant.
    const estimateMs = localMs - offsetMs(localMs, this.#zone);
    return localMs - offsetMs(estimateMs, this.#zone);
  }

  #withLocal(localMs: number): ZonedTime {
    return new ZonedTime(this.#zone, localMs);
  }
}

/** Some years below the limit of `Date`, so that offsets and starts of years stay within it. */
const dateMsMax = 8.639e15;

function requireInRange(ms: number): void {
  if (Math.abs(ms) <= dateMsMax) return;
  throw new MasterError("invalid_argument", "the date is out of range");
}

function offsetMs(instantMs: number, zone: string): number {
  if (zone === "UTC" || zone === "Z") return 0;
  requireInRange(instantMs);
  const parts = new Map(
    formatOf(zone)
      .formatToParts(instantMs)
      .map((one) => [one.type, one.value]),
  );
  const field = (name: Intl.DateTimeFormatPartTypes): number => Number(parts.get(name));
  const localMs = Date.UTC(
    field("year"),
    field("month") - 1,
    field("day"),
    field("hour"),
    field("minute"),
    field("second"),
  );
  return localMs - Math.floor(instantMs / 1_000) * 1_000;
}

function formatOf(timeZone: string): Intl.DateTimeFormat {
  try {
    return new Intl.DateTimeFormat("en-US", {
      timeZone,
      hourCycle: "h23",
      year: "numeric",
      month: "numeric",
      day: "numeric",
      hour: "numeric",
      minute: "numeric",
      second: "numeric",
    });
  } catch {
    const text = `unknown time zone [${timeZone}]; use an offset such as [+02:00], or a name`;
    throw new MasterError("invalid_argument", text);
  }
}
