/** Two builds that are compared must never be under load at the same time. */
import { setImmediate } from "node:timers/promises";

import { expect, it, onTestFinished, vi } from "vitest";

import { runInSlices, Turns } from "../../bench/turns.js";

it("two benchmark tasks take turns without overlapping, even if one of them fails", async () => {
  const turns = new Turns();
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
  const results = await Promise.allSettled([task("a", 2), task("b", 4)]);
  expect(results.map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
  expect(trace).toBe("(a)(b)(a)(b)(b)(b)");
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
