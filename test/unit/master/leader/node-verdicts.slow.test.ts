/** Tests the time from the loss of a node to the verdict in the state, and which side is blamed. */
import { describe, expect, it } from "vitest";
import { limits } from "../../../../src/master/leader/limits.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import type { ReportedStats } from "../../../../src/master/placement/view/leader-stats.js";
import type { NodeRecord } from "../../../../src/common/model/model.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

function record(harness: LeaderFixture, nodeId: string): NodeRecord {
  return assertDefined(harness.plane.fixture.state.nodes.get(nodeId), "the node is registered");
}

/** Returns the time until the node counts as lost, in steps of one tick. */
async function untilOffline(harness: LeaderFixture, nodeId: string): Promise<number> {
  const startMs = harness.clock.nowMs;
  while (record(harness, nodeId).status !== "offline") {
    expect(harness.clock.nowMs - startMs).toBeLessThan(60_000);
    await harness.clock.advance(limits.tickMs);
  }
  return harness.clock.nowMs - startMs;
}

/** A heartbeat without any other data. */
const silentStats: ReportedStats = {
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

/** Verdicts that were proposed about data nodes. */
function verdicts(harness: LeaderFixture): string[] {
  return harness.plane.appliedCommands
    .filter((command) => command.kind === "node.verdict")
    .map(({ nodeId, status, reason }) => `${nodeId} ${status} ${reason}`.trim());
}

describe("a failing data node", () => {
  it.each([0, 300, 700, 1_000])(
    "is marked offline within 2 s of a crash (timing offset: %i ms)",
    async (ms) => {
      const harness = await LeaderFixture.start({ capable: 2 });
      await harness.clock.advance(5_000 + ms);
      harness.node("n1").kill();
      expect(await untilOffline(harness, "n1")).toBeLessThanOrEqual(2_000);
      expect(record(harness, "n1").statusReason).toBe("connection refused or reset");
      expect(record(harness, "n2").status).toBe("healthy");
    },
  );

  it("stays offline while it sends heartbeats but refuses connections", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    const beat = async (): Promise<void> => {
      harness.controller.heartbeat("n1", silentStats);
      await harness.clock.advance(2_000);
    };
    await beat();
    harness.node("n1").condition = "dead";
    for (let beats = 0; beats < 30; beats += 1) await beat();
    // A new leader has not seen a refusal yet.
    harness.plane.setLeading(false);
    harness.plane.setLeading(true);
    for (let beats = 0; beats < 5; beats += 1) await beat();
    expect(verdicts(harness)).toEqual(["n1 offline connection refused or reset"]);
    harness.node("n1").condition = "up";
    await beat();
    expect(record(harness, "n1").status).toBe("healthy");
  });

  it("is marked offline after about 4 s of silence if it responded regularly before", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    await harness.clock.advance(90_000);
    harness.node("n1").condition = "silent";
    const tookMs = await untilOffline(harness, "n1");
    expect(tookMs).toBeGreaterThan(limits.lostFloorMs - 1_200);
    expect(tookMs).toBeLessThanOrEqual(limits.lostFloorMs + limits.tickMs);
    expect(verdicts(harness)).toEqual(["n1 unhealthy silent", "n1 offline silent"]);
  });

  it("gets the default failure timeout if its heartbeat history is too short", async () => {
    const harness = await LeaderFixture.start({ capable: 2, go: 1 });
    await harness.clock.advance(20_000);
    harness.node("n1").condition = "silent";
    harness.node("g1").condition = "silent";
    expect(await untilOffline(harness, "n1")).toBeGreaterThan(limits.lostAfterMs - 1_200);
    const moreMs = await untilOffline(harness, "g1");
    expect(moreMs).toBeGreaterThan(
      limits.lostWithoutRecoveryAfterMs - limits.lostAfterMs - 2 * limits.probeIntervalMs,
    );
  });

  it("is marked offline later than usual if all other data nodes stop responding too", async () => {
    const harness = await LeaderFixture.start({ capable: 1, go: 1 });
    await harness.clock.advance(20_000);
    harness.node("n1").condition = "silent";
    harness.node("g1").condition = "silent";
    const firstMs = await untilOffline(harness, "n1");
    expect(firstMs).toBeGreaterThan(limits.isolationMsMax);
    expect(firstMs + (await untilOffline(harness, "g1"))).toBeLessThan(
      limits.lostWithoutRecoveryAfterMs + 2 * limits.probeIntervalMs,
    );
  });

  it("gets a longer failure timeout after it has had a long pause", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    await harness.clock.advance(90_000);
    harness.node("n1").condition = "silent";
    await harness.clock.advance(2_500);
    harness.node("n1").condition = "up";
    await harness.clock.advance(10_000);
    expect(verdicts(harness)).toEqual([]);
    harness.node("n1").condition = "silent";
    expect(await untilOffline(harness, "n1")).toBeGreaterThan(6_000);
  });

  it("is shown in the leader's statistics with the time since its last response", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    const leader = harness.controller.leader();
    expect(leader.nodeStats("n9")).toBeUndefined();
    await harness.clock.advance(1_000);
    expect(leader.nodeStats("n1")).toMatchObject({
      isReachable: true,
      isReady: true,
      suspectAfterMs: limits.suspectAfterMs,
      lostAfterMs: limits.lostAfterMs,
    });
    harness.node("n1").condition = "silent";
    await harness.clock.advance(4_000);
    const figures = assertDefined(leader.nodeStats("n1"), "a registered node");
    expect(figures.isReachable).toBe(false);
    expect(figures.silentMs).toBeGreaterThan(2_900);
    harness.plane.setLeading(false);
    expect(leader.nodeStats("n1")).toBeUndefined();
    expect(leader.leaderStats()).toBeUndefined();
    expect(leader.view()).toBeUndefined();
  });
});

