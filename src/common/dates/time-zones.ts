/** Finds time zones by the IDs that Java accepts. The rules of regions come from Node.js. */
import { MasterError } from "../base/errors.js";

/** Returns the time in milliseconds by which local time is ahead of UTC at an instant. */
export type TimeZone = (instantMs: number) => number;

/** Node.js knows these abbreviations, but they are ambiguous: its `BST` is in Bangladesh. */
const abbreviations: ReadonlySet<string> = new Set(
  `act aet agt art ast bet bst cat cnt cst ctt eat ect iet ist jst mit net nst plt pnt prt pst sst
  vst`.split(/\s+/),
);
const offsetMsMax = 18 * 3_600_000;

/** Creating a formatter is slow. The keys are valid names, of which there are about 600. */
const regions = new Map<string, TimeZone>();

/** `id` is a name such as `Europe/Berlin`, or an offset such as `+02:00` or `GMT+8`. */
export function timeZoneOf(id: string): TimeZone {
  const name = id.toLowerCase();
  if (["z", "ut", "utc", "gmt"].includes(name)) return () => 0;
  const [, offset] = /^(?:utc?|gmt)?([-+].*)$/.exec(name) ?? [];
  const zone = offset === undefined ? regionOf(name) : fixedZoneOf(offset);
  if (zone !== undefined) return zone;
  const text = `unknown time zone [${id}]; use an offset such as [+02:00], or a name such as [Europe/London]`;
  throw new MasterError("invalid_argument", text);
}

/** Reads the forms `+8`, `+08`, `+0830`, `+08:30`, `+083015` and `+08:30:15`. */
export function offsetMsOf(text: string): number | undefined {
  const match = /^([-+])(\d$|\d\d)(?:(:?)([0-5]\d)(?:\3([0-5]\d))?)?$/.exec(text);
  if (match === null) return undefined;
  const [, sign, hours, , minutes = 0, seconds = 0] = match;
  const ms = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000;
  if (ms > offsetMsMax) return undefined;
  return sign === "-" ? -ms : ms;
}

function fixedZoneOf(offset: string): TimeZone | undefined {
  const offsetMs = offsetMsOf(offset);
  return offsetMs === undefined ? undefined : () => offsetMs;
}

/** `name` is in lower case. */
export function regionOf(name: string): TimeZone | undefined {
  const known = regions.get(name);
  if (known !== undefined) return known;
  const format = abbreviations.has(name) ? undefined : offsetFormatOf(name);
  if (format === undefined) return undefined;
  // The text ends with `GMT`, `GMT+01:00` or `GMT+00:53:28`.
  const zone: TimeZone = (instantMs) => offsetMsOf(format(instantMs).split("GMT")[1] ?? "") ?? 0;
  regions.set(name, zone);
  return zone;
}

function offsetFormatOf(timeZone: string): ((instantMs: number) => string) | undefined {
  try {
    const options = { timeZone, timeZoneName: "longOffset", second: "numeric" } as const;
    const formatter = new Intl.DateTimeFormat("en-US", options);
    return (instantMs) => formatter.format(instantMs);
  } catch {
    return undefined;
  }
}

/** No region changes its offset twice within this time. */
const steadyMs = 4 * 86_400_000;
const cachedSpansCountMax = 256;

/** Returns the same zone, for many lookups of near times. */
export function cachedZone(zone: TimeZone): TimeZone {
  const spans = new Map<number, { beforeMs: number; changeMs: number; afterMs: number }>();
  return (instantMs) => {
    const number = Math.floor(instantMs / steadyMs);
    let span = spans.get(number);
    if (span === undefined) {
      const [startMs, endMs] = [number * steadyMs, (number + 1) * steadyMs];
      const [beforeMs, afterMs] = [zone(startMs), zone(endMs)];
      const changeMs = beforeMs === afterMs ? endMs : changeBetween(startMs, endMs, zone);
      span = { beforeMs, changeMs, afterMs };
      if (spans.size === cachedSpansCountMax) spans.clear();
      spans.set(number, span);
    }
    return instantMs < span.changeMs ? span.beforeMs : span.afterMs;
  };
}

/** Returns the instant at which the offset of `endMs` begins. `startMs` must have another one. */
export function changeBetween(startMs: number, endMs: number, zone: TimeZone): number {
  const offsetMs = zone(endMs);
  let [low, high] = [startMs, endMs];
  while (high - low > 1) {
    const middle = low + Math.floor((high - low) / 2);
    if (zone(middle) === offsetMs) high = middle;
    else low = middle;
  }
  return high;
}
