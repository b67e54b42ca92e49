/**
 * The controller's main job from end to end, without sockets: placement, loss, recovery, return,
 * with nodes that can do everything and with nodes that behave like the existing Go node.
 */
import { describe, expect, it } from "vitest";
import { clusterHealth } from "../../../../src/master/state/health.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

const tenByTwo = { numberOfShards: 10, numberOfReplicas: 1 };

describe("the leader", () => {
  it("assigns all 10 primaries of a new index in one log entry", async () => {
    const harness = await LeaderFixture.start({ capable: 4 });
    await harness.createIndex("logs", tenByTwo);
    const assigned = harness.plane.appliedCommands.filter(
      (command) => command.kind === "shard.assign",
    );
    expect(assigned[0]?.assignments).toHaveLength(10);
    expect(
      harness.shardRequests().filter((order) => order.includes("create logs")).length,
    ).toBeGreaterThan(9);
  });

  it("spreads 10 primaries and 10 replicas evenly over 4 nodes", async () => {
    const harness = await LeaderFixture.start({ capable: 4 });
    await harness.createIndex("logs", tenByTwo);
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 20");
    expect(harness.startedPerNode("logs")).toEqual([5, 5, 5, 5]);
    for (const count of harness.primariesPerNode("logs")) {
      expect(count).toBeGreaterThanOrEqual(2);
      expect(count).toBeLessThanOrEqual(3);
    }
  });

  it("promotes replicas at once after a node loss, but delays rebuilding its copies", async () => {
    const harness = await LeaderFixture.start({ capable: 4 });
    await harness.createIndex("logs", { ...tenByTwo, delayedTimeoutMs: 20_000 });
    await harness.clock.advance(5_000);
    harness.node("n4").kill();
    await harness.clock.advance(3_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 15, UNASSIGNED 5");
    expect(harness.primariesPerNode("logs").reduce((a, b) => a + b)).toBe(10);
    expect(status(harness)).toBe("YELLOW");
    await harness.clock.advance(15_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 15, UNASSIGNED 5");
    await harness.clock.advance(10_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 20");
    expect(status(harness)).toBe("GREEN");
    harness.node("n4").restart();
    await harness.join(harness.node("n4"));
    await harness.clock.advance(30_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 20");
    expect(harness.startedPerNode("logs")).toEqual([5, 5, 5, 5]);
    for (const count of harness.primariesPerNode("logs")) {
      expect(count).toBeGreaterThanOrEqual(2);
      expect(count).toBeLessThanOrEqual(3);
    }
    for (const id of ["n1", "n2", "n3", "n4"])
      expect(harness.node(id).loadedShardKeys).toHaveLength(5);
    const version = harness.plane.fixture.state.version;
    const orders = harness.shardRequests().length;
    await harness.clock.advance(60_000);
    expect(harness.plane.fixture.state.version).toBe(version);
    expect(harness.shardRequests()).toHaveLength(orders);
  });

  it("reuses the shard copies of a node that returns within delayed_timeout", async () => {
    const harness = await LeaderFixture.start({ capable: 4 });
    await harness.createIndex("logs", tenByTwo);
    await harness.clock.advance(5_000);
    const held = harness.node("n4").loadedShardKeys;
    harness.node("n4").kill();
    await harness.clock.advance(5_000);
    harness.node("n4").restart();
    await harness.join(harness.node("n4"));
    await harness.clock.advance(10_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 20");
    expect(harness.node("n4").loadedShardKeys).toEqual(held);
    expect(harness.startedPerNode("logs")).toEqual([5, 5, 5, 5]);
  });
});

describe("a cluster of legacy Go data nodes", () => {
  it("stays red until a lost node returns, instead of recreating its shards", async () => {
    const harness = await LeaderFixture.start({ go: 4 });
    await harness.createIndex("logs", { numberOfShards: 8 });
    await harness.clock.advance(2_000);
    expect(harness.startedPerNode("logs")).toEqual([2, 2, 2, 2]);
    const orders = harness.shardRequests();
    harness.node("g4").kill();
    await harness.clock.advance(120_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 6, UNASSIGNED 2");
    expect(status(harness)).toBe("RED");
    expect(harness.shardRequests()).toEqual(orders);
    harness.node("g4").restart();
    await harness.join(harness.node("g4"));
    await harness.clock.advance(2_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 8");
    expect(status(harness)).toBe("GREEN");
    expect(harness.shardRequests()).toEqual(orders);
  });

  it("does not recreate the shards of a node that returns with an empty disk", async () => {
    const harness = await LeaderFixture.start({ go: 4 });
    await harness.createIndex("logs", { numberOfShards: 8 });
    await harness.clock.advance(2_000);
    const orders = harness.shardRequests();
    harness.node("g4").kill();
    await harness.clock.advance(10_000);
    harness.node("g4").wipe();
    harness.node("g4").restart();
    await harness.join(harness.node("g4"));
    await harness.clock.advance(60_000);
    const missing = harness.copies("logs").filter((copy) => copy.state === "UNASSIGNED");
    expect(missing.map((copy) => copy.reason)).toEqual(["copy_missing", "copy_missing"]);
    expect(missing.map((copy) => copy.nodeId)).toEqual(["g4", "g4"]);
    expect(status(harness)).toBe("RED");
    expect(harness.shardRequests()).toEqual(orders);
  });

  it("detects lost shards if a node restarts with an empty disk between two probes", async () => {
    const harness = await LeaderFixture.start({ go: 2 });
    await harness.createIndex("logs", { numberOfShards: 2 });
    await harness.clock.advance(2_000);
    harness.node("g2").kill();
    harness.node("g2").wipe();
    harness.node("g2").restart();
    await harness.clock.advance(10_000);
    const missing = harness.copies("logs").filter((copy) => copy.state === "UNASSIGNED");
    expect(missing.map((copy) => `${copy.nodeId} ${copy.reason}`)).toEqual(["g2 copy_missing"]);
  });

  it("allocates no replicas, so the index stays yellow", async () => {
    const harness = await LeaderFixture.start({ go: 3 });
    await harness.createIndex("logs", { numberOfShards: 2, numberOfReplicas: 1 });
    await harness.clock.advance(60_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 2, UNASSIGNED 2");
    expect(status(harness)).toBe("YELLOW");
  });

  it("lists unknown shards as dangling instead of deleting them", async () => {
    const harness = await LeaderFixture.start({});
    const node = harness.createNode("g1", false);
    for (const shard of [0, 1, 2]) node.addUnrequestedShard("old", shard);
    await harness.join(node);
    await harness.clock.advance(60_000);
    expect(node.shardRequests).toEqual([]);
    expect(node.loadedShardKeys).toEqual(["old/0", "old/1", "old/2"]);
    const known = harness.plane.fixture.state.nodes.get("g1");
    expect(known?.dangling.map((one) => `${one.indexName}/${String(one.shard)}`)).toEqual([
      "old/0",
      "old/1",
      "old/2",
    ]);
  });

  it("keeps a new index off a node that has leftover files of the same index name", async () => {
    const harness = await LeaderFixture.start({ go: 2 });
    harness.node("g1").addUnrequestedShard("logs", 0);
    await harness.clock.advance(20_000);
    await harness.createIndex("logs", { numberOfShards: 4 });
    await harness.clock.advance(5_000);
    expect(harness.startedPerNode("logs")).toEqual([0, 4]);
    expect(harness.node("g1").shardRequests).toEqual([]);
  });

  it("does not reuse the shard of a deleted index for a new index of the same name", async () => {
    const harness = await LeaderFixture.start({ go: 2 });
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(2_000);
    const holder = harness.copies("logs")[0]?.nodeId ?? "";
    await harness.propose({ kind: "index.delete", name: "logs" });
    await harness.clock.advance(2_000);
    expect(harness.node(holder).shardRequests).toEqual(["create logs/0", "delete logs/0"]);
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(2_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 1");
    expect(harness.copies("logs")[0]?.nodeId).not.toBe(holder);
    // Its process restarts and opens the files of the deleted shard again.
    harness.node(holder).kill();
    harness.node(holder).restart();
    await harness.join(harness.node(holder));
    await harness.clock.advance(10_000);
    expect(harness.copies("logs")[0]?.nodeId).not.toBe(holder);
    expect(harness.node(holder).loadedShardKeys).toEqual([]);
    expect(harness.node(holder).shardRequests.slice(2)).toEqual(["delete logs/0"]);
  });

  it("starts a recreated index only after the deleted index's files are gone", async () => {
    const harness = await LeaderFixture.start({ go: 1 });
    const node = harness.node("g1");
    const restart = async (): Promise<void> => {
      node.kill();
      await harness.propose({ kind: "node.unregister", nodeId: "g1" });
      node.restart();
      await harness.join(node);
      await harness.clock.advance(5_000);
    };
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(2_000);
    await harness.propose({ kind: "index.delete", name: "logs" });
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("logs")).toBe("UNASSIGNED 1");
    // The files are still there: the shard comes back, and is deleted from this process too.
    await restart();
    expect(harness.stateCounts("logs")).toBe("UNASSIGNED 1");
    expect(node.loadedShardKeys).toEqual([]);
    node.wipe();
    await harness.clock.advance(60_000);
    expect(harness.stateCounts("logs")).toBe("UNASSIGNED 1");
    await restart();
    expect(harness.stateCounts("logs")).toBe("STARTED 1");
    expect(harness.plane.fixture.state.tombstones.size).toBe(0);
  });

  it("reuses a new shard's files after a crash during shard creation", async () => {
    const harness = await LeaderFixture.start({ go: 1 });
    const node = harness.node("g1");
    node.condition = "silent";
    await harness.createIndex("logs", { numberOfShards: 1 });
    // The order arrived, its answer did not, and the process ended.
    node.kill();
    node.addUnrequestedShard("logs", 0);
    await harness.clock.advance(3_000);
    expect(harness.stateCounts("logs")).toBe("UNASSIGNED 1");
    node.restart();
    await harness.join(node);
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 1");
    expect(node.loadedShardKeys).toEqual(["logs/0"]);
  });

  it("starts new shards even if the first create requests fail", async () => {
    const harness = await LeaderFixture.start({ go: 2 });
    const [one, two] = [harness.node("g1"), harness.node("g2")];
    // The answer of the first try is lost, so the order is repeated and the shard is there.
    one.errorsToReturn.push("connection lost");
    two.errorsToReturn.push("connection lost");
    await harness.createIndex("logs", { numberOfShards: 2 });
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 2");
    one.maxShards = 1;
    await harness.createIndex("more", { numberOfShards: 2 });
    await harness.clock.advance(10_000);
    expect(harness.stateCounts("more")).toBe("STARTED 2");
    expect(harness.startedPerNode("more")).toEqual([0, 2]);
  });
});

describe("leader fencing", () => {
  it("a master sends no requests to data nodes until it is elected leader", async () => {
    const harness = await LeaderFixture.start({ capable: 3 });
    harness.plane.setLeading(false);
    await harness.createIndex("logs", { numberOfShards: 3, numberOfReplicas: 1 });
    await harness.clock.advance(30_000);
    expect(harness.shardRequests()).toEqual([]);
    expect(harness.controller.stats().epoch).toBe(0);
    harness.plane.setLeading(true);
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 6");
    const epochs = new Set(harness.node("n1").fullShardRequests.map((order) => order.epoch));
    expect([...epochs]).toEqual([harness.plane.fixture.epoch]);
  });

  it("a data node that knows the new leader rejects the old leader's late request", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    const node = harness.node("n1");
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(2_000);
    const [create] = node.fullShardRequests;
    if (create === undefined) throw new Error("the shard was ordered");
    await harness.propose({ kind: "index.delete", name: "logs" });
    harness.plane.setLeading(false);
    harness.plane.setLeading(true);
    await harness.clock.advance(5_000);
    expect(harness.plane.fixture.state.tombstones.size).toBe(0);
    // The former leader's order was on its way all the time.
    const { signal } = new AbortController();
    const late = await node.client().send(create, create, { deadlineMs: 1_000, signal });
    expect(late).toMatchObject({ ok: false, failure: { message: "old epoch" } });
    expect(node.loadedShardKeys).toEqual([]);
  });

  it("the leader deletes no copy until a quorum confirms its leadership", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.advance(2_000);
    harness.plane.confirmsLeadership = false;
    await harness.propose({ kind: "index.delete", name: "logs" });
    await harness.clock.advance(20_000);
    expect(harness.node("n1").shardRequests.filter((order) => order.startsWith("delete"))).toEqual(
      [],
    );
    harness.plane.confirmsLeadership = true;
    await harness.clock.advance(20_000);
    expect(harness.node("n1").loadedShardKeys).toEqual([]);
    expect(harness.plane.fixture.state.tombstones.size).toBe(0);
  });

  it("after a pause, a leader creates no shards until a quorum confirms it leads", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    harness.plane.confirmsLeadership = false;
    harness.clock.stall(5_000);
    await harness.createIndex("logs", { numberOfShards: 2 });
    await harness.clock.advance(5_000);
    expect(harness.shardRequests()).toEqual([]);
    harness.plane.confirmsLeadership = true;
    await harness.clock.advance(2_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 2");
  });

  it("a new leader delays reassigning a shard while the old leader's request may still run", async () => {
    const harness = await LeaderFixture.start({ go: 2 });
    for (const id of ["g1", "g2"]) harness.node(id).condition = "silent";
    await harness.createIndex("logs", { numberOfShards: 1 });
    await harness.clock.settle();
    const holder = harness.copies("logs")[0]?.nodeId ?? "";
    const other = holder === "g1" ? "g2" : "g1";
    harness.plane.setLeading(true);
    harness.node(other).condition = "up";
    harness.node(holder).kill();
    await harness.clock.advance(20_000);
    expect(harness.stateCounts("logs")).toBe("UNASSIGNED 1");
    await harness.clock.advance(15_000);
    expect(harness.copies("logs").map((copy) => `${copy.nodeId} ${copy.state}`)).toEqual([
      `${other} STARTED`,
    ]);
  });
});

describe("the leader's data node controller", () => {
  it("sends no requests to an address at which the wrong node answers", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    harness.node("n2").reportedNodeId = "n9";
    await harness.clock.advance(3_000);
    const judged = harness.plane.fixture.state.nodes.get("n2");
    expect(judged?.status).toBe("unhealthy");
    expect(judged?.statusReason).toMatch(/^wrong_node/);
    await harness.createIndex("logs", { numberOfShards: 4 });
    await harness.clock.advance(3_000);
    expect(harness.startedPerNode("logs")).toEqual([4, 0]);
    expect(harness.node("n2").shardRequests).toEqual([]);
  });

  it("places no copies on a node of another cluster", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    const node = harness.createNode("n2", true);
    node.clusterUuid = "another";
    await harness.join(node);
    await harness.clock.advance(3_000);
    expect(harness.plane.fixture.state.nodes.get("n2")?.statusReason).toMatch(/^wrong_cluster/);
    await harness.createIndex("logs", { numberOfShards: 2 });
    await harness.clock.advance(3_000);
    expect(harness.startedPerNode("logs")).toEqual([2, 0]);
  });

  it("moves copies to a new node until they are balanced, and then stops", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    await harness.createIndex("logs", { numberOfShards: 6, numberOfReplicas: 1 });
    await harness.clock.advance(5_000);
    expect(harness.startedPerNode("logs")).toEqual([6, 6]);
    await harness.join(harness.createNode("n3", true));
    await harness.clock.advance(30_000);
    expect(harness.startedPerNode("logs")).toEqual([4, 4, 4]);
    expect(harness.primariesPerNode("logs")).toEqual([2, 2, 2]);
    const { version } = harness.plane.fixture.state;
    await harness.clock.advance(60_000);
    expect(harness.plane.fixture.state.version).toBe(version);
  });

  it("deletes replicas from their nodes when number_of_replicas is lowered", async () => {
    const harness = await LeaderFixture.start({ capable: 3 });
    await harness.createIndex("logs", { numberOfShards: 3, numberOfReplicas: 2 });
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 9");
    await harness.propose({
      kind: "index.settings",
      name: "logs",
      patch: { numberOfReplicas: 0 },
    });
    await harness.clock.advance(10_000);
    const held = ["n1", "n2", "n3"].flatMap((id) => harness.node(id).loadedShardKeys);
    expect(held).toHaveLength(3);
    const shards = harness.plane.fixture.index("logs").shards;
    expect(shards.flatMap((shard) => shard.superseded)).toEqual([]);
  });

  it("rejects a new address for a node while that node answers at its old address", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    const second = harness.createNode("second", true);
    second.reportedNodeId = "n1";
    second.reportedProcessUuid = "another process";
    const moved = { host: "10.0.0.1", port: second.port };
    expect(await harness.controller.mayRegister("n1", moved)).toBe(false);
    expect(await harness.controller.mayRegister("n1", { host: "10.0.0.1", port: 9_400 })).toBe(
      true,
    );
    expect(await harness.controller.mayRegister("n7", moved)).toBe(true);
    harness.node("n1").reportedNodeId = "n8";
    expect(await harness.controller.mayRegister("n1", moved)).toBe(true);
    harness.node("n1").kill();
    expect(await harness.controller.mayRegister("n1", moved)).toBe(true);
  });

  it("accepts a node's new address if one process answers at both the old and the new address", async () => {
    const harness = await LeaderFixture.start({ capable: 1, go: 1 });
    const mayMove = (id: string, from = id): Promise<boolean> =>
      harness.controller.mayRegister(id, { host: "10.9.9.9", port: harness.node(from).port });
    harness.node("n1").reportedProcessUuid = "a process";
    expect(await mayMove("n1")).toBe(true);
    // A Go node does not name its process, so it is identified by its shards.
    expect(await mayMove("g1")).toBe(false);
    await harness.createIndex("logs", { numberOfShards: 4 });
    await harness.clock.advance(2_000);
    expect(await mayMove("g1")).toBe(true);
    const second = harness.createNode("second", false);
    second.reportedNodeId = "g1";
    second.addUnrequestedShard("logs", 7);
    expect(await mayMove("g1", "second")).toBe(false);
  });
});

function status(harness: LeaderFixture): string {
  return clusterHealth(harness.plane.fixture.state).status;
}
