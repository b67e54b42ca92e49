/** The state records when and why a node has left, and the delays and lists follow that record. */
import { status } from "@grpc/grpc-js";
import { describe, expect, it, vi } from "vitest";

import { CallError } from "../../../src/node/library/call-error.js";
import type { ListDataNodesResponse__Output as Nodes } from "../../../src/common/generated/quidditch/master/ListDataNodesResponse.js";
import type { ListDeletedIndicesResponse__Output as Deleted } from "../../../src/common/generated/quidditch/master/ListDeletedIndicesResponse.js";
import { clusterHealth } from "../../../src/master/state/health.js";
import { findMassLoss, recordedLoss } from "../../../src/master/state/nodes/mass-loss.js";
import { inBackground } from "../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  callMaster,
  findingsOf,
  joinNode,
  setIntent,
  startIndex,
} from "../../support/devnode/operator-actions.js";
import { nodeOffline, nodeRegister } from "../../support/state/commands.js";
import { StateFixture } from "../../support/state/state-fixture.js";

async function kindsOf(cluster: DevNodeCluster): Promise<string[]> {
  return (await findingsOf(cluster)).findings.map(({ kind }) => kind);
}

async function leave(cluster: DevNodeCluster, how: string, nodeId: string): Promise<void> {
  const node = cluster.node(nodeId);
  if (how === "stop") await cluster.runUntilDone(node.stop());
  else node.crash();
}

/** The node reports no shards for a while, as if its disk were not mounted. */
async function restartWithoutShards(cluster: DevNodeCluster, nodeId: string): Promise<void> {
  const node = cluster.node(nodeId);
  const handle = node.handle.bind(node);
  const spy = vi.spyOn(node, "handle").mockImplementation(async (method, ...rest) => {
    const answer = await handle(method, ...rest);
    return method === "GetNodeStats" ? { ...answer, shards: [], total_shards: 0 } : answer;
  });
  await cluster.runUntilDone(node.restart());
  await cluster.clock.advance(5000);
  spy.mockRestore();
}

async function cutUnderWrites(cluster: DevNodeCluster, lostIds: readonly string[]): Promise<void> {
  const others = ["master", "client", ...cluster.nodes.keys()].filter(
    (id) => !lostIds.includes(id),
  );
  for (const lost of lostIds) for (const other of others) cluster.cut(lost, other);
  for (let second = 0; second < 20; second += 1) {
    for (const { number } of cluster.plane.fixture.index("logs").shards) {
      inBackground(cluster.write("logs", number, { id: `d${String(second)}`, body: "x" }));
    }
    await cluster.clock.advance(1000);
  }
}

describe("a replica that its primary reports as failed", () => {
  it.each([
    ["its node is", ["n1"]],
    ["two nodes are", ["n1", "n2"]],
  ])("gets the unassigned reason node_left if %s partitioned", async (_label, lostIds) => {
    const cluster = await DevNodeCluster.upgraded(6);
    await startIndex(cluster, "logs", 6, 2);
    await cutUnderWrites(cluster, lostIds);
    const copies = cluster.state.indices.get("logs")?.shards.flatMap((shard) => shard.copies) ?? [];
    const waiting = copies.flatMap((copy) => (copy.state === "UNASSIGNED" ? [copy.reason] : []));
    expect(waiting).toEqual(Array.from({ length: 3 * lostIds.length }, () => "node_left"));
  });

  it("is rebuilt at once if its node still responds to the leader", async () => {
    const cluster = await DevNodeCluster.upgraded(3);
    await startIndex(cluster, "logs", 1, 1);
    const [one = "", other = ""] = cluster.shard("logs").copies.map(({ nodeId }) => nodeId);
    cluster.cut(one, other);
    expect(await cluster.runUntilDone(cluster.write("logs", 0, { id: "d", body: "x" }))).toBe(true);
    cluster.cuts.clear();
    expect(await cluster.untilComplete("logs", 3000)).toBe(true);
  });
});

