/** Tests how the leader handles node statistics, full disks, intents and versions. */
import { describe, expect, it } from "vitest";
import { floodBlockSetting } from "../../../../src/common/model/settings-table.js";
import { limits } from "../../../../src/master/leader/limits.js";
import { intentKey } from "../../../../src/common/model/model.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";
import { intentSet } from "../../../support/state/commands.js";

const totalBytes = 1_000;

async function withNodes(count: number): Promise<LeaderFixture> {
  const harness = await LeaderFixture.start({ capable: count });
  for (let n = 1; n <= count; n += 1) fill(harness, `n${String(n)}`, 100);
  await harness.clock.advance(3_000);
  return harness;
}

function fill(harness: LeaderFixture, nodeId: string, usedBytes: number): void {
  harness.node(nodeId).disk = { totalBytes, usedBytes };
}

function isBlocked(harness: LeaderFixture, name: string): boolean {
  return harness.plane.fixture.index(name).settings.custom[floodBlockSetting] === "true";
}

/** Number of proposals of an index setting. */
function settingsProposed(harness: LeaderFixture): number {
  return harness.plane.appliedCommands.filter((command) => command.kind === "index.settings")
    .length;
}

/** An index with its only copy on this node. */
async function indexOn(harness: LeaderFixture, name: string, nodeId: string): Promise<void> {
  const custom = { "index.routing.allocation.require._id": nodeId };
  await harness.createIndex(name, { numberOfShards: 1, custom });
  await harness.clock.advance(2_000);
}

describe("the leader's statistics", () => {
  it("keep a node's last disk usage if later reports omit it", async () => {
    const harness = await withNodes(2);
    const leaderStats = harness.controller.leader().leaderStats();
    expect(leaderStats?.disk("n1")).toEqual({ totalBytes, usedBytes: 100 });
    expect(leaderStats?.cpuLoad("n1")).toBeUndefined();
    expect(leaderStats?.disk("n3")).toBeUndefined();
    harness.node("n1").cpuLoad = { cpuPercent: 40, searchPerSec: 5, indexingPerSec: 6 };
    await harness.clock.advance(limits.cpuLoadKnownAfterMs + 3_000);
    harness.node("n1").disk = undefined;
    await harness.clock.advance(2_000);
    expect(leaderStats?.disk("n1")).toEqual({ totalBytes, usedBytes: 100 });
    expect(leaderStats?.cpuLoad("n1")).toEqual({
      cpuPercent: 40,
      searchPerSec: 5,
      indexingPerSec: 6,
    });
  });

  it("use the largest copy's last reported size as the shard size", async () => {
    const harness = await withNodes(2);
    await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 1 });
    const leaderStats = harness.controller.leader().leaderStats();
    expect(leaderStats?.shardBytes("logs/0")).toBe(0);
    harness.node("n1").bytesOf = () => 500;
    harness.node("n2").bytesOf = () => 700;
    await harness.clock.advance(3 * limits.rotationMs);
    expect(leaderStats?.shardBytes("logs/0")).toBe(700);
    harness.node("n2").bytesOf = () => 300;
    await harness.clock.advance(3 * limits.rotationMs);
    expect(leaderStats?.shardBytes("logs/0")).toBe(500);
    harness.node("n1").kill();
    harness.node("n2").kill();
    await harness.clock.advance(10_000);
    expect(leaderStats?.shardBytes("logs/0")).toBe(500);
    await harness.propose({ kind: "index.delete", name: "logs" });
    await harness.createIndex("logs", { numberOfShards: 1 });
    expect(leaderStats?.shardBytes("logs/0")).toBe(0);
  });

  it("drop the node counts per software version when leadership is lost", async () => {
    const harness = await withNodes(2);
    expect([...harness.controller.leader().versionCounts()]).toEqual([["1.0.0", 2]]);
    harness.plane.setLeading(false);
    expect([...harness.controller.leader().versionCounts()]).toEqual([]);
  });
});

