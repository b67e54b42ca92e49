/** `min`, `max`, `sum`, `avg`, `stats` and `extended_stats`, which show the same moments. */
import type { Aggregation, Context, Result } from "../core/aggregation.js";
import { doubleJson, doubleText } from "../core/number-format.js";
import type { Options } from "../core/options.js";
import { numbers, sourceKeys, sourceOf } from "../core/source.js";
import type { Printer } from "../core/value-format.js";
import { Moments, type MomentsList, momentsOf } from "./moments.js";
import { numbersResult } from "./results.js";

type Basic = "min" | "max" | "avg" | "sum";

const summaryBytes = 48;
const basicKeys = /^(count|min|max|avg|sum)$/;
const spreadKeys = /^(sum_of_squares|(variance|std_deviation)(_population|_sampling)?)$/;
const boundKeys = /^std_((?:upper|lower)(?:_population|_sampling)?)$/;

export function singleValue(name: Basic): (options: Options, context: Context) => Aggregation {
  // As in OpenSearch, `order` treats the minimum of no values as infinite.
  const empty = { min: Infinity, max: -Infinity, avg: NaN, sum: 0 }[name];
  return (options, context) => ({
    ...metricOf(options.allow(...sourceKeys), context, (moments, print) =>
      numbersResult({ value: basicsOf(moments)[name] }, print),
    ),
    readerOf: (key = "value") => (key === "value" ? ({ value }) => value ?? empty : undefined),
  });
}

export function stats(options: Options, context: Context): Aggregation {
  return {
    ...metricOf(options.allow(...sourceKeys), context, statsOf),
    readerOf: (key = "") => (basicKeys.test(key) ? (result) => result[key] : undefined),
  };
}

export function extendedStats(options: Options, context: Context): Aggregation {
  const sigma = options.allow(...sourceKeys, "sigma").number("sigma") ?? 2;
  if (sigma < 0) throw options.tooLow("sigma", 0, doubleText(sigma));
  return {
    ...metricOf(options, context, (moments, print) => ({
      ...statsOf(moments, print),
      ...spreadOf(moments, sigma, print),
    })),
    readerOf(key = "") {
      if (basicKeys.test(key) || spreadKeys.test(key)) return (result) => result[key];
      const [, bound] = boundKeys.exec(key) ?? [];
      if (bound === undefined) return undefined;
      return (result) => (result["std_deviation_bounds"] as Result)[bound];
    },
  };
}

function metricOf(
  options: Options,
  { needs }: Context,
  show: (moments: Moments, print: Printer | undefined) => Result,
): Aggregation<MomentsList> {
  const { type } = options.owner;
  const countsRepeats = type !== "min" && type !== "max";
  const source = sourceOf(options, needs.sources, { ...numbers, countsRepeats });
  // A sum of fractions depends on the order of its parts.
  if (countsRepeats)
    needs.sliceChecks.push((fieldOf) => fieldOf(source).format.type.kind === "long");
  return {
    type,
    evaluate(documents, scope) {
      scope.budget.addResult(summaryBytes);
      return momentsOf(documents, scope.fieldOf(source)).toList();
    },
    *merge(summaries, scope) {
      const moments = new Moments();
      for (const summary of summaries) moments.add(summary);
      yield;
      return show(moments, scope.formatOf(source).print);
    },
  };
}

function basicsOf({ count, min, max, sum }: Moments): Record<Basic, number> {
  return count === 0 ? { min: NaN, max: NaN, avg: NaN, sum } : { min, max, avg: sum / count, sum };
}

function statsOf(moments: Moments, print: Printer | undefined): Result {
  const { count } = moments;
  return { count, ...numbersResult(basicsOf(moments), count === 0 ? undefined : print) };
}

function spreadOf({ count, sum, squares }: Moments, sigma: number, print?: Printer): Result {
  const spread = Math.max(0, squares - (sum * sum) / count);
  const [variance, sampled] = [spread / count, spread / (count - 1)];
  const boundOf = (sign: number, of: number): number => sum / count + sign * sigma * Math.sqrt(of);
  const measures = {
    sum_of_squares: squares,
    variance,
    variance_population: variance,
    variance_sampling: sampled,
    std_deviation: Math.sqrt(variance),
    std_deviation_population: Math.sqrt(variance),
    std_deviation_sampling: Math.sqrt(sampled),
  };
  const bounds = {
    upper: boundOf(1, variance),
    lower: boundOf(-1, variance),
    upper_population: boundOf(1, variance),
    lower_population: boundOf(-1, variance),
    upper_sampling: boundOf(1, sampled),
    lower_sampling: boundOf(-1, sampled),
  };
  const jsonOf = count === 0 ? (): null => null : doubleJson;
  const result = { ...mapped(measures, jsonOf), std_deviation_bounds: mapped(bounds, jsonOf) };
  if (print === undefined || count === 0) return result;
  const texts = mapped(measures, print, "_as_string");
  return { ...result, ...texts, std_deviation_bounds_as_string: mapped(bounds, print) };
}

function mapped(all: Record<string, number>, show: (one: number) => unknown, suffix = ""): Result {
  return Object.fromEntries(Object.entries(all).map(([name, one]) => [name + suffix, show(one)]));
}
