/** Aggregations over many values: the errors of estimates, and the limits. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { defaultBlockSizes } from "../../../../../src/node/search/limits.js";
import { LocalIndex } from "../../../../support/node/local-index.js";

const count = 42_000;
const index = new LocalIndex(2, { n: "long", square: "double", rare: "long", group: "long" });
const aggregate = async <Result>(a: object, query?: object): Promise<Result> =>
  (await index.aggregate({ aggs: { a }, query }))["a"] as Result;

beforeAll(() => {
  for (const shard of index.shards) shard.sizes = { ...defaultBlockSizes, segmentSlotsMax: 15_000 };
  index.load(
    Array.from({ length: count }, (_, n) => ({
      n,
      square: ((n * 7919) % count) ** 2,
      rare: [n, ...(n % 1000 === 0 || n === 1 ? [1e6] : [])],
      group: n % 9001,
    })),
  );
});

afterAll(() => {
  index.remove();
});

it.each([3000, 3001, 8000, count])("cardinality is within its error for %i values", async (lt) => {
  const body = { cardinality: { field: "square" } };
  const { value } = await aggregate<{ value: number }>(body, { range: { n: { lt } } });
  expect(Math.abs(value / lt - 1)).toBeLessThanOrEqual(lt <= 3000 ? 0 : 0.025);
});

it("percentiles are within their error of rank", async () => {
  const percents = Array.from({ length: 201 }, (_, at) => at / 2);
  const { values } = await aggregate<{ values: { key: number; value: number }[] }>({
    percentiles: { field: "square", percents, keyed: false },
  });
  for (const { key, value } of values) {
    const errorMax = key <= 1 || key >= 99 ? 0.1 : 0.4;
    expect(Math.abs((100 * Math.sqrt(value)) / count - key)).toBeLessThan(errorMax);
  }
  expect([values[0]?.value, values[200]?.value]).toEqual([0, (count - 1) ** 2]);
});

it("terms is exact for 9001 values, and reports the bounds of its error for more", async () => {
  expect(await aggregate({ terms: { field: "group", size: 1, order: { _count: "asc" } } })).toEqual(
    {
      doc_count_error_upper_bound: 0,
      sum_other_doc_count: count - 4,
      buckets: [{ key: count % 9001, doc_count: 4 }],
    },
  );
  const terms = { field: "rare", size: 1, show_term_doc_count_error: true };
  expect(await aggregate({ terms })).toEqual({
    doc_count_error_upper_bound: 2,
    sum_other_doc_count: count + 1,
    buckets: [{ key: 1e6, doc_count: 42, doc_count_error_upper_bound: 1 }],
  });
});

it.each([0, 777])("counting by hashes equals counting by keys, from document %i", async (gte) => {
  const [terms, query] = [{ field: "rare", size: 30 }, { range: { n: { gte } } }];
  const byKeys = await aggregate({ terms: { ...terms, exclude: [] } }, query);
  expect(await aggregate({ terms }, query)).toEqual(byKeys);
});

it("terms reports the bounds of its error if all terms would exceed the budget", async () => {
  const ranges = Array.from({ length: 200 }, (_, from) => ({ from }));
  const aggs = { r: { range: { field: "group", ranges } } };
  expect(await aggregate({ terms: { field: "group", size: 1 }, aggs })).toMatchObject({
    doc_count_error_upper_bound: 6,
  });
});

it.each([
  { histogram: { field: "group", interval: 1e-6 } },
  { date_histogram: { field: "x", fixed_interval: "1s", extended_bounds: { min: 0, max: 1e15 } } },
  { composite: { size: 1e9, sources: [{ n: { terms: { field: "n" } } }] } },
  {
    terms: { field: "n", size: 1e9 },
    aggs: { b: { terms: { field: "n", size: 1e9, min_doc_count: 0 } } },
  },
])("rejects too many buckets: %j", async (body) => {
  await expect(aggregate(body)).rejects.toMatchObject({ type: "too_many_buckets_exception" });
});

it("rejects a result that is too large", async () => {
  const aggs = { b: { max: { field: "n" }, meta: { text: "x".repeat(1e6) } } };
  const body = { histogram: { field: "n", interval: 100 }, aggs };
  await expect(aggregate(body)).rejects.toThrow("bytes for their result");
});
