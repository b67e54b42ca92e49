/** The fast path for the most frequent form of times, such as `2024-01-15T10:30:00.123Z`. */
import { daysInMonth, epochDayOf, type ParsedDate, type Rounding } from "./date-fields.js";
import { countDigits, nanosAt } from "./date-readers.js";
import { dayMs } from "./zoned-time.js";

const secondsEnd = "2024-01-15T10:30:00".length;

/** Returns undefined for other texts, which can still be valid in the format. */
export function readIsoTime(text: string, rounding: Rounding): ParsedDate | undefined {
  if (text.length < secondsEnd || text[10] !== "T") return undefined;
  let end = secondsEnd;
  let nanos = rounding === "up" ? 999_999_999 : 0;
  if (end < text.length && text[end] === ".") {
    const count = countDigits(text, end + 1, 9);
    if (count === 0) return undefined;
    nanos = nanosAt(text, end + 1, count);
    end += count + 1;
  }
  const localMs = dateMsOf(text) + timeMsOf(text) + Math.floor(nanos / 1e6);
  const offsetMs = end === text.length ? undefined : offsetMsAt(text, end);
  if (Number.isNaN(localMs) || Number.isNaN(offsetMs)) return undefined;
  return { localMs, nanos: nanos % 1e6, offsetMs };
}

/** Greater than each valid part of a date. */
const invalid = 10_000;

function pairAt(text: string, at: number): number {
  const tens = text.charCodeAt(at) ^ 0x30;
  const ones = text.charCodeAt(at + 1) ^ 0x30;
  return tens < 10 && ones < 10 ? tens * 10 + ones : invalid;
}

function dateMsOf(text: string): number {
  const year = pairAt(text, 0) * 100 + pairAt(text, 2);
  const month = pairAt(text, 5);
  const day = pairAt(text, 8);
  if (text[4] !== "-" || text[7] !== "-" || year >= invalid || month < 1 || month > 12) return NaN;
  return day >= 1 && day <= daysInMonth(year, month) ? epochDayOf(year, month, day) * dayMs : NaN;
}

function timeMsOf(text: string): number {
  const hour = pairAt(text, 11);
  const minute = pairAt(text, 14);
  const second = pairAt(text, 17);
  if (text[13] !== ":" || text[16] !== ":" || hour > 23 || minute > 59 || second > 59) return NaN;
  return ((hour * 60 + minute) * 60 + second) * 1_000;
}

function offsetMsAt(text: string, at: number): number {
  const sign = text[at];
  if (sign === "Z" && text.length === at + 1) return 0;
  const hasOffsetLength = text.length === at + (text[at + 3] === ":" ? 6 : 5);
  if (!hasOffsetLength || (sign !== "+" && sign !== "-")) return NaN;
  const hours = pairAt(text, at + 1);
  const minutes = pairAt(text, text.length - 2);
  if (hours > 17 || minutes > 59) return NaN;
  return (hours * 60 + minutes) * (sign === "-" ? -60_000 : 60_000);
}
