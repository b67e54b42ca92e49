/** Merges the summaries of all shards into the member `aggregations` of a response. */
import { jsonValueSteps } from "../../../common/base/json-values.js";
import { type Steps, withConvertedErrors } from "../../../common/base/steps.js";
import type { MergeScope, Result } from "./core/aggregation.js";
import { type Bucket, mergeChildren } from "./core/buckets.js";
import { AggregationBudget, type BudgetLimits } from "./core/aggregation-budget.js";
import { commonTypeOf, type Source } from "./core/source.js";
import { type ValueFormat, valueFormatOf } from "./core/value-format.js";
import type { ShardSummaries } from "./evaluate.js";
import { mergedBytesMax } from "./limits.js";
import { asRequestError, type Tree } from "./parse.js";
import type { Key } from "../fields/keys.js";

export interface MergeOptions extends Pick<BudgetLimits, "bucketsCountMax" | "check"> {
  /** The time that the shards have used. */
  readonly nowMs: number;
  readonly hasTypedKeys: boolean;
  readonly mergeHits: NonNullable<MergeScope["mergeHits"]>;
}

/** A summary of this length takes a few milliseconds to parse. */
const parsedAtOnceLength = 2 ** 18;

/** @throws RequestError */
export function* mergeAggregations(
  tree: Tree,
  texts: readonly string[],
  options: MergeOptions,
): Steps<Result> {
  const shards = yield* parsedSummaries(texts);
  const formats: (ValueFormat | undefined)[] = [];
  const formatOf = (source: Source): ValueFormat => {
    const types = shards.flatMap((shard) => shard.types[source.position] ?? []);
    return valueFormatOf(source, commonTypeOf(source, types), options.nowMs);
  };
  const scope: MergeScope = {
    ...options,
    budget: new AggregationBudget({
      ...options,
      extraBucketsCount: 0,
      resultBytesMax: mergedBytesMax,
    }),
    formatOf: (source) => (formats[source.position] ??= formatOf(source)),
  };
  const result: Result = {};
  const buckets = shards.map(({ summaries }): Bucket => [0, summaries]);
  yield* withConvertedErrors(mergeChildren(result, tree.roots, buckets, scope), asRequestError);
  return result;
}

/** Returns the terms of each deferrable aggregation that need their inner aggregations. */
export function* innerKeysIn(
  { roots, deferrable }: Tree,
  texts: readonly string[],
): Steps<Key[][]> {
  const shards = yield* parsedSummaries(texts);
  const keys: Key[][] = [];
  for (const one of deferrable) {
    const at = roots.aggregations.findIndex(({ name }) => name === one.name);
    keys.push(yield* one.winnersOf(shards.map(({ summaries }) => summaries[at])));
  }
  return keys;
}

function* parsedSummaries(texts: readonly string[]): Steps<ShardSummaries[]> {
  const shards: ShardSummaries[] = [];
  for (const text of texts) {
    const isLong = text.length > parsedAtOnceLength;
    const parsed: unknown = isLong ? yield* jsonValueSteps(text, Number) : JSON.parse(text);
    // A shard that was evaluated in slices sends a list.
    shards.push(...([parsed].flat() as ShardSummaries[]));
    yield;
  }
  return shards;
}
