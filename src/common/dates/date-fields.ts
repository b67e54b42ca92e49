/** Collects the numbers in the text of a date, and computes the time from them. */
import type { TimeZone } from "./time-zones.js";
import { dateMsMax, dayMs, remainder, ZonedTime } from "./zoned-time.js";

/** `up` completes a missing time to the end of the day, hour, minute or second. */
export type Rounding = "down" | "up";

export interface DateField {
  readonly index: number;
  readonly min: number;
  readonly max: number;
}

const yearMax = 270_000;
const ranges = {
  year: [-yearMax, yearMax],
  yearOfEra: [1, yearMax],
  /** 0 is BC. */
  era: [0, 1],
  weekYear: [-yearMax, yearMax],
  quarter: [1, 4],
  month: [1, 12],
  week: [1, 53],
  day: [1, 31],
  dayOfYear: [1, 366],
  /** Monday is 1. */
  weekday: [1, 7],
  /** 0 is AM. */
  halfDay: [0, 1],
  hour: [0, 24],
  clockHour: [1, 24],
  hourOfHalfDay: [0, 11],
  clockHourOfHalfDay: [1, 12],
  minute: [0, 59],
  second: [0, 59],
  nanos: [0, 999_999_999],
  offsetMs: [-18 * 3_600_000, 18 * 3_600_000],
  hasRegion: [1, 1],
} as const;

const entries = Object.entries(ranges).map(([name, [min, max]], index) => {
  return [name, { index, min, max }] as const;
});
export const field = Object.fromEntries(entries) as Record<FieldName, DateField>;

type FieldName =
  | ("year" | "yearOfEra" | "era" | "weekYear" | "quarter" | "month" | "week")
  | ("day" | "dayOfYear" | "weekday" | "halfDay" | "hour" | "clockHour" | "hourOfHalfDay")
  | ("clockHourOfHalfDay" | "minute" | "second" | "nanos" | "offsetMs" | "hasRegion");

export class DateFields {
  readonly #values = new Int32Array(entries.length);
  /** One bit for each field with a value. Restoring it discards the values that were added since. */
  present = 0;
  /** Counts only while `field.hasRegion` is present. */
  region: TimeZone | undefined;

  get({ index }: DateField): number | undefined {
    return (this.present & (1 << index)) === 0 ? undefined : this.#values[index];
  }

  /** Returns false if the value is out of range, or if the field has another value. */
  add(target: DateField, value: number): boolean {
    if (value < target.min || value > target.max) return false;
    if ((this.get(target) ?? value) !== value) return false;
    this.#values[target.index] = value;
    this.present |= 1 << target.index;
    return true;
  }
}

export interface ParsedDate {
  /** Date and time as if the zone were UTC. Omitted fields are those of 1970-01-01. */
  readonly localMs: number;
  /** Nanoseconds within the millisecond. */
  readonly nanos: number;
  /** Undefined if the text has no offset. */
  readonly offsetMs: number | undefined;
}

/**
 * Returns undefined if the date does not exist.
 *
 * @param isAdjusting True to read February 30 as the end of February, and 24:00 as the next day.
 */
export function dateOf(
  fields: DateFields,
  rounding: Rounding,
  isAdjusting: boolean,
): ParsedDate | undefined {
  const up = rounding === "up" ? 1 : 0;
  const hour = hourOf(fields) ?? up * 23;
  const seconds =
    (fields.get(field.minute) ?? up * 59) * 60 + (fields.get(field.second) ?? up * 59);
  const nanos = fields.get(field.nanos) ?? up * 999_999_999;
  if (hour === 24 && (!isAdjusting || seconds + nanos > 0)) return undefined;
  const day = dayOf(fields, isAdjusting);
  if (day === undefined || Number.isNaN(hour) || !matchesDay(fields, day)) return undefined;
  const localMs = day * dayMs + (hour * 3_600 + seconds) * 1_000 + Math.floor(nanos / 1e6);
  return { localMs, nanos: nanos % 1e6, offsetMs: offsetIn(fields, localMs) };
}

