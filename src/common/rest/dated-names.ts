/** Resolves date math in index names. For example, `<logs-{now/d-1d}>` is yesterday's index. */
import { MasterError } from "../base/errors.js";
import {
  alternativesOf,
  dateFormatProblem,
  epochUnitsMs,
  patternOf,
} from "../dates/date-formats.js";
import { type PatternPart, patternParts } from "../dates/date-patterns.js";
import { dateMathLengthMax } from "./limits.js";
import { DateError } from "../dates/date-error.js";
import { afterSteps, stepsOf } from "../dates/date-math.js";
import { offset, readDate } from "../dates/date-readers.js";
import { patternReader } from "../dates/pattern-reader.js";
import { printDate } from "../dates/date-printing.js";
import { parseError, type RestError } from "./errors.js";
import { type TimeZone, timeZoneOf } from "../dates/time-zones.js";
import { remainder, ZonedTime } from "../dates/zoned-time.js";

const defaultFormat = "uuuu.MM.dd";
/** In a name, each pattern letter for an offset accepts all forms. */
const anyOffset = offset(/Z|([-+]\d\d(?::?\d\d){0,2})/y);

/**
 * Resolves the names in a list that have the form `<...>`. As in OpenSearch, exclusions cannot
 * contain date math.
 *
 * @throws RestError `parse_exception`, or MasterError for an invalid format or time zone
 */
export function resolveNames(expression: string, nowMs: number): string {
  if (!expression.includes("<")) return expression;
  let length = 0;
  const names = expression.split(",").map((name) => {
    const [, template] = /^<(.*)>$/.exec(name) ?? [];
    if (template === undefined) return name;
    if (template === "") throw parseError("[<>] contains no name; write <logs-{now/d}>");
    length += name.length;
    if (length > dateMathLengthMax) {
      const max = String(dateMathLengthMax);
      throw parseError(`the date math is too long; use at most ${max} characters`);
    }
    return resolveTemplate(template, nowMs);
  });
  return names.join(",");
}

/**
 * Replaces each `{date math{format|time zone}}` by the formatted date. Literal braces in the name
 * are written as `\{` and `\}`.
 */
function resolveTemplate(template: string, nowMs: number): string {
  return template.replace(
    /\\(.?)|\{([^{}]*)(\{([^{}]*)\})?\}|[{}]/g,
    (part: string, ...groups: (string | undefined)[]) => {
      const [escaped, math, formatPart, formatAndZone = defaultFormat] = groups;
      if (escaped !== undefined) return escaped;
      if (math === undefined || (formatPart !== undefined && formatAndZone === "")) {
        throw parseError(
          `[<${template}>] contains an invalid [${part}]; ` +
            "write {now/d{yyyy.MM.dd}}, and \\{ or \\} for a brace in the name",
        );
      }
      const [formatText = "", ...zoneId] = formatAndZone.split("|");
      const zone = timeZoneOf(zoneId.join("|") || "UTC");
      const format = formatOf(formatText);
      const [start, stepsText] = math.startsWith("now")
        ? [ZonedTime.at(nowMs, zone), math.slice("now".length)]
        : fixedStartOf(math, format, zone);
      const steps = stepsOf(stepsText);
      if (steps === undefined) throw invalidMath(math);
      const time = afterSteps(start, steps, "down");
      return "parts" in format ? dateText(time, format.parts) : epochText(time, format.unitMs);
    },
  );
}

type DateFormat = { readonly parts: readonly PatternPart[] } | { readonly unitMs: number };

function formatOf(text: string): DateFormat {
  const [problem] = dateFormatProblem(text) ?? [];
  if (problem !== undefined) {
    throw new MasterError("invalid_argument", `${problem}; use a format such as [yyyy.MM.dd]`);
  }
  const name = alternativesOf(text)[0]?.trim() ?? "";
  const unitMs = epochUnitsMs.get(name);
  return unitMs === undefined ? { parts: patternParts(patternOf(name)) } : { unitMs };
}

function dateText(time: ZonedTime, parts: readonly PatternPart[]): string {
  try {
    return printDate(time, parts);
  } catch (error) {
    throw error instanceof DateError ? parseError(error.message) : error;
  }
}

function epochText({ epochMs }: ZonedTime, unitMs: number): string {
  const fraction = String(remainder(epochMs, unitMs) / unitMs).slice("0".length);
  return `${String(Math.floor(epochMs / unitMs))}${fraction}`;
}

/** Splits date math such as `2024.01.15||+1d` into its date and its steps. */
function fixedStartOf(math: string, format: DateFormat, zone: TimeZone): [ZonedTime, string] {
  const [text = "", ...steps] = math.split("||");
  const start = timeOf(text, format, zone);
  if (start !== undefined) return [start, steps.join("||")];
  const reason = `failed to parse date field [${text}]`;
  const cause = { type: "date_time_parse_exception", reason };
  const causedBy = { type: "illegal_argument_exception", reason, caused_by: cause };
  throw invalidMath(math, text === "" ? {} : { caused_by: causedBy });
}

function timeOf(text: string, format: DateFormat, zone: TimeZone): ZonedTime | undefined {
  if ("unitMs" in format) {
    return /^-?\d+$/.test(text) ? ZonedTime.at(Number(text) * format.unitMs, zone) : undefined;
  }
  const reader = patternReader(format.parts, anyOffset);
  const date = reader === undefined ? undefined : readDate(text, reader, "down");
  if (date === undefined) return undefined;
  if (date.offsetMs === undefined) return ZonedTime.atLocal(date.localMs, zone);
  return ZonedTime.at(date.localMs - date.offsetMs, zone);
}

function invalidMath(math: string, details: RestError["details"] = {}): RestError {
  const text =
    `invalid date math [${math}]; use [now] or a date in the format of the name with [||], ` +
    "and then steps such as [-1d] and [/M]";
  return parseError(text, details);
}
