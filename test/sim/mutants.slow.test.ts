/** The known bugs: each fits the source as it is now, and the simulator can put it there. */
import { spawnSync } from "node:child_process";
import { describe, expect, it } from "vitest";

import { modes } from "./modes.js";
import { allMutants } from "./mutants/all-mutants.js";
import { mutate, sourceOf } from "./mutants/mutant.js";

describe("mutation testing of the simulator", () => {
  it("gives each deliberate bug a unique name", () => {
    const names = allMutants.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    expect(names.length).toBeGreaterThanOrEqual(32);
  });

  it.each(allMutants.map((mutant) => [mutant.name, mutant] as const))(
    "can inject the deliberate bug named '%s'",
    (_, mutant) => {
      const source = sourceOf(mutant);
      const mutated = mutate(mutant, source);
      expect(mutated).not.toHaveProperty("problem");
      expect(mutated).not.toEqual({ source });
    },
  );

  it.each(allMutants.filter(({ needs }) => needs !== undefined))(
    "draws the drill or the step that the bug $name needs",
    ({ needs, mode = "raft" }) => {
      const drawn = Array.from({ length: 100 }, (_, seed) => modes[mode].draw(seed));
      const names = drawn.flatMap(({ config, plan }) => [
        config.drill,
        config.formatStory,
        config.lastPhase,
        ...plan.faults.map(({ kind }) => kind),
      ]);
      expect(names).toContain(needs);
    },
  );

  it("reports an error if the code that a deliberate bug replaces does not exist", () => {
    const [mutant] = allMutants;
    if (mutant === undefined) throw new Error("there are mutants");
    const problem = `${mutant.name}: found 0 times in src/${mutant.file}`;
    expect(mutate(mutant, "")).toEqual({ problem });
  });

  it("injects a deliberate bug only if the simulator runs with --mutant", () => {
    const runWith = (mutant: readonly string[]): string => {
      const args = ["--worker", "--from", "1", "--seeds", "1", ...mutant];
      const program = ["--import", "./test/support/ts-imports.mjs", "test/sim/main.ts", ...args];
      const { stdout, stderr } = spawnSync(process.execPath, program, { encoding: "utf8" });
      expect(stderr).toBe("");
      return stdout;
    };
    expect(runWith(["--mutant", "driver-replies-before-disk"])).toContain("promise before disk");
    expect(runWith([])).not.toContain("promise before disk");
  });
});
