/** Tests the state of new shards that the rules allow on no data node. */
import { describe, expect, it } from "vitest";

import { MasterError } from "../../../../src/common/base/errors.js";
import { clusterHealth } from "../../../../src/master/state/health.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

const attributes = "cluster.routing.allocation.awareness.attributes";

async function upgraded(capable: number): Promise<LeaderFixture> {
  const harness = await LeaderFixture.start({ capable });
  harness.plane.fixture.upgrade();
  harness.plane.setLeading(true);
  await harness.clock.advance(2_000);
  return harness;
}

function health(harness: LeaderFixture): string {
  const { status, redShards } = clusterHealth(harness.plane.fixture.state);
  return `${status} ${String(redShards)}`;
}

describe("the health of a new index", () => {
  it("is red only as long as allocation rules reject every node", async () => {
    const harness = await upgraded(2);
    await harness.propose({ kind: "cluster.settings", changes: { [attributes]: "rack" } });
    await harness.createIndex("logs", { numberOfShards: 3 });
    await harness.clock.advance(2_000);
    expect(health(harness)).toBe("RED 3");
    const told = harness.plane.appliedCommands.filter(({ kind }) => kind === "shard.noPlace");
    expect(told).toHaveLength(1);
    await harness.propose({ kind: "cluster.settings", changes: { [attributes]: null } });
    await harness.clock.advance(2_000);
    expect(health(harness)).toBe("GREEN 0");
  });

  it("turns from red to green when the first data node joins", async () => {
    const harness = await upgraded(0);
    await harness.createIndex("a", { numberOfShards: 2 });
    await harness.createIndex("b", { numberOfShards: 1 });
    await harness.clock.advance(1_000);
    expect(health(harness)).toBe("RED 3");
    await harness.join(harness.createNode("n1", true));
    await harness.clock.advance(2_000);
    expect(health(harness)).toBe("GREEN 0");
  });

  it("is red from the moment of creation if there is no data node", async () => {
    const harness = await upgraded(0);
    await harness.createIndex("logs", { numberOfShards: 2 });
    expect(health(harness)).toBe("RED 2");
    await harness.clock.advance(10_000);
    expect(harness.plane.appliedCommands.filter(({ kind }) => kind === "shard.noPlace")).toEqual(
      [],
    );
  });

  it("turns red at the end of a rolling upgrade if there is no data node", async () => {
    const harness = await LeaderFixture.start({ capable: 0 });
    await harness.createIndex("logs", { numberOfShards: 2 });
    await harness.clock.advance(1_000);
    expect(health(harness)).toBe("YELLOW 0");
    await harness.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    await harness.clock.advance(1_000);
    expect(health(harness)).toBe("RED 2");
  });

  it("still turns red if the first attempt to record the failed allocation times out", async () => {
    const harness = await LeaderFixture.start({ capable: 0 });
    const { plane } = harness;
    const propose = plane.propose.bind(plane);
    let failuresCount = 0;
    plane.propose = (command, options) => {
      if (command.kind !== "shard.noPlace" || failuresCount > 0) return propose(command, options);
      failuresCount += 1;
      return Promise.reject(new MasterError("deadline", "the log is slow"));
    };
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    await harness.clock.advance(10_000);
    expect([failuresCount, health(harness)]).toEqual([1, "RED 1"]);
  });

  it("is red while the only data node is offline", async () => {
    const harness = await upgraded(1);
    const node = harness.node("n1");
    node.condition = "dead";
    await harness.clock.advance(60_000);
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(1_000);
    expect(health(harness)).toBe("RED 1");
    node.condition = "up";
    await harness.clock.advance(60_000);
    expect(health(harness)).toBe("GREEN 0");
  });

  it("does not turn red while nodes delete an earlier index of the same name", async () => {
    const harness = await upgraded(2);
    await harness.createIndex("logs", { numberOfShards: 2 });
    await harness.clock.advance(2_000);
    const nodes = ["n1", "n2"].map((name) => harness.node(name));
    for (const node of nodes) node.condition = "silent";
    await harness.propose({ kind: "index.delete", name: "logs" });
    await harness.createIndex("logs", { numberOfShards: 2 });
    expect(health(harness)).toBe("YELLOW 0");
    for (const node of nodes) node.condition = "up";
    await harness.clock.advance(20_000);
    expect(health(harness)).toBe("GREEN 0");
    expect(harness.plane.appliedCommands.filter(({ kind }) => kind === "shard.noPlace")).toEqual(
      [],
    );
  });

  it("stays yellow while a data node has not yet sent its first shard report", async () => {
    const harness = await upgraded(0);
    await harness.propose({ kind: "cluster.settings", changes: { [attributes]: "rack" } });
    const silent = harness.createNode("n2", true);
    silent.condition = "silent";
    await harness.join(silent);
    await harness.join(harness.createNode("n1", true));
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(2_000);
    expect(health(harness)).toBe("YELLOW 0");
    silent.condition = "up";
    await harness.clock.advance(5_000);
    expect(health(harness)).toBe("RED 1");
  });

  it("does not turn red for unassignable shards during a rolling upgrade", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    await harness.propose({ kind: "cluster.settings", changes: { [attributes]: "rack" } });
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(5_000);
    expect(health(harness)).toBe("YELLOW 0");
    expect(harness.plane.appliedCommands.some(({ kind }) => kind === "shard.noPlace")).toBe(false);
  });
});
