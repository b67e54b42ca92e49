/** Compares searches with a plain scan in random histories of a shard. */
import { expect, it } from "vitest";
import { checkHistory } from "./model/history.js";
import { checkPhases } from "./model/phases.js";

export function describeHistories(seeds: readonly number[]): void {
  it.each(seeds)(
    "searches equal a plain scan after each random change (seed %i)",
    checkHistory,
    120_000,
  );
  it.each(seeds)(
    "changes between the phases of a search keep its result complete (seed %i)",
    async (seed) => {
      expect(await checkPhases(seed)).toBeGreaterThan(0);
    },
    120_000,
  );
}
