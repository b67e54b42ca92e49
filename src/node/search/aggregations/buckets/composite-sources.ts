/** Reads the options `sources` and `after` of `composite`. */
import { type Key, keyOfNumber, numberOfKey } from "../../fields/keys.js";
import { onlyMemberOf } from "../../queries/syntax.js";
import { preview } from "../../request-error.js";
import type { Context } from "../core/aggregation.js";
import { compareValues } from "../core/buckets.js";
import type { Round } from "../core/groups.js";
import type { Options } from "../core/options.js";
import { anyValues, dates, numbers, type Source, sourceOf } from "../core/source.js";
import type { ValueFormat } from "../core/value-format.js";
import { keyFieldsCountMax } from "../limits.js";
import { dateIntervalKeys, dateIntervalsOf, numberIntervalsOf } from "./intervals.js";

export interface Dimension {
  readonly name: string;
  readonly source: Source;
  readonly round: Round | undefined;
  readonly sign: number;
  /** The place of the documents without a value. Undefined if they have no bucket. */
  readonly missing: "first" | "last" | undefined;
  readonly afterKeyOf: (format: ValueFormat) => Key | null;
}

const commonKeys = ["field", "format", "value_type", "order", "missing_bucket", "missing_order"];
const kinds = new Map(
  Object.entries({
    terms: { use: anyValues, keys: [], intervalsOf: undefined },
    histogram: { use: numbers, keys: ["interval"], intervalsOf: numberIntervalsOf },
    date_histogram: { use: dates, keys: dateIntervalKeys, intervalsOf: dateIntervalsOf },
  }),
);

/** @throws RequestError */
export function dimensionsOf(options: Options, context: Context): Dimension[] {
  if (!options.has("sources")) throw options.invalid("Required [sources]");
  const given = options.list("sources").map((one) => onlyMemberOf("sources", one));
  if (given.length === 0) throw options.invalid("Composite [sources] cannot be null or empty");
  if (given.length > keyFieldsCountMax) {
    throw options.invalid(`[sources] can have at most ${keyFieldsCountMax} fields`);
  }
  const names = given.map(([name]) => name);
  const repeated = names.filter((name, at) => names.indexOf(name) < at).join(", ");
  if (repeated !== "") {
    throw options.invalid(`Composite source names must be unique, found duplicates: [${repeated}]`);
  }
  const after = options.object("after");
  const { length } = Object.keys(after.json);
  if (options.has("after") && length !== names.length) {
    throw options.invalid(`[after] has ${length} value(s) but [sources] has ${names.length}`);
  }
  after.allow(...names);
  return given.map(([name, body]) => dimensionOf(name, body, after, context));
}

function dimensionOf(name: string, given: unknown, after: Options, context: Context): Dimension {
  const [type, body] = onlyMemberOf(name, given);
  const kind = kinds.get(type);
  if (kind === undefined) {
    const supported = [...kinds.keys()].join(", ");
    throw after.malformed(`the source [${preview(type)}] is not supported; use [${supported}]`);
  }
  const options = after.inner(body).allow(...commonKeys, ...kind.keys);
  const source = sourceOf(options, context.needs.sources, kind.use);
  const sign = options.choice("order", ["asc", "desc"]) === "desc" ? -1 : 1;
  const missing = missingPlaceOf(options, sign);
  const afterKeyOf = (format: ValueFormat): Key | null => {
    const value = after.scalar(name);
    if (value === undefined) {
      if (missing !== undefined) return null;
      throw after.invalid(`[after.${name}] can be null only with [missing_bucket]`);
    }
    if (!format.type.isMapped) return "";
    const isMs = format.type.kind === "date" && !source.format && /^-?\d+$/.test(String(value));
    return isMs ? keyOfNumber(Number(String(value))) : format.keyOf(value);
  };
  return { name, source, round: kind.intervalsOf?.(source).round, sign, missing, afterKeyOf };
}

function missingPlaceOf(options: Options, sign: number): Dimension["missing"] {
  const place = options.choice("missing_order", ["default", "first", "last"]) ?? "default";
  if (options.flag("missing_bucket") !== true) {
    if (place === "default") return undefined;
    throw options.invalid("missing_order require missing_bucket is true");
  }
  if (place !== "default") return place;
  return sign > 0 ? "first" : "last";
}

export function compareIn(
  { sign, missing }: Dimension,
  one: Key | null,
  other: Key | null,
): number {
  if (one !== null && other !== null) return sign * compareValues(one, other);
  return (Number(one === null) - Number(other === null)) * (missing === "first" ? -1 : 1);
}

/** A time is a number, unless the source has a format. */
export function shownOf(key: Key | null, source: Source, format: ValueFormat): unknown {
  if (key === null) return null;
  if (format.type.kind === "boolean") return numberOfKey(key) !== 0;
  const print = source.format === undefined ? undefined : format.print;
  return print?.(numberOfKey(key)) ?? format.jsonOf(key);
}
