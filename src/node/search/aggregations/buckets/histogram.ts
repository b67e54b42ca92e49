/** `histogram` and `date_histogram`: a bucket for each interval of numbers or times. */
import { objectSteps } from "../../../../common/base/large-json.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import type { Periods } from "../../../../common/dates/periods.js";
import { type Key, numberOfKey } from "../../fields/keys.js";
import type { Aggregation, Children, Context, MergeScope } from "../core/aggregation.js";
import type { Result, ShardScope } from "../core/aggregation.js";
import { type Bucket, bucketOf, bucketsByKey, firstSteps, isLeaf } from "../core/buckets.js";
import { type KeyedBucket, mergeBucket, summariesAt, totalOf } from "../core/buckets.js";
import { documentsByKey, forEachCount, type Groups, groupsOf } from "../core/groups.js";
import { doubleJson, doubleText } from "../core/number-format.js";
import type { Options } from "../core/options.js";
import { dates, numbers, type Source, sourceKeys, sourceOf } from "../core/source.js";
import { perFormat, type ValueFormat } from "../core/value-format.js";
import { pipelinesOf } from "../pipelines/series.js";
import { dateIntervalKeys, dateIntervalsOf, numberIntervalsOf } from "./intervals.js";
import { orderOf, type Ranked } from "./order.js";

export type Series = readonly KeyedBucket<number>[];
type Bounds = readonly [min: number | undefined, max: number | undefined];

interface Scale {
  readonly source: Source;
  readonly intervals: Periods;
  readonly boundOf: (bounds: Options, key: string, format: ValueFormat) => number | undefined;
  /** Applies `hard_bounds`. OpenSearch has different rules for numbers and times. */
  readonly isWithin: (key: number, min: number, max: number) => boolean;
  readonly textOf: (key: number) => string;
}

const sampledPeriodsCount = 1000;
const commonKeys = ["min_doc_count", "extended_bounds", "hard_bounds", "order", "keyed"];

export function histogram(options: Options, context: Context): Aggregation {
  options.allow(...sourceKeys, "interval", "offset", ...commonKeys);
  const source = sourceOf(options, context.needs.sources, numbers);
  const offset = options.number("offset") ?? 0;
  return histogramOf(options, context, {
    source,
    intervals: numberIntervalsOf(source),
    boundOf: (bounds, key) => bounds.number(key),
    isWithin: (key, min, max) => key >= min + offset && key <= max + offset,
    textOf: doubleText,
  });
}

export function dateHistogram(options: Options, context: Context): Aggregation {
  options.allow(...sourceKeys, ...dateIntervalKeys, ...commonKeys);
  const source = sourceOf(options, context.needs.sources, dates);
  const { offsetMs, ...intervals } = dateIntervalsOf(source);
  return histogramOf(options, context, {
    source,
    intervals,
    boundOf(bounds, key, format) {
      const given = bounds.scalar(key);
      const ms = typeof given === "string" ? format.numberOf(given) : bounds.number(key);
      // OpenSearch rounds a bound before it adds the offset.
      return ms === undefined ? undefined : intervals.round(ms + offsetMs);
    },
    isWithin: (key, min, max) => key >= min - offsetMs && key < max - offsetMs,
    textOf: String,
  });
}

function histogramOf(options: Options, context: Context, scale: Scale): Aggregation<Series> {
  const { source, intervals } = scale;
  const children = context.children();
  const order = orderOf(options, children, ["_key", 1]);
  const countMin = options.integer("min_doc_count", 0) ?? 0;
  const isKeyed = options.flag("keyed") === true;
  const resultsOf = seriesMergerOf(source, children);
  const boundsOf = perFormat((format) => allBoundsOf(scale, format));
  return {
    type: options.owner.type,
    evaluate(documents, scope) {
      const field = scope.fieldOf(source);
      const [min = -Infinity, max = Infinity] = boundsOf(field.format).hard;
      const isSent = (key: number, count: number): boolean =>
        scale.isWithin(key, min, max) && (count >= countMin || !context.isFinal);
      return seriesOf(groupsOf(documents, field, scope, intervals.round), children, scope, isSent);
    },
    *merge(summaries, scope) {
      const format = scope.formatOf(source);
      const byKey = yield* bucketsByKey(summaries);
      if (countMin === 0) yield* fillGaps(byKey, intervals, boundsOf(format).extended, scope);
      const ranked: Ranked<number>[] = [];
      for (const [key, buckets] of byKey) {
        const one: Ranked<number> = { key, count: totalOf(buckets) };
        if (one.count < countMin) continue;
        scope.budget.addBuckets(1);
        ranked.push(one);
        if (!order.hasMetrics) continue;
        one.metrics = yield* order.metricsOf((at) => summariesAt(buckets, at), scope);
      }
      const keys = (yield* firstSteps(ranked, order.compare)).map(({ key }) => key);
      const results = yield* resultsOf(keys, byKey, scope);
      if (!isKeyed) return { buckets: results };
      const textOf = format.print ?? scale.textOf;
      const entries = yield* mapSteps(keys, (key, at) => [textOf(key), results[at]] as const);
      return { buckets: yield* objectSteps(entries) };
    },
  };
}