describe.each(["crash", "stop"])("when data nodes %s", (how) => {
  it("earlier, separate node losses do not delay the recovery of an undeleted index", async () => {
    const cluster = await DevNodeCluster.upgraded(5);
    await startIndex(cluster, "logs", 5, 2);
    await cluster.propose({ kind: "index.delete", name: "logs" });
    for (const nodeId of ["n1", "n2"]) {
      await leave(cluster, how, nodeId);
      await cluster.clock.advance(150_000);
    }
    await callMaster(cluster, "UndeleteIndex", { index: "logs" });
    await cluster.clock.advance(70_000);
    expect(await kindsOf(cluster)).not.toContain("copying_delayed");
    expect(clusterHealth(cluster.state).status).toBe("GREEN");
  });

  it("a new leader keeps postponing the rebuild of replicas that were lost in a multi-node outage", async () => {
    const cluster = await DevNodeCluster.upgraded(5);
    await startIndex(cluster, "three", 1, 2);
    await startIndex(cluster, "two", 1, 1);
    await cluster.propose({
      kind: "cluster.settings",
      changes: { "cluster.routing.rebalance.enable": "none" },
    });
    for (const name of ["three", "two"])
      await leave(cluster, how, cluster.shard(name).copies[0]?.nodeId ?? "");
    await cluster.clock.advance(120_000);
    expect(cluster.isComplete("two")).toBe(true);
    cluster.plane.setLeading(false);
    cluster.plane.setLeading(true);
    await cluster.clock.advance(90_000);
    expect(await kindsOf(cluster)).toContain("copying_delayed");
    expect(cluster.isComplete("three")).toBe(false);
  });

  it.each(["before", "after"])(
    "removing a draining node %s an index purge leaves no stale cluster state entries",
    async (when) => {
      const cluster = await DevNodeCluster.upgraded(3);
      await startIndex(cluster, "logs", 3, 1);
      await setIntent(cluster, "drain", "n1");
      await leave(cluster, how, "n1");
      await cluster.clock.advance(3000);
      if (when === "before") await callMaster(cluster, "RemoveNode", { node_id: "n1" });
      await cluster.clock.advance(70_000);
      await cluster.propose({ kind: "index.delete", name: "logs" });
      await callMaster(cluster, "PurgeIndex", { index: "logs" });
      if (when === "after") await callMaster(cluster, "RemoveNode", { node_id: "n1" });
      await cluster.clock.advance(5000);
      const { tombstones, intents } = cluster.state;
      expect([tombstones.size, intents.size]).toEqual([0, 0]);
      await expect(callMaster(cluster, "RemoveNode", { node_id: "n1" })).rejects.toThrow(
        "node not found",
      );
    },
  );
});

it("the node list drops a stopped node after a delay, unless the node is marked as restarting", async () => {
  const cluster = await DevNodeCluster.upgraded(3);
  const stoppedIds = async (): Promise<string[]> =>
    (await callMaster<Nodes>(cluster, "ListDataNodes")).stopped_nodes.map((node) => node.node_id);
  await startIndex(cluster, "logs", 3, 1);
  await leave(cluster, "stop", "n1");
  expect(await stoppedIds()).toEqual(["n1"]);
  expect(clusterHealth(cluster.state).numberOfDataNodes).toBe(2);
  await cluster.clock.advance(90_000);
  expect(await stoppedIds()).toEqual([]);
  await setIntent(cluster, "restart", "n1");
  expect(await stoppedIds()).toEqual(["n1"]);
  await cluster.runUntilDone(cluster.node("n1").start());
  await cluster.clock.advance(2000);
  expect(await stoppedIds()).toEqual([]);
});

it("a shard regains its replica if the replica's node hangs but still sends heartbeats", async () => {
  const cluster = await DevNodeCluster.upgraded(3);
  await startIndex(cluster, "logs", 1, 1);
  const replica = cluster.shard("logs").copies.find(({ role }) => role === "replica");
  const never = new Promise<never>(() => undefined);
  vi.spyOn(cluster.node(replica?.nodeId ?? ""), "handle").mockReturnValue(never);
  await cluster.runUntilDone(cluster.write("logs", 0, { id: "d", body: "x" }));
  expect(await cluster.untilComplete("logs", 120_000)).toBe(true);
});

