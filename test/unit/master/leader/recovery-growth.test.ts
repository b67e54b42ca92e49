/** A slow recovery is distinguished from a stalled one. */
import { describe, expect, it } from "vitest";
import { limits } from "../../../../src/master/leader/limits.js";
import { RecoveryGrowth } from "../../../../src/master/leader/health/node-tracker.js";
import type { ReportedShard } from "../../../../src/master/leader/requests/data-node.js";
import { shardReport } from "../../../support/data-nodes/report-builders.js";

const { recoveryIdleMs } = limits;
const copy = { allocationId: "a1", phase: "initializing" } as const;

/**
 * Returns true if the copy is idle after the given reports, each a full period after the previous
 * one; undefined = it is not recovering.
 */
function idleAfter(...reports: readonly (Partial<ReportedShard> | undefined)[]): boolean {
  const growth = new RecoveryGrowth();
  let nowMs = 0;
  for (const [at, more] of reports.entries()) {
    nowMs = at * recoveryIdleMs;
    growth.note(more === undefined ? [] : [shardReport("logs", 0, { ...copy, ...more })], nowMs);
  }
  return growth.isIdle("a1", nowMs);
}

describe("a shard recovery", () => {
  it.each([
    ["does not count as stalled if it has just begun", [{}], false],
    ["counts as stalled if no bytes arrive for 30 min", [{ sizeBytes: 5 }, { sizeBytes: 5 }], true],
    [
      "does not count as stalled while the new copy grows in size",
      [{ sizeBytes: 5 }, { sizeBytes: 6 }],
      false,
    ],
    [
      "does not count as stalled while the new copy gains documents",
      [{ docsCount: 1 }, { docsCount: 2 }],
      false,
    ],
    ["does not count as stalled if it has just restarted", [{ allocationId: "a0" }, {}], false],
    ["does not count as stalled once it is no longer running", [{}, undefined], false],
  ])("%s", (_, reports, expected) => {
    expect(idleAfter(...reports)).toBe(expected);
  });

  it("counts as stalled after exactly 30 min without progress, and no earlier", () => {
    const growth = new RecoveryGrowth();
    expect(growth.isIdle("a1", recoveryIdleMs)).toBe(false);
    growth.note([shardReport("logs", 0, copy)], 0);
    expect(growth.isIdle("a1", recoveryIdleMs - 1)).toBe(false);
    expect(growth.isIdle("a1", recoveryIdleMs)).toBe(true);
  });
});
