import { expect, it } from "vitest";
import { disagreementsOf, type SearchResponse } from "./agreement.js";

function responseWith(changes: Record<string, number> = {}): SearchResponse {
  const { total = 9, sort = 5, score = 2, count = 6000, sum = 7 } = changes;
  const { distinct = 1000, percentile = 100, errorMax = 0 } = changes;
  const metrics = { bytes: { value: sum }, percentiles: { values: { "50.0": percentile } } };
  const buckets = [{ key: "a", doc_count: count, ...metrics }];
  return {
    hits: { total: { value: total }, hits: [{ sort: [sort], _score: score }] },
    aggregations: {
      distinct: { value: distinct },
      terms: { buckets, doc_count_error_upper_bound: errorMax },
    },
  };
}

it.each<[Record<string, number>, number]>([
  [{}, 0],
  [{ distinct: 1020, percentile: 105, score: 2.01 }, 0],
  [{ count: 5998, sum: 6, errorMax: 2 }, 0],
  [{ count: 5997, errorMax: 2 }, 1],
  [{ count: 6001, errorMax: 2 }, 1],
  [{ sum: 6, errorMax: 2 }, 1],
  [{ total: 8 }, 1],
  [{ sort: 4 }, 1],
  [{ score: 2.1 }, 1],
  [{ count: 5999 }, 1],
  [{ distinct: 1100 }, 1],
  [{ percentile: 130 }, 1],
])("a peer's response with %j has %i disagreements", (changes, count) => {
  expect(disagreementsOf(responseWith(), responseWith(changes))).toHaveLength(count);
});
