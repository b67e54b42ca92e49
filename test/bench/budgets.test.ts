/** One more in any count exceeds the budget. Values that vary between runs have a margin. */
import { describe, expect, it } from "vitest";

import { budgetsFor, judgeWork } from "./work/budgets.js";

describe("the benchmark's regression check", () => {
  const counts = { "write: messages": 6, "write: allocated bytes": 50_000, "read: timers": 1.1 };
  const budgets = budgetsFor(counts);

  it.each([
    { name: "passes if the counts equal the baseline", now: counts, over: [] },
    {
      name: "passes if a count is below the baseline",
      now: { ...counts, "write: messages": 5 },
      over: [],
    },
    {
      name: "fails if the message count exceeds the baseline by one",
      now: { ...counts, "write: messages": 7 },
      over: [0],
    },
    {
      name: "tolerates 4 percent more allocated bytes than the baseline",
      now: { ...counts, "write: allocated bytes": 52_000 },
      over: [],
    },
    {
      name: "fails if the allocated bytes exceed the baseline by 6 percent",
      now: { ...counts, "write: allocated bytes": 53_000 },
      over: [1],
    },
    {
      name: "fails if the timer count exceeds the baseline by one",
      now: { ...counts, "read: timers": 2.1 },
      over: [2],
    },
    {
      name: "fails if a measured counter has no limit",
      now: { ...counts, "read: syncs": 1 },
      over: [3],
    },
  ])("$name", ({ now, over }) => {
    const verdicts = judgeWork(now, budgets);
    expect(verdicts.flatMap(({ met }, i) => (met === true ? [] : [i]))).toEqual(over);
  });

  it("fails if a counter with a limit was not measured", () => {
    expect(judgeWork({ "write: messages": 6 }, budgets).map(({ met }) => met)).toEqual([
      true,
      false,
      false,
    ]);
  });
});
