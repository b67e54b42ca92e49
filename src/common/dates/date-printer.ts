/** Prints times in the format of a mapping or a request. */
import { alternativesOf, epochUnitsMs, patternOf } from "./date-formats.js";
import { patternParts } from "./date-patterns.js";
import { printDate } from "./date-printing.js";
import type { TimeZone } from "./time-zones.js";
import { dateMsMax, ZonedTime } from "./zoned-time.js";

const year10000Ms = 253_402_300_800_000;
const utc: TimeZone = () => 0;

/**
 * Uses the first alternative of a valid format. A time that is out of range is printed as a number.
 * The printer throws a DateError for a pattern that it does not support.
 */
export function datePrinterOf(format: string, zone: TimeZone = utc): (ms: number) => string {
  const name = alternativesOf(format)[0]?.trim() ?? "";
  const unitMs = epochUnitsMs.get(name);
  if (unitMs !== undefined) return (ms) => String(ms / unitMs);
  const parts = patternParts(patternOf(name));
  const isIso = patternOf(name) === patternOf("date_optional_time");
  return (ms) => {
    if (isIso && ms >= 0 && ms < year10000Ms && zone(ms) === 0) return new Date(ms).toISOString();
    return Math.abs(ms) <= dateMsMax ? printDate(ZonedTime.at(ms, zone), parts) : String(ms);
  };
}