describe("an outage of 120 out of 240 data nodes", () => {
  it("makes the leader mark exactly the unresponsive nodes offline", async () => {
    const [count, hungCount] = [240, 120];
    const harness = await LeaderFixture.start({ capable: count });
    await harness.clock.advance(2_000);
    const startMs = harness.clock.nowMs;
    for (let n = 1; n <= hungCount; n += 1) harness.node(`n${String(n)}`).condition = "hung";
    const offline = (): string[] =>
      [...harness.plane.fixture.state.nodes.values()]
        .filter(({ status }) => status === "offline")
        .map(({ nodeId }) => nodeId);
    while (offline().length < hungCount) {
      expect(harness.clock.nowMs - startMs).toBeLessThan(limits.lostAfterMs + 1_500);
      await harness.clock.advance(limits.tickMs);
    }
    await harness.clock.advance(20_000);
    const judged = new Set(verdicts(harness).map((verdict) => verdict.split(" ")[0]));
    expect(judged.size).toBe(hungCount);
    expect(offline()).toHaveLength(hungCount);
    // They return, and the leader queries their copies.
    for (let n = 1; n <= hungCount; n += 1) harness.node(`n${String(n)}`).condition = "up";
    await harness.clock.advance(5_000);
    expect(offline()).toEqual([]);
    const leader = harness.controller.leader();
    expect(leader.nodeStats("n1")?.isReady).toBe(true);
  });
});

describe("a leader that was paused", () => {
  it("does not change the status of any node because of its own pause", async () => {
    const harness = await LeaderFixture.start({ capable: 3 });
    await harness.clock.advance(90_000);
    for (const stallMs of [3_000, 12_000, 45_000]) {
      harness.clock.stall(stallMs);
      await harness.clock.advance(3_000);
    }
    expect(verdicts(harness)).toEqual([]);
  });

  it("keeps slow data nodes online, even if it is paused repeatedly", async () => {
    const harness = await LeaderFixture.start({ capable: 3 });
    await harness.clock.advance(90_000);
    for (const nodeId of ["n1", "n2", "n3"]) {
      harness.node(nodeId).responseDelayMs = limits.probeDeadlineMs + 1_000;
    }
    for (let turn = 0; turn < 100; turn += 1) {
      harness.clock.stall(250);
      await harness.clock.advance(limits.tickMs);
    }
    expect(verdicts(harness).filter((verdict) => verdict.includes("offline"))).toEqual([]);
  });

  it("marks an unresponsive node offline soon after the pause ends", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    await harness.clock.advance(90_000);
    harness.node("n1").condition = "silent";
    harness.clock.stall(12_000);
    await harness.clock.advance(limits.lostFloorMs + 2_000);
    expect(verdicts(harness)).toEqual(["n1 unhealthy silent", "n1 offline silent"]);
  });
});

describe("a data node process", () => {
  it("gets no requests while the node's old process still answers", async () => {
    const harness = new LeaderFixture();
    await harness.propose({ kind: "cluster.init", clusterUuid: "c1", clusterName: "test" });
    harness.plane.setLeading(true);
    const node = harness.createNode("n1", true);
    node.processUuid = "process-1";
    node.reportedProcessUuid = "process-1";
    await harness.join(node);
    await harness.clock.advance(2_000);
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(2_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 1");
    expect(node.fullShardRequests.map((order) => order.processUuid)).toContain("process-1");

    // A new process starts and registers, but the old one still runs at the address.
    node.processUuid = "process-2";
    await harness.join(node);
    const orders = node.fullShardRequests.length;
    await harness.createIndex("more", { numberOfShards: 1 });
    await harness.clock.advance(3_000);
    expect(node.fullShardRequests).toHaveLength(orders);
    expect(harness.stateCounts("more")).toBe("UNASSIGNED 1");
    expect(record(harness, "n1")).toMatchObject({ status: "unhealthy" });
    expect(record(harness, "n1").statusReason).toMatch(/^wrong_process: /);

    node.reportedProcessUuid = "process-2";
    await harness.clock.advance(3_000);
    expect(record(harness, "n1").status).toBe("healthy");
    expect(harness.stateCounts("more")).toBe("STARTED 1");
    expect(node.fullShardRequests.at(-1)?.processUuid).toBe("process-2");
  });

  it("is identified by its UUID in each shard-started log entry", async () => {
    const harness = new LeaderFixture();
    await harness.propose({ kind: "cluster.init", clusterUuid: "c1", clusterName: "test" });
    harness.plane.setLeading(true);
    for (const nodeId of ["n1", "n2"]) {
      const node = harness.createNode(nodeId, true);
      node.processUuid = `process-of-${nodeId}`;
      node.reportedProcessUuid = node.processUuid;
      await harness.join(node);
    }
    await harness.createIndex("logs", { numberOfShards: 2, numberOfReplicas: 1 });
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 4");
    const items = harness.plane.appliedCommands.flatMap((command) =>
      command.kind === "shard.started" ? command.items : [],
    );
    expect(items.length).toBeGreaterThanOrEqual(4);
    for (const { process } of items) {
      expect(process?.processUuid).toBe(`process-of-${process?.nodeId ?? ""}`);
    }
  });
});
