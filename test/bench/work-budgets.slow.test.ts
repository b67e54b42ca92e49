/**
 * Speed never decides about a test; work does. A write or read that costs one more message, sync or
 * encoding than its budget, or clearly more memory, fails here on any machine.
 */
import { expect, it } from "vitest";

import { judgeWork, readBudgets } from "./work/budgets.js";
import { countWork } from "./work/work.js";

const patienceMs = 300_000;

it(
  "no API call exceeds its budget of messages, disk syncs or memory",
  async () => {
    const verdicts = judgeWork(await countWork(), readBudgets());
    expect(verdicts.length).toBeGreaterThan(0);
    const missed = verdicts.filter(({ met }) => met !== true);
    // The message has the counts, because CI's summary does not show the difference.
    expect(missed, missed.map(({ bar, measured }) => `${bar}: ${measured}`).join("; ")).toEqual([]);
  },
  patienceMs,
);
