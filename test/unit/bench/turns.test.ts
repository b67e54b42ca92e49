/** Two builds that are compared must never be under load at the same time. */
import { setImmediate } from "node:timers/promises";

import { expect, it } from "vitest";

import { Turns } from "../../bench/turns.js";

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
