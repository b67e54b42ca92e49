/** Divides time into calendar units or fixed lengths, which begin at round local times. */
import { changeBetween, type TimeZone } from "./time-zones.js";
import { dayMs, requireInRange, startOfDayMs, ZonedTime } from "./zoned-time.js";

export type CalendarUnit =
  "second" | "minute" | "hour" | "day" | "week" | "month" | "quarter" | "year";

/** Both functions throw a MasterError for a time that is out of range. */
export interface Periods {
  /** Returns the start of the period. */
  readonly round: (value: number) => number;
  /** Returns the start of the period after the one with this start. */
  readonly next: (start: number) => number;
}

const yearMs = 31_556_952_000;

/** The average length of each unit. */
export const usualMs: Readonly<Record<CalendarUnit, number>> = {
  second: 1000,
  minute: 60_000,
  hour: 3_600_000,
  day: dayMs,
  week: 7 * dayMs,
  month: yearMs / 12,
  quarter: yearMs / 4,
  year: yearMs,
};

/** @param length A unit, or a number of milliseconds. */
export function periodsOf(length: CalendarUnit | number, zone: TimeZone | undefined): Periods {
  const lengthMs = typeof length === "number" ? length : usualMs[length];
  const floor = localFloorOf(length, lengthMs);
  // A calendar day stays one period, even if its midnight occurs twice.
  const hasDays = typeof length === "string" && lengthMs >= dayMs;
  const round = (given: number): number => {
    const ms = Math.trunc(given);
    requireInRange(ms);
    if (zone === undefined) return floor(ms);
    const offsetMs = zone(ms);
    const localMs = floor(ms + offsetMs);
    if (hasDays) return ZonedTime.atLocal(localMs, zone).epochMs;
    const start = ZonedTime.at(localMs - offsetMs, zone);
    if (start.offsetMs === offsetMs) return start.epochMs;
    const changeMs = changeBetween(start.epochMs, ms, zone);
    const isSkipped = localMs >= changeMs + zone(changeMs - 1);
    return isSkipped && typeof length === "number" ? changeMs : round(changeMs - 1);
  };
  const next = (startMs: number): number => {
    let laterMs = startMs;
    for (let ms = startMs + lengthMs; laterMs <= startMs; ms += lengthMs) laterMs = round(ms);
    // A period can be shorter than usual.
    for (let ms = round(laterMs - 1); ms > startMs && ms < laterMs; ms = round(ms - 1))
      laterMs = ms;
    return laterMs;
  };
  return { round, next };
}

function localFloorOf(length: CalendarUnit | number, lengthMs: number): (ms: number) => number {
  if (typeof length === "number" || lengthMs < usualMs.month) {
    // The first Monday of 1970 was January 5.
    const firstMs = length === "week" ? 4 * dayMs : 0;
    return (ms) => Math.floor((ms - firstMs) / lengthMs) * lengthMs + firstMs;
  }
  const monthsCount = lengthMs / usualMs.month;
  return (ms) => {
    const date = new Date(ms);
    const month = date.getUTCMonth();
    return startOfDayMs(date.getUTCFullYear(), month - (month % monthsCount), 1);
  };
}