it.each(["INTERNAL", "UNAVAILABLE", "RESOURCE_EXHAUSTED"] as const)(
  "the leader does not flood a node with retries after the gRPC status %s",
  async (code) => {
    const cluster = await DevNodeCluster.upgraded(3);
    const calls = vi
      .spyOn(cluster.node("n1"), "handle")
      .mockRejectedValue(new CallError(status[code], "failed"))
      .mockRejectedValueOnce(new CallError(status.UNAVAILABLE, "reset"));
    await cluster.clock.advance(5000);
    expect(calls.mock.calls.length).toBeLessThan(20);
  },
);

it("the leader detects the loss of a zone although other nodes of that zone stopped days ago", () => {
  const cluster = new StateFixture();
  cluster.upgrade();
  const register = (nodeId: string, zone: string): void => {
    const command = nodeRegister(nodeId);
    cluster.ok({ ...command, attributes: { ...command.attributes, labels: { zone } } });
  };
  for (const nodeId of ["n1", "n2"]) register(nodeId, "a");
  cluster.startedIndex("logs", 1);
  for (const nodeId of ["n1", "n2"]) {
    cluster.ok({ kind: "node.unregister", nodeId });
    cluster.nowMs += 86_400_000;
  }
  for (const nodeId of ["a1", "a2"]) register(nodeId, "a");
  for (let at = 0; at < 10; at += 1) register(`o${String(at)}`, `z${String(at % 5)}`);
  for (const nodeId of ["a1", "a2"]) cluster.ok(nodeOffline(nodeId));
  const losses = [...cluster.state.absences.keys()].flatMap((nodeId) => {
    const loss = recordedLoss(cluster.state, nodeId);
    return loss === undefined ? [] : [[nodeId, loss] as const];
  });
  expect([...findMassLoss(cluster.state, new Map(losses))].sort()).toEqual(["a1", "a2"]);
});

it("replicas of a cleanly shut down zone are not rebuilt until its nodes are removed", async () => {
  const cluster = await DevNodeCluster.upgraded(0);
  const zoneIds = ["a1", "a2"];
  for (const nodeId of zoneIds) await joinNode(cluster, nodeId, { labels: { zone: "a" } });
  // Two of twelve nodes are less than a fifth, so only the rule for zones applies.
  for (let at = 0; at < 10; at += 1) {
    await joinNode(cluster, `n${String(at)}`, { labels: { zone: `z${String(at % 5)}` } });
  }
  await startIndex(cluster, "logs", 8, 2);
  for (const nodeId of zoneIds) await leave(cluster, "stop", nodeId);
  await cluster.clock.advance(300_000);
  expect(await kindsOf(cluster)).toContain("copying_delayed");
  expect(cluster.isComplete("logs")).toBe(false);
  for (const nodeId of zoneIds) await callMaster(cluster, "RemoveNode", { node_id: nodeId });
  expect(await cluster.untilComplete("logs", 30_000)).toBe(true);
});

