import { expect, it, onTestFinished } from "vitest";
import { defaultBlockSizes } from "../../../../../src/node/search/limits.js";
import { diceOf } from "../../../../support/node/dice.js";
import { LocalIndex } from "../../../../support/node/local-index.js";

it.each([1, 2, 3])("terms finds the most frequent of very many keys (seed %i)", async (seed) => {
  const { below, some, pick } = diceOf(seed);
  const index = new LocalIndex(1, { n: "long", keys: "long" });
  onTestFinished(() => {
    index.remove();
  });
  for (const shard of index.shards) shard.sizes = { ...defaultBlockSizes, segmentSlotsMax: 1000 };
  // Some keys are frequent in one segment, and others are a little less frequent in each.
  const documents = Array.from({ length: 4000 }, (_, n) => {
    const common = (): number => Math.floor(300 ** (below(1000) / 1000));
    const local = 1000 * (1 + Math.floor(n / 1000)) + common();
    const keys = [common(), local, pick([local, -below(8)]), ...some(12, 12, () => below(2 ** 30))];
    return { n, keys: [...new Set(keys)] };
  });
  index.load(documents);
  for (const size of [1, 5, 20, 60]) {
    const gte = pick([0, below(2000)]);
    const all = documents.slice(gte).flatMap(({ keys }) => keys);
    const buckets = [...Map.groupBy(all, (key) => key)]
      .map(([key, { length }]) => ({ key, doc_count: length }))
      .sort((one, other) => other.doc_count - one.doc_count || one.key - other.key)
      .slice(0, size);
    const aggs = { a: { terms: { field: "keys", size } } };
    expect((await index.aggregate({ aggs, query: { range: { n: { gte } } } }))["a"]).toEqual({
      doc_count_error_upper_bound: 0,
      sum_other_doc_count: buckets.reduce((rest, one) => rest - one.doc_count, all.length),
      buckets,
    });
  }
});
