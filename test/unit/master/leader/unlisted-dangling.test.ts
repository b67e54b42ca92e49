/**
 * Tests nodes that identify shards by name only and hold more dangling shards than the state lists.
 * An unlisted shard is neither opened for a new index nor deleted for an old one.
 */
import { describe, expect, it } from "vitest";

import type { ReportedShard } from "../../../../src/master/leader/requests/data-node.js";
import {
  danglingOf,
  shardDispositionOf,
} from "../../../../src/master/leader/requests/keep-or-delete.js";
import { reconcileShard } from "../../../../src/master/leader/requests/shard-reconciler.js";
import { limits } from "../../../../src/common/model/limits.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";
import {
  createIndex,
  goCluster,
  nodeContextOf,
  shardReport,
  createIndexOn,
} from "../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const listedMax = limits.danglingShardsPerNodeMax;
const others = Array.from({ length: listedMax + 1 }, (_, shard) => shardReport("archive", shard));
const logs = shardReport("logs", 0);

/** The state learns what is dangling on g1, which reports all of it. */
function learn(cluster: StateFixture, shards: readonly ReportedShard[]): void {
  const dangling = danglingOf(nodeContextOf(cluster, "g1", shards, { requestedIds: [] }), shards);
  cluster.ok({ kind: "node.dangling", epoch: 1, nodeId: "g1", dangling });
  expect(cluster.state.nodes.get("g1")?.dangling).toHaveLength(listedMax);
}

describe("a dangling shard that the cluster state does not track", () => {
  it("is not mistaken for a newly allocated shard copy", () => {
    const cluster = goCluster(1);
    createIndex(cluster, "logs");
    cluster.assign("logs", 0, "g1");
    learn(cluster, [...others, logs]);
    const found = reconcileShard(nodeContextOf(cluster, "g1", [...others, logs]), "logs/0");
    expect(found.shardRequest).toBeUndefined();
    expect(found.failed).toMatchObject({ reason: "allocation_failed" });
  });

  it("survives the deletion of another index of the same name", () => {
    const cluster = goCluster(1);
    createIndex(cluster, "logs");
    cluster.assign("logs", 0, "g1");
    learn(cluster, [...others, logs]);
    cluster.ok({ kind: "index.delete", name: "logs" });
    expect(cluster.state.tombstones.size).toBe(1);
    const picture = nodeContextOf(cluster, "g1", [...others, logs]);
    expect(shardDispositionOf(picture, logs)).toEqual({ kind: "dangling" });
    expect(reconcileShard(picture, "logs/0")).toEqual({});
  });

  it("is not mistaken for the remains of a failed allocation", () => {
    const cluster = goCluster(2);
    createIndex(cluster, "logs");
    const allocationId = cluster.assign("logs", 0, "g1");
    learn(cluster, [...others, logs]);
    const reason = "allocation_failed" as const;
    const item = { ...cluster.ref("logs"), allocationId, reason, detail: "in the way" };
    cluster.ok({ kind: "shard.failed", epoch: 1, items: [item] });
    cluster.assign("logs", 0, "g2");
    cluster.start("logs", 0);
    expect(cluster.shard("logs").superseded).toHaveLength(1);
    const picture = nodeContextOf(cluster, "g1", [...others, logs]);
    expect(reconcileShard(picture, "logs/0").shardRequest).toBeUndefined();
  });

  it("does not affect a started shard copy on the same node", () => {
    const cluster = goCluster(1);
    createIndexOn(cluster, "logs", "g1");
    learn(cluster, [...others, logs]);
    const picture = nodeContextOf(cluster, "g1", [...others, logs]);
    expect(shardDispositionOf(picture, logs)).toMatchObject({ kind: "copy" });
    expect(reconcileShard(picture, "logs/0")).toEqual({});
  });
});

it("a new index does not overwrite an untracked dangling shard", async () => {
  const harness = await LeaderFixture.start({ go: 1 });
  const node = harness.node("g1");
  node.kill();
  for (const { indexName, shard } of [...others, logs]) node.addUnrequestedShard(indexName, shard);
  node.restart();
  await harness.join(node);
  await harness.clock.advance(20_000);
  expect(harness.plane.fixture.state.nodes.get("g1")?.dangling).toHaveLength(listedMax);
  harness.plane.setLeading(false);
  await harness.createIndex("logs", { numberOfShards: 1 });
  harness.plane.fixture.assign("logs", 0, "g1");
  harness.plane.setLeading(true);
  await harness.clock.advance(60_000);
  expect(harness.stateCounts("logs")).toBe("UNASSIGNED 1");
  await harness.propose({ kind: "index.delete", name: "logs" });
  await harness.clock.advance(60_000);
  expect(node.loadedShardKeys).toHaveLength(listedMax + 2);
  expect(node.loadedShardKeys).toContain("logs/0");
});

it("a replica does not overwrite a dangling copy that the state does not list", () => {
  const cluster = StateFixture.withNodes(2);
  createIndex(cluster, "logs", { numberOfReplicas: 1 });
  cluster.assign("logs", 0, "n1");
  cluster.start("logs", 0);
  cluster.assign("logs", 1, "n2");
  const late = shardReport("logs", 0, { ...cluster.ref("logs"), allocationId: "late" });
  const found = reconcileShard(nodeContextOf(cluster, "n2", [late]), "logs/0");
  expect(found.shardRequest).toBeUndefined();
  expect(found.failed?.detail).toMatch(/dangling copy of this shard/);
});
