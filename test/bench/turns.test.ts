/** Two builds that are compared must never be under load at the same time. */
import { setImmediate } from "node:timers/promises";

import { expect, it, onTestFinished, vi } from "vitest";

import { runInSlices, stopBetweenSlices, Turns } from "./turns.js";

/** Runs two tasks, of which the first fails at its end, and returns the order of their steps. */
async function traceOf(firstStepsCount: number, secondStepsCount: number): Promise<string> {
  const turns = new Turns(1);
  let trace = "";
  const task = (name: string, stepsCount: number): Promise<void> =>
    turns.run(async (giveTurn) => {
      for (let step = 0; step < stepsCount; step += 1) {
        trace += `(${name}`;
        await setImmediate();
        trace += ")";
        await giveTurn();
      }
      if (name === "a") throw new Error("failed");
    });
  const results = await Promise.allSettled([
    task("a", firstStepsCount),
    task("b", secondStepsCount),
  ]);
  expect(results.map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
  return trace;
}

it("two benchmark tasks take turns without overlapping, even if one of them fails", async () => {
  expect(await traceOf(2, 4)).toMatch(/^\(a\)\(b\)(\(a\)\(b\)|\(b\)\(a\))\(b\)\(b\)$/);
});

it("each of two benchmark tasks runs first in about half of the steps", async () => {
  const pairs = (await traceOf(200, 200)).match(/.{6}/g) ?? [];
  expect(new Set(pairs)).toEqual(new Set(["(a)(b)", "(b)(a)"]));
  const firstCount = pairs.filter((pair) => pair === "(a)(b)").length;
  expect(Math.abs(firstCount - 100)).toBeLessThan(20);
});

it("the duration of a benchmark load excludes the turns of the other build", async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => {
    clock.mockRestore();
  });
  const slicesMs: number[] = [];
  const giveTurn = (): Promise<void> => {
    nowMs += 1000;
    return Promise.resolve();
  };
  const tookMs = await runInSlices(120, giveTurn, (untilMs) => {
    slicesMs.push(untilMs - nowMs);
    nowMs = untilMs + 1;
    return Promise.resolve();
  });
  expect(slicesMs).toEqual([40, 40, 40]);
  expect(tookMs).toBe(123);
});

it("a measured process is stopped during the turns of the other build, which its time excludes", async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => {
    clock.mockRestore();
  });
  const measure = async (slicesCount: number): Promise<readonly [number, number]> => {
    const work = Promise.withResolvers<number>();
    let [continuedCount, turnsCount, isStopped] = [0, 0, false];
    const kill = (signal: unknown): boolean => {
      isStopped = signal === "SIGSTOP";
      if (isStopped) return true;
      continuedCount += 1;
      // Each slice takes 50 ms. The measured part starts 20 ms before the last turn.
      queueMicrotask(() => (nowMs += 50));
      if (continuedCount === slicesCount) work.resolve(20 + 1000 + 50);
      return true;
    };
    const giveTurn = (): Promise<void> => {
      expect(isStopped).toBe(true);
      turnsCount += 1;
      nowMs += 1000;
      return Promise.resolve();
    };
    const tookMs = await stopBetweenSlices({ kill }, giveTurn, work.promise);
    expect(isStopped).toBe(false);
    return [tookMs, turnsCount];
  };
  const [tookMs, turnsCount] = await measure(2);
  expect(tookMs).toBe(20 + 50);
  // With different numbers of turns, the later steps of the two builds would not match.
  expect(await measure(4)).toEqual([tookMs, turnsCount]);
});
