/** Runs each scripted loss of masters with several seeds. */
import { describe, expect, it } from "vitest";

import { scenarios, simulateScenario } from "./lost-masters/scenarios.js";

export function describeScenarios(seedOffsets: readonly number[]): void {
  describe("the simulation of Raft membership after master failures", () => {
    it.each(scenarios.map((scenario, at) => [scenario.name, scenario, at] as const))(
      "shows that %s",
      async (_, scenario, firstSeed) => {
        for (const seed of seedOffsets.map((offset) => firstSeed + offset)) {
          const { violation, counts } = await simulateScenario(seed, scenario);
          expect({ seed, violation }).toEqual({ seed, violation: undefined });
          expect(counts.get("write acknowledged")).toBeGreaterThan(5);
        }
      },
      60_000,
    );
  });
}