function allBoundsOf(scale: Scale, format: ValueFormat): Record<"hard" | "extended", Bounds> {
  const { options } = scale.source;
  const boundsOf = (name: string): Bounds => {
    const given = options.object(name).allow("min", "max");
    const [min, max] = ["min", "max"].map((key) => scale.boundOf(given, key, format));
    if (isAbove(min, max)) throw options.invalid(`[${name}.min] must not be above [${name}.max]`);
    return [min, max];
  };
  const [hard, extended] = [boundsOf("hard_bounds"), boundsOf("extended_bounds")];
  if (isAbove(hard[0], extended[0]) || isAbove(extended[1], hard[1])) {
    throw options.invalid("[extended_bounds] must be within [hard_bounds]");
  }
  return { hard, extended };
}

function isAbove(one: number | undefined, other: number | undefined): boolean {
  return one !== undefined && other !== undefined && one > other;
}

export function seriesOf(
  groups: Groups,
  children: Children,
  scope: ShardScope,
  isSent: (key: number, count: number) => boolean = () => true,
): Series {
  const counted = new Map<Key, KeyedBucket<number>>();
  forEachCount(groups, (count, key) => {
    const start = Number(numberOfKey(key));
    if (!isSent(start, count)) return;
    scope.budget.addBuckets(1);
    counted.set(key, [start, [count]]);
  });
  if (isLeaf(children)) return [...counted.values()];
  const byKey = documentsByKey(groups, [...counted.keys()]);
  return [...counted].map(([key, [start]]) => [
    start,
    bucketOf(children, byKey.get(key) ?? [], scope),
  ]);
}

function* fillGaps(
  byKey: Map<number, Bucket[]>,
  { round, next }: Periods,
  [min, max]: Bounds,
  { budget }: MergeScope,
): Steps<void> {
  budget.requireBuckets(byKey.size);
  let first = min === undefined ? Infinity : round(min);
  let last = max === undefined ? -Infinity : round(max);
  for (const key of byKey.keys()) [first, last] = [Math.min(first, key), Math.max(last, key)];
  // A low estimate rejects a huge range at once. Of two periods, one has about the usual length.
  if (first < last)
    budget.requireBuckets(Math.floor((last - first) / (next(next(first)) - first) / 2));
  let count = 0;
  for (let key = first; key <= last; key = key < last ? next(key) : Infinity) {
    if (!byKey.has(key)) budget.requireBuckets(byKey.set(key, []).size);
    // Periods in a time zone are slow to compute, so a closer estimate follows.
    if (count++ === sampledPeriodsCount) {
      budget.requireBuckets(Math.floor((0.95 * count * (last - first)) / (key - first)));
    }
    yield;
  }
}

type SeriesMerger = (
  keys: readonly number[],
  byKey: ReadonlyMap<number, readonly Bucket[]>,
  scope: MergeScope,
) => Steps<Result[]>;

/** The merger returns the buckets of the response, with their pipelines. @throws RequestError */
export function seriesMergerOf(source: Source, children: Children): SeriesMerger {
  const startPipelines = pipelinesOf(children, source.options);
  return function* (keys, byKey, scope) {
    const { print } = scope.formatOf(source);
    const addPipelines = startPipelines(scope);
    const results: Result[] = [];
    for (const key of keys) {
      const result: Result = print ? { key_as_string: print(key) } : {};
      result["key"] = doubleJson(key);
      results.push(yield* mergeBucket(result, children, byKey.get(key) ?? [], scope));
      addPipelines(result, key);
    }
    return results;
  };
}
