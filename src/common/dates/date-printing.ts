/** Prints a time with a Java date pattern. Weeks follow ISO 8601, as in OpenSearch. */
import type { PatternPart } from "./date-patterns.js";
import { DateError } from "./date-error.js";
import { dayMs, remainder, startOfDayMs, type ZonedTime } from "./zoned-time.js";

/** Numeric fields by their letter. The argument is a local time. */
const fields: Readonly<Record<string, (local: Date) => number>> = {
  u: (local) => local.getUTCFullYear(),
  // The year before 1 is 1 BC.
  y: (local) => Math.max(local.getUTCFullYear(), 1 - local.getUTCFullYear()),
  Y: (local) => thursdayOf(local).getUTCFullYear(),
  w: (local) => Math.ceil(dayOfYear(thursdayOf(local)) / 7),
  W: (local) => Math.floor((local.getUTCDate() - dayOfWeek(local) + 10) / 7),
  F: (local) => Math.ceil(local.getUTCDate() / 7),
  q: (local) => Math.floor(local.getUTCMonth() / 3) + 1,
  M: (local) => local.getUTCMonth() + 1,
  d: (local) => local.getUTCDate(),
  D: dayOfYear,
  // The modified Julian day.
  g: (local) => Math.floor(local.getTime() / dayMs) + 40_587,
  e: dayOfWeek,
  H: (local) => local.getUTCHours(),
  k: (local) => local.getUTCHours() || 24,
  K: (local) => local.getUTCHours() % 12,
  h: (local) => local.getUTCHours() % 12 || 12,
  m: (local) => local.getUTCMinutes(),
  s: (local) => local.getUTCSeconds(),
  A: (local) => remainder(local.getTime(), dayMs),
  n: (local) => local.getUTCMilliseconds() * 1e6,
  N: (local) => remainder(local.getTime(), dayMs) * 1e6,
};
const letterSynonyms: Readonly<Record<string, string>> = { L: "M", Q: "q", c: "e" };

export const months: readonly string[] =
  `January February March April May June July August September October November
  December`.split(/\s+/);
export const weekdays: readonly string[] =
  "Monday Tuesday Wednesday Thursday Friday Saturday Sunday".split(" ");

export function fieldOf(letter: string): string {
  return letterSynonyms[letter] ?? letter;
}

/** Returns undefined if the letter is not a number. */
function fieldValue(letter: string, local: Date): number | undefined {
  return fields[fieldOf(letter)]?.(local);
}

/** @throws DateError for words other than the names of months and weekdays. */
export function printDate(time: ZonedTime, parts: readonly PatternPart[]): string {
  const texts = parts.map((part) => {
    if (part.kind === "field") return fieldText(time, part.letter, part.count);
    return part.kind === "literal" ? part.text : "";
  });
  return texts.join("");
}

function fieldText({ local, offsetMs }: ZonedTime, letter: string, count: number): string {
  if (letter === "S") {
    return String(local.getUTCMilliseconds()).padStart(3, "0").padEnd(count, "0").slice(0, count);
  }
  if (letter === "X" || letter === "x") return offsetText(offsetMs, count, letter === "X");
  if (letter === "Z" && count !== 4) return offsetText(offsetMs, count < 4 ? 2 : 5, count === 5);
  // An offset is a valid ID of a zone.
  if (letter === "V") return offsetText(offsetMs, 5, true);
  const value = fieldValue(letter, local);
  if (value === undefined || (count > 2 && "Mqe".includes(fieldOf(letter)))) {
    const name = nameOf(letter, local);
    if (name !== undefined && count < 5) return count === 4 ? name : name.slice(0, 3);
    const text = `date format [${letter.repeat(count)}] is not supported; use a format such as [yyyy.MM.dd]`;
    throw new DateError(text);
  }
  return numberText(value, count, "yuY".includes(letter));
}

function nameOf(letter: string, local: Date): string | undefined {
  if (fieldOf(letter) === "M") return months[local.getUTCMonth()];
  return "Eec".includes(letter) ? weekdays[dayOfWeek(local) - 1] : undefined;
}

function numberText(value: number, count: number, isYear: boolean): string {
  const digits = String(Math.abs(value)).padStart(count, "0");
  if (isYear && count === 2) return digits.slice(-2);
  if (value < 0) return `-${digits}`;
  return isYear && count > 3 && digits.length > count ? `+${digits}` : digits;
}

/** The counts 1 to 5 give `+01`, `+0100`, `+01:00`, and the last two with optional seconds. */
function offsetText(offsetMs: number, count: number, isZeroLetter: boolean): string {
  if (offsetMs === 0 && isZeroLetter) return "Z";
  const numbers = new Date(Math.abs(offsetMs)).toISOString().slice(11, 19).split(":");
  if (count < 4 || numbers[2] === "00") numbers.pop();
  if (count === 1 && numbers[1] === "00") numbers.pop();
  return (offsetMs < 0 ? "-" : "+") + numbers.join(count === 3 || count === 5 ? ":" : "");
}

/** Monday is 1. */
function dayOfWeek(local: Date): number {
  return local.getUTCDay() || 7;
}

function dayOfYear(local: Date): number {
  return Math.floor((local.getTime() - startOfDayMs(local.getUTCFullYear(), 0, 1)) / dayMs) + 1;
}

/** A week belongs to the year of its Thursday. */
function thursdayOf(local: Date): Date {
  return new Date(local.getTime() + (4 - dayOfWeek(local)) * dayMs);
}
