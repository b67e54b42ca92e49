/** One more in any count exceeds the budget. Values that vary between runs have a margin. */
import { describe, expect, it } from "vitest";

import { budgetsFor, judgeWork } from "../../bench/work/budgets.js";

describe("the benchmark's limits on messages, bytes and timers per call", () => {
  const counts = { "write: messages": 6, "write: allocated bytes": 50_000, "read: timers": 1.1 };
  const budgets = budgetsFor(counts);

  it.each([
    { name: "accept counts that equal the baseline", now: counts, over: [] },
    {
      name: "accept a count below the baseline",
      now: { ...counts, "write: messages": 5 },
      over: [],
    },
    {
      name: "reject one message more than the baseline",
      now: { ...counts, "write: messages": 7 },
      over: [0],
    },
    {
      name: "accept 4% more allocated bytes than the baseline",
      now: { ...counts, "write: allocated bytes": 52_000 },
      over: [],
    },
    {
      name: "reject 6% more allocated bytes than the baseline",
      now: { ...counts, "write: allocated bytes": 53_000 },
      over: [1],
    },
    {
      name: "reject one timer more than the baseline",
      now: { ...counts, "read: timers": 2.1 },
      over: [2],
    },
    {
      name: "reject a measured counter that has no limit",
      now: { ...counts, "read: syncs": 1 },
      over: [3],
    },
  ])("$name", ({ now, over }) => {
    const verdicts = judgeWork(now, budgets);
    expect(verdicts.flatMap(({ met }, i) => (met === true ? [] : [i]))).toEqual(over);
  });

  it("reject a run that did not measure a limited counter", () => {
    expect(judgeWork({ "write: messages": 6 }, budgets).map(({ met }) => met)).toEqual([
      true,
      false,
      false,
    ]);
  });
});
