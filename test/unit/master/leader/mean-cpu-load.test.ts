/** The load that plans use follows lasting changes and ignores spikes. */
import { describe, expect, it } from "vitest";
import { createRandom } from "../../../../src/common/base/random.js";
import { limits } from "../../../../src/master/leader/limits.js";
import { MeanNodeLoad } from "../../../../src/master/leader/health/node-tracker.js";

/** The processor use after figures that came once a second. */
function after(...figures: readonly number[]): number | undefined {
  const cpuLoad = new MeanNodeLoad();
  for (const [second, cpuPercent] of figures.entries()) {
    cpuLoad.note({ cpuPercent, searchPerSec: 7, indexingPerSec: 0 }, 5_000 + second * 1_000);
  }
  return cpuLoad.value?.cpuPercent;
}

function steady(cpuPercent: number, ms: number): number[] {
  return new Array<number>(ms / 1_000).fill(cpuPercent);
}

describe("the moving average of a node's CPU load", () => {
  const known = steady(40, limits.cpuLoadKnownAfterMs);

  it("is unknown until enough samples have arrived", () => {
    expect(after()).toBeUndefined();
    expect(after(...known)).toBeUndefined();
    expect(after(...known, 40)).toBeCloseTo(40);
  });

  it("follows a lasting change, but not a short spike", () => {
    const long = steady(40, limits.cpuLoadSpanMs);
    expect(after(...long, 100)).toBeLessThan(41);
    expect(after(...long, ...steady(100, limits.cpuLoadSpanMs))).toBeGreaterThan(75);
    expect(after(...long, ...steady(100, 4 * limits.cpuLoadSpanMs))).toBeGreaterThan(98);
  });

  it("weights all samples equally until its window is full", () => {
    const random = createRandom(1);
    const figures = Array.from({ length: 200 }, () => random.below(100));
    const mean = figures.reduce((sum, figure) => sum + figure, 0) / figures.length;
    expect(after(...figures)).toBeCloseTo(mean);
  });

  it("discards the older samples after a long time without samples", () => {
    const cpuLoad = new MeanNodeLoad();
    const idle = { searchPerSec: 0, indexingPerSec: 0 };
    cpuLoad.note({ cpuPercent: 90, ...idle }, 0);
    cpuLoad.note({ cpuPercent: 10, ...idle }, 100 * limits.cpuLoadSpanMs);
    expect(cpuLoad.value?.cpuPercent).toBeLessThan(11);
  });
});
