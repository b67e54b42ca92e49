/** Tests when and for how long the leader postpones work that is not urgent. */
import { expect, it } from "vitest";

import { limits } from "../../../../src/master/leader/limits.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

async function leading(): Promise<LeaderFixture> {
  const harness = await LeaderFixture.start({ capable: 3 });
  await harness.clock.advance(5_000);
  return harness;
}

function lastSeenMs(harness: LeaderFixture): number {
  return harness.controller.lastSeenMs("n1") ?? 0;
}

it("garbage collection on the leader delays data node probes only for a limited time", async () => {
  const harness = await leading();
  harness.isCollectingGarbage = true;
  let longestMs = 0;
  for (let lastMs = harness.clock.nowMs, seenMs = lastSeenMs(harness), n = 0; n < 2_000; n += 1) {
    await harness.clock.advance(10);
    if (lastSeenMs(harness) === seenMs) continue;
    longestMs = Math.max(longestMs, harness.clock.nowMs - lastMs);
    [lastMs, seenMs] = [harness.clock.nowMs, lastSeenMs(harness)];
  }
  const usualMs = limits.probeIntervalMs * (1 + limits.probeJitterPercent / 200);
  expect(longestMs).toBeGreaterThan(usualMs);
  expect(longestMs).toBeLessThanOrEqual(
    usualMs + limits.probesDelayMsMax + 2 * limits.probesDelayMs,
  );
});

it("a leader does not mark healthy nodes offline during a long garbage collection", async () => {
  const harness = await leading();
  harness.isCollectingGarbage = true;
  harness.node("n2").condition = "dead";
  await harness.clock.advance(30_000);
  const statuses = [...harness.plane.fixture.state.nodes.sortedValues()].map(
    ({ status }) => status,
  );
  expect(statuses).toEqual(["healthy", "offline", "healthy"]);
});
