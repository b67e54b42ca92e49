/** Making a failing plan small. */
import { describe, expect, it } from "vitest";

import { reduce } from "./shrink.js";

const hundred = Array.from({ length: 100 }, (_, at) => at + 1);

/** Fails exactly when all of `needed` are present, and counts its calls. */
function failing(needed: readonly number[]): {
  asked: number;
  fails: (rest: readonly number[]) => Promise<boolean>;
} {
  const oracle = {
    asked: 0,
    fails: (rest: readonly number[]): Promise<boolean> => {
      oracle.asked += 1;
      return Promise.resolve(needed.every((no) => rest.includes(no)));
    },
  };
  return oracle;
}

describe("minimizing the steps of a failing simulation", () => {
  it.each([
    { label: "removes all steps if the simulation also fails without them", needed: [] },
    { label: "keeps only the one step that causes the failure", needed: [57] },
    { label: "keeps only the three steps that cause the failure", needed: [3, 4, 99] },
    { label: "keeps only the first and the last step if they cause the failure", needed: [1, 100] },
  ])("$label", async ({ needed }) => {
    const { fails } = failing(needed);
    expect(await reduce(hundred, 1000, fails)).toEqual(needed);
  });

  it("returns a shorter, still failing list of steps if it reaches its attempt limit", async () => {
    const needed = [2, 40, 77];
    const oracle = failing(needed);
    const kept = await reduce(hundred, 8, oracle.fails);
    expect(oracle.asked).toBe(8);
    expect(kept).toEqual(expect.arrayContaining(needed));
    expect(kept.length).toBeLessThan(100);
  });
});
