/** A sample of seeds: each passes every check, and two runs of it are the same run. */
import { describe, expect, it } from "vitest";

import { runSeed } from "./batch.js";
import { drawConfig } from "./config.js";
import { modeNames } from "./mode.js";
import { modes } from "./modes.js";
import { drawPlan, numbersOf, without } from "./plan.js";
import { casesCount, runsSlowScenarios } from "../support/cases.js";

/** CI also runs `npm run sim`, which has hundreds of seeds and repeats every tenth. */
const seedsCount = casesCount({ all: 1, long: 60 });
/** `npm test` and `--all` run only the mode `raft`. */
const names = runsSlowScenarios ? modeNames : modeNames.slice(0, 1);
const runs = names.flatMap((name) =>
  Array.from({ length: seedsCount }, (_, seed) => ({ name, seed })),
);

describe("the simulator", () => {
  it.each(runs)(
    "passes a run with random faults twice, with the same events (--mode $name --seed $seed)",
    async ({ name, seed }) => {
      const report = await runSeed(seed, { dropped: new Set(), isTwice: true, mode: modes[name] });
      expect(report.violation).toBeUndefined();
      expect(report.eventsCount).toBeGreaterThan(100);
    },
    120_000,
  );

  it("produces a different event trace if the seed changes or faults are omitted [slow]", async () => {
    const all = await runSeed(1, { dropped: new Set(), isTwice: false });
    const other = await runSeed(2, { dropped: new Set(), isTwice: false });
    const some = await runSeed(1, { dropped: new Set([1, 2, 3]), isTwice: false });
    expect(new Set([all.traceHash, other.traceHash, some.traceHash]).size).toBe(3);
  });
});

describe("the simulator's plan of faults and requests", () => {
  it("numbers its steps consecutively from 1", () => {
    const numbers = numbersOf(drawPlan(3, drawConfig(3)));
    expect(numbers).toEqual(numbers.map((_, at) => at + 1));
    expect(numbers.length).toBeGreaterThan(20);
  });

  it("can drop steps without changing the remaining steps", () => {
    const plan = drawPlan(3, drawConfig(3));
    const rest = without(plan, new Set([1, 5]));
    expect(numbersOf(rest)).toEqual(numbersOf(plan).filter((no) => no !== 1 && no !== 5));
    expect(rest.requests).toEqual(plan.requests.filter(({ no }) => no !== 5));
  });
});
