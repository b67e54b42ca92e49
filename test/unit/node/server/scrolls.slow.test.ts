/** Scrolls and points in time on real stores with tiny blocks, while writes and rebuilds continue. */
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setImmediate as nextIteration } from "node:timers/promises";

import { afterAll, expect, it, onTestFinished, vi } from "vitest";

import { noFilter } from "../../../../src/common/rest/index-expressions.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import { nodeClock } from "../../../../src/node/library/async.js";
import { resultBytesMax } from "../../../../src/node/search/limits.js";
import type { ShardRequest } from "../../../../src/node/search/queries/messages.js";
import { cancelSearch } from "../../../../src/node/server/database/cancellation.js";
import { databaseNameOf } from "../../../../src/node/server/database/files.js";
import type { RouteDeps, RouteRequest } from "../../../../src/node/server/http/route.js";
import { routes } from "../../../../src/node/server/http/routes.js";
import { copyPointsCountMax } from "../../../../src/node/server/limits.js";
import { decodeCommand } from "../../../../src/node/server/points/commands.js";
import { HeldPoints } from "../../../../src/node/server/points/held-points.js";
import type { SearchedIndex } from "../../../../src/node/server/requests/index-names.js";
import { MemoryBudget } from "../../../../src/node/server/requests/memory-budget.js";
import {
  type Found,
  searchShards,
  shardsOf,
} from "../../../../src/node/server/requests/searches.js";
import { idOf, type NoteDeps } from "../../../../src/node/server/scrolls/notes.js";
import { searchPoints } from "../../../../src/node/server/scrolls/point-search.js";
import { closePoints, openPoints } from "../../../../src/node/server/scrolls/points.js";
import { ReadAhead } from "../../../../src/node/server/scrolls/read-ahead.js";
import { Scroll } from "../../../../src/node/server/scrolls/scroll.js";
import { firstPage, nextPage } from "../../../../src/node/server/scrolls/stored-scroll.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";
import { tinyBlocks } from "../../../support/node/tiny-blocks.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

const engine = testEngine({ blockSizes: tinyBlocks, quietMs: 20 });
const reader = { owner: "ann", keepAliveMs: 60_000, hold: (): void => undefined };
const all = { size: 1000, includesSources: true };
const missing = { statusCode: 404 };

afterAll(() => engine.stop());

function clusterOf(
  shards: readonly TestShard[],
  beforeSearch?: () => Promise<void>,
): { deps: NoteDeps; indices: SearchedIndex[] } {
  const index = { name: "test", format: 2, shardsCount: shards.length, settings: { custom: {} } };
  const searchShard = async ({ shard }: { shard: number }, query: Uint8Array): Promise<object> => {
    const { store, index: identity } = assertDefined(shards[shard], "the shard exists");
    if (decodeCommand(query) === undefined) await beforeSearch?.();
    return { result: "found", bytes: await store.search(query, identity) };
  };
  const deps: unknown = {
    router: { searchShard },
    clock: { monotonicMs: () => 0 },
    names: { forRead: () => Promise.resolve(index) },
  };
  const indices: unknown = [{ index, filter: noFilter }];
  return { deps: deps as NoteDeps, indices: indices as SearchedIndex[] };
}

async function change(shards: readonly TestShard[], random: Random, length: number): Promise<void> {
  const sourceOf = (): object => ({
    text: `${"a ".repeat(random.below(3))}b`,
    ...(random.below(4) > 0 && { number: random.below(4) }),
  });
  for (const [at, shard] of shards.entries()) {
    const writes = Array.from({ length }, (): [string, object | undefined] => [
      `${at}.${random.below(20)}`,
      random.below(5) === 0 ? undefined : sourceOf(),
    ]);
    await shard.put(Object.fromEntries(writes));
  }
}

async function filledShards(length: number, random = createRandom(1)): Promise<TestShard[]> {
  const shards = await Promise.all(Array.from({ length }, () => TestShard.open(engine)));
  for (const count of [20, 5, 2]) await change(shards, random, count);
  return shards;
}

function linesOf({ hits }: Found): string[] {
  return hits.map(({ id, sequence, source }) => `${id} ${sequence} ${source}`);
}

const requests: readonly Partial<ShardRequest>[] = [
  {},
  { sort: ["_doc"] },
  { query: { match: { text: "a" } } },
  { query: { match: { text: "a b" } }, sort: [{ number: "desc" }, "_score"] },
  { postFilter: { term: { number: 1 } }, sort: ["text.keyword"] },
];

