/** The pool of search threads in simulated time, on cores that other work keeps busy. */
import { EventEmitter } from "node:events";
import type { Worker } from "node:worker_threads";

import { afterEach, beforeEach, expect, it, vi } from "vitest";

import {
  type SentCall,
  sharedSlots,
  type WorkerData,
} from "../../../../src/node/server/sqlite/calls.js";
import { ThreadPool } from "../../../../src/node/server/sqlite/thread-pool.js";

/** The argument of a call is its processor time. With a low priority, it takes five times as long. */
class SimulatedWorker extends EventEmitter {
  readonly #data: WorkerData;
  #served = Promise.resolve();

  constructor(_: unknown, { workerData }: { workerData: WorkerData }) {
    super();
    this.#data = workerData;
  }

  ref(): void {}
  unref(): void {}

  postMessage(calls: readonly SentCall[]): void {
    for (const call of calls) this.#served = this.#served.then(() => this.#serve(call));
  }

  async #serve({ number, rest }: SentCall): Promise<void> {
    const { shared, niceness } = this.#data;
    if (Atomics.compareExchange(shared, sharedSlots.nextCall, number, number + 1) !== number)
      return;
    const endMs = performance.now() + Number(rest[0]) * (niceness > 0 ? 5 : 1);
    const isInterrupted = (): boolean => shared[sharedSlots.interruptedCall] === number;
    while (performance.now() < endMs && !isInterrupted()) await sleep(5);
    this.emit("message", { result: undefined, isInterrupted: isInterrupted() });
  }
}

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

function searchInNewPool(
  niceness?: number,
): (path: string, costMs: number, searchId?: number) => Promise<unknown> {
  const pool = new ThreadPool({
    threadsCount: 2,
    isOrdered: false,
    hasReserve: true,
    ...(niceness !== undefined && { niceness }),
    workerClass: SimulatedWorker as unknown as typeof Worker,
    connectionsCountMax: () => 10,
    onClosed: () => undefined,
  });
  return (path, costMs, searchId) => pool.call({ name: "search", path, rest: [costMs], searchId });
}

it.each([
  { niceness: undefined, expectedMs: 100 },
  { niceness: 7, expectedMs: 500 },
])("each thread gets the niceness $niceness of its pool", async ({ niceness, expectedMs }) => {
  const search = searchInNewPool(niceness);
  const startMs = performance.now();
  const ends = ["one", "other"].map((path) => search(path, 100).then(() => performance.now()));
  await vi.advanceTimersByTimeAsync(1000);
  expect(await Promise.all(ends)).toEqual([startMs + expectedMs, startMs + expectedMs]);
});

const changeMs = 3000;
const runMs = 16_000;
const beginnings = {
  "both copies are fast": { quietMs: 20, neighbourMs: 5 },
  "the neighbour is slow": { quietMs: 20, neighbourMs: 3000 },
  "the quiet copy is slow": { quietMs: 2000, neighbourMs: 5 },
};
const cases = Object.entries(beginnings).flatMap(([title, beginning]) =>
  [1, 2, 3, 4].map((clientsCount) => [clientsCount, title, beginning] as const),
);

it.each(cases)(
  "a quiet copy keeps up beside %i clients with slow searches, if at first %s",
  async (clientsCount, _, { quietMs, neighbourMs }) => {
    const search = searchInNewPool();
    const startMs = performance.now();
    const runNeighbour = async (): Promise<void> => {
      await sleep(200);
      for (let atMs = 0; atMs < runMs; atMs = performance.now() - startMs)
        await search("neighbour", atMs < changeMs ? neighbourMs : 3000);
    };
    const running: Promise<unknown>[] = Array.from({ length: clientsCount }, runNeighbour);
    let waitingCount = 0;
    const lateCounts: number[] = [];
    for (let step = 0; 40 * step < runMs; step++) {
      waitingCount++;
      running.push(search("quiet", step < 2 ? quietMs : 20).then(() => waitingCount--));
      await vi.advanceTimersByTimeAsync(40);
      if (40 * step > runMs / 2) lateCounts.push(waitingCount);
    }
    expect(Math.max(...lateCounts)).toBeLessThanOrEqual(5);
    // No call is lost when it changes its thread.
    await vi.advanceTimersByTimeAsync(clientsCount * 5 * 3000);
    await Promise.all(running);
  },
);

it.each([
  { shardsCount: 1, neighbourMs: 150 },
  { shardsCount: 1, neighbourMs: 230 },
  { shardsCount: 2, neighbourMs: 230 },
  { shardsCount: 2, neighbourMs: 3000 },
  { shardsCount: 3, neighbourMs: 3000 },
])(
  "a quiet index recovers beside searches of $neighbourMs ms (shards: $shardsCount)",
  async ({ shardsCount, neighbourMs }) => {
    const search = searchInNewPool();
    const endMs = performance.now() + 2 * runMs;
    const runNeighbour = async (): Promise<void> => {
      await sleep(200);
      for (let step = 0; step < 500; step++) await search("neighbour", 5);
      while (performance.now() < endMs) await search("neighbour", neighbourMs);
    };
    const running: Promise<unknown>[] = [runNeighbour()];
    let waitingCount = 0;
    const lateCounts: number[] = [];
    for (let step = 0; performance.now() < endMs; step++) {
      const costMs = step * shardsCount < 2 ? 2000 : 20 / shardsCount;
      const calls = Array.from({ length: shardsCount }, (_, shard) =>
        search(`quiet-${shard}`, costMs, step),
      );
      waitingCount++;
      running.push(Promise.all(calls).then(() => waitingCount--));
      await vi.advanceTimersByTimeAsync(40);
      if (40 * step > runMs) lateCounts.push(waitingCount);
    }
    expect(Math.max(...lateCounts)).toBeLessThanOrEqual(5);
    await vi.advanceTimersByTimeAsync(runMs);
    await Promise.all(running);
  },
);

it.each([60, 100])("calls of %i ms do not join a quiet copy in its thread", async (costMs) => {
  const search = searchInNewPool();
  const endMs = performance.now() + runMs;
  const repeat = async (path: string, ms: number, afterMs: number): Promise<void> => {
    await sleep(afterMs);
    while (performance.now() < endMs) await search(path, ms);
  };
  const running = [0, 0, 0].map(() => repeat("medium", costMs, 0));
  running.push(repeat("slow", 3000, 1000));
  const timesMs: number[] = [];
  const timeSearch = async (startMs: number): Promise<void> => {
    await search("quiet", 5);
    timesMs.push(performance.now() - startMs);
  };
  while (performance.now() < endMs) {
    running.push(timeSearch(performance.now()));
    await vi.advanceTimersByTimeAsync(50);
  }
  await vi.advanceTimersByTimeAsync(runMs);
  await Promise.all(running);
  expect(timesMs.toSorted((one, other) => one - other)[timesMs.length / 2]).toBeLessThan(20);
});
