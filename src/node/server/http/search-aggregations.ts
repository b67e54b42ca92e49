/** Merges the aggregations of a search on the node that has received it. */
import { assertDefined } from "../../../common/base/assert.js";
import { parseJsonSteps } from "../../../common/base/exact-number.js";
import { jsonTextSteps } from "../../../common/base/large-json.js";
import { type Steps, withConvertedErrors } from "../../../common/base/steps.js";
import { RestError } from "../../../common/rest/errors.js";
import { defaultBucketsCountMax } from "../../search/aggregations/limits.js";
import { mergeAggregations } from "../../search/aggregations/merge.js";
import { timeoutError } from "../../search/queries/syntax.js";
import { largeTextLength, searchMsMax } from "../limits.js";
import { BestHits } from "../requests/best-hits.js";
import type { Hold } from "../requests/memory-budget.js";
import type { Found } from "../requests/searches.js";
import type { ShardHits } from "../requests/shard-requests.js";
import { runSliced } from "../requests/sliced.js";
import { SortFields } from "../requests/sort-fields.js";
import type { RouteDeps } from "./route.js";
import { asRestError, type SearchOptions } from "./search-options.js";
import { hitsHeadOf, hitTexts } from "./search-response.js";

/** The objects of a result and its text need this many times its estimated size. */
const memoryFactor = 4;

/** Adds the values that the shards and the merge must share. */
export function withAggregationLimits(options: SearchOptions, { view }: RouteDeps): SearchOptions {
  const { shardRequest } = options;
  if (shardRequest.aggregations === undefined) return options;
  const bucketsCountMax = Number(view.settings["search.max_buckets"] ?? defaultBucketsCountMax);
  const aggregations = { ...shardRequest.aggregations, bucketsCountMax };
  const hasOnlyAggregations =
    shardRequest.size === 0 &&
    (shardRequest.postFilter ?? shardRequest.terminatesAfter) === undefined;
  const acceptsSlices = hasOnlyAggregations && options.aggregations?.tree.isDivisible;
  return {
    ...options,
    shardRequest: { ...shardRequest, aggregations, acceptsSlices, nowMs: Date.now() },
  };
}

/** Returns undefined if the response has no aggregations. @throws RestError */
export async function aggregationsTextOf(
  { summaries = [] }: Pick<Found, "summaries">,
  { aggregations, shardRequest }: SearchOptions,
  hold: Hold,
  deps: Pick<RouteDeps, "clock" | "view">,
): Promise<string | undefined> {
  const { clock } = deps;
  if (aggregations === undefined || summaries.length === 0) return undefined;
  const length = summaries.reduce((sum, text) => sum + text.length, 0);
  const endMs = clock.monotonicMs() + searchMsMax;
  const merged = mergeAggregations(aggregations.tree, summaries, {
    nowMs: shardRequest.nowMs ?? Date.now(),
    bucketsCountMax: shardRequest.aggregations?.bucketsCountMax ?? defaultBucketsCountMax,
    hasTypedKeys: aggregations.hasTypedKeys,
    mergeHits: (at, texts) =>
      hitsOf(texts, assertDefined(aggregations.hits[at], "hits are listed"), deps),
    check(addedBytes) {
      hold(memoryFactor * addedBytes);
      if (clock.monotonicMs() < endMs) return;
      const { type, message } = timeoutError();
      throw new RestError(504, type, message);
    },
  });
  function* steps(): Steps<string> {
    return yield* jsonTextSteps(yield* withConvertedErrors(merged, asRestError));
  }
  return runSliced(steps(), clock, length > largeTextLength);
}

function* hitsOf(
  texts: readonly string[],
  options: SearchOptions,
  deps: Pick<RouteDeps, "view">,
): Steps<object> {
  // The search already holds the memory for these hits.
  const best = new BestHits(options.shardRequest.size, () => undefined);
  const sortFields = new SortFields();
  let total = 0;
  let scoreMax: number | undefined;
  for (const [shardRank, text] of texts.entries()) {
    const found = (yield* parseJsonSteps(text)) as ShardHits & { readonly indexName: string };
    const error = sortFields.add(found.indexName, found.order ?? []);
    if (error !== undefined) throw error;
    total += found.total;
    if (typeof found.scoreMax === "number") scoreMax = Math.max(found.scoreMax, scoreMax ?? 0);
    best.add(found, { indexName: found.indexName, shardRank });
  }
  if (sortFields.error !== undefined) throw sortFields.error;
  const hits = best.inOrder(sortFields.order);
  const page = yield* hitTexts(hits.slice(options.from), options, deps);
  const head = hitsHeadOf({ total, hits, scoreMax, shardsCount: 1 }, options);
  return { ...head, hits: yield* parseJsonSteps(`[${page.join()}]`) };
}
