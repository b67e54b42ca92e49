/** The leader ends settings and deleted indices at their time, whatever happens to clocks. */
import { describe, expect, it } from "vitest";

import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

const enable = "cluster.routing.allocation.enable";
const minuteMs = 60_000;

async function switchedOff(): Promise<LeaderFixture> {
  const harness = await LeaderFixture.start({ capable: 1, isUpgraded: true });
  harness.plane.useClock(harness.clock);
  const changes = { [enable]: "none" };
  await harness.propose({ kind: "cluster.settings", changes, expiresInMs: 10 * minuteMs });
  await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
  return harness;
}

describe("a cluster setting with a ten-minute lifetime", () => {
  it("expires on time, even if the leader changes", async () => {
    const harness = await switchedOff();
    await harness.clock.advance(4 * minuteMs);
    harness.plane.setLeading(false);
    await harness.clock.advance(minuteMs);
    harness.plane.setLeading(true);
    await harness.clock.advance(5 * minuteMs - 2_000);
    expect(harness.stateCounts("logs")).toBe("UNASSIGNED 1");
    await harness.clock.advance(4_000);
    expect(harness.plane.fixture.state.settings).toEqual({});
    expect(harness.stateCounts("logs")).toBe("STARTED 1");
  });

  it("expires right after an election if its time ran out while there was no leader", async () => {
    const harness = await switchedOff();
    harness.plane.setLeading(false);
    await harness.clock.advance(11 * minuteMs);
    harness.plane.setLeading(true);
    await harness.clock.advance(2_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 1");
  });
});

describe("a leader's wall clock that is days ahead", () => {
  it("does not delay a setting's expiry under the next leader", async () => {
    const harness = await LeaderFixture.start({ isUpgraded: true });
    harness.plane.useClock(harness.clock);
    harness.clock.wallOffsetMs = 3 * 24 * 60 * minuteMs;
    await harness.propose({ kind: "cluster.settings", changes: { a: "1" }, expiresInMs: minuteMs });
    harness.plane.setLeading(false);
    harness.clock.wallOffsetMs = 0;
    harness.plane.setLeading(true);
    // Until the difference is gone, the time of the cluster runs at 96 % of normal speed.
    await harness.clock.advance(minuteMs + 4_000);
    expect(harness.plane.fixture.state.settings).toEqual({});
  });

  it("does not expire a setting or purge a deleted index early", async () => {
    const harness = await LeaderFixture.start({ capable: 1, isUpgraded: true });
    harness.plane.useClock(harness.clock);
    await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
    await harness.clock.advance(1_000);
    await harness.propose({ kind: "index.delete", name: "logs" });
    await harness.propose({ kind: "cluster.settings", changes: { a: "1" }, expiresInMs: minuteMs });
    harness.clock.wallOffsetMs = 3 * 24 * 60 * minuteMs;
    await harness.propose({ kind: "cluster.settings", changes: { b: "2" } });
    await harness.clock.advance(minuteMs - 2_000);
    expect(harness.plane.fixture.state.settings).toEqual({ a: "1", b: "2" });
    await harness.clock.advance(4_000);
    expect(harness.plane.fixture.state.settings).toEqual({ b: "2" });
    expect(harness.node("n1").loadedShardKeys).toEqual(["logs/0"]);
  });
});
