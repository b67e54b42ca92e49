/** Compares the adaptive election timeout with the fixed one, in virtual time. */
import { expect, it } from "vitest";

import { median } from "../bench/statistics.js";
import { type Elections, electionsOnSlowLinks } from "./slow-links.js";

async function summary(seedsCount: number, adapts: boolean): Promise<Elections> {
  const runs: Elections[] = [];
  for (let seed = 1; seed <= seedsCount; seed += 1) {
    runs.push(await electionsOnSlowLinks(seed, adapts));
  }
  return {
    electionsCount: runs.reduce((sum, run) => sum + run.electionsCount, 0),
    outageMs: median(runs.map((run) => run.outageMs)),
  };
}

export function describeSlowLinks(seedsCount: number): void {
  it("replaces a silent leader sooner on slow links, with at most 10 % more elections", async (context) => {
    const fixed = await summary(seedsCount, false);
    const adaptive = await summary(seedsCount, true);
    await context.annotate(JSON.stringify({ fixed, adaptive }));
    expect(adaptive.electionsCount).toBeLessThanOrEqual(1.1 * fixed.electionsCount);
    expect(adaptive.outageMs).toBeLessThan(fixed.outageMs);
  }, 1_800_000);
}
