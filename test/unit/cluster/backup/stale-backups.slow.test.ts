/**
 * Tests data nodes whose masters are restored from a backup older than the copies. No promotion,
 * overwrite or deletion loses an acknowledged document. If the newest copy cannot be determined,
 * all copies are kept until an operator chooses one.
 */
import { describe, expect, it } from "vitest";

import { runChaos } from "../../../support/devnode/simulated-chaos.js";

describe("restoring the masters from an outdated backup after random faults", () => {
  it("loses no acknowledged document", async () => {
    let undecidedCount = 0;
    // 10 ends before a new primary is notified. In 63 a lost master has just consented to the
    // removal of a replica. In 66 no copy is chosen, and there are more copies than places.
    const seeds = [1, 2, 4, 10, 63, 66];
    for (const seed of seeds) {
      const times = { faultsMs: 40_000, backupAtMs: 5_000 * (seed % 8) };
      const report = await runChaos({
        ...times,
        shardsCount: 2,
        seed,
        nodesCount: 3 + (seed % 3),
      });
      expect(report.violations, `${String(seed)}: ${report.copies.join("\n")}`).toEqual([]);
      expect(report.acknowledgedCount).toBeGreaterThan(20);
      undecidedCount += report.undecidedCount;
    }
    expect(undecidedCount).toBeLessThan(seeds.length);
  });
});
