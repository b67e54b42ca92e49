/** Checks date formats in mappings: built-in names or Java patterns, separated by `||`. */

/** Built-in formats, which are also valid with the prefix `strict_`. */
const names: ReadonlySet<string> = new Set(
  `basic_date basic_date_time basic_date_time_no_millis basic_ordinal_date basic_ordinal_date_time
  basic_ordinal_date_time_no_millis basic_t_time basic_t_time_no_millis basic_time
  basic_time_no_millis basic_week_date basic_week_date_time basic_week_date_time_no_millis date
  date_hour date_hour_minute date_hour_minute_second date_hour_minute_second_fraction
  date_hour_minute_second_millis date_optional_time date_optional_time_nanos date_time
  date_time_no_millis epoch_micros epoch_millis epoch_second hour hour_minute hour_minute_second
  hour_minute_second_fraction hour_minute_second_millis iso8601 ordinal_date ordinal_date_time
  ordinal_date_time_no_millis rfc3339_lenient t_time t_time_no_millis time time_no_millis week_date
  week_date_time week_date_time_no_millis week_year weekyear weekyear_week weekyear_week_day year
  year_month year_month_day`.split(/\s+/),
);

/**
 * Returns the first unquoted letter in the patterns of `format` that has no meaning in a Java date
 * pattern, or undefined if there is none.
 */
export function unknownDateLetter(format: string): string | undefined {
  const patterns = format.split("||").filter((one) => !names.has(one.replace(/^strict_/, "")));
  const letters = patterns.map((one) => one.replace(/'[^']*'/g, "")).join("");
  return /[CIJPRTUbfgijlort]/.exec(letters)?.[0];
}
