/** Reads and writes times, and divides a range into the bars of the histogram. */

/** The start is part of the range, and the end is not. */
export interface Range {
  readonly fromMs: number;
  readonly toMs: number;
}

const unitsMs = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;
const { s, m, h, d } = unitsMs;
const intervalsMs = [
  ...[1, 10, 100, s, 5 * s, 10 * s, 30 * s, m, 2 * m, 5 * m, 10 * m, 30 * m],
  ...[h, 3 * h, 12 * h, d, 7 * d, 30 * d],
];
const barsCountMax = 100;
const typedTime =
  /^(\d{4}-\d\d-\d\d)?[ T]?(?:(\d?\d)(:\d\d(?::\d\d(?:\.\d{1,3})?)?)(Z|[+-]\d\d:\d\d)?)?$/;

function offsetMsAt(atMs: number, isUtc: boolean): number {
  return isUtc ? 0 : -new Date(atMs).getTimezoneOffset() * m;
}

/** Returns a text such as `2026-03-14 03:12:05.250`. */
export function timeText(atMs: number, isUtc: boolean): string {
  const shifted = new Date(atMs + offsetMsAt(atMs, isUtc));
  if (Number.isNaN(shifted.getTime())) return String(atMs);
  return shifted.toISOString().slice(0, -1).replace("T", " ");
}

export function shortTimeText(atMs: number, isUtc: boolean): string {
  return timeText(atMs, isUtc).replace(/\.000$/, "");
}

/** Reads a time of the address: `now`, `now-15m`, or ISO 8601. Returns NaN for other texts. */
export function resolved(time: string, nowMs: number): number {
  const relative = /^now(?:-(\d{1,5})([smhd]))?$/.exec(time);
  if (relative === null) return /^\d{4}-.*Z$/.test(time) ? Date.parse(time) : Number.NaN;
  const [, count = "0", unit = "s"] = relative;
  return nowMs - Number(count) * unitsMs[unit as keyof typeof unitsMs];
}

export function timesOf({ fromMs, toMs }: Range): { from: string; to: string } {
  return { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() };
}

/**
 * Converts typed times to those of the address, or returns what is wrong. A start without a date
 * is the last such time, and an end without a date is the first such time after the start.
 */
export function readTyped(
  typed: { readonly from: string; readonly to: string },
  nowMs: number,
  isUtc: boolean,
): { from: string; to: string } | string {
  const read = (text: string, dayMs: number): number =>
    text.startsWith("now") ? resolved(text, nowMs) : parseTyped(text, dayMs, isUtc);
  let fromMs = read(typed.from, nowMs);
  if (fromMs > nowMs) fromMs = read(typed.from, nowMs - d);
  let toMs = Number.isNaN(fromMs) ? nowMs : read(typed.to, fromMs);
  if (toMs <= fromMs) toMs = read(typed.to, fromMs + d);
  if (Number.isNaN(fromMs + toMs)) {
    const wrong = Number.isNaN(fromMs) ? typed.from : typed.to;
    return `"${wrong}" is not a time. Type 03:12, 2026-03-14 03:12:05, now-15m or now.`;
  }
  if (toMs <= fromMs) return "The end must be after the start.";
  const { from, to } = timesOf({ fromMs, toMs });
  const kept = (text: string, fixed: string): string => (text.startsWith("now") ? text : fixed);
  return { from: kept(typed.from, from), to: kept(typed.to, to) };
}

function parseTyped(text: string, dayMs: number, isUtc: boolean): number {
  const parts = /\d/.test(text) ? typedTime.exec(text) : null;
  if (parts === null) return Number.NaN;
  const today = timeText(dayMs, isUtc).slice(0, 10);
  const [, date = today, hour = "0", rest = ":00", zone = isUtc ? "Z" : ""] = parts;
  // `Date.parse` would turn 30 February into a day in March.
  if (!timeText(Date.parse(date), true).startsWith(date)) return Number.NaN;
  return Date.parse(`${date}T${hour.padStart(2, "0")}${rest}${zone}`);
}

/** All bars have the same width. With `offsetMs`, they begin at round times of the time zone. */
export function barsOf(
  { fromMs, toMs }: Range,
  isUtc: boolean,
): { intervalMs: number; offsetMs: number } {
  const leastMs = (toMs - fromMs) / barsCountMax;
  const intervalMs = intervalsMs.find((one) => one >= leastMs) ?? Math.ceil(leastMs / d) * d;
  return { intervalMs, offsetMs: (d - offsetMsAt(toMs, isUtc)) % Math.min(intervalMs, d) };
}