it.each([1, 2, 3])("overlapping scrolls on %i shards each return their moment", async (count) => {
  const random = createRandom(count);
  const shards = await filledShards(count, random);
  const { deps, indices } = clusterOf(shards);
  const budget = new MemoryBudget();
  const readAhead = new ReadAhead(nodeClock, budget);
  const runs = new Set<{ scroll: Scroll; expected: string[]; lines: string[] }>();
  for (let step = 0; step < requests.length || runs.size > 0; step++) {
    if (step < requests.length) {
      const whole = { ...all, ...requests[step] };
      const request = { ...whole, size: 1 + random.below(4 * count) };
      const present = linesOf(await searchShards(deps, shardsOf(indices), whole, reader));
      const scroll = await Scroll.open(deps, indices, { ...reader, request });
      const expected = linesOf(await searchPoints(deps, scroll.shards, whole, reader));
      expect(expected.toSorted()).toEqual(present.toSorted());
      runs.add({ scroll, expected, lines: [] });
    }
    await change(shards, random, 1 + random.below(8));
    for (const run of runs) {
      const { scroll, expected, lines } = run;
      const page = await readAhead.next(scroll, reader);
      expect(page.total).toBe(expected.length);
      expect(page.hits).toHaveLength(Math.min(scroll.request.size, page.total - lines.length));
      lines.push(...linesOf(page));
      if (page.hits.length > 0) continue;
      if (scroll.request.sort === requests[1]?.sort)
        for (const list of [lines, expected]) list.sort();
      expect(lines).toEqual(expected);
      await scroll.close();
      runs.delete(run);
    }
  }
  for (const { store } of shards) await store.check();
  await vi.waitUntil(() => budget.heldBytes === 0, 60_000);
});

it.each(["asc", "DESC"])("_shard_doc in the order %s pages through equal values", async (order) => {
  const { deps, indices } = clusterOf(await filledShards(3));
  const shards = await openPoints(deps, indices, reader);
  const request = { ...all, sort: ["number", { _shard_doc: order }] };
  const { hits } = await searchPoints(deps, shards, request, reader);
  expect(hits.length).toBeGreaterThan(20);
  for (const [at, { sort }] of hits.entries()) {
    const next = await searchPoints(
      deps,
      shards,
      { ...request, size: 1, searchAfter: sort },
      reader,
    );
    expect(next.hits[0]).toEqual(hits[at + 1]);
  }
});

it.each(["deletion", "restart"])("a %s frees the rows that a point has kept", async (end) => {
  const folder = scratchDirectory();
  const shards = [await TestShard.open(engine, folder)];
  const settle = async (seed: number): Promise<void> => {
    await change(shards, createRandom(seed), 200);
    await shards[0]?.store.settled();
  };
  const keys = (): unknown[] => {
    using database = new DatabaseSync(join(folder, databaseNameOf(2)));
    return database
      .prepare("SELECT key FROM chunks")
      .all()
      .map(({ key }) => key);
  };
  await settle(1);
  const { deps, indices } = clusterOf(shards);
  const [points, before] = [await openPoints(deps, indices, reader), keys()];
  await settle(2);
  expect(keys()).toEqual(expect.arrayContaining(before));
  if (end === "deletion") await closePoints(deps, points);
  else {
    await shards[0]?.store.close();
    shards[0] = await TestShard.open(engine, folder);
  }
  await vi.waitUntil(() => !keys().some((key) => before.includes(key)), 60_000);
  await shards[0]?.store.check();
  await expect(searchPoints(deps, points, all, reader)).rejects.toMatchObject(missing);
});

it("a later ID repeats its page, the first ID continues, and mixing them fails", async () => {
  const { deps, indices } = clusterOf(await filledShards(2));
  const request = { ...all, size: 1 };
  const lines = linesOf(await searchShards(deps, shardsOf(indices), all, reader));
  const pages = [await firstPage<unknown>(deps, indices, { ...reader, request, format: {} })];
  for (const at of [0, 1, 1, 3, 0]) pages.push(await nextPage(deps, pages[at]?.id ?? "", reader));
  expect(pages.flatMap(({ found }) => linesOf(found))).toEqual(
    [0, 1, 2, 2, 3, 4].map((at) => lines[at]),
  );
  await expect(nextPage(deps, pages[5]?.id ?? "", reader)).rejects.toThrow("skipped a page");
  const other = { ...reader, owner: "bob" };
  await expect(nextPage(deps, pages[0]?.id ?? "", other)).rejects.toMatchObject(missing);
});

it("a copy limits its points, and has space again after one has expired", async () => {
  const { deps, indices } = clusterOf(await filledShards(1));
  const open = (): ReturnType<typeof openPoints> => openPoints(deps, indices, reader);
  const [first = []] = await Promise.all(Array.from({ length: copyPointsCountMax }, open));
  await expect(open()).rejects.toMatchObject({ statusCode: 429 });
  const expiring = first.map((one) => ({ ...one, point: { ...one.point, keepAliveMs: 0 } }));
  await searchPoints(deps, expiring, all, reader);
  await vi.waitFor(open, 60_000);
  await expect(searchPoints(deps, first, all, reader)).rejects.toMatchObject(missing);
});

