/** The aggregations of one shard have the same result if several threads share its segments. */
import { expect, it, onTestFinished } from "vitest";
import { type Dice, diceOf } from "../../../../support/node/dice.js";
import { LocalIndex } from "../../../../support/node/local-index.js";
import { aggregationOf, queryOf, type Source, sourceOf } from "./plain-aggregations.js";

function filled(dice: Dice): { index: LocalIndex; sources: Source[] } {
  const index = new LocalIndex(1, { many: "integer", word: "keyword", part: "double" });
  onTestFinished(() => {
    index.remove();
  });
  const shard = index.shardOf(0);
  shard.sizes = { ...shard.sizes, blockChangesCount: 32 };
  const sources = Array.from({ length: 70 }, (_, id) => sourceOf(dice, id));
  for (const [id, source] of sources.entries()) {
    shard.write(String(id), { ...source, part: id / 7, unique: id });
    if (dice.below(8) === 0) shard.seal();
    if (dice.below(8) === 0) shard.delete(String(dice.below(id + 1)));
  }
  return { index, sources };
}

it("random aggregations have the same text in slices", async () => {
  const dice = diceOf(1);
  const { index, sources } = filled(dice);
  let slicedCount = 0;
  for (let round = 0; round < 150; round++) {
    const aggs = { a: aggregationOf(dice, sources).json };
    const body = { query: queryOf(dice).json, aggs, track_total_hits: dice.pick([true, 9]) };
    const whole = await index.aggregateInSlices(body, 1);
    const sliced = await index.aggregateInSlices(body, 2 + dice.below(3));
    expect(sliced.slice(0, 2), JSON.stringify(body)).toEqual(whole.slice(0, 2));
    slicedCount += Number(sliced[2] === true);
  }
  expect(slicedCount).toBeGreaterThan(40);
});

it("threads that have indexed the recent rows at different times count each document once", async () => {
  const dice = diceOf(4);
  const { index } = filled(dice);
  const body = { aggs: { a: { sum: { field: "unique" } } } };
  for (let round = 0; round < 40; round++) {
    index.shardOf(0).write(`new ${round}`, { unique: round });
    index.shardOf(0).search({}, `thread ${dice.below(3)}`);
    if (dice.below(4) > 0) continue;
    const sliced = await index.aggregateInSlices(body, 3);
    expect(sliced).toEqual((await index.aggregateInSlices(body, 1)).with(2, true));
  }
});

const inner = { m: { max: { field: "part" } } };

it.each<[boolean, object]>([
  [true, { sum: { field: "unique" } }],
  [true, { cardinality: { field: "unique" } }],
  [true, { cardinality: { field: "unique", precision_threshold: 10 } }],
  [true, { terms: { field: "unique", size: 3 } }],
  [true, { terms: { field: "unique", size: 1, shard_size: 16 }, aggs: inner }],
  [true, { composite: { size: 5, sources: [{ u: { terms: { field: "unique" } } }] }, aggs: inner }],
  [false, { terms: { field: "unique", size: 1, shard_size: 1 }, aggs: inner }],
  [false, { terms: { field: "word", min_doc_count: 0 } }],
  [false, { sum: { field: "part" } }],
  [false, { percentiles: { field: "unique" } }],
  [false, { top_hits: {} }],
  [false, { global: {} }],
])("slices are used: %s, for %j", async (isSliced, a) => {
  const { index } = filled(diceOf(2));
  const [total, text] = await index.aggregateInSlices({ aggs: { a } }, 1);
  expect(await index.aggregateInSlices({ aggs: { a } }, 3)).toEqual([total, text, isSliced]);
});

it("a write between two slices, or an error, repeats the search in one thread", async () => {
  const { index } = filled(diceOf(3));
  const body = { aggs: { a: { sum: { field: "unique" } } } };
  const sliced = await index.aggregateInSlices(body, 2, () =>
    index.shardOf(0).write("5", { unique: 1000 }),
  );
  expect(sliced).toEqual(await index.aggregateInSlices(body, 1));
  const invalid = { aggs: { a: { sum: { field: "word" } } } };
  expect(await index.aggregateInSlices(invalid, 2)).toEqual([expect.stringContaining("word")]);
});
