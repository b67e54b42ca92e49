/** The table of all aggregations, and the parser of their tree. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { errorText, MasterError } from "../../../common/base/errors.js";
import { ownValue } from "../../../common/base/own-value.js";
import { DateError } from "../../../common/dates/date-error.js";
import { syntaxError } from "../queries/syntax.js";
import { invalidValue, preview, RequestError } from "../request-error.js";
import { autoDateHistogram } from "./buckets/auto-date-histogram.js";
import { composite } from "./buckets/composite.js";
import { filters } from "./buckets/filters.js";
import { dateHistogram, histogram } from "./buckets/histogram.js";
import { multiTerms } from "./buckets/multi-terms.js";
import { dateRange, ipRange, range } from "./buckets/ranges.js";
import { filter, globalBucket, missing } from "./buckets/single-bucket.js";
import { terms } from "./buckets/terms.js";
import type { Aggregation, Children, Context, Named, Needs, Pipeline } from "./core/aggregation.js";
import { Options, type Owner } from "./core/options.js";
import { aggregationLevelsMax, aggregationsCountMax } from "./limits.js";
import { cardinality } from "./metrics/cardinality.js";
import { percentiles } from "./metrics/percentiles.js";
import { extendedStats, singleValue, stats } from "./metrics/stats.js";
import { topHits } from "./metrics/top-hits.js";
import { valueCount } from "./metrics/value-count.js";
import { cumulativeSum } from "./pipelines/cumulative-sum.js";
import { derivative } from "./pipelines/derivative.js";

type Parser = (options: Options, context: Context) => Aggregation | Pipeline;

const parsers: Readonly<Record<string, Parser>> = {
  terms,
  multi_terms: multiTerms,
  histogram,
  date_histogram: dateHistogram,
  auto_date_histogram: autoDateHistogram,
  range,
  date_range: dateRange,
  ip_range: ipRange,
  filter,
  filters,
  missing,
  global: globalBucket,
  composite,
  min: singleValue("min"),
  max: singleValue("max"),
  sum: singleValue("sum"),
  avg: singleValue("avg"),
  value_count: valueCount,
  stats,
  extended_stats: extendedStats,
  cardinality,
  percentiles,
  top_hits: topHits,
  derivative,
  cumulative_sum: cumulativeSum,
};

/** These estimate, round, or look beyond the matches. */
const indivisibleTypes: ReadonlySet<string> = new Set(
  "auto_date_histogram extended_stats global multi_terms percentiles top_hits".split(" "),
);

export interface Tree extends Needs {
  readonly roots: Children;
}

interface Place extends Omit<Context, "children"> {
  readonly counts: Owner["counts"] & { aggregations: number };
}

const noChildren: Children = { aggregations: [], pipelines: [] };

/**
 * @param isFinal True on a shard that is the only one of its search.
 * @throws RequestError
 */
export function parseAggregations(given: unknown, isFinal = false): Tree {
  const needs: Needs = {
    sources: [],
    queries: [],
    hits: [],
    deferrable: [],
    readsOthers: false,
    isDivisible: true,
    sliceChecks: [],
  };
  const counts = { items: 0, stepsCount: 0, aggregations: 0 };
  try {
    const roots = childrenOf(given, { needs, parents: [], isFinal, counts });
    return { ...needs, roots };
  } catch (error) {
    throw asRequestError(error);
  }
}

/** Returns the aggregations in a search or in another aggregation. @throws RequestError */
export function aggregationsIn({ aggs, aggregations }: JsonObject): unknown {
  if (aggs === undefined || aggregations === undefined) return aggs ?? aggregations;
  throw syntaxError("[aggs] and [aggregations] mean the same; use only one of them");
}

/** Converts the errors of dates and time zones. */
export function asRequestError(error: unknown): unknown {
  if (error instanceof DateError) return new RequestError("parse_exception", error.message);
  return error instanceof MasterError ? invalidValue(errorText(error)) : error;
}

function childrenOf(given: unknown, place: Place): Children {
  if (!isJsonObject(given)) throw syntaxError("[aggs] must be an object with named aggregations");
  const all = Object.keys(given).map((name) => namedOf(name, given[name], place));
  return {
    aggregations: all.filter((one): one is Named<Aggregation> => "evaluate" in one.body),
    pipelines: all.filter((one): one is Named<Pipeline> => "start" in one.body),
  };
}

function namedOf(name: string, given: unknown, place: Place): Named {
  const { counts, parents } = place;
  if (++counts.aggregations > aggregationsCountMax || parents.length >= aggregationLevelsMax) {
    throw invalidValue(
      `a search can have ${aggregationsCountMax} aggregations in ${aggregationLevelsMax} levels`,
    );
  }
  if (!/^[^[\]>]+$/.test(name)) {
    throw syntaxError(`Invalid aggregation name [${preview(name)}]; use one without [, ] and >`);
  }
  if (!isJsonObject(given)) throw syntaxError(`aggregation [${preview(name)}] must be an object`);
  const [type, parse] = parserOf(name, given);
  const options = new Options({ name, type, counts }, given[type]);
  const inner = aggregationsIn(given) ?? {};
  if (type === "global") place.needs.readsOthers = true;
  if (indivisibleTypes.has(type)) place.needs.isDivisible = false;
  let children = noChildren;
  const body = parse(options, {
    ...place,
    children: () => (children = childrenOf(inner, { ...place, parents: [...parents, type] })),
  });
  if (children === noChildren && Object.keys(options.inner(inner).json).length > 0) {
    throw options.invalid("it cannot accept sub-aggregations; move them beside it");
  }
  const meta = given["meta"] === undefined ? undefined : options.inner(given["meta"]).json;
  return { name, body, meta, children, bytes: name.length + JSON.stringify(meta ?? 0).length };
}

function parserOf(name: string, given: JsonObject): readonly [string, Parser] {
  const types = Object.keys(given).filter((key) => !["aggs", "aggregations", "meta"].includes(key));
  const [type] = types;
  if (type === undefined || types.length > 1) {
    throw syntaxError(`aggregation [${preview(name)}] must have one type, not ${preview(types)}`);
  }
  const parser = ownValue(parsers, type);
  if (parser !== undefined) return [type, parser];
  throw syntaxError(
    `the type [${preview(type)}] of aggregation [${preview(name)}] is not supported; ` +
      `use [${Object.keys(parsers).join(", ")}]`,
  );
}
