/** `percentiles`, with the interpolation of a t-digest or the rounding of an HDR histogram. */
import { runToEnd } from "../../../../common/base/steps.js";
import type { Aggregation, Context, Result } from "../core/aggregation.js";
import { doubleText } from "../core/number-format.js";
import type { Options } from "../core/options.js";
import { frequenciesOf } from "../core/ordinals.js";
import { numbers, sourceKeys, sourceOf } from "../core/source.js";
import { type Distribution, numberAtRank, sampled, unionSteps } from "./distribution.js";
import { numbersResult } from "./results.js";

interface Method {
  readonly type: string;
  /** The argument of {@link sampled}. */
  readonly share: number;
  readonly round: (value: number) => number;
  readonly valueAt: (distribution: Distribution, rank: number) => number;
}

/** `values` has the final percentiles, and is empty if there are no values. */
type Summary = { readonly values: readonly number[] } | { readonly all: Distribution };

const bytesPerNumber = 16;

export function percentiles(options: Options, context: Context): Aggregation<Summary> {
  options.allow(...sourceKeys, "percents", "keyed", "tdigest", "hdr");
  const source = sourceOf(options, context.needs.sources, { ...numbers, countsRepeats: true });
  const percents = percentsOf(options);
  const isKeyed = options.flag("keyed") ?? true;
  const { type, share, round, valueAt } = options.has("hdr") ? hdrOf(options) : digestOf(options);
  /** Sorting merges every candidate bucket, so it computes only the percents that paths name. */
  const namedPositions = new Set<number>();
  const valuesOf = (all: Distribution, wanted = percents): number[] => {
    const total = all[1].at(-1);
    return total === undefined ? [] : wanted.map((one) => valueAt(all, (one * total) / 100));
  };
  return {
    type,
    readerOf(key) {
      const at = percents.indexOf(Number(key));
      if (at < 0) return undefined;
      namedPositions.add(at);
      if (isKeyed) return ({ values }) => (values as Result)[doubleText(Number(key))];
      return ({ values }) =>
        (values as Result[]).find((one) => one["key"] === percents[at])?.["value"];
    },
    evaluate(documents, scope) {
      const samples = documents.map(({ part, slots }): Distribution => {
        const values = scope.fieldOf(source).valuesIn(part);
        if (values === undefined) return [[], []];
        const { ordinals, ends } = frequenciesOf(values, slots);
        const sample = sampled((at) => round(values.numberAt(ordinals[at] ?? 0)), ends, share);
        scope.budget.hold(3 * bytesPerNumber * sample[0].length);
        return sample;
      });
      const union = runToEnd(unionSteps(samples));
      const all = context.isFinal ? undefined : sampled((at) => union[0][at] ?? 0, union[1], share);
      scope.budget.addResult(bytesPerNumber * (all?.[0] ?? percents).length);
      return all === undefined ? { values: valuesOf(union) } : { all };
    },
    *merge(summaries, scope) {
      const { print } = scope.formatOf(source);
      const positions = [...(scope.mergeHits === undefined ? namedPositions : percents.keys())];
      const wanted = positions.map((at) => percents[at] ?? NaN);
      scope.budget.addResult((2 * bytesPerNumber + (print?.(0).length ?? 0)) * wanted.length);
      const samples = summaries.filter((one) => "all" in one).map(({ all }) => all);
      const final = summaries.find((one) => "values" in one);
      const values = final
        ? positions.map((at) => final.values[at])
        : valuesOf(yield* unionSteps(samples), wanted);
      const pairs = wanted.map((key, at) => [key, values[at] ?? NaN] as const);
      if (!isKeyed) {
        return {
          values: pairs.map(([key, value]) => ({ key, ...numbersResult({ value }, print) })),
        };
      }
      const byText = Object.fromEntries(pairs.map(([key, value]) => [doubleText(key), value]));
      return { values: numbersResult(byText, print) };
    },
  };
}

function percentsOf(options: Options): number[] {
  if (options.json["percents"] === undefined) return [1, 5, 25, 50, 75, 95, 99];
  const percents = options
    .list("percents")
    .map((one) => options.inner({ percents: one }).number("percents") ?? NaN);
  if (percents.length === 0) throw options.malformed("[percents] must not be empty");
  if (percents.every((one) => one >= 0 && one <= 100)) return percents.sort((a, b) => a - b);
  throw options.malformed("[percents] must be from 0 to 100");
}

function digestOf(options: Options): Method {
  const compression = options.object("tdigest").allow("compression").number("compression") ?? 100;
  if (compression < 0) throw options.tooLow("compression", 0, doubleText(compression));
  return {
    type: "tdigest_percentiles",
    share: 0.4 / Math.max(100, compression),
    round: (value) => value,
    valueAt(all, rank) {
      const below = Math.floor(rank - 0.5);
      const [low, high] = [numberAtRank(all, below), numberAtRank(all, below + 1)];
      const weight = rank - 0.5 - below;
      return low === high ? low : (1 - weight) * low + weight * high;
    },
  };
}

/** Divides each power of two into equal steps, and returns the highest value of a step. */
function hdrOf(options: Options): Method {
  if (options.has("tdigest")) throw options.malformed("set either [tdigest] or [hdr]");
  const key = "number_of_significant_value_digits";
  const given = options.object("hdr").allow(key);
  const digitsCount = given.json[key] === null ? -1 : (given.number(key) ?? 3);
  if (digitsCount < 0 || digitsCount > 5) {
    throw options.invalid("[numberOfSignificantValueDigits] must be between 0 and 5");
  }
  const bitsCount = Math.ceil(Math.log2(10 ** digitsCount));
  const stepAt = (value: number): number =>
    Math.max(Number.MIN_VALUE, 2 ** (Math.floor(Math.log2(value)) - bitsCount));
  return {
    type: "hdr_percentiles",
    share: 0,
    round(value) {
      if (value < 0) throw options.invalid("[hdr] does not support negative values; use [tdigest]");
      return value - (value % stepAt(value));
    },
    valueAt(all, rank) {
      const value = numberAtRank(all, Math.ceil(rank) - 1);
      if (value === 0 || rank === 0) return value;
      return value + stepAt(value) - stepAt(all[0].find((one) => one > 0) ?? value);
    },
  };
}
