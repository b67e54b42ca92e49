/** The leader starts many shards with the smallest queue of requests to data nodes. */
import { describe, expect, it } from "vitest";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

describe("the leader", () => {
  it("starts 100 shards even if its queue of requests to data nodes has size 1", async () => {
    const harness = await LeaderFixture.start({ capable: 1, requestsQueuedCountMax: 1 });
    await harness.createIndex("logs", { numberOfShards: 100 });
    await harness.clock.advance(1_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 100");
    const { shards } = harness.plane.fixture.index("logs");
    for (const { shard, shardVersion } of harness.node("n1").reportedShards) {
      expect(shardVersion).toBe(shards[shard]?.version);
    }
  });
});
