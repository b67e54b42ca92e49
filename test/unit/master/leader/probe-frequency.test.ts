/** Tests how often the leader probes data nodes, and that detecting a lost node is not delayed. */
import { describe, expect, it } from "vitest";
import type { ReportedStats } from "../../../../src/master/placement/view/leader-stats.js";
import { limits } from "../../../../src/master/leader/limits.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

const heartbeatMs = 2_000;

const stats: ReportedStats = {
  totalShards: 0,
  docsCount: 0,
  storeSizeBytes: 0,
  cpuUsagePercent: 0,
  memoryUsagePercent: 0,
  diskUsagePercent: 0,
  searchQueriesPerSec: 0,
  indexingRatePerSec: 0,
  disk: undefined,
  cpuLoad: undefined,
};

/** Lets time pass, while node n1 sends heartbeats at this interval as long as it is up. */
async function pass(harness: LeaderFixture, ms: number, intervalMs = heartbeatMs): Promise<void> {
  const endMs = harness.clock.nowMs + ms;
  while (harness.clock.nowMs < endMs) {
    const isDue = harness.clock.nowMs % intervalMs === 0;
    if (isDue && harness.node("n1").condition === "up") harness.controller.heartbeat("n1", stats);
    await harness.clock.advance(limits.tickMs);
  }
}

async function started(options: {
  readonly capable?: number;
  readonly go?: number;
}): Promise<LeaderFixture> {
  const harness = await LeaderFixture.start(options);
  // Heartbeats come at whole seconds.
  await harness.clock.advance(10_000 - (harness.clock.nowMs % 1_000));
  return harness;
}

async function probesIn(harness: LeaderFixture, nodeId: string, ms: number): Promise<number> {
  const node = harness.node(nodeId);
  const before = node.probesCount;
  await pass(harness, ms);
  return node.probesCount - before;
}

async function untilOffline(harness: LeaderFixture, nodeId: string): Promise<number> {
  const startMs = harness.clock.nowMs;
  while (harness.plane.fixture.state.nodes.get(nodeId)?.status !== "offline") {
    expect(harness.clock.nowMs - startMs).toBeLessThan(60_000);
    await pass(harness, limits.tickMs);
  }
  return harness.clock.nowMs - startMs;
}

describe("a healthy data node", () => {
  it("is probed every second if it sends no heartbeats", async () => {
    const harness = await started({ capable: 2 });
    // One more report, now and then, is for the review of a node.
    expect(await probesIn(harness, "n2", 60_000)).toBeGreaterThanOrEqual(54);
  });

  it("is still probed every two seconds if it sends frequent heartbeats", async () => {
    const harness = await started({ capable: 1 });
    await pass(harness, 10_000);
    const count = await probesIn(harness, "n1", 60_000);
    expect(count).toBeGreaterThanOrEqual(28);
    expect(count).toBeLessThanOrEqual(45);
    const before = harness.node("n1").probesCount;
    await pass(harness, 60_000, 500);
    expect(harness.node("n1").probesCount - before).toBeGreaterThanOrEqual(28);
  });

  it("is probed every two seconds if it runs the legacy Go implementation", async () => {
    const harness = await LeaderFixture.start({ go: 1, capable: 1 });
    const count = await probesIn(harness, "g1", 60_000);
    expect(count).toBeGreaterThanOrEqual(26);
    expect(count).toBeLessThanOrEqual(45);
  });
});

describe("marking a data node offline", () => {
  const phases = Array.from({ length: 10 }, (_, phase) => 200 * phase);

  it.each(phases)(
    "takes at most 4.1 s after the node freezes (timing offset: %i ms)",
    async (ms) => {
      const harness = await started({ capable: 1 });
      await pass(harness, 90_000 + ms);
      harness.node("n1").condition = "hung";
      expect(await untilOffline(harness, "n1")).toBeLessThanOrEqual(
        limits.lostFloorMs + limits.tickMs,
      );
    },
  );

  it.each(phases)(
    "takes at most 1.2 s after the node crashes (timing offset: %i ms)",
    async (ms) => {
      const harness = await started({ capable: 1, go: 1 });
      await pass(harness, 10_000 + ms);
      harness.node("n1").kill();
      harness.node("g1").kill();
      const first = await untilOffline(harness, "n1");
      expect(first + (await untilOffline(harness, "g1"))).toBeLessThanOrEqual(1_200);
    },
  );
});
