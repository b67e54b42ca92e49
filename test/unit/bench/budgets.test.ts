/** One more in any count exceeds the budget. Values that vary between runs have a margin. */
import { describe, expect, it } from "vitest";

import { budgetsFor, judgeWork } from "../../bench/work/budgets.js";

describe("budgets of work", () => {
  const counts = { "write: messages": 6, "write: allocated bytes": 50_000, "read: timers": 1.1 };
  const budgets = budgetsFor(counts);

  it.each([
    { name: "the same", now: counts, over: [] },
    { name: "less", now: { ...counts, "write: messages": 5 }, over: [] },
    { name: "one more message", now: { ...counts, "write: messages": 7 }, over: [0] },
    { name: "a few bytes more", now: { ...counts, "write: allocated bytes": 52_000 }, over: [] },
    { name: "many more bytes", now: { ...counts, "write: allocated bytes": 53_000 }, over: [1] },
    { name: "one more timer", now: { ...counts, "read: timers": 2.1 }, over: [2] },
    { name: "something new", now: { ...counts, "read: syncs": 1 }, over: [3] },
  ])("flag only the counts that exceed them: $name", ({ now, over }) => {
    const verdicts = judgeWork(now, budgets);
    expect(verdicts.flatMap(({ met }, i) => (met === true ? [] : [i]))).toEqual(over);
  });

  it("fail if a budgeted figure is no longer counted", () => {
    expect(judgeWork({ "write: messages": 6 }, budgets).map(({ met }) => met)).toEqual([
      true,
      false,
      false,
    ]);
  });
});
