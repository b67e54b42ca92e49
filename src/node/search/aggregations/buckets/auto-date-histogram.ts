/**
 * `auto_date_histogram`: selects the shortest interval that gives at most a number of buckets. Each
 * shard uses a unit that fits its own times, and the node joins their buckets into longer ones.
 */
import { runToEnd, type Steps } from "../../../../common/base/steps.js";
import {
  type CalendarUnit,
  type Periods,
  periodsOf,
  usualMs,
} from "../../../../common/dates/periods.js";
import { firstNotBefore } from "../../blocks/bytes.js";
import type { Aggregation, Context } from "../core/aggregation.js";
import { bucketsByKey } from "../core/buckets.js";
import { groupsOf } from "../core/groups.js";
import type { Options } from "../core/options.js";
import { dates, sourceKeys, sourceOf } from "../core/source.js";
import { momentsOf } from "../metrics/moments.js";
import { type Series, seriesMergerOf, seriesOf } from "./histogram.js";

interface Level {
  readonly unit: CalendarUnit;
  readonly letter: string;
  /** The numbers of units that a bucket can have, from the highest on. */
  readonly factors: readonly [number, ...number[]];
}

/** Null if the shard has no times. */
type Summary = { readonly min: number; readonly max: number; readonly series: Series } | null;

const years: Level = { unit: "year", letter: "y", factors: [100, 50, 20, 10, 5, 1] };
const allLevels: readonly Level[] = [
  { unit: "second", letter: "s", factors: [30, 10, 5, 1] },
  { unit: "minute", letter: "m", factors: [30, 10, 5, 1] },
  { unit: "hour", letter: "h", factors: [12, 3, 1] },
  { unit: "day", letter: "d", factors: [7, 1] },
  { unit: "month", letter: "M", factors: [3, 1] },
  years,
];
/** With the factor 30, this is the usual limit of buckets. */
const targetCountMax = 2184;
const yearsCountMax = 20_000;

export function autoDateHistogram(options: Options, context: Context): Aggregation<Summary> {
  options.allow(...sourceKeys, "buckets", "minimum_interval", "time_zone");
  const source = sourceOf(options, context.needs.sources, dates);
  const target = options.integer("buckets", 1) ?? 10;
  if (target > targetCountMax) throw options.invalid(`[buckets] can be at most ${targetCountMax}`);
  const units = allLevels.map(({ unit }) => unit);
  const shortest = options.choice("minimum_interval", units) ?? "second";
  const levels = allLevels.slice(units.indexOf(shortest));
  const children = context.children();
  const resultsOf = seriesMergerOf(source, children);
  /** Returns the starts of the buckets for the times between two bounds. */
  function* layoutOf(min: number, max: number): Steps<Layout> {
    if (max - min > yearsCountMax * usualMs.year) {
      throw options.invalid(`the times span over ${yearsCountMax} years; limit them with a query`);
    }
    for (let at = 0; ; at++) {
      const level = levels[at] ?? years;
      const countMax = level === years ? Infinity : target * level.factors[0];
      if (max - min > 1.1 * countMax * usualMs[level.unit]) continue;
      const periods = periodsOf(level.unit, source.zone);
      const all = min > max ? [] : yield* startsOf(periods, min, max);
      if (all.length > countMax) continue;
      const factor =
        level.factors.findLast((one) => all.length <= one * target) ?? level.factors[0];
      const keys = all.filter((_, position) => position % factor === 0);
      const round = (ms: number): number =>
        keys[firstNotBefore(keys.length, (position) => (keys[position] ?? 0) <= ms) - 1] ?? ms;
      return { keys, round, periods, interval: `${factor}${level.letter}` };
    }
  }
  return {
    type: "auto_date_histogram",
    evaluate(documents, scope) {
      const field = scope.fieldOf(source);
      const { count, min, max } = momentsOf(documents, field);
      if (count === 0) return null;
      const layout = runToEnd(layoutOf(min, max));
      const { round } = context.isFinal ? layout : layout.periods;
      const series = seriesOf(groupsOf(documents, field, scope, round), children, scope);
      return { min, max, series };
    },
    *merge(summaries, scope) {
      const found = summaries.filter((summary) => summary !== null);
      const { keys, round, interval } = yield* layoutOf(
        found.reduce((lowest, { min }) => Math.min(lowest, min), Infinity),
        found.reduce((highest, { max }) => Math.max(highest, max), -Infinity),
      );
      scope.budget.addBuckets(keys.length);
      const lists = found.map(({ series }) => series);
      // After an odd change of the clocks, an hour can begin before its day.
      const byKey = yield* bucketsByKey(lists, (ms) => round(Math.max(ms, keys[0] ?? ms)));
      return { buckets: yield* resultsOf(keys, byKey, scope), interval };
    },
  };
}

interface Layout {
  readonly keys: readonly number[];
  readonly round: (ms: number) => number;
  /** The single units of which the buckets consist. */
  readonly periods: Periods;
  readonly interval: string;
}

function* startsOf({ round, next }: Periods, min: number, max: number): Steps<number[]> {
  const starts: number[] = [];
  for (let start = round(min); start <= max; start = next(start)) {
    if (starts.push(start) % 64 === 0) yield;
  }
  return starts;
}
