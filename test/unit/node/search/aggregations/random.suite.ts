/** Compares random aggregations with a plain scan. */
import { expect, it, onTestFinished } from "vitest";
import { diceOf } from "../../../../support/node/dice.js";
import { LocalIndex } from "../../../../support/node/local-index.js";
import { aggregationOf, queryOf, type Source, sourceOf } from "./plain-aggregations.js";

export function describePlainScans(shardsCounts: readonly number[]): void {
  it.each(shardsCounts)("aggregations on %i shards equal a plain scan", async (shardsCount) => {
    const dice = diceOf(shardsCount);
    const index = new LocalIndex(shardsCount, { many: "integer", word: "keyword" });
    onTestFinished(() => {
      index.remove();
    });
    const sources = new Map<number, Source>();
    for (let step = 0; step < 160; step++) {
      const id = step < 60 ? step : dice.below(70);
      const [shard, source] = [index.shardOf(id), sourceOf(dice, id)];
      sources.set(id, source);
      expect(shard.write(String(id), source)).toBe("written");
      if (dice.below(8) === 0) shard.seal();
      if (dice.below(8) === 0 && sources.delete(id)) shard.delete(String(id));
      if (step < 60) continue;
      const all = [...sources.values()];
      const [query, { json, scan }] = [queryOf(dice), aggregationOf(dice, all)];
      const body = { query: query.json, aggs: { a: json, all: { global: {} } } };
      const expected = { a: scan(query.scan(all)), all: { doc_count: all.length } };
      expect(await index.aggregate(body), JSON.stringify(body)).toMatchObject(expected);
    }
  });
}
