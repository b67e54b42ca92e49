import { describe, expect, it } from "vitest";

import { runChaos } from "../../support/devnode/simulated-chaos.js";

const options = { shardsCount: 2, faultsMs: 60_000 };

describe("data nodes under random faults", () => {
  it.each([1, 2, 3, 4, 5, 6])("lose no write and recover all copies (seed %i)", async (seed) => {
    const report = await runChaos({ ...options, seed, nodesCount: 3 + (seed % 3) });
    expect(report.violations, report.copies.join("\n")).toEqual([]);
    expect(report.acknowledgedCount).toBeGreaterThan(20);
    expect(Object.keys(report.actionCounts).length).toBeGreaterThan(5);
  });

  it("behave identically in two runs with the same seed", async () => {
    const once = await runChaos({ ...options, seed: 7, nodesCount: 4 });
    const again = await runChaos({ ...options, seed: 7, nodesCount: 4 });
    expect(again).toEqual(once);
  });
});
