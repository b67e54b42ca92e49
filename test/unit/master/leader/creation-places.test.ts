/** A leader that creates indices: their copies are assigned at once and start together. */
import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/master/state/commands.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

const tenByTwo = { numberOfShards: 10, numberOfReplicas: 1 };

function proposed(harness: LeaderFixture, kind: Command["kind"]): readonly Command[] {
  return harness.plane.appliedCommands.filter((command) => command.kind === kind);
}

function moves(harness: LeaderFixture): number {
  return harness.plane.appliedCommands
    .flatMap((command) => (command.kind === "shard.assign" ? command.assignments : []))
    .filter(({ action }) => action === "relocate" || action === "swapPrimary").length;
}

describe("a new index", () => {
  it("needs only two Raft log entries to create and start all its shard copies", async () => {
    const harness = await LeaderFixture.start({ capable: 3, isUpgraded: true });
    await harness.createIndex("logs", tenByTwo);
    expect(harness.stateCounts("logs")).toBe("STARTED 20");
    expect(proposed(harness, "shard.assign")).toEqual([]);
    expect(proposed(harness, "shard.started")).toHaveLength(1);
    const creates = harness.shardRequests().filter((order) => order.includes("create"));
    expect(creates).toHaveLength(20);
  });

  it("records the same allocation history for immediate and deferred shard assignment", async () => {
    const reasons = async (isUpgraded: boolean): Promise<ReadonlySet<string>> => {
      const harness = await LeaderFixture.start({ capable: 3, isUpgraded });
      await harness.createIndex("logs", { numberOfShards: 2 });
      const { moves: records } = harness.plane.fixture.state;
      return new Set(
        [...records.values()].map(({ event, reason, plan, origin }) =>
          [event, reason, plan, origin].join(),
        ),
      );
    };
    expect(await reasons(true)).toEqual(await reasons(false));
  });

  it("is created first and allocated afterwards during a rolling upgrade", async () => {
    const harness = await LeaderFixture.start({ capable: 3 });
    await harness.createIndex("logs", tenByTwo);
    await harness.clock.advance(2_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 20");
    expect(proposed(harness, "index.create")).not.toHaveProperty("0.places");
  });

  it("is placed on other nodes if a chosen node dies during the creation", async () => {
    const harness = await LeaderFixture.start({ capable: 4, isUpgraded: true });
    const creation = harness.createIndex("logs", tenByTwo);
    harness.node("n4").kill();
    await creation;
    const chosen = proposed(harness, "index.create").flatMap((command) =>
      command.kind === "index.create" ? (command.places ?? []) : [],
    );
    expect(chosen.map(({ nodeId }) => nodeId)).toContain("n4");
    await harness.clock.advance(10_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 20");
    expect(harness.startedPerNode("logs")[3]).toBe(0);
  });
});

describe("replicas of a new index", () => {
  function sources(harness: LeaderFixture): ReadonlySet<string> {
    const assigned = harness.plane.appliedCommands.flatMap((command) =>
      command.kind === "shard.assign" ? command.assignments : [],
    );
    return new Set(assigned.map((one) => (one.action === "assign" ? one.source : one.action)));
  }

  it("need no peer recovery, even if the primaries start one at a time", async () => {
    const harness = await LeaderFixture.start({ capable: 3, isUpgraded: true });
    const name = "cluster.routing.allocation.node_initial_primaries_recoveries";
    await harness.propose({ kind: "cluster.settings", changes: { [name]: "1" } });
    await harness.createIndex("logs", tenByTwo);
    await harness.clock.advance(1_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 20");
    expect(sources(harness)).toEqual(new Set(["empty"]));
  });

  it("need no peer recovery, even if the index has 150 shards", async () => {
    const harness = await LeaderFixture.start({ capable: 3, isUpgraded: true });
    await harness.createIndex("logs", { numberOfShards: 150, numberOfReplicas: 1 });
    await harness.clock.advance(1_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 300");
    expect(sources(harness)).toEqual(new Set(["empty"]));
  });
});

describe("the primary of a new index", () => {
  it("starts before a replica on a slow node is ready", async () => {
    const harness = await LeaderFixture.start({ capable: 2, isUpgraded: true });
    harness.node("n2").responseDelayMs = 700;
    await harness.createIndex("logs", { numberOfReplicas: 1 });
    const primary = harness.copies("logs")[0];
    if (primary?.nodeId === "n2") throw new Error("the slow node has the primary");
    await harness.clock.advance(400);
    expect(harness.copies("logs")[0]?.state).toBe("STARTED");
    expect(harness.lateReplicasCount).toBe(1);
    harness.node("n2").responseDelayMs = 0;
    await harness.clock.advance(1_500);
    expect(harness.stateCounts("logs")).toBe("STARTED 2");
  });
});

describe("many indices created at once", () => {
  it("are spread evenly over the nodes, so that no rebalancing follows", async () => {
    for (const nodes of [3, 4, 5]) {
      const harness = await LeaderFixture.start({ capable: nodes, isUpgraded: true });
      const names = Array.from({ length: 40 }, (_, i) => `logs${String(i)}`);
      await Promise.all(names.map((name) => harness.createIndex(name, { numberOfReplicas: 1 })));
      await harness.clock.advance(20_000);
      for (const name of names) expect(harness.stateCounts(name)).toBe("STARTED 2");
      expect(moves(harness)).toBe(0);
    }
  });
});
