/** Calendar arithmetic in a time zone, with the rules of Java's `ZonedDateTime`. */
import { MasterError } from "../base/errors.js";
import type { TimeZone } from "./time-zones.js";

export type DateUnit = "y" | "M" | "w" | "d" | "h" | "m" | "s";

export const dayMs = 86_400_000;
/** Units with a fixed length. Daylight saving time does not affect them. */
const unitMs = { h: 3_600_000, m: 60_000, s: 1_000 } as const;
/** About 270,000 years. This is below the limit of `Date`, so that starts of years stay within it. */
export const dateMsMax = 8.5e15;

/** All methods throw a MasterError if the result is out of range. */
export class ZonedTime {
  readonly #zone: TimeZone;
  readonly epochMs: number;
  #offsetMs: number | undefined;

  private constructor(zone: TimeZone, epochMs: number) {
    this.#zone = zone;
    this.epochMs = epochMs;
  }

  static at(instantMs: number, zone: TimeZone): ZonedTime {
    requireInRange(instantMs);
    return new ZonedTime(zone, instantMs);
  }

  /**
   * A local time that occurs twice means the earlier instant. A local time that the clocks skip is
   * moved forward by the length of the gap.
   */
  static atLocal(localMs: number, zone: TimeZone): ZonedTime {
    requireInRange(localMs);
    const beforeMs = zone(localMs - dayMs);
    const earlier = ZonedTime.at(localMs - beforeMs, zone);
    if (earlier.offsetMs === beforeMs) return earlier;
    const later = ZonedTime.at(localMs - earlier.offsetMs, zone);
    return later.offsetMs === earlier.offsetMs ? later : earlier;
  }

  /** The lookup is slow, and steps with a fixed length do not need it. */
  get offsetMs(): number {
    this.#offsetMs ??= this.#zone(this.epochMs);
    return this.#offsetMs;
  }

  /** Local date and time, stored as if the zone were UTC, so read it with the `getUTC` methods. */
  get local(): Date {
    return new Date(this.epochMs + this.offsetMs);
  }

  plus(count: number, unit: DateUnit): ZonedTime {
    if (unit === "h" || unit === "m" || unit === "s") {
      return ZonedTime.at(this.epochMs + count * unitMs[unit], this.#zone);
    }
    const { local } = this;
    if (unit === "d" || unit === "w") {
      return this.#withLocal(local.getTime() + count * dayMs * (unit === "w" ? 7 : 1));
    }
    const year = local.getUTCFullYear();
    const month = local.getUTCMonth() + count * (unit === "y" ? 12 : 1);
    const dateMs = Math.min(
      startOfDayMs(year, month, local.getUTCDate()),
      startOfDayMs(year, month + 1, 0),
    );
    return this.#withLocal(dateMs + remainder(local.getTime(), dayMs));
  }

  /** Weeks start on Monday. */
  roundedDown(unit: DateUnit): ZonedTime {
    const { local } = this;
    const localMs = local.getTime();
    if (unit === "h" || unit === "m" || unit === "s") {
      return this.#withLocal(localMs - remainder(localMs, unitMs[unit]));
    }
    const [year, month, day] = [local.getUTCFullYear(), local.getUTCMonth(), local.getUTCDate()];
    const days = { y: 1, M: 1, w: day - ((local.getUTCDay() + 6) % 7), d: day };
    // The date changes first, and its offset decides about a midnight that occurs twice.
    const dateMs = startOfDayMs(year, unit === "y" ? 0 : month, days[unit]);
    const onDate = this.#withLocal(dateMs + remainder(localMs, dayMs));
    const movedMs = onDate.local.getTime();
    return onDate.#withLocal(movedMs - remainder(movedMs, dayMs));
  }

  /** Returns the last millisecond of the unit. */
  roundedUp(unit: DateUnit): ZonedTime {
    return ZonedTime.at(this.roundedDown(unit).plus(1, unit).epochMs - 1, this.#zone);
  }

  /** Keeps the offset if the local time occurs twice. */
  #withLocal(localMs: number): ZonedTime {
    if (localMs === this.epochMs + this.offsetMs) return this;
    const same = ZonedTime.at(localMs - this.offsetMs, this.#zone);
    return same.offsetMs === this.offsetMs ? same : ZonedTime.atLocal(localMs, this.#zone);
  }
}

/** Like `Date.UTC`, which reads the years 0 to 99 as 1900 to 1999. January is month 0. */
export function startOfDayMs(year: number, month: number, day: number): number {
  return new Date(0).setUTCFullYear(year, month, day);
}

/** Unlike `%`, never negative. */
export function remainder(value: number, divisor: number): number {
  return ((value % divisor) + divisor) % divisor;
}

export function requireInRange(ms: number): void {
  if (Math.abs(ms) <= dateMsMax) return;
  throw new MasterError("invalid_argument", "the date is out of range");
}
