/** Prints the dates of hits. Unlike the keys of buckets, they can have nanoseconds. */
import { MasterError } from "../../../common/base/errors.js";
import { DateError } from "../../../common/dates/date-error.js";
import { dateFormatOf, defaultDateFormat } from "../../../common/dates/date-format.js";
import { alternativesOf, epochUnitsMs, patternOf } from "../../../common/dates/date-formats.js";
import { type PatternPart, patternParts } from "../../../common/dates/date-patterns.js";
import { printDate } from "../../../common/dates/date-printing.js";
import { ZonedTime } from "../../../common/dates/zoned-time.js";
import { type Rule, textOf } from "../fields/rule.js";
import { invalidValue, preview } from "../request-error.js";

type Printer = (value: number | bigint) => string;

const msNanos = 1_000_000n;
const secondNanos = 1000n * msNanos;

/** Without `given`, the format is that of the mapping. @throws RequestError */
export function datePrinterOf({ kind, json }: Rule, given: string | undefined): Printer {
  const format = given ?? textOf(json["print_format"] ?? json["format"]) ?? defaultDateFormat;
  if (dateFormatOf(format) === undefined) {
    throw invalidValue(`Invalid format: [${preview(format)}]; use one such as [yyyy-MM-dd]`);
  }
  const [first = ""] = alternativesOf(format);
  const nanosOf = (value: number | bigint): bigint =>
    BigInt(value) * (kind === "date" ? msNanos : 1n);
  const unitMs = epochUnitsMs.get(first);
  if (unitMs !== undefined) return (value) => epochText(nanosOf(value), BigInt(unitMs) * msNanos);
  const parts = patternParts(patternOf(first));
  const hasAllDigits = /nanos$/i.test(first);
  return (value) => patternText(nanosOf(value), parts, hasAllDigits);
}

function epochText(nanos: bigint, unitNanos: bigint): string {
  if (nanos < 0) return `-${epochText(-nanos, unitNanos)}`;
  const fraction = String(unitNanos + (nanos % unitNanos)).slice(1);
  return `${nanos / unitNanos}.${fraction}`.replace(/\.?0*$/, "");
}

function patternText(nanos: bigint, parts: readonly PatternPart[], hasAllDigits: boolean): string {
  const fraction = ((nanos % secondNanos) + secondNanos) % secondNanos;
  const digits = String(fraction).padStart(9, "0");
  const shownCount = hasAllDigits ? digits.replace(/0+$/, "").length : 0;
  const filled = parts.map((part): PatternPart => {
    if (part.kind !== "field" || part.letter !== "S") return part;
    return { kind: "literal", text: digits.slice(0, Math.max(part.count, shownCount)) };
  });
  try {
    return printDate(
      ZonedTime.atLocal(Number(nanos / msNanos), () => 0),
      filled,
    );
  } catch (error) {
    const isExpected = error instanceof DateError || error instanceof MasterError;
    throw isExpected ? invalidValue(error.message) : error;
  }
}
