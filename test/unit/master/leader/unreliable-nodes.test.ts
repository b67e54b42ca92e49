/**
 * Tests data nodes that act differently from what they report: their orders, and the reports to
 * operators.
 */
import { describe, expect, it } from "vitest";

import { limits } from "../../../../src/master/leader/limits.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

describe("a recovery request that a node accepts but never carries out", () => {
  it("is resent a few times before the copy fails", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    for (const nodeId of ["n1", "n2"]) harness.node(nodeId).forgetsRecoveries = true;
    await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 1 });
    await harness.clock.advance(20_000);
    const failed = harness.plane.appliedCommands.filter(({ kind }) => kind === "shard.failed");
    expect(failed).toHaveLength(1);
    const replica = harness.copies("logs").find(({ role }) => role === "replica");
    expect(replica).toMatchObject({ state: "UNASSIGNED", failedAttempts: 1 });
    expect(replica).toHaveProperty("detail", expect.stringContaining("does not report the copy"));
    const creations = harness.shardRequests().filter((order) => order.includes("create logs/0"));
    // The primary's, the first of the replica, and those that counted as tries.
    expect(creations).toHaveLength(2 + limits.createTriesCountMax);
  });
});

describe("a copy that is corrupted repeatedly", () => {
  it("is rebuilt at once the first time, and then with doubling delays", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 1 });
    await harness.clock.advance(5_000);
    const replica = harness.copies("logs").find(({ role }) => role === "replica");
    const node = harness.node(replica?.nodeId ?? "");
    const waits: number[] = [];
    for (let time = 0; time < 4; time += 1) {
      const before = node.shardRequests.filter((order) => order.startsWith("create")).length;
      await harness.propose(missing(harness));
      const fromMs = harness.clock.nowMs;
      while (node.shardRequests.filter((order) => order.startsWith("create")).length === before) {
        await harness.clock.advance(limits.tickMs);
      }
      waits.push(harness.clock.nowMs - fromMs);
      await harness.clock.advance(1_000);
      expect(harness.stateCounts("logs")).toBe("STARTED 2");
    }
    const [first = 0, second = 0, third = 0, fourth = 0] = waits;
    expect(first).toBeLessThan(limits.brokenRetryMs / 2);
    expect(second).toBeGreaterThanOrEqual(limits.brokenRetryMs);
    expect(third).toBeGreaterThanOrEqual(2 * limits.brokenRetryMs);
    expect(fourth).toBeGreaterThanOrEqual(4 * limits.brokenRetryMs);
  });
});

/** The replica's own node reports that the replica is unusable. */
function missing(harness: LeaderFixture): Parameters<LeaderFixture["propose"]>[0] {
  const replica = harness.copies("logs").find(({ role }) => role === "replica");
  const copy = { allocationId: replica?.allocationId ?? "", detail: "checksum" };
  const item = { ...harness.plane.fixture.ref("logs"), ...copy, reason: "copy_missing" } as const;
  return { kind: "shard.failed", epoch: 0, items: [item] };
}

describe("a data node that rejects the current leader as outdated", () => {
  it("is excluded from shard allocation", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    harness.node("n1").epoch = 900;
    await harness.clock.advance(3_000);
    const { nodes } = harness.plane.fixture.state;
    expect(nodes.get("n1")).toMatchObject({ status: "degraded" });
    expect(nodes.get("n1")?.statusReason).toContain(
      "rejects all orders: it has accepted leader epoch 900",
    );
    await harness.createIndex("logs", { numberOfShards: 4 });
    await harness.clock.advance(3_000);
    expect(harness.startedPerNode("logs")).toEqual([0, 4]);
  });
});

describe("a legacy Go data node that restarts with an empty disk", () => {
  it("can host a recreated index, even if the leader never noticed the outage", async () => {
    const harness = await LeaderFixture.start({ go: 1 });
    const node = harness.node("g1");
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(2_000);
    await harness.propose({ kind: "index.delete", name: "logs" });
    await harness.clock.advance(2_000);
    node.kill();
    node.wipe();
    node.restart();
    await harness.join(node);
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 1");
  });
});
