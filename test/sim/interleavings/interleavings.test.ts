/** The search with small bounds. `npm run search` uses the full ones. */
import { describe, expect, it } from "vitest";

import { explore } from "./explore.js";
import { searchMutants } from "./mutants.js";
import { startOf } from "./scenarios.js";
import { mutate, sourceOf } from "../../sim/mutants/mutant.js";

describe("the model checker for storage backend migration", () => {
  it("finds no invariant violation in a migration with a cancel request", () => {
    const budget = { writes: 1, requests: 1, cancels: 1, timeouts: 1 };
    const { violation, stepNames } = explore(
      startOf({ name: "", start: "raft", podsCount: 1, takersCount: 0, budget }),
    );
    expect(violation).toBeUndefined();
    const expected = [
      "r: commits reopen",
      "r: commits finish",
      "r: decides: handOver",
      "k: sends a write",
    ];
    expect([...stepNames]).toEqual(expect.arrayContaining(expected));
  });

  it("reports a violation if no master can ever accept writes", () => {
    const start = startOf({
      name: "",
      start: "unrecorded",
      podsCount: 0,
      takersCount: 0,
      budget: {},
    });
    expect(explore(start).violation?.text).toBe("no side ever accepts writes");
  });

  it.each(searchMutants.map((mutant) => [mutant.name, mutant] as const))(
    "can be tested with the deliberate bug named '%s'",
    (_, mutant) => {
      expect(mutate(mutant, sourceOf(mutant))).not.toHaveProperty("problem");
    },
  );
});
