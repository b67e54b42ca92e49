/** Reads a date that is written in a numeric Java pattern. */
import type { PatternPart } from "./date-patterns.js";
import { dayOfWeek, fieldOf, fieldValue } from "./date-printing.js";
import { offsetMsOf } from "./time-zones.js";
import { dayMs, startOfDayMs } from "./zoned-time.js";

export interface ParsedDate {
  /** Date and time as if the zone were UTC. Omitted fields are those of 1970-01-01 00:00. */
  readonly localMs: number;
  /** Undefined if the text has no offset. */
  readonly offsetMs: number | undefined;
}

/** Values by the letter of their field. `S` is in milliseconds, and so is the offset `X`. */
type Values = Readonly<Partial<Record<string, number>>>;

interface Progress {
  readonly position: number;
  readonly values: Values;
}

/** Returns undefined if the text does not match, or if the date does not exist. */
export function parseDate(text: string, parts: readonly PatternPart[]): ParsedDate | undefined {
  const reserved = reservedDigits(parts);
  const optionalStarts: (Progress | undefined)[] = [];
  let progress: Progress | undefined = { position: 0, values: {} };
  for (const [at, part] of parts.entries()) {
    if (part.kind === "optionalStart") optionalStarts.push(progress);
    else if (part.kind === "optionalEnd") {
      const start = optionalStarts.pop();
      progress ??= start;
    } else progress &&= afterPart(text, progress, part, reserved[at] ?? 0);
  }
  // An optional section without a bracket at its end lasts until the end of the pattern.
  progress ??= optionalStarts.findLast((start) => start !== undefined);
  return progress?.position === text.length ? dateOf(progress.values) : undefined;
}

/** Maximum number of digits of a field whose number of letters is only a minimum. */
function digitsMax(letter: string, count: number): number {
  if ("yuY".includes(letter)) return count === 2 ? 2 : 9;
  if (letter === "D") return 3;
  return count === 1 && !"ecS".includes(letter) ? 9 : count;
}

/** For each part, the digits that it must leave to the fields after it, as in `yyyyMMdd`. */
function reservedDigits(parts: readonly PatternPart[]): readonly number[] {
  let following = 0;
  const counts = parts.toReversed().map((part) => {
    const reserved = following;
    following = part.kind === "field" && !"XxZ".includes(part.letter) ? following + part.count : 0;
    return reserved;
  });
  return counts.toReversed();
}

function afterPart(
  text: string,
  { position, values }: Progress,
  part: PatternPart,
  reserved: number,
): Progress | undefined {
  if (part.kind === "literal" && text.startsWith(part.text, position)) {
    return { position: position + part.text.length, values };
  }
  if (part.kind !== "field") return undefined;
  const { letter, count } = part;
  const rest = text.slice(position, position + 40);
  if ("XxZ".includes(letter)) return afterOffset(rest, { position, values });
  const available = rest.search(/\D|$/);
  const length = Math.min(Math.max(available - reserved, count), digitsMax(letter, count));
  const isYear = "yuY".includes(letter);
  // A year with more digits than letters needs a sign.
  if (length > available || (isYear && count > 3 && length > count)) return undefined;
  const digits = rest.slice(0, length);
  const number = Number(letter === "S" ? digits.padEnd(3, "0").slice(0, 3) : digits);
  const value = isYear && count === 2 ? 2_000 + number : number;
  return { position: position + length, values: { ...values, [fieldOf(letter)]: value } };
}

function afterOffset(rest: string, { position, values }: Progress): Progress | undefined {
  const [offset = ""] = /^(?:Z|[-+]\d\d(?::?\d\d){0,2})/.exec(rest) ?? [];
  const offsetMs = offset === "Z" ? 0 : offsetMsOf(offset);
  if (offsetMs === undefined) return undefined;
  return { position: position + offset.length, values: { ...values, X: offsetMs } };
}

function dateOf(values: Values): ParsedDate | undefined {
  const { H, k, m = 0, s = 0, S = 0, X: offsetMs } = values;
  const hour = H ?? (k ?? 0) % 24;
  const local = new Date(dayStartMs(values) + ((hour * 60 + m) * 60 + s) * 1_000 + S);
  // `Date` turns February 30 into a day in March, which then has other values.
  const exists = Object.entries(values).every(([letter, value]) => {
    return letter === "S" || letter === "X" || fieldValue(letter, local) === value;
  });
  return exists ? { localMs: local.getTime(), offsetMs } : undefined;
}

function dayStartMs({ y, u, Y, w = 1, e = 1, M = 1, d = 1, D }: Values): number {
  const year = y ?? u;
  if (year === undefined && Y !== undefined) {
    // January 4 is always in the first week.
    const fourthMs = startOfDayMs(Y, 0, 4);
    return fourthMs + ((w - 1) * 7 + e - dayOfWeek(new Date(fourthMs))) * dayMs;
  }
  return D === undefined ? startOfDayMs(year ?? 1970, M - 1, d) : startOfDayMs(year ?? 1970, 0, D);
}
