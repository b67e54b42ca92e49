/** Readers for the named formats of OpenSearch 2.19. They accept more than the formats print. */
import { field } from "./date-fields.js";
import {
  digits,
  either,
  fixedZone,
  fraction,
  offset,
  optional,
  type Reader,
  sequence,
} from "./date-readers.js";

type Readers = Readonly<Record<string, Reader>>;

const zone = either(fixedZone, offset(/([-+]\d\d(?:\d\d)?)/y));
const numericZone = offset(/Z|([-+]\d\d(?::?\d\d)?)/y);
const decimals = sequence(".", fraction(1, 9));
const anyDecimals = optional(either(decimals, sequence(",", fraction(1, 9))));
const year = digits(field.year, 4, 10, { sign: "wide" });
const weekYear = digits(field.weekYear, 4, 10, { sign: "wide" });
const anyWeekYear = digits(field.weekYear, 1, 19, { sign: "minus" });
const weekday = digits(field.weekday, 1);
const anyWeekday = digits(field.weekday, 1, 19);
const basicTime = sequence(digits(field.hour, 2), digits(field.minute, 2), digits(field.second, 2));

type Elements = Record<"month" | "day" | "hour" | "minute" | "second" | "date" | "time", Reader>;

/** The month, day, minute and second include the separator before them. */
function elementsOf(yearReader: Reader, width: number): Elements {
  const month = sequence("-", digits(field.month, width, 2));
  const day = sequence("-", digits(field.day, width, 2));
  const hour = digits(field.hour, width, 2);
  const minute = sequence(":", digits(field.minute, width, 2));
  const second = sequence(":", digits(field.second, width, 2));
  const date = sequence(yearReader, optional(month, optional(day)));
  return { month, day, hour, minute, second, date, time: sequence(hour, minute, second) };
}

const strict = elementsOf(year, 2);
const lenient = elementsOf(digits(field.year, 1, 5, { sign: "minus" }), 1);

/** Returns a format that ends with a fraction and a zone, and its form without the fraction. */
function zoned(name: string, ...start: readonly (Reader | string)[]): Readers {
  return {
    [name]: sequence(...start, decimals, zone),
    [`${name}_no_millis`]: sequence(...start, zone),
  };
}

function basicReaders(): Readers {
  const [month, day] = [digits(field.month, 2), digits(field.day, 2)];
  const ordinal = sequence(
    digits(field.year, 4, 19, { sign: "wide", reserved: 3 }),
    digits(field.dayOfYear, 3),
  );
  const shortYear = (min: number): Reader => digits(field.year, min, 4, { sign: "minus" });
  return {
    basic_date: sequence(shortYear(1), digits(field.month, 1, 2), digits(field.day, 1, 2)),
    basic_ordinal_date: ordinal,
    ...zoned("basic_date_time", shortYear(4), month, day, "T", basicTime),
    ...zoned("basic_ordinal_date_time", ordinal, "T", basicTime),
    ...zoned("basic_time", basicTime),
    ...zoned("basic_t_time", "T", basicTime),
  };
}

/** Formats whose strict and lenient forms differ only in the number of digits. */
function sharedReaders(isStrict: boolean): Readers {
  const { hour, minute, second, date, time } = isStrict ? strict : lenient;
  const ordinal = sequence(year, "-", digits(field.dayOfYear, isStrict ? 3 : 1, 3));
  const week = sequence(weekYear, "-W", digits(field.week, isStrict ? 2 : 1, 2), "-", weekday);
  const basicWeekYear = isStrict ? digits(field.weekYear, 4) : anyWeekYear;
  const basicWeek = sequence(basicWeekYear, "W", digits(field.week, 2), anyWeekday);
  const millis = isStrict ? decimals : sequence(".", fraction(1, 3));
  const day = isStrict ? sequence(year, strict.month, strict.day) : date;
  return {
    basic_week_date: basicWeek,
    date: day,
    date_hour: sequence(day, "T", hour),
    date_hour_minute: sequence(day, "T", hour, minute),
    date_hour_minute_second: sequence(day, "T", time),
    date_hour_minute_second_fraction: sequence(date, "T", time, decimals),
    date_hour_minute_second_millis: sequence(date, "T", time, millis),
    hour,
    hour_minute: sequence(hour, minute),
    hour_minute_second: time,
    hour_minute_second_fraction: sequence(time, decimals),
    hour_minute_second_millis: sequence(time, millis),
    ordinal_date: ordinal,
    ordinal_date_time: sequence(ordinal, "T", hour, minute, optional(second, decimals), zone),
    ordinal_date_time_no_millis: sequence(ordinal, "T", time, zone),
    week_date: week,
    ...zoned("basic_week_date_time", basicWeek, "T", basicTime),
    ...zoned("t_time", "T", time),
    ...zoned("time", time),
    ...zoned("week_date_time", week, "T", time),
  };
}

function strictReaders(): Readers {
  const { month, hour, minute, second, date, time } = strict;
  const partialTime = sequence(hour, optional(minute, optional(second, anyDecimals)));
  const week = sequence(weekYear, "-W", digits(field.week, 2));
  const readers = Object.entries({
    ...sharedReaders(true),
    date_optional_time: sequence(date, optional("T", optional(partialTime, optional(zone)))),
    date_optional_time_nanos: sequence(date, optional("T", time, anyDecimals, optional(zone))),
    date_time: sequence(date, "T", time, optional(decimals), zone),
    date_time_no_millis: sequence(date, "T", time, zone),
    weekyear: weekYear,
    weekyear_week: week,
    weekyear_week_day: sequence(week, "-", anyWeekday),
    year,
    year_month: sequence(year, month),
    year_month_day: date,
  });
  const rfcTime = sequence(hour, minute, optional(second, anyDecimals));
  const rfcZone = offset(/[Zz]|(?!-00:00)([-+]\d\d:\d\d)/y);
  const rfcSeparator = either(sequence("T"), either(sequence("t"), sequence(" ")));
  return {
    ...Object.fromEntries(readers.map(([name, reader]) => [`strict_${name}`, reader])),
    iso8601: sequence(date, optional("T", optional(partialTime), optional(zone))),
    rfc3339_lenient: sequence(
      digits(field.year, 4),
      optional(month, optional(strict.day, optional(rfcSeparator, rfcTime, rfcZone))),
    ),
  };
}

function lenientReaders(): Readers {
  const { hour, minute, second, date } = lenient;
  const afterHour = optional(minute, optional(second, anyDecimals), optional(zone));
  const anyYear = digits(field.year, 1, 19, { sign: "minus" });
  const yearMonth = sequence(anyYear, "-", digits(field.month, 1, 19));
  const week = sequence(anyWeekYear, "-W", digits(field.week, 1, 19));
  return {
    ...sharedReaders(false),
    date_optional_time: sequence(date, optional("T", optional(hour, afterHour))),
    date_time: sequence(date, "T", hour, minute, optional(second, decimals), numericZone),
    date_time_no_millis: sequence(date, "T", hour, minute, optional(second), optional(zone)),
    week_year: anyWeekYear,
    weekyear: anyWeekYear,
    weekyear_week: week,
    weekyear_week_day: sequence(week, "-", anyWeekday),
    year: anyYear,
    year_month: yearMonth,
    year_month_day: sequence(yearMonth, "-", digits(field.day, 1, 19)),
  };
}

/** The keys are the names with underscores. */
export const builtInReaders: ReadonlyMap<string, Reader> = new Map(
  Object.entries({ ...basicReaders(), ...strictReaders(), ...lenientReaders() }),
);
