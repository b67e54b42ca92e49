/** Runs each seed twice, and compares the events of both runs. */
import { describe, expect, it } from "vitest";

import { runSeed } from "./batch.js";
import type { ModeName } from "./mode.js";
import { modes } from "./modes.js";

export function describeSeeds(name: ModeName, seeds: readonly number[]): void {
  describe("the simulator", () => {
    it.each(seeds)(
      `passes a run with random faults twice, with the same events (--mode ${name} --seed %i)`,
      async (seed) => {
        const report = await runSeed(seed, {
          dropped: new Set(),
          isTwice: true,
          mode: modes[name],
        });
        expect(report.violation).toBeUndefined();
        expect(report.eventsCount).toBeGreaterThan(100);
      },
      120_000,
    );
  });
}
