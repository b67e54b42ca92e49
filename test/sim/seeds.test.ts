/** A sample of seeds: each passes every check, and two runs of it are the same run. */
import { describe, expect, it } from "vitest";

import { drawConfig } from "./config.js";
import { drawPlan, numbersOf, without } from "./plan.js";
import { describeSeeds } from "./seeds.suite.js";

// CI also runs `npm run sim`, which has hundreds of seeds and repeats every tenth.
describeSeeds("raft", [0]);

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