/** With a region, the offset only selects one of two equal local times. */
function offsetIn(fields: DateFields, localMs: number): number | undefined {
  const givenMs = fields.get(field.offsetMs);
  const region = fields.get(field.hasRegion) === undefined ? undefined : fields.region;
  if (region === undefined || Math.abs(localMs) > dateMsMax - dayMs) return givenMs;
  if (givenMs !== undefined && region(localMs - givenMs) === givenMs) return givenMs;
  return localMs - ZonedTime.atLocal(localMs, region).epochMs;
}

/** Returns NaN if the fields contradict each other. Without AM or PM, a 12-hour time is AM. */
function hourOf(fields: DateFields): number | undefined {
  const clockHour = fields.get(field.clockHour);
  const hour = fields.get(field.hour) ?? (clockHour === 24 ? 0 : clockHour);
  const halfDay = fields.get(field.halfDay);
  const ofHalf = fields.get(field.hourOfHalfDay) ?? fields.get(field.clockHourOfHalfDay);
  if (hour === undefined) {
    return ofHalf === undefined ? undefined : (halfDay ?? 0) * 12 + (ofHalf % 12);
  }
  const isSameHalf = halfDay === undefined || halfDay === Math.floor(hour / 12);
  return isSameHalf && (ofHalf ?? hour) % 12 === hour % 12 ? hour : NaN;
}

function yearOf(fields: DateFields): number | undefined {
  const ofEra = fields.get(field.yearOfEra);
  if (ofEra === undefined) return fields.get(field.year);
  return fields.get(field.era) === 0 ? 1 - ofEra : ofEra;
}

function dayOf(fields: DateFields, isAdjusting: boolean): number | undefined {
  const calendarYear = yearOf(fields);
  const weekYear = fields.get(field.weekYear);
  const week = fields.get(field.week);
  const month = fields.get(field.month);
  const dayOfYear = fields.get(field.dayOfYear);
  const year = calendarYear ?? weekYear ?? 1970;
  if (dayOfYear !== undefined && fields.get(field.day) === undefined) {
    const day = epochDayOf(year, 1, dayOfYear);
    return day < epochDayOf(year + 1, 1, 1) ? day : undefined;
  }
  if (month === undefined && calendarYear === undefined && weekYear !== undefined) {
    return dayInWeek(weekYear, week, fields.get(field.weekday));
  }
  return dayInMonth(year, isAdjusting, month, fields.get(field.day));
}

function dayInMonth(year: number, isAdjusting: boolean, month = 1, day = 1): number | undefined {
  const last = daysInMonth(year, month);
  return day <= last || isAdjusting ? epochDayOf(year, month, Math.min(day, last)) : undefined;
}

function dayInWeek(year: number, week = 1, weekday = 1): number | undefined {
  const day = firstMondayOf(year) + (week - 1) * 7 + weekday - 1;
  return day < firstMondayOf(year + 1) ? day : undefined;
}

/** Checks the fields that repeat a part of a complete date. */
function matchesDay(fields: DateFields, day: number): boolean {
  const year = yearOf(fields);
  const month = fields.get(field.month);
  if (year === undefined || month === undefined || fields.get(field.day) === undefined) return true;
  return (
    fields.add(field.weekday, weekdayOf(day)) &&
    fields.add(field.quarter, Math.ceil(month / 3)) &&
    fields.add(field.dayOfYear, day - epochDayOf(year, 1, 0))
  );
}

function weekdayOf(epochDay: number): number {
  return remainder(epochDay + 3, 7) + 1;
}

/** January 4 is always in the first week. */
function firstMondayOf(year: number): number {
  const fourth = epochDayOf(year, 1, 4);
  return fourth - weekdayOf(fourth) + 1;
}

const daysBeforeMonth = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365];

/** January is month 1. */
export function daysInMonth(year: number, month: number): number {
  if (month === 2 && year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)) return 29;
  return (daysBeforeMonth[month] ?? 0) - (daysBeforeMonth[month - 1] ?? 0);
}

/** Returns the number of days since 1970-01-01. January is month 1. */
export function epochDayOf(year: number, month: number, day: number): number {
  const leapDays = leapYearsUntil(month > 2 ? year : year - 1) - leapYearsUntil(1969);
  return (year - 1970) * 365 + leapDays + (daysBeforeMonth[month - 1] ?? 0) + day - 1;
}

function leapYearsUntil(year: number): number {
  return Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400);
}
