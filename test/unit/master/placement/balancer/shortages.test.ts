/** Tests when later plans check an index again whose moves for balance were rejected. */
import { describe, expect, it } from "vitest";

import { createRandom } from "../../../../../src/common/base/random.js";
import type { FeedItem } from "../../../../../src/master/placement/balancer/planner-port.js";
import type { Planner } from "../../../../../src/master/placement/balancer/planner.js";
import { PlannedCluster } from "../../../../support/placement/planned-cluster.js";
import { plannerOf, planToEnd } from "../../../../support/placement/random-clusters.js";

const indicesCount = 40;
const shardsCount = 8;
const copiesPerNode = (indicesCount * shardsCount) / 2;
const pair = ["n000", "n001"];
const idleNodeIds = ["a", "b", "c", "d"];

/** Both nodes have equally many copies, but each index is on only one of them. */
function skewedCluster(): PlannedCluster {
  const cluster = new PlannedCluster();
  cluster.addNodes(2);
  for (let i = 0; i < indicesCount; i += 1) addIndexOn(cluster, `i${String(i)}`, pair[i % 2] ?? "");
  return cluster;
}

function addIndexOn(cluster: PlannedCluster, name: string, nodeId: string, tier = ""): void {
  cluster.addIndex(name, shardsCount, { replicas: 0, tier });
  cluster.placeAll(createRandom(1), [nodeId], name);
}

/** Returns a planner whose first plan has found no allowed move. */
function blockedPlanner(cluster: PlannedCluster, items: readonly FeedItem[] = []): Planner {
  const planner = plannerOf(cluster);
  planner.feed(items);
  expect(planToEnd(planner).moves).toEqual([]);
  return planner;
}

function disksAt(usedBytes: number): FeedItem[] {
  const disk = { totalBytes: 1_000, usedBytes };
  return pair.map((nodeId) => ({ kind: "stats", nodeId, disk, cpuLoad: undefined }));
}

function cpusAt(cpuPercent: number, nodeIds = pair): FeedItem[] {
  const cpuLoad = { cpuPercent, searchPerSec: 0, indexingPerSec: 0 };
  return nodeIds.map((nodeId) => ({ kind: "stats", nodeId, disk: undefined, cpuLoad }));
}

function plannerWithBusyCpus(): Planner {
  const cluster = skewedCluster();
  // The idle nodes keep the mean CPU usage low. They are not ready to receive copies.
  for (const nodeId of idleNodeIds) {
    cluster.addNode(nodeId);
    cluster.unreportedNodes.add(nodeId);
  }
  return blockedPlanner(cluster, [...cpusAt(0, idleNodeIds), ...cpusAt(95)]);
}

function limitedCluster(): PlannedCluster {
  const cluster = skewedCluster();
  cluster.settings = { "cluster.routing.allocation.total_shards_per_node": String(copiesPerNode) };
  return cluster;
}

function clusterWithSizes(bytes: number): PlannedCluster {
  const cluster = skewedCluster();
  for (const { name, shards } of cluster.indices.values()) {
    for (const { number } of shards) cluster.setSize(name, number, bytes);
  }
  return cluster;
}

/** A plan pauses at least once for each index that it checks. */
function stepsAfter(planner: Planner, items: readonly FeedItem[]): number {
  planner.feed(items);
  planner.begin({ nowMs: 0 });
  let count = 1;
  while (planner.step(1) === "more") count += 1;
  return count;
}

function movesAfter(planner: Planner, items: readonly FeedItem[]): number {
  planner.feed(items);
  return planToEnd(planner).moves.length;
}

describe("a later plan skips the indices with rejected moves", () => {
  it("while the disks stay full", () => {
    const planner = blockedPlanner(skewedCluster(), disksAt(870));
    expect(stepsAfter(planner, disksAt(860))).toBeLessThan(indicesCount);
  });

  it("while the free space is too small for their copies", () => {
    const planner = blockedPlanner(clusterWithSizes(100), disksAt(800));
    expect(stepsAfter(planner, disksAt(790))).toBeLessThan(indicesCount);
  });

  it("while the nodes stay at their limit of copies", () => {
    const cluster = limitedCluster();
    const planner = blockedPlanner(cluster);
    const change = cluster.putShard("i0", cluster.shard("i0", 0));
    expect(stepsAfter(planner, change)).toBeLessThan(indicesCount);
  });

  it("if only a change of the nodes can end the rejection", () => {
    const cluster = skewedCluster();
    const names = [...cluster.indices.keys()];
    const dangling = names.map((indexName) => ({ indexName, indexUuid: "deleted", shard: 0 }));
    for (const node of cluster.nodes.values())
      cluster.nodes.set(node.nodeId, { ...node, dangling });
    expect(stepsAfter(blockedPlanner(cluster), disksAt(100))).toBeLessThan(indicesCount);
  });
});

describe("a later plan balances the indices with rejected moves", () => {
  it("once their copies fit, even after other plans and a cancelled search", () => {
    const planner = blockedPlanner(clusterWithSizes(100), disksAt(800));
    expect(movesAfter(planner, disksAt(790))).toBe(0);
    planner.feed(disksAt(700));
    planner.begin({ nowMs: 0 });
    expect(movesAfter(planner, disksAt(700))).toBeGreaterThan(0);
  });

  it("once a shard has become small enough", () => {
    const cluster = clusterWithSizes(100);
    const planner = blockedPlanner(cluster, disksAt(800));
    expect(movesAfter(planner, [cluster.setSize("i0", 0, 10)])).toBeGreaterThan(0);
  });

  it("once the nodes are below their limit of copies", () => {
    const deletions = ["i0", "i1"].map((indexName): FeedItem => ({ kind: "indexGone", indexName }));
    expect(movesAfter(blockedPlanner(limitedCluster()), deletions)).toBeGreaterThan(0);
  });

  it("once the CPUs are no longer busy", () => {
    expect(movesAfter(plannerWithBusyCpus(), cpusAt(10))).toBeGreaterThan(0);
  });

  it("once the mean CPU usage is high too", () => {
    expect(movesAfter(plannerWithBusyCpus(), cpusAt(80, idleNodeIds))).toBeGreaterThan(0);
  });

  it("once the nodes that their targets replace are empty", () => {
    const cluster = skewedCluster();
    for (const nodeId of pair) {
      // The replacement has another tier, so the copies cannot leave.
      cluster.addNode(`old-${nodeId}`, { tier: "cold" });
      addIndexOn(cluster, `old-${nodeId}`, `old-${nodeId}`, "cold");
      cluster.setIntent("replace", `old-${nodeId}`, nodeId);
    }
    const deletions = pair.map((id): FeedItem => ({ kind: "indexGone", indexName: `old-${id}` }));
    expect(movesAfter(blockedPlanner(cluster), deletions)).toBeGreaterThan(0);
  });
});
