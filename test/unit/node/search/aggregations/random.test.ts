/** Random aggregations equal a plain scan, and the recorded responses of OpenSearch. */
import { readFileSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import {
  digestOf,
  ownLinesOf,
} from "../../../../compatibility/opensearch/aggregations/transcript.js";
import {
  recordedSeeds,
  recordingUrl,
} from "../../../../compatibility/opensearch/aggregations/transcript.js";
import { casesCount } from "../../../../support/cases.js";
import { diceOf } from "../../../../support/node/dice.js";
import { LocalIndex } from "../../../../support/node/local-index.js";
import { aggregationOf, queryOf, type Source, sourceOf } from "./plain-aggregations.js";

const shardsCounts = [3, 1, 2, 4, 5].slice(0, casesCount({ fast: 1, all: 5 }));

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

it.each(recordedSeeds)("aggregations on %i shards equal those of OpenSearch", async (seed) => {
  const recorded = readFileSync(recordingUrl, "utf8").split("\n")[recordedSeeds.indexOf(seed)];
  expect((await ownLinesOf(seed, seed)).map(digestOf)).toEqual(recorded?.split(" "));
});
