/** The cases in which the date parser deliberately differs from that of OpenSearch. */
import type { DateCase } from "./cases.js";

interface Outcome extends DateCase {
  readonly actual: string;
  readonly expected: string;
}

const differences: Readonly<Record<string, (outcome: Outcome) => boolean>> = {
  "OpenSearch cannot round up a weekday or an hour other than H": ({
    format,
    rounding,
    expected,
  }) => rounding === "up" && expected === "!" && /week_da|-e$| a$|kk|-DD$/.test(format),
  "OpenSearch discards parts of the date in mistaken patterns": ({ format }) =>
    /YYYY-MM|-mm-|hh:mm:ss$/.test(format),
  "OpenSearch discards a year that a time follows directly": ({ text, expected }) =>
    /^[-+]?\d+T/.test(text) && Math.abs(parseInt(expected)) < 2 * 86_400_000,
  "OpenSearch does not try the next format after a value out of range": ({ format, expected }) =>
    format === "dd/MM/yyyy||MM/dd/yyyy" && expected === "!",
  "OpenSearch ignores the time zone of a query for basic_date": ({ format, zone, rounding }) =>
    format === "basic_date" && zone !== "" && rounding === "down",
  "OpenSearch reads a negative number as a year": ({ format, text }) =>
    format.includes("optional_time") && /^-\d{5,10}(\|\||$)/.test(text),
  "OpenSearch gives the fraction of a negative number the wrong sign": ({
    format,
    text,
    rounding,
  }) =>
    format === "epoch_second"
      ? /^-(\d+\.\d+|0+)$/.test(text)
      : rounding === "up" && /^-\d+\.?$/.test(text),
  "OpenSearch rejects a negative year in one format": ({ format, text }) =>
    format === "basic_ordinal_date_time" && text.startsWith("-"),
  "OpenSearch accepts years beyond 270,000": ({ actual, expected }) =>
    actual === "!" && Math.abs(parseInt(expected)) > 8.4e15,
  "OpenSearch accepts some impossible dates": ({ format, actual, rounding }) =>
    actual === "!" &&
    (rounding === "up" ? /^(weekyear_week|rfc3339_lenient)$/ : /^strict_(date|hour)$/).test(format),
  "OpenSearch accepts a second zone or a misplaced fraction": ({ text, actual }) =>
    actual === "!" &&
    /(GMT|UTC|Z)[-+]\d+$|([-+]\d\d:\d\d|Z|UTC|GMT)Z$|T\d+:\d+[.,]\d|\.\d*\.$/.test(text),
};

/** Returns the reason, or undefined if the results must be equal. */
export function knownDifference(
  one: DateCase,
  actual: string,
  expected: string,
): string | undefined {
  return Object.entries(differences).find(([, applies]) =>
    applies({ ...one, actual, expected }),
  )?.[0];
}
