/** Reads the intervals of `histogram` and `date_histogram`, also as sources of `composite`. */
import { type CalendarUnit, type Periods, periodsOf } from "../../../../common/dates/periods.js";
import { dayMs } from "../../../../common/dates/zoned-time.js";
import { preview } from "../../request-error.js";
import type { Options } from "../core/options.js";
import type { Source } from "../core/source.js";

export const dateIntervalKeys: readonly string[] = [
  "calendar_interval",
  "fixed_interval",
  "interval",
  "offset",
  "time_zone",
];

const shortNames: Readonly<Record<CalendarUnit, string>> = {
  second: "1s",
  minute: "1m",
  hour: "1h",
  day: "1d",
  week: "1w",
  month: "1M",
  quarter: "1q",
  year: "1y",
};

const unitsMs = new Map(Object.entries({ ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: dayMs }));

export function numberIntervalsOf({ options }: Source): Periods {
  const interval = options.number("interval") ?? 0;
  if (interval <= 0) throw options.invalid("[interval] must be a number above 0");
  const offset = options.number("offset") ?? 0;
  const tooSmall = (value: number): never => {
    throw options.invalid(`[interval] is too small for the value [${value}]; use a larger one`);
  };
  return {
    round(value) {
      const key = Math.floor((value - offset) / interval) * interval + offset;
      return Number.isFinite(key) ? key : tooSmall(value);
    },
    next(key) {
      const next = (Math.round((key - offset) / interval) + 1) * interval + offset;
      return next > key ? next : tooSmall(key);
    },
  };
}

export function dateIntervalsOf({ options, zone }: Source): Periods & { offsetMs: number } {
  const [key, ...others] = dateIntervalKeys.filter(
    (one) => one.endsWith("interval") && options.has(one),
  );
  if (key === undefined || others.length > 0) {
    throw options.invalid("set either [calendar_interval] or [fixed_interval]");
  }
  const unit = key === "fixed_interval" ? undefined : calendarUnitOf(options.text(key));
  if (unit === undefined && key === "calendar_interval") {
    throw options.invalid(
      `[calendar_interval] must be one of [${Object.values(shortNames).join(", ")}]; ` +
        `use [fixed_interval] for [${preview(options.text(key))}]`,
    );
  }
  const { round, next } = periodsOf(unit ?? lengthMsOf(options, key), zone);
  if (!options.has("offset")) return { round, next, offsetMs: 0 };
  const offsetMs = durationMsOf(options, "offset");
  return {
    round: (ms) => round(ms - offsetMs) + offsetMs,
    next: (ms) => next(ms - offsetMs) + offsetMs,
    offsetMs,
  };
}

export function calendarUnitOf(text: string | undefined): CalendarUnit | undefined {
  const units = Object.keys(shortNames) as CalendarUnit[];
  return units.find((unit) => unit === text || shortNames[unit] === text);
}

export function lengthMsOf(options: Options, key: string): number {
  const ms = durationMsOf(options, key);
  if (ms > 0) return ms;
  throw options.invalid(`[${key}] must be above 0`);
}

function durationMsOf(options: Options, key: string): number {
  const text = options.text(key) ?? "";
  const [, count, unit = "ms"] = /^([-+]?\d{1,15})(ms|[smhdSHD])?$/.exec(text) ?? [];
  const ms = Number(count) * (unitsMs.get(unit.toLowerCase()) ?? NaN);
  if (Number.isSafeInteger(ms)) return ms;
  throw options.invalid(
    `[${key}] must be an integer with one of the units [ms, s, m, h, d], not [${preview(text)}]`,
  );
}