describe("the flood-stage disk watermark", () => {
  it("keeps indices read-only until disk usage falls below the high watermark", async () => {
    const harness = await withNodes(2);
    await indexOn(harness, "here", "n1");
    await indexOn(harness, "there", "n2");
    fill(harness, "n1", 949);
    await harness.clock.advance(5_000);
    expect(isBlocked(harness, "here")).toBe(false);
    fill(harness, "n1", 950);
    await harness.clock.advance(5_000);
    expect(isBlocked(harness, "here")).toBe(true);
    expect(isBlocked(harness, "there")).toBe(false);
    fill(harness, "n1", 900);
    await harness.clock.advance(2 * limits.floodRepeatMs);
    expect(isBlocked(harness, "here")).toBe(true);
    fill(harness, "n1", 899);
    await harness.clock.advance(5_000);
    expect(isBlocked(harness, "here")).toBe(false);
    expect(settingsProposed(harness)).toBe(2);
  });

  it("lifts its write block even if another node's disk usage is unknown", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    fill(harness, "n1", 100);
    const custom = { "index.routing.allocation.total_shards_per_node": "1" };
    await harness.createIndex("logs", { numberOfShards: 2, custom });
    await harness.clock.advance(5_000);
    fill(harness, "n1", 990);
    await harness.clock.advance(60_000);
    expect(isBlocked(harness, "logs")).toBe(true);
    fill(harness, "n1", 10);
    await harness.clock.advance(5_000);
    expect(isBlocked(harness, "logs")).toBe(false);
  });

  it("blocks writes again, after a delay, if an operator removes the block", async () => {
    const harness = await withNodes(1);
    await indexOn(harness, "logs", "n1");
    fill(harness, "n1", 990);
    await harness.clock.advance(5_000);
    const set = async (value: string | null): Promise<void> => {
      const patch = { custom: { [floodBlockSetting]: value } };
      await harness.propose({ kind: "index.settings", name: "logs", patch });
    };
    const before = settingsProposed(harness);
    for (let round = 0; round < 20; round += 1) {
      await set(null);
      await harness.clock.advance(1_000);
    }
    // The operator's 20 changes and at most one of the leader's.
    expect(settingsProposed(harness) - before).toBeLessThanOrEqual(21);
    await harness.clock.advance(limits.floodRepeatMs);
    expect(isBlocked(harness, "logs")).toBe(true);
  });

  it("lifts its write blocks when watermarks are turned off", async () => {
    const harness = await withNodes(1);
    await indexOn(harness, "logs", "n1");
    fill(harness, "n1", 990);
    await harness.clock.advance(5_000);
    expect(isBlocked(harness, "logs")).toBe(true);
    const changes = { "cluster.routing.allocation.disk.threshold_enabled": "false" };
    await harness.propose({ kind: "cluster.settings", changes });
    await harness.clock.advance(limits.floodRepeatMs + 2_000);
    expect(isBlocked(harness, "logs")).toBe(false);
    await harness.clock.advance(2 * limits.floodRepeatMs);
    expect(isBlocked(harness, "logs")).toBe(false);
  });

  it("sets its write blocks in batches of limited size if many indices are affected", async () => {
    const harness = await withNodes(1);
    const count = limits.floodProposalsCountMax * 2 + 1;
    for (let n = 0; n < count; n += 1) {
      await harness.createIndex(`logs-${String(n)}`, { numberOfShards: 1 });
    }
    await harness.clock.advance(10_000);
    fill(harness, "n1", 990);
    let most = 0;
    for (let steps = 0; steps < 100; steps += 1) {
      const before = settingsProposed(harness);
      await harness.clock.advance(limits.tickMs);
      most = Math.max(most, settingsProposed(harness) - before);
    }
    expect(most).toBe(limits.floodProposalsCountMax);
    expect(settingsProposed(harness)).toBe(count);
  });
});

describe("a request to drain a node", () => {
  const drain = intentKey("drain", "n1");

  it("records how many shard copies and bytes the node held at the start", async () => {
    const harness = await withNodes(2);
    harness.node("n1").bytesOf = () => 50;
    await indexOn(harness, "a", "n1");
    await indexOn(harness, "b", "n1");
    await harness.clock.advance(3 * limits.rotationMs);
    await harness.propose(intentSet("n1"));
    await harness.clock.advance(2_000);
    const { intents } = harness.plane.fixture.state;
    expect(intents.get(drain)).toMatchObject({ copiesAtStart: 2, bytesAtStart: 100 });
    await harness.clock.advance(30_000);
    const noted = harness.plane.appliedCommands.filter(({ kind }) => kind === "node.intentNoted");
    expect(noted).toHaveLength(1);
  });

  it("has nothing to move if the node is unknown", async () => {
    const harness = await withNodes(1);
    await harness.propose(intentSet("n7"));
    await harness.clock.advance(2_000);
    const { intents } = harness.plane.fixture.state;
    expect(intents.get(intentKey("drain", "n7"))).toMatchObject({
      copiesAtStart: 0,
      bytesAtStart: 0,
    });
  });

  it("is removed when it expires, even if an earlier leader accepted it", async () => {
    const harness = await withNodes(1);
    const { fixture } = harness.plane;
    fixture.nowMs = harness.clock.wallMs();
    await harness.propose(intentSet("n1", { expiresAtMs: harness.clock.wallMs() + 20_000 }));
    await harness.propose(intentSet("n2", { expiresAtMs: harness.clock.wallMs() + 40_000 }));
    await harness.propose(intentSet("n3"));
    await harness.clock.advance(19_000);
    fixture.nowMs = harness.clock.wallMs();
    expect(fixture.state.intents.size).toBe(3);
    await harness.clock.advance(2_000);
    fixture.nowMs = harness.clock.wallMs();
    await harness.clock.advance(2_000);
    expect(fixture.state.intents.has(drain)).toBe(false);
    expect(fixture.state.intents.size).toBe(2);
    harness.plane.setLeading(false);
    await harness.clock.advance(20_000);
    expect(fixture.state.intents.size).toBe(2);
    fixture.nowMs = harness.clock.wallMs();
    harness.plane.setLeading(true);
    await harness.clock.advance(2_000);
    expect([...fixture.state.intents.keys()]).toEqual([intentKey("drain", "n3")]);
  });
});
