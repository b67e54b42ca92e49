import { setTimeout as sleep } from "node:timers/promises";
import { expect, it } from "vitest";
import { assertDefined } from "../../../../src/common/base/assert.js";
import type { Router } from "../../../../src/node/library/routing/router.js";
import { decodeRequest, encodeResult } from "../../../../src/node/search/queries/messages.js";
import { responseBytesMax } from "../../../../src/node/server/limits.js";
import { decodeCommand, type RangesCommand } from "../../../../src/node/server/points/commands.js";
import { type LocalShard, storedMapping } from "../../../support/node/local-shard.js";
import { openShard } from "./opened-shard.js";
import { respondThrough } from "./routed-search.js";

const lateness = { kind: "rejected", type: "timeout_exception", reason: "" } as const;

function shardWith(a: object | undefined, ...documents: object[]): LocalShard {
  const properties = { time: { type: "long" }, ...(a && { a }) };
  const shard = openShard({ mapping: storedMapping({ properties }) });
  for (const [at, document] of documents.entries()) shard.write(String(at), document);
  return shard;
}

/** An undefined shard fails each search. */
function routerOf(
  shards: readonly (LocalShard | undefined)[],
  onFetch?: () => void,
): Partial<Router> {
  return {
    askShards: (_, query) => {
      const command = decodeCommand(query)?.command as RangesCommand;
      return Promise.all(
        shards.map(async (shard) => (await shard?.checkRanges(command)) ?? Buffer.of()),
      );
    },
    searchShard: ({ indexName }, query) => {
      const request = decodeRequest(query);
      if (request.fetched !== undefined) onFetch?.();
      const bytes = encodeResult(shards[Number(indexName)]?.search(request) ?? lateness);
      return Promise.resolve({ result: "found", bytes });
    },
  };
}

/** A search with a timeout has one phase, and skips no shard. */
async function bothOutcomesOf(
  router: Partial<Router>,
  count: number,
  body: object,
): Promise<unknown[]> {
  const outcomeOf = (sent: object): Promise<unknown> =>
    respondThrough(router, count, sent).then(
      ({ _shards, ...rest }) => ({ ...rest, _shards: { ..._shards, skipped: 0 } }),
      (error: unknown) => (error as { statusCode: unknown }).statusCode,
    );
  return [await outcomeOf({ ...body, timeout: "1m" }), await outcomeOf(body)];
}

const fields: readonly [mapping: object | undefined, value: unknown][] = [
  [undefined, undefined],
  [{ type: "integer" }, 1],
  [{ type: "double" }, 1.5],
  [{ type: "text" }, "word"],
  [{ type: "date", format: "yyyy/MM/dd" }, "2024/01/01"],
];
const requests: readonly object[] = [
  { sort: "a" },
  { sort: "misspelt" },
  { sort: { a: { unmapped_type: "long" } } },
  { post_filter: { term: { a: "word" } } },
  { aggs: { x: { terms: { field: "a" } } } },
  { aggs: { x: { top_hits: { sort: "a" } } } },
  { aggs: { x: { date_range: { field: "a", ranges: [{ from: "2024/01/01" }] } } } },
];

it.each(fields)(
  "a shard with the field %j and no match affects the response as if searched",
  async (a, value) => {
    const old = shardWith(a, { time: 1, a: value });
    const others = fields.map(([other, own]) => shardWith(other, { time: 5, a: own }));
    for (const last of [...others, shardWith(a), undefined]) {
      for (const gte of [5, 9]) {
        for (const request of requests) {
          const body = { ...request, query: { range: { time: { gte } } } };
          const [whole, phased] = await bothOutcomesOf(routerOf([old, last]), 2, body);
          expect(phased, JSON.stringify([body, last?.rules.mapping])).toEqual(whole);
        }
      }
    }
  },
);

it("a search skips all old shards that have the mapping of a searched one", async () => {
  const shards = [1, 2, 3, 4].map((time) => shardWith(undefined, { time }));
  const { _shards } = await respondThrough(routerOf(shards), 4, {
    query: { range: { time: { gte: 4 } } },
  });
  expect(_shards).toEqual({ total: 4, successful: 4, skipped: 3, failed: 0 });
});

