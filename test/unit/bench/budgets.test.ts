/** One more in any count exceeds the budget. Values that vary between runs have a margin. */
import { describe, expect, it } from "vitest";

import { budgetsFor, judgeWork } from "../../bench/work/budgets.js";

describe("per-call work budgets", () => {
  const counts = { "write: messages": 6, "write: allocated bytes": 50_000, "read: timers": 1.1 };
  const budgets = budgetsFor(counts);

  it.each([
    { name: "accept unchanged counts", now: counts, over: [] },
    { name: "accept a lower count", now: { ...counts, "write: messages": 5 }, over: [] },
    { name: "flag one extra message", now: { ...counts, "write: messages": 7 }, over: [0] },
    {
      name: "accept 4% more bytes",
      now: { ...counts, "write: allocated bytes": 52_000 },
      over: [],
    },
    { name: "flag 6% more bytes", now: { ...counts, "write: allocated bytes": 53_000 }, over: [1] },
    { name: "flag one extra timer", now: { ...counts, "read: timers": 2.1 }, over: [2] },
    { name: "flag a counter without a budget", now: { ...counts, "read: syncs": 1 }, over: [3] },
  ])("$name", ({ now, over }) => {
    const verdicts = judgeWork(now, budgets);
    expect(verdicts.flatMap(({ met }, i) => (met === true ? [] : [i]))).toEqual(over);
  });

  it("fail if a counter with a budget is missing from the measurements", () => {
    expect(judgeWork({ "write: messages": 6 }, budgets).map(({ met }) => met)).toEqual([
      true,
      false,
      false,
    ]);
  });
});
