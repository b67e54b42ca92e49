/** Date math, such as `now-1d/d` and `2024-01-15||+1M`. */
import { MasterError } from "../base/errors.js";
import { DateError } from "./date-error.js";
import type { DateFormat, Instant, Rounding } from "./date-format.js";
import type { TimeZone } from "./time-zones.js";
import { type DateUnit, ZonedTime } from "./zoned-time.js";

export interface DateStep {
  readonly unit: DateUnit;
  /** Number of units to add. Undefined if the step rounds. */
  readonly count: number | undefined;
}

export interface DateOptions {
  readonly format: DateFormat;
  /** `up` for the bounds `gt` and `lte`. */
  readonly rounding: Rounding;
  readonly zone?: TimeZone | undefined;
  readonly nowMs: number;
}

/** OpenSearch reads the count of a step as a 32-bit integer. */
const stepCountMax = 2 ** 31 - 1;
/** Each step can need several slow lookups of an offset. */
const stepsLengthMax = 256;

/** True for `now` or a text with `||`, followed by valid steps. Does not check the date. */
export function hasDateMath(text: string): boolean {
  const math = mathOf(text);
  return math !== undefined && math.date !== "" && stepsOf(math.steps) !== undefined;
}

/**
 * Resolves the bound of a query, with or without date math.
 *
 * @throws DateError
 */
export function resolveDate(text: string, options: DateOptions): Instant {
  const { rounding, zone = () => 0, nowMs } = options;
  const math = mathOf(text);
  if (math === undefined) return parsed(text, options, rounding);
  if (math.steps.length > stepsLengthMax) {
    throw new DateError(`the date math is too long; use at most ${stepsLengthMax} characters`);
  }
  const start =
    math.date === undefined ? { ms: nowMs, nanos: 0 } : parsed(math.date, options, "down");
  const steps = stepsOf(math.steps);
  if (steps === undefined) {
    throw new DateError(
      `invalid date math [${text}]; use [now] or a date with [||], and then steps such as [-1d] and [/M]`,
    );
  }
  try {
    const { epochMs } = afterSteps(ZonedTime.at(start.ms, zone), steps, rounding);
    return { ms: epochMs, nanos: steps.some(({ count }) => count === undefined) ? 0 : start.nanos };
  } catch (error) {
    throw error instanceof MasterError
      ? new DateError(`the date [${text}] is out of range`)
      : error;
  }
}

/** Parses steps such as `-1d` (subtract a day) and `/M` (round to the month), if all are valid. */
export function stepsOf(text: string): readonly DateStep[] | undefined {
  const steps: DateStep[] = [];
  for (const [, sign, digits, letter] of text.matchAll(/([-+/])(\d+)?([yMwdhHms])|./gs)) {
    const count = Number(digits ?? 1);
    if (letter === undefined || count > stepCountMax) return undefined;
    const unit = (letter === "H" ? "h" : letter) as DateUnit;
    if (sign !== "/") steps.push({ unit, count: sign === "-" ? -count : count });
    else if (count === 1) steps.push({ unit, count: undefined });
    else return undefined;
  }
  return steps;
}

/**
 * Rounding up gives the last millisecond of the unit.
 *
 * @throws MasterError if the result is out of range
 */
export function afterSteps(
  start: ZonedTime,
  steps: readonly DateStep[],
  rounding: Rounding,
): ZonedTime {
  return steps.reduce((time, { unit, count }) => {
    if (count !== undefined) return time.plus(count, unit);
    return rounding === "up" ? time.roundedUp(unit) : time.roundedDown(unit);
  }, start);
}

/** `date` is absent for `now`. */
function mathOf(text: string): { readonly date?: string; readonly steps: string } | undefined {
  if (text.startsWith("now")) return { steps: text.slice("now".length) };
  const end = text.indexOf("||");
  return end < 0 ? undefined : { date: text.slice(0, end), steps: text.slice(end + 2) };
}

function parsed(text: string, { format, zone }: DateOptions, rounding: Rounding): Instant {
  const instant = format.parse(text, rounding, zone);
  if (instant !== undefined) return instant;
  throw new DateError(`failed to parse date field [${text}] with format [${format.name}]`);
}