it("a new word before the fetch removes no name of a query from the hits", async () => {
  const shards = [0, 1].map(() => shardWith({ type: "text" }, { a: "brooms" }, { a: "brooms" }));
  const query = { match_phrase_prefix: { a: { query: "bro", max_expansions: 1, _name: "n" } } };
  const write = (): unknown => assertDefined(shards[0], "it exists").write("new", { a: "broad" });
  const [whole, phased] = await bothOutcomesOf(routerOf(shards, write), 2, { query, size: 2 });
  expect(phased).toEqual(whole);
});

it("fetching too many bytes from many shards fails before it holds them all", async () => {
  const source = "x".repeat(responseBytesMax / 10);
  const hit = { id: "1", sequence: 1, term: 1, version: 1, score: 1, sort: [] };
  const router: Partial<Router> = {
    searchShard: (_, query) => {
      const sent = decodeRequest(query).fetched === undefined ? hit : { ...hit, source };
      const result = { kind: "hits", total: 1, hits: [sent], origin: "copy", order: [] } as const;
      return Promise.resolve({ result: "found", bytes: encodeResult(result) });
    },
  };
  let [keptBytes, hasFailed] = [0, false];
  const hold = (bytes: number): void => {
    if (!hasFailed && bytes > 2 * source.length && bytes < 2.1 * source.length) keptBytes += bytes;
  };
  const response = respondThrough(router, 20, { size: 20 }, hold).finally(() => (hasFailed = true));
  await expect(response).rejects.toThrow("use a lower [size]");
  expect(keptBytes).toBeGreaterThan(responseBytesMax);
  expect(keptBytes).toBeLessThan(2.1 * responseBytesMax);
});

/** Each of 100 shards has one hit. The first fetch responds first. */
function slowFetches(hasLostLast: boolean): { router: Partial<Router>; sent: string[] } {
  const hit = { id: "1", sequence: 1, term: 1, version: 1, score: 1, sort: [] };
  const sent: string[] = [];
  const searchShard: Router["searchShard"] = async ({ indexName }, query) => {
    const command = decodeCommand(query)?.command;
    const { fetched, wholeHitsCountMax } = command === undefined ? decodeRequest(query) : {};
    sent.push(command?.is ?? (fetched === undefined ? "search" : "fetch"));
    if (fetched !== undefined) await sleep(indexName === "0" ? 0 : 20);
    const isBrief = wholeHitsCountMax !== undefined;
    const isLost = hasLostLast && fetched !== undefined && indexName === "99";
    const hits = [isBrief ? hit : { ...hit, source: `"${"x".repeat(10_000)}"` }];
    const origin = (isBrief || fetched !== undefined) && !isLost ? { origin: "copy" } : {};
    return {
      result: "found",
      bytes: encodeResult({ kind: "hits", total: 1, hits, order: [], ...origin }),
    };
  };
  return { router: { searchShard }, sent };
}

it("a lack of memory cancels the running fetches, and starts no further ones", async () => {
  const { router, sent } = slowFetches(false);
  let holdsCount = 0;
  const hold = (bytes: number): void => {
    if (bytes > 0 && sent.includes("fetch") && ++holdsCount === 1) throw new Error("no memory");
  };
  await expect(respondThrough(router, 100, { size: 100 }, hold)).rejects.toThrow("no memory");
  await sleep(100);
  const countOf = (kind: string): number => sent.filter((one) => one === kind).length;
  expect([countOf("fetch"), countOf("cancel"), holdsCount]).toEqual([32, 31, 1]);
});

it("a search that is repeated in one phase does not count its memory twice", async () => {
  const peakOf = async (hasLostLast: boolean): Promise<number> => {
    let [heldBytes, peakBytes] = [0, 0];
    await respondThrough(slowFetches(hasLostLast).router, 100, { size: 100 }, (bytes) => {
      peakBytes = Math.max(peakBytes, (heldBytes += bytes));
    });
    return peakBytes;
  };
  expect(await peakOf(true)).toBeLessThan(1.1 * (await peakOf(false)));
});
