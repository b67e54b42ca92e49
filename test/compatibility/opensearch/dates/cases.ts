/** Valid and damaged dates in all built-in formats and in common patterns, and date math. */
import { assertDefined } from "../../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import { builtInReaders } from "../../../../src/common/dates/built-in-readers.js";
import { DateError } from "../../../../src/common/dates/date-error.js";
import {
  dateFormatOf,
  defaultDateFormat,
  type Rounding,
} from "../../../../src/common/dates/date-format.js";
import { patternOf } from "../../../../src/common/dates/date-formats.js";
import { resolveDate } from "../../../../src/common/dates/date-math.js";
import { patternParts } from "../../../../src/common/dates/date-patterns.js";
import { printDate } from "../../../../src/common/dates/date-printing.js";
import { timeZoneOf } from "../../../../src/common/dates/time-zones.js";
import { ZonedTime } from "../../../../src/common/dates/zoned-time.js";

export interface DateCase {
  readonly format: string;
  readonly text: string;
  readonly rounding: Rounding;
  /** Empty if the query has no time zone. */
  readonly zone: string;
}

/** Has one line for each group of cases. */
export const recordingUrl: URL = new URL("results.txt", import.meta.url);
export const recordedCount = 24;
/** Shortly before the clocks change in Europe. */
export const nowMs: number = Date.parse("2024-03-31T00:30:15.250Z");

const patterns =
  `yyyy/MM/dd HH:mm:ss||yyyy/MM/dd; yyyy-MM-dd; uuuu-MM-dd; yyyy-MM; yyyy; MM-dd; HH:mm;
  yyyy-MM-dd'T'HH:mm:ss.SSSZ; yyyy-MM-dd'T'HH:mm:ssXXX; yyyy-MM-dd HH:mm:ss,SSSSSS; yyyyMMdd;
  yyyyMMddHHmmssSSS; yyMMdd Hmm; d.M.y H:m:s; M/d/yy; dd/MMM/yyyy:HH:mm:ss Z; MMMM d, yyyy;
  EEE, dd MMM yyyy HH:mm:ss z; EEEE, d MMMM uuuu; MMM ppd HH:mm:ss; MM/dd/yyyy hh:mm:ss a;
  uuuu-MM-dd K:mm a; yyyy-MM-dd kk:mm; yyyy-MM-dd hh:mm:ss; yyyy-MM-dd[ HH:mm[:ss][.SSS]][X];
  uuuu-MM-dd HH:mmxx; uuuu-MM-dd HH:mmXXXXX; uuuu-MM-dd HH:mm VV; yyyy-MM-dd HH; yyyy.DDD; uuuu-D;
  YYYY-ww; YYYY-ww-e; YYYY-MM-dd; YYYY-MM-dd HH:mm:ss; yyyy-MM-dd G; yyyy-MM-dd HH:mm:ss.n;
  yyyy-mm-dd; yyyy-MM-DD; dd/MM/yyyy||MM/dd/yyyy; 8uuuu-MM-dd; strictDateOptionalTime`.split(
    /;\s+/,
  );
const epochFormats = ["epoch_millis", "epoch_second", defaultDateFormat];
const zones = ["", "", "", "+05:30", "Europe/Berlin", "America/Sao_Paulo"];
const offsets = ["Z", "+01:00", "-0830", "+02", "UTC", "GMT", "GMT+01:00", "-00:00", "+18:00", ""];
const names: Readonly<Record<string, readonly string[]>> = {
  a: ["AM", "PM"],
  G: ["AD", "BC"],
  p: ["", " "],
  V: offsets,
  z: offsets,
};

function pick(random: Random, texts: readonly string[]): string {
  return texts[random.below(texts.length)] ?? "";
}

function printed(random: Random, format: string): string {
  const ms = random.below(2 ** 31) * 1_000 + random.below(1_000);
  const time = ZonedTime.at(ms, timeZoneOf(pick(random, ["Z", "+02:00", "-03:30"])));
  const parts = patternParts(patternOf(pick(random, format.replace(/^8/, "").split("||"))));
  const texts = parts.map((part) => {
    const letter = part.kind === "field" ? part.letter : "";
    const choices = /[XxZ]/.test(letter) && random.below(2) === 0 ? offsets : names[letter];
    return choices === undefined ? printDate(time, [part]) : pick(random, choices);
  });
  if (random.below(4) === 0) texts.splice(random.below(texts.length), 1 + random.below(20));
  return texts.join("");
}

function epoch(random: Random): string {
  const digits = (max: number): string =>
    `${random.uint32()}${random.uint32()}`.slice(-1 - random.below(max));
  return pick(random, ["", "", "-"]) + digits(12) + pick(random, ["", `.${digits(9)}`]);
}

function math(random: Random): string {
  const steps = Array.from({ length: random.below(4) }, () => {
    const operation = pick(random, ["/", "/", "+", `+${random.below(40)}`, `-${random.below(40)}`]);
    return operation + pick(random, "yMwdhHms".split(""));
  });
  const dates = [
    printed(random, "date"),
    "2017-10-15",
    "2024-10-27T02:30:00.123456",
    "1700000000000",
  ];
  return pick(random, ["now", `${pick(random, dates)}||`]) + steps.join("");
}

function damaged(random: Random, text: string): string {
  if (random.below(2) === 0) return text;
  const at = random.below(text.length + 1);
  const insertion = pick(random, [
    "",
    "",
    ..."0 1 9 00 24 31 53 60 - + : . , T Z t".split(" "),
    " ",
  ]);
  return text.slice(0, at) + insertion + text.slice(at + random.below(3));
}

/** Returns groups with `count` cases each. A higher count adds cases to the end of each group. */
export function dateCases(count: number): readonly (readonly DateCase[])[] {
  const sources = [
    ...[...builtInReaders.keys(), ...patterns].map((format) => [format, printed] as const),
    ...epochFormats.map((format) => [format, epoch] as const),
    ...Array.from({ length: 8 }, () => [defaultDateFormat, math] as const),
    ...Array.from({ length: 8 }, () => ["strict_date_optional_time", printed] as const),
  ];
  return sources.map(([format, textOf], seed) => {
    const random = createRandom(seed);
    return Array.from({ length: count }, (_, at) => ({
      format,
      text: damaged(random, textOf(random, format)),
      rounding: at % 3 === 2 ? "up" : "down",
      zone: pick(random, zones),
    }));
  });
}

/** Returns `MS`, `MS+NANOS`, or `!` for a rejection. */
export function resultOf({ format, text, rounding, zone }: DateCase): string {
  try {
    const { ms, nanos } = resolveDate(text, {
      format: assertDefined(dateFormatOf(format), format),
      zone: zone === "" ? undefined : timeZoneOf(zone),
      rounding,
      nowMs,
    });
    return nanos === 0 ? String(ms) : `${ms}+${nanos}`;
  } catch (error) {
    if (error instanceof DateError) return "!";
    throw error;
  }
}