it("a cancelled search ends in its thread", async () => {
  const client = new AbortController();
  const { deps, indices } = clusterOf(await filledShards(1), () => {
    client.abort();
    return Promise.resolve();
  });
  const scope = { ...reader, signal: client.signal };
  const found = await searchShards(deps, shardsOf(indices), all, scope);
  expect(found).toMatchObject({ hits: [], failures: [{ error: { type: "timeout_exception" } }] });
});

it("concurrent requests with the first ID never get the same page", async () => {
  const { deps, indices } = clusterOf(await filledShards(2));
  const request = { ...all, size: 1 };
  const { id } = await firstPage(deps, indices, { ...reader, request, format: {} });
  const results = await Promise.allSettled([1, 2, 3].map(() => nextPage(deps, id, reader)));
  const lines = results.flatMap((one) => ("value" in one ? linesOf(one.value.found) : []));
  expect(lines).not.toEqual([]);
  expect(lines).toEqual([...new Set(lines)]);
});

it("a point does not expire during a search", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => {
    vi.useRealTimers();
  });
  const result = Promise.withResolvers<Uint8Array>();
  const frozen = { search: () => result.promise, release: vi.fn() };
  const points = new HeldPoints({
    clock: nodeClock,
    totals: { count: 0, notesBytes: 0 },
    newId: () => "a",
    freeze: () => Promise.resolve(frozen),
  });
  await points.run({ is: "open", ...reader }, Buffer.of());
  const search = points.run({ is: "search", id: "a", ...reader }, Buffer.of());
  vi.advanceTimersByTime(2 * reader.keepAliveMs);
  result.resolve(Buffer.of());
  await search;
  vi.advanceTimersByTime(reader.keepAliveMs - 1);
  expect(frozen.release).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(frozen.release).toHaveBeenCalledOnce();
});

it("fast searches overtake a slow one", async () => {
  const own = testEngine();
  onTestFinished(() => own.stop());
  const [slow, fast] = [await TestShard.open(own), await TestShard.open(own)];
  for (const id of "abcdef") await slow.put({ [id]: { text: "a ".repeat(100_000) } });
  const searchMany = (): Promise<unknown> =>
    Promise.all([slow, slow, fast, fast, slow, fast].map((one) => one.search({ size: 0 })));
  await searchMany();
  const query = { match_phrase: { text: "a ".repeat(1000) } };
  const result = slow.search({ query, searchId: 1 });
  // The first searches arrive before the slow one is known to be slow.
  await searchMany();
  await searchMany();
  expect(await Promise.race([result, nextIteration("running")])).toBe("running");
  cancelSearch(1);
  await result;
});

it.each(["x", "", null, true, 1.5])("_shard_doc rejects %j in search_after", async (value) => {
  const { deps } = clusterOf([]);
  const request = { ...all, sort: ["_shard_doc"], searchAfter: [value] };
  await expect(searchPoints(deps, [], request, reader)).rejects.toThrow("[_shard_doc]");
});

it.each([
  [2, "_doc"],
  [1, "_score"],
])("a page of %i shards by %s can be larger than the result of a shard", async (count, sort) => {
  const large = testEngine();
  onTestFinished(() => large.stop());
  const shard = await TestShard.open(large);
  shard.mapping = { dynamic: false };
  const text = " ".repeat(resultBytesMax / 4.5);
  for (const id of "abcdef") await shard.put({ [id]: { text } });
  const { deps, indices } = clusterOf(Array.from({ length: count }, () => shard));
  const request = { ...all, size: 5, sort: [sort] };
  const scroll = await Scroll.open(deps, indices, { ...reader, request });
  const names = new Set<string>();
  while (names.size < 6 * count) {
    const expectedCount = Math.min(names.size + request.size, 6 * count);
    const { hits } = await scroll.next(reader.hold);
    for (const { shardRank, id } of hits) names.add(`${shardRank} ${id}`);
    expect(names.size).toBe(expectedCount);
  }
  expect((await scroll.next(reader.hold)).hits).toEqual([]);
});

it.each([
  ["POST", "/_msearch", "{}\n{}\n".repeat(100)],
  [
    "DELETE",
    "/_search/scroll",
    JSON.stringify({ scroll_id: Array(100).fill(idOf({ shards: [], version: 1 })) }),
  ],
] as const)("%s %s lets other work run between its items", async (method, path, text) => {
  const { deps } = clusterOf([await TestShard.open(engine)]);
  const names = { ...deps.names, forSearch: () => Promise.resolve([]) };
  const routeDeps: unknown = { ...deps, names, view: { settings: {} } };
  const body = Buffer.from(text);
  const request: unknown = { ...reader, body, index: "", query: {}, caller: {}, tookMs: () => 0 };
  const route = routes.find((one) => one.methods.includes(method) && one.paths.includes(path));
  const response = route?.respond(request as RouteRequest, routeDeps as RouteDeps);
  let count = 0;
  while ((await Promise.race([response, nextIteration("running")])) === "running") count++;
  expect(count).toBeGreaterThan(10);
});