describe("a soft-deleted index", () => {
  it("is reported to have lost a shard if the only copy is wiped", async () => {
    const cluster = await DevNodeCluster.upgraded(2);
    await startIndex(cluster, "logs", 2, 0);
    await cluster.propose({ kind: "index.delete", name: "logs" });
    const listed = async (): Promise<unknown> =>
      (await callMaster<Deleted>(cluster, "ListDeletedIndices")).indices;
    expect(await listed()).toMatchObject([{ unavailable_shards_count: 0, lost_shards_count: 0 }]);
    cluster.node("n1").crash();
    await cluster.clock.advance(3000);
    expect(await listed()).toMatchObject([{ unavailable_shards_count: 1, lost_shards_count: 0 }]);
    cluster.disks.get("n1")?.wipe();
    await cluster.runUntilDone(cluster.node("n1").start());
    await cluster.clock.advance(5000);
    expect(await listed()).toMatchObject([{ unavailable_shards_count: 1, lost_shards_count: 1 }]);
    const { warnings } = await callMaster<{ warnings: string[] }>(cluster, "UndeleteIndex", {
      index: "logs",
    });
    expect(warnings.join()).toContain("1 shard has no copy");
  });

  it.each([
    ["primary", "stops"],
    ["primary", "temporarily reports no shards"],
    ["replica", "stops"],
    ["replica", "temporarily reports no shards"],
  ])("can be restored without its %s, even if the surviving node %s", async (role, how) => {
    const cluster = await DevNodeCluster.upgraded(3);
    await startIndex(cluster, "logs", 1, 1);
    await cluster.runUntilDone(cluster.write("logs", 0, { id: "d", body: "x" }));
    const { copies } = cluster.shard("logs");
    const removedId = copies.find((copy) => copy.role === role)?.nodeId ?? "";
    const otherId = copies.find((copy) => copy.role !== role)?.nodeId ?? "";
    await cluster.propose({ kind: "index.delete", name: "logs" });
    cluster.node(removedId).crash();
    await cluster.clock.advance(3000);
    await callMaster(cluster, "RemoveNode", { node_id: removedId });
    if (how !== "stops") await restartWithoutShards(cluster, otherId);
    await cluster.runUntilDone(cluster.node(otherId).stop());
    await callMaster(cluster, "UndeleteIndex", { index: "logs" });
    await cluster.runUntilDone(cluster.node(otherId).start());
    expect(await cluster.untilComplete("logs", 120_000)).toBe(true);
  });

  it("is no longer reported to have lost a shard once the missing copy reappears", async () => {
    const cluster = await DevNodeCluster.upgraded(1);
    const listed = async (): Promise<unknown> =>
      (await callMaster<Deleted>(cluster, "ListDeletedIndices")).indices;
    await startIndex(cluster, "logs", 1, 0);
    await cluster.propose({ kind: "index.delete", name: "logs" });
    await restartWithoutShards(cluster, "n1");
    expect(await listed()).toMatchObject([{ lost_shards_count: 1 }]);
    await cluster.runUntilDone(cluster.node("n1").restart());
    await cluster.clock.advance(5000);
    expect(await listed()).toMatchObject([{ unavailable_shards_count: 0, lost_shards_count: 0 }]);
  });

  it("is permanently deleted without waiting for a removed node", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok({ kind: "cluster.init", clusterUuid: "cluster-uuid-----------", clusterName: "t" });
    cluster.ok({ kind: "cluster.upgrade", featureVersion: 13 });
    cluster.startedIndex("logs", 0);
    const { uuid } = cluster.index("logs");
    cluster.ok({ kind: "index.delete", name: "logs" });
    cluster.ok({ kind: "node.unregister", nodeId: "n1" });
    cluster.ok({ kind: "cluster.upgrade", featureVersion: 14 });
    cluster.ok({ kind: "node.remove", nodeId: "n1", incarnation: 0 });
    cluster.ok({ kind: "index.purge", uuids: [uuid] });
    expect(cluster.state.tombstones.size).toBe(0);
  });

  it("cannot be restored after a purge, and the error says when and why it was purged", async () => {
    const cluster = await DevNodeCluster.upgraded(1, { equipment: { diskBytes: 100_000_000 } });
    await startIndex(cluster, "logs", 1, 0);
    await cluster.propose({ kind: "index.delete", name: "logs" });
    cluster.node("n1").setFaults({ ballastBytes: 87_000_000 });
    await cluster.clock.advance(10_000);
    await expect(callMaster(cluster, "UndeleteIndex", { index: "logs" })).rejects.toThrow(
      /purged at \S+Z \(the disk of n1 is above the low watermark\)/,
    );
    expect(await kindsOf(cluster)).toContain("index_purged_early");
  });
});
