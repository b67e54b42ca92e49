/** The option `order` of terms and histograms. Equal buckets are sorted by their keys. */
import type { Steps } from "../../../../common/base/steps.js";
import { sortKeysMax } from "../../limits.js";
import type { Aggregation, Children, MergeScope } from "../core/aggregation.js";
import { compareValues } from "../core/buckets.js";
import type { Options } from "../core/options.js";
import { type Path, pathOf } from "../core/paths.js";

export interface Ranked<Key extends string | number = string | number> {
  readonly key: Key;
  readonly count: number;
  /** The result of {@link Order.metricsOf}. */
  metrics?: readonly number[];
}

export interface Order {
  /** The first criterion. `frequent` is the falling number of documents. */
  readonly by: "key" | "frequent" | "other";
  /** True if the keys rise among buckets that are equal in the first criterion. */
  readonly breaksTiesByKey: boolean;
  readonly hasMetrics: boolean;
  readonly compare: (one: Ranked, other: Ranked) => number;
  metricsOf(
    summariesOf: (position: number, aggregation: Aggregation) => readonly unknown[],
    scope: Pick<MergeScope, "budget" | "formatOf">,
  ): Steps<number[]>;
}

interface Metric {
  readonly position: number;
  readonly body: Aggregation;
  readonly path: Path;
}

type Criterion = readonly [path: string, sign: number];

const keyNames = ["_key", "_term", "_time"];

/** @throws RequestError */
export function orderOf(options: Options, children: Children, usual: Criterion): Order {
  const [first = usual, ...others] = criteriaOf(options);
  const metrics: Metric[] = [];
  const comparators = [first, ...others].map(([text, sign]): Order["compare"] => {
    if (keyNames.includes(text)) return (one, other) => sign * compareValues(one.key, other.key);
    if (text === "_count") return (one, other) => sign * (one.count - other.count);
    const at = metrics.push(metricOf(text, children, options)) - 1;
    return (one, other) => compareMetrics(one.metrics?.[at] ?? 0, other.metrics?.[at] ?? 0, sign);
  });
  const byValue = first[0] === "_count" && first[1] < 0 ? "frequent" : "other";
  return {
    by: keyNames.includes(first[0]) ? "key" : byValue,
    breaksTiesByKey: others.every(([text, sign]) => keyNames.includes(text) && sign > 0),
    hasMetrics: metrics.length > 0,
    compare(one, other) {
      for (const compare of comparators) {
        const difference = compare(one, other);
        if (difference !== 0) return difference;
      }
      return compareValues(one.key, other.key);
    },
    *metricsOf(summariesOf, { budget, formatOf }) {
      const scope = {
        budget: budget.separate(),
        formatOf,
        hasTypedKeys: false,
        mergeHits: undefined,
      };
      const numbers: number[] = [];
      for (const { position, body, path } of metrics) {
        numbers.push(path.read(yield* body.merge(summariesOf(position, body), scope), scope));
      }
      return numbers;
    },
  };
}

function criteriaOf(options: Options): Criterion[] {
  const criteria = options.list("order").flatMap((given) => {
    const inner = options.inner(given);
    return Object.keys(inner.json).map((path): Criterion => [
      path,
      inner.choice(path, ["asc", "desc"]) === "desc" ? -1 : 1,
    ]);
  });
  if (criteria.length <= sortKeysMax) return criteria;
  throw options.invalid(`[order] can have at most ${sortKeysMax} keys`);
}

function metricOf(text: string, children: Children, options: Options): Metric {
  const path = pathOf(text, children, options);
  const position = children.aggregations.findIndex((one) => one === path.first);
  const body = children.aggregations[position]?.body;
  if (body !== undefined) return { position, body, path };
  throw options.invalid(`[order] cannot use the pipeline aggregation [${text}]; use a metric`);
}

/** A bucket without a number comes last in both directions. */
function compareMetrics(one: number, other: number, sign: number): number {
  const [lacksOne, lacksOther] = [Number.isNaN(one), Number.isNaN(other)];
  if (lacksOne || lacksOther) return Number(lacksOne) - Number(lacksOther);
  return sign * compareValues(one, other);
}
