/**
 * Searches several indices while their shards change between all calls. A response must equal a
 * plain scan of the lines that each shard had when it was last skipped or searched.
 */
import { ok } from "node:assert";
import type { Router } from "../../../../../src/node/library/routing/router.js";
import { decodeRequest, encodeResult } from "../../../../../src/node/search/queries/messages.js";
import {
  decodeCommand,
  encodeReply,
  type RangesCommand,
} from "../../../../../src/node/server/points/commands.js";
import { isMatch } from "../../../../sim/replication/queries/plain-search.js";
import { type Dice, diceOf } from "../../../../support/node/dice.js";
import { ChangingShard, type Line, words } from "./changing-shard.js";
import { respondThrough } from "../routed-search.js";

const shardsCount = 4;
const searchesCount = 150;

/** Returns the number of skipped shards. @throws AssertionError at the first difference */
export async function checkPhases(seed: number): Promise<number> {
  const dice = diceOf(seed);
  const shards = Array.from({ length: shardsCount }, (_, day) => new ChangingShard(dice, day));
  let skippedCount = 0;
  try {
    for (let count = 0; count < searchesCount; count++) {
      const seen: Line[][] = [];
      const { body, responseFor } = randomSearch(dice);
      const found = await respondThrough(routerOf(shards, seen, dice), shardsCount, body);
      const expected = responseFor(seen.flat());
      ok(isMatch(found, expected), JSON.stringify({ body, found, expected }));
      skippedCount += found._shards.skipped;
    }
  } finally {
    for (const shard of shards) shard.remove();
  }
  return skippedCount;
}

function routerOf(shards: readonly ChangingShard[], seen: Line[][], dice: Dice): Partial<Router> {
  let last: Promise<unknown> = Promise.resolve();
  const inTurn = <Result>(
    name: string,
    work: (shard: ChangingShard) => Promise<Result> | Result,
  ): Promise<Result> => {
    const shard = shards[Number(name)] as ChangingShard;
    const result = last
      .then(() => (dice.below(3) === 0 ? shard.change() : undefined))
      .then(() => work(shard));
    last = result;
    return result;
  };
  return {
    askShards: (names, query) => {
      const command = decodeCommand(query)?.command as RangesCommand;
      const replies = names.map(({ indexName }) =>
        inTurn(indexName, async (shard) => {
          if (dice.below(4) === 0) await shard.change(() => shard.primary.excludes(command));
          seen[Number(indexName)] = shard.lines;
          return shard.primary.checkRanges(command);
        }),
      );
      return Promise.all(replies);
    },
    searchShard: ({ indexName }, query) =>
      inTurn(indexName, (shard) => {
        if (decodeCommand(query)?.command.is === "cancel")
          return { result: "found", bytes: encodeReply({ kind: "done" }) } as const;
        const request = decodeRequest(query);
        if (request.fetched === undefined) seen[Number(indexName)] = shard.lines;
        return { result: "found", bytes: encodeResult(shard.primary.search(request)) } as const;
      }),
  };
}

function randomSearch({ below, pick }: Dice): {
  body: object;
  responseFor: (all: Line[]) => object;
} {
  const [start, length, word] = [below(10 * shardsCount), pick([0, 3, 25, 50]), pick(words)];
  const range = { range: { time: { gte: start, lte: start + length } } };
  const isWithin = ({ time = [] }: Line): boolean =>
    [time].flat().some((one) => one >= start && one <= start + length);
  const hasWord = ({ text }: Line): boolean => text.includes(word);
  const match = { match: { text: word } };
  const [query, test] = pick<[object, (line: Line) => boolean]>([
    [{ bool: { filter: range, should: match } }, isWithin],
    [
      { bool: { must: [{ constant_score: { filter: range } }, match] } },
      (one) => isWithin(one) && hasWord(one),
    ],
    [{ bool: { should: [range, match] } }, (one) => isWithin(one) || hasWord(one)],
    [
      { bool: { must_not: range, should: match, must: { match_all: {} } } },
      (one) => !isWithin(one),
    ],
  ]);
  const [from, size, countMin, isGlobal] = [
    below(2),
    pick([0, 2, 8]),
    pick([1, 1, 1, 0]),
    below(8) === 0,
  ];
  const terms = { field: "tags", size: pick([1, 2, 40]), min_doc_count: countMin };
  const aggs = {
    tags: { terms, aggs: { size: { sum: { field: "size" } } } },
    ...(isGlobal && { all: { global: {} } }),
  };
  const sort = [{ size: "desc" }, "name"];
  return {
    body: { query, from, size, sort, aggs, highlight: { fields: { text: {} } } },
    responseFor(all) {
      const matches = all
        .filter(test)
        .sort((one, other) => other.size - one.size || (one.name < other.name ? -1 : 1));
      const hits = matches.slice(from, from + size).map((line) => ({
        _id: line.name,
        _source: line,
        sort: [line.size, line.name],
        highlight: hasWord(line)
          ? { text: [line.text.replaceAll(word, "<em>$&</em>")] }
          : undefined,
      }));
      const buckets = bucketsOf(countMin === 0 ? all : matches, matches).slice(0, terms.size);
      return {
        _shards: { total: shardsCount, failed: 0 },
        hits: { total: { value: matches.length }, hits },
        aggregations: { tags: { buckets }, ...(isGlobal && { all: { doc_count: all.length } }) },
      };
    },
  };
}

function bucketsOf(listed: readonly Line[], matches: readonly Line[]): object[] {
  const buckets = [...new Set(listed.flatMap(({ tags }) => tags))].sort().map((key) => {
    const some = matches.filter(({ tags }) => tags.includes(key));
    return {
      key,
      doc_count: some.length,
      size: { value: some.reduce((sum, { size }) => sum + size, 0) },
    };
  });
  return buckets.sort((one, other) => other.doc_count - one.doc_count);
}
