/** A page that is read in advance uses threads and memory only while a client can need it. */
import { setImmediate as nextIteration } from "node:timers/promises";

import { afterEach, beforeEach, expect, it, vi } from "vitest";

import { nodeClock } from "../../../../src/node/library/async.js";
import {
  decodeRequest,
  encodeResult,
  type Hit,
} from "../../../../src/node/search/queries/messages.js";
import { readAheadLengthMax, readAheadMs } from "../../../../src/node/server/limits.js";
import { decodeCommand, encodeReply } from "../../../../src/node/server/points/commands.js";
import { MemoryBudget } from "../../../../src/node/server/requests/memory-budget.js";
import type { Found, SearchDeps } from "../../../../src/node/server/requests/searches.js";
import type { PointShard } from "../../../../src/node/server/scrolls/points.js";
import { ReadAhead } from "../../../../src/node/server/scrolls/read-ahead.js";
import { Scroll } from "../../../../src/node/server/scrolls/scroll.js";

interface Run {
  readonly next: (signal?: AbortSignal) => Promise<Found>;
  readonly budget: MemoryBudget;
  readonly commands: readonly string[];
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
});

afterEach(() => {
  vi.useRealTimers();
});

/** Reads two pages of one hit. All further hits wait for `later`, and have its members. */
async function startScroll(later: Promise<Partial<Hit>>): Promise<Run> {
  const commands: string[] = [];
  const searchShard = async (_: unknown, query: Uint8Array): Promise<object> => {
    const decoded = decodeCommand(query);
    commands.push(decoded?.command.is ?? "");
    if (decoded?.command.is !== "search")
      return { result: "found", bytes: encodeReply({ kind: "done" }) };
    const sequence = (decodeRequest(decoded.payload).afterSequence ?? 0) + 1;
    const hit = { id: String(sequence), sequence, term: 1, version: 1, score: 1, sort: [] };
    const hits = [{ ...hit, ...(sequence > 2 && (await later)) }];
    return { result: "found", bytes: encodeResult({ kind: "hits", total: 9, hits, order: [] }) };
  };
  const deps: unknown = { router: { searchShard }, clock: nodeClock };
  const index = { name: "test", format: 2, shardsCount: 1, settings: { custom: {} } };
  const shard: unknown = { index, number: 0, members: {}, point: { id: "a", owner: "ann" } };
  const request = { size: 1, includesSources: true };
  const scroll = new Scroll(deps as SearchDeps, [shard as PointShard], request);
  const budget = new MemoryBudget();
  const readAhead = new ReadAhead(nodeClock, budget);
  const next: Run["next"] = (signal) => readAhead.next(scroll, { hold: () => undefined, signal });
  await next();
  await next();
  await nextIteration();
  expect(commands).toEqual(["search", "search", "search"]);
  return { next, budget, commands };
}

it("a client that disconnects while it waits for a page does not lose it", async () => {
  const later = Promise.withResolvers<Partial<Hit>>();
  const { next, commands } = await startScroll(later.promise);
  const client = new AbortController();
  const page = next(client.signal);
  client.abort();
  later.resolve({});
  await expect(page).rejects.toThrow("cancelled");
  expect(commands).toContain("cancel");
  expect((await next()).hits).toMatchObject([{ id: "3" }]);
});

it("the search for an expired page is cancelled", async () => {
  const { budget, commands } = await startScroll(Promise.withResolvers<Partial<Hit>>().promise);
  vi.advanceTimersByTime(readAheadMs);
  expect(commands).toContain("cancel");
  expect(budget.heldBytes).toBe(0);
});

it.each(["source", "details"])("pages with large %s are not kept", async (name) => {
  const large = { [name]: " ".repeat(readAheadLengthMax + 1) };
  const { next, budget } = await startScroll(Promise.resolve(large));
  for (const id of "345") {
    expect((await next()).hits.map((hit) => hit.id)).toEqual([id]);
    expect(budget.heldBytes).toBe(0);
  }
});
