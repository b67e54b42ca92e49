/** Tests plans in specific situations. General properties are in properties.slow.test.ts. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import type { Planner } from "../../../../../src/master/placement/balancer/planner.js";
import type {
  DesiredMove,
  FeedItem,
} from "../../../../../src/master/placement/balancer/planner-port.js";
import type { ShardCopy } from "../../../../../src/common/model/model.js";
import { PlannedCluster } from "../../../../support/placement/planned-cluster.js";
import {
  carryOut,
  plannerOf,
  planToEnd,
  settle,
} from "../../../../support/placement/random-clusters.js";

const mebibyte = 1024 * 1024;

describe("shard copies that must leave their node", () => {
  it("are ordered with unreplicated copies first, and then largest first", () => {
    const { cluster, planner } = settled(4, [
      ["alone", 3, 0],
      ["pair", 4, 1],
    ]);
    for (const shard of [0, 1, 2]) planner.feed([cluster.setSize("alone", shard, 100 + shard)]);
    for (const shard of [0, 1, 2, 3]) planner.feed([cluster.setSize("pair", shard, 500 + shard)]);
    settle(cluster, planner);
    planner.feed(cluster.setIntent("drain", "n001"));
    const { moves } = planToEnd(planner);
    const leaving = moves.filter(({ cause }) => cause === "must_leave");
    const held = cluster.copiesPerNode().get("n001");
    expect(leaving).toHaveLength(held ?? 0);
    expect(moves.indexOf(leaving.at(-1) ?? missing)).toBe(leaving.length - 1);
    const risk = leaving.map(({ indexName }) => (indexName === "alone" ? 0 : 1));
    expect(risk).toEqual([...risk].sort((a, b) => a - b));
    for (const name of ["alone", "pair"]) {
      const sizes = leaving
        .filter(({ indexName }) => indexName === name)
        .map(({ indexName, shard }) => cluster.sizes.get(`${indexName}/${String(shard)}`) ?? 0);
      expect(sizes).toEqual([...sizes].sort((a, b) => b - a));
    }
  });

  it("move only to the replacement node if their node is being replaced", () => {
    const { cluster, planner } = settled(3, [["a", 6, 1]]);
    planner.feed(cluster.addNode("spare"));
    planner.feed(cluster.setIntent("replace", "n001", "spare"));
    const { moves } = planToEnd(planner);
    const copies = moves.filter(({ kind }) => kind === "relocate");
    expect(copies).toHaveLength(cluster.copiesPerNode().get("n001") ?? 0);
    expect(new Set(copies.map(({ fromNode, toNode }) => `${fromNode} ${toNode}`))).toEqual(
      new Set(["n001 spare"]),
    );
  });

  it("are moved off a full disk, largest first, until disk usage is below the low watermark", () => {
    const { cluster, planner } = settled(3, [["a", 12, 0]]);
    for (let shard = 0; shard < 12; shard += 1) cluster.setSize("a", shard, 10 + shard);
    for (const nodeId of cluster.nodes.keys()) {
      cluster.disks.set(nodeId, { totalBytes: 1_000, usedBytes: 100 });
    }
    cluster.disks.set("n001", { totalBytes: 1_000, usedBytes: 910 });
    const fresh = plannerOf(cluster);
    const leaving = planToEnd(fresh).moves.filter(({ cause }) => cause === "must_leave");
    const bytes = leaving.map(({ shard }) => 10 + shard);
    expect(new Set(leaving.map(({ fromNode }) => fromNode))).toEqual(new Set(["n001"]));
    expect(910 - sum(bytes)).toBeLessThan(850);
    expect(910 - sum(bytes.slice(0, -1))).toBeGreaterThanOrEqual(850);
    expect(bytes).toEqual([...bytes].sort((a, b) => b - a));
    expect(planToEnd(planner).moves).toEqual([]);
  });

  it.each([
    ["are not reported as stuck if other moves free enough disk space", 40, 2, 0],
    ["are reported as stuck if they fit on no other node", 1, 3, 1],
  ])("%s", (_title, bytes, moved, stranded) => {
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    cluster.addIndex("a", 4, { replicas: 0 });
    cluster.placeAll(createRandom(1), ["n001"]);
    for (const shard of [0, 1, 2, 3]) cluster.setSize("a", shard, shard === 0 ? 780 : bytes);
    cluster.disks.set("n000", { totalBytes: 1_000, usedBytes: 200 });
    cluster.disks.set("n001", { totalBytes: 1_000, usedBytes: 910 });
    const { moves, strandedCount } = planToEnd(plannerOf(cluster));
    expect(moves.filter(({ cause }) => cause === "must_leave")).toHaveLength(moved);
    expect(strandedCount).toBe(stranded);
  });

  it("move to another zone if their shard has too many copies in one zone", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(4, (i) => ({ labels: { zone: i < 2 ? "east" : "west" } }));
    cluster.addIndex("a", 6, { replicas: 1 });
    cluster.placeAll(createRandom(1), ["n000", "n001"]);
    cluster.settings = { "cluster.routing.allocation.awareness.attributes": "zone" };
    const { moves } = planToEnd(plannerOf(cluster));
    const leaving = moves.filter(({ cause }) => cause === "must_leave");
    expect(leaving.map(({ shard }) => shard).sort()).toEqual([0, 1, 2, 3, 4, 5]);
    expect(leaving.every(({ slot }) => slot === 1)).toBe(true);
    expect(leaving.every(({ toNode }) => ["n002", "n003"].includes(toNode))).toBe(true);
  });
});

describe("an unassigned copy", () => {
  it("waits for its lost node until delayed_timeout expires, or for as long as that node is marked as restarting", () => {
    const { cluster, planner } = settled(4, [["a", 8, 1]]);
    cluster.nowMs = 5_000;
    planner.feed(cluster.loseNode("n001"));
    expect(placesOf(planToEnd(planner, 64_999).moves)).toEqual([]);
    const places = placesOf(planToEnd(planner, 65_000).moves);
    expect(places).toHaveLength(4);
    expect(places.every(({ toNode }) => toNode !== "n001")).toBe(true);
    planner.feed(cluster.setIntent("restart", "n001"));
    expect(placesOf(planToEnd(planner, 1e9).moves)).toEqual([]);
    planner.feed(cluster.clearIntent("restart", "n001"));
    expect(placesOf(planToEnd(planner, 1e9).moves)).toHaveLength(4);
  });

  it("is placed on its old node once that node returns and reports its copies", () => {
    const { cluster, planner } = settled(4, [["a", 8, 1]]);
    planner.feed(cluster.loseNode("n001"));
    cluster.unreportedNodes.add("n001");
    planner.feed(cluster.setStatus("n001", "healthy"));
    expect(placesOf(planToEnd(planner, 10).moves)).toEqual([]);
    cluster.unreportedNodes.delete("n001");
    planner.feed(cluster.statsItems("n001"));
    const places = placesOf(planToEnd(planner, 10).moves);
    expect(places.map(({ toNode }) => toNode)).toEqual(Array(4).fill("n001"));
  });

  it("is not placed if the only copy of its data is on a lost node", () => {
    const { cluster, planner } = settled(4, [["a", 8, 0]]);
    planner.feed(cluster.loseNode("n001"));
    expect(planToEnd(planner, 1e9).moves).toEqual([]);
  });

  it("is retried on the node where it failed only as a last resort", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(3);
    cluster.addIndex("a", 1, { replicas: 0 });
    const shard = cluster.shard("a", 0);
    const failed = { reason: "allocation_failed", nodeId: "n000", failedAttempts: 1 } as const;
    const copies = shard.copies.map((copy) => ({ ...copy, ...failed }));
    cluster.putShard("a", { ...shard, copies });
    const refuse = (nodeId: string): void => {
      planner.feed([{ kind: "refusal", nodeId, indexName: "a", shard: 0, isRefused: true }]);
    };
    const planner = plannerOf(cluster);
    refuse("n001");
    expect(targetsOf(planner)).toEqual(["n002"]);
    refuse("n002");
    expect(targetsOf(planner)).toEqual(["n000"]);
    refuse("n000");
    expect(targetsOf(planner)).toEqual([]);
    planner.feed([{ kind: "refusal", nodeId: "n001", indexName: "a", shard: 0, isRefused: false }]);
    expect(targetsOf(planner)).toEqual(["n001"]);
  });

  it("avoids nodes that have files of a deleted index with the same name", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    cluster.addIndex("a", 3, { replicas: 0 });
    const planner = plannerOf(cluster);
    const grave = { indexUuid: "old", indexName: "a", deletedAtMs: 0, holders: { n000: [0] } };
    planner.feed([{ kind: "tombstone", indexUuid: "old", tombstone: grave }]);
    expect(targetsOf(planner)).toEqual(["n001", "n001", "n001"]);
    planner.feed([{ kind: "tombstone", indexUuid: "old", tombstone: undefined }]);
    expect(new Set(targetsOf(planner))).toEqual(new Set(["n000", "n001"]));
  });

  it("is placed so that copies and primaries are balanced (ten shards, four nodes)", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(4);
    cluster.addIndex("a", 10);
    settle(cluster, plannerOf(cluster));
    expect([...cluster.copiesPerNode().values()]).toEqual([5, 5, 5, 5]);
    expect(primariesPerNode(cluster)).toEqual([2, 2, 3, 3]);
  });

  it("is left for the next plan if the current plan has reached its size limit", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(20);
    for (let i = 0; i < 12; i += 1) cluster.addIndex(`i${String(i)}`, 1_000, { replicas: 0 });
    const planner = plannerOf(cluster);
    const first = planToEnd(planner).moves;
    expect(first).toHaveLength(limits.placesListedCountMax);
    carryOut(cluster, planner, first);
    const rest = planToEnd(planner).moves;
    expect(rest).toHaveLength(12_000 - limits.placesListedCountMax);
  });
});

describe("primary roles", () => {
  it("are evened out by swaps with replicas, without moving data, after a node returns", () => {
    const { cluster, planner } = settled(4, [["a", 8, 1]]);
    planner.feed(cluster.loseNode("n001"));
    planner.feed(cluster.returnNode("n001"));
    const before = cluster.copiesPerNode();
    const all: DesiredMove[] = [];
    for (let { moves } = planToEnd(planner); moves.length > 0; moves = planToEnd(planner).moves) {
      all.push(...moves);
      carryOut(cluster, planner, moves);
    }
    expect(all.length).toBeGreaterThan(0);
    expect(all.every(({ kind, cause }) => kind === "swap" && cause === "balance")).toBe(true);
    expect(cluster.copiesPerNode()).toEqual(before);
    expect(primariesPerNode(cluster)).toEqual([2, 2, 2, 2]);
  });

  it("are evened out through a chain of replica promotions", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(3);
    cluster.addIndex("a", 4);
    // n000 has the primaries of three, n001 of one, n002 of none and shares shards with n001 alone.
    put(cluster, 0, ["n000", "n001"]);
    put(cluster, 1, ["n000", "n001"]);
    put(cluster, 2, ["n001", "n002"]);
    put(cluster, 3, ["n000", "n001"]);
    cluster.settings = { "cluster.routing.rebalance.enable": "primaries" };
    const planner = plannerOf(cluster);
    for (let { moves } = planToEnd(planner); moves.length > 0; moves = planToEnd(planner).moves) {
      carryOut(
        cluster,
        planner,
        moves.filter(({ kind }) => kind === "swap"),
      );
      if (moves.every(({ kind }) => kind !== "swap")) break;
    }
    expect(primariesPerNode(cluster)).toEqual([1, 1, 2]);
  });
});

describe("balancing", () => {
  it("distributes shards to new nodes round-robin", () => {
    const { cluster, planner } = settled(3, [["a", 60, 0]]);
    for (const nodeId of ["x", "y", "z"]) planner.feed(cluster.addNode(nodeId));
    const moves = planToEnd(planner).moves.filter(({ kind }) => kind === "relocate");
    expect(moves).toHaveLength(30);
    for (let turn = 0; turn < 10; turn += 1) {
      const targets = moves.slice(3 * turn, 3 * turn + 3).map(({ toNode }) => toNode);
      expect(targets.sort()).toEqual(["x", "y", "z"]);
    }
  });

  it("returns its first moves long before the whole plan is computed", () => {
    const { cluster, planner } = settled(3, [["a", 900, 1]]);
    planner.feed(cluster.addNode("new"));
    planner.begin({ nowMs: 0 });
    let steps = 0;
    while (planner.result().moves.length === 0) {
      expect(planner.step(1_000)).toBe("more");
      steps += 1;
    }
    expect(planner.result().isFinal).toBe(false);
    let rest = 0;
    while (planner.step(1_000) === "more") rest += 1;
    expect(rest).toBeGreaterThan(10 * steps);
  });

  it("evens out disk usage if the nodes have equally many copies", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    cluster.addIndex("big", 8, { replicas: 0 });
    cluster.addIndex("small", 8, { replicas: 0 });
    for (const name of ["big", "small"]) {
      for (let shard = 0; shard < 8; shard += 1) {
        place(cluster, name, shard, name === "big" ? "n000" : "n001");
        cluster.setSize(name, shard, name === "big" ? 1_000 * mebibyte : mebibyte);
      }
    }
    const planner = plannerOf(cluster);
    settle(cluster, planner);
    const bytes = bytesPerNode(cluster);
    expect(Math.abs((bytes.get("n000") ?? 0) - (bytes.get("n001") ?? 0))).toBeLessThanOrEqual(
      2_000 * mebibyte,
    );
  });

  it("moves only a few copies off a node with a much higher CPU load", () => {
    const indices = Array.from({ length: 20 }, (_, i) => [`i${String(i)}`, 3, 0] as const);
    const { cluster, planner } = settled(4, indices);
    const idle = { searchPerSec: 0, indexingPerSec: 0 };
    for (const nodeId of cluster.nodes.keys()) {
      cluster.cpuLoad.set(nodeId, { cpuPercent: nodeId === "n002" ? 97 : 30, ...idle });
      planner.feed(cluster.statsItems(nodeId));
    }
    const moves = settle(cluster, planner);
    expect(moves.length).toBeGreaterThan(0);
    expect(moves.every(({ fromNode }) => fromNode === "n002")).toBe(true);
    const left = cluster.copiesPerNode().get("n002") ?? 0;
    expect(left).toBeGreaterThanOrEqual(11);
    expect(left).toBeLessThan(15);
  });

  it("balances each storage tier separately", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(6, (i) => ({ tier: i < 2 ? "hot" : "cold" }));
    cluster.addIndex("h", 20, { tier: "hot", replicas: 0 });
    cluster.addIndex("c", 4, { tier: "cold", replicas: 0 });
    settle(cluster, plannerOf(cluster));
    expect([...cluster.copiesPerNode().values()]).toEqual([10, 10, 1, 1, 1, 1]);
    expect(planToEnd(plannerOf(cluster)).imbalanceBefore).toBe(0);
  });

  it("spreads an index in its tier, although a node of another tier has fewer copies", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(3, (i) => ({ tier: i < 2 ? "hot" : "cold" }));
    addIndexOn(cluster, "a", 8, ["n000"]);
    addIndexOn(cluster, "b", 8, ["n001"]);
    expect(settle(cluster, plannerOf(cluster))).not.toEqual([]);
    expect([...cluster.copiesPerNode().values()]).toEqual([8, 8, 0]);
  });
});

describe("an unchanged index is balanced by a later plan", () => {
  it("if the first plan has reached its limit of role changes", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    const shardsCount = 500;
    // Each index needs role changes for half of its shards, but the totals of the nodes are even.
    for (let i = 0; i < (2 * limits.swapsPerPlanCountMax) / shardsCount + 2; i += 1) {
      const nodeIds = i % 2 === 0 ? ["n000", "n001"] : ["n001", "n000"];
      addIndexOn(cluster, `i${String(100 + i)}`, shardsCount, nodeIds);
    }
    settle(cluster, plannerOf(cluster));
    expect(planToEnd(plannerOf(cluster)).moves.length).toBe(0);
  });

  it("if the first plan has only filled the nodes with few copies", () => {
    for (let seed = 1; seed <= 30; seed += 1) {
      const random = createRandom(seed);
      const cluster = new PlannedCluster();
      cluster.addNodes(3 + random.below(4));
      for (let i = 0; i < 6; i += 1) {
        const nodeId = `n00${String(random.below(cluster.nodes.size))}`;
        addIndexOn(cluster, `i${String(i)}`, 1 + random.below(8), [nodeId]);
      }
      settle(cluster, plannerOf(cluster));
      expect(planToEnd(plannerOf(cluster)).moves, `seed ${String(seed)}`).toEqual([]);
    }
  });

  it("if its only target had too many copies during the first plan", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    addIndexOn(cluster, "a", 8, ["n000"]);
    for (let i = 0; i < 30; i += 1) addIndexOn(cluster, `b${String(i)}`, 1, ["n001"]);
    cluster.disks.set("n000", { totalBytes: 1_000, usedBytes: 870 });
    const planner = plannerOf(cluster);
    expect(settle(cluster, planner)).toEqual([]);
    const disk = { totalBytes: 1_000, usedBytes: 100 };
    cluster.disks.set("n000", disk);
    planner.feed([{ kind: "stats", nodeId: "n000", disk, cpuLoad: undefined }]);
    expect(settle(cluster, planner).map(({ indexName }) => indexName)).toContain("a");
    expect(planToEnd(plannerOf(cluster)).moves).toEqual([]);
  });

  it("if the role changes of the first plan were not carried out", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    addIndexOn(cluster, "a", 2, ["n000", "n001"]);
    addIndexOn(cluster, "b", 2, ["n001", "n000"]);
    // The CPU usage makes the plan also search for moves, after its role changes.
    cluster.cpuLoad.set("n000", { cpuPercent: 80, searchPerSec: 0, indexingPerSec: 0 });
    const planner = plannerOf(cluster);
    const { moves } = planToEnd(planner);
    expect(moves.map(({ kind }) => kind)).toEqual(["swap", "swap"]);
    expect(planToEnd(planner).moves).toEqual(moves);
  });

  it("if its best target was not the cheapest node during the first plan", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(4);
    cluster.addIndex("a", 13, { replicas: 0 });
    // The nodes have 5, 5, 3 and 0 copies of this index, and 5, 5, 5 and 6 copies in total.
    for (let i = 0; i < 13; i += 1) put(cluster, i, [`n00${String(Math.floor(i / 5))}`]);
    for (let i = 0; i < 8; i += 1)
      addIndexOn(cluster, `b${String(i)}`, 1, [i < 6 ? "n003" : "n002"]);
    const planner = plannerOf(cluster);
    expect(planToEnd(planner).moves).toEqual([]);
    planner.feed(["b0", "b1"].map((indexName) => ({ kind: "indexGone", indexName })));
    expect(planToEnd(planner).moves).toMatchObject([{ indexName: "a", toNode: "n003" }]);
  });

  it("if a plan has spared its busy copies and then postponed their moves", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(4, (i) => ({ tier: i < 2 ? "hot" : "cold" }));
    const addIndex = (
      name: string,
      shardsCount: number,
      tier: string,
      nodeId: string,
    ): FeedItem[] => {
      cluster.addIndex(name, shardsCount, { replicas: 0, tier });
      cluster.placeAll(createRandom(1), [nodeId], name);
      const index = assertDefined(cluster.indices.get(name), "the index exists");
      const workload = { primary: 15, replica: 15 };
      return [
        { kind: "index", index },
        ...index.shards.map(({ number: shard }): FeedItem => ({
          kind: "workload",
          indexName: name,
          shard,
          workload,
        })),
      ];
    };
    const smallNames = Array.from({ length: 30 }, (_, i) => `small${String(i)}`);
    cluster.disks.set("n000", { totalBytes: 1_000, usedBytes: 870 });
    const planner = plannerOf(cluster);
    const nodeIds = [...cluster.nodes.keys()];
    const workload = { timeMs: 1e9, typicalMsPerSec: 15, isSteady: false, doubt: 0, nodeIds };
    const begin = planner.begin.bind(planner);
    planner.begin = (request) => {
      begin({ ...request, workload });
    };
    planner.feed(addIndex("skewed", 8, "hot", "n000"));
    planner.feed(smallNames.flatMap((name) => addIndex(name, 1, "hot", "n001")));
    expect(settle(cluster, planner)).toEqual([]);
    for (const indexName of smallNames.slice(8)) {
      cluster.indices.delete(indexName);
      planner.feed([{ kind: "indexGone", indexName }]);
    }
    planner.feed(addIndex("cold", 4, "cold", "n002"));
    expect(settle(cluster, planner).map(({ indexName }) => indexName)).toContain("skewed");
  });

  it("if the disks had no space during the first plan", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    addIndexOn(cluster, "a", 8, ["n000"]);
    addIndexOn(cluster, "b", 8, ["n001"]);
    const planner = plannerOf(cluster);
    const movesAt = (usedBytes: number): DesiredMove[] => {
      const disk = { totalBytes: 1_000, usedBytes };
      for (const nodeId of cluster.nodes.keys()) {
        planner.feed([{ kind: "stats", nodeId, disk, cpuLoad: undefined }]);
      }
      return settle(cluster, planner);
    };
    expect(movesAt(870)).toEqual([]);
    expect(movesAt(100)).not.toEqual([]);
  });
});

const missing: DesiredMove = {
  indexName: "",
  shard: 0,
  slot: 0,
  fromNode: "",
  toNode: "",
  kind: "place",
  cause: "place",
};

function settled(
  nodesCount: number,
  indices: readonly (readonly [name: string, shards: number, replicas: number])[],
): { readonly cluster: PlannedCluster; readonly planner: Planner } {
  const cluster = new PlannedCluster();
  cluster.addNodes(nodesCount);
  for (const [name, shards, replicas] of indices) cluster.addIndex(name, shards, { replicas });
  const planner = plannerOf(cluster);
  settle(cluster, planner);
  return { cluster, planner };
}

function placesOf(moves: readonly DesiredMove[]): DesiredMove[] {
  return moves.filter(({ kind }) => kind === "place");
}

function targetsOf(planner: Planner): string[] {
  return placesOf(planToEnd(planner).moves).map(({ toNode }) => toNode);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}

function primariesPerNode(cluster: PlannedCluster): number[] {
  const counts = new Map([...cluster.nodes.keys()].map((nodeId) => [nodeId, 0]));
  for (const { shards } of cluster.indices.values()) {
    for (const { copies } of shards) {
      const nodeId = copies.find(({ role }) => role === "primary")?.nodeId ?? "";
      counts.set(nodeId, (counts.get(nodeId) ?? 0) + 1);
    }
  }
  return [...counts.values()].sort((a, b) => a - b);
}

function bytesPerNode(cluster: PlannedCluster): Map<string, number> {
  const bytes = new Map<string, number>();
  for (const { name, shards } of cluster.indices.values()) {
    for (const { number, copies } of shards) {
      const size = cluster.sizes.get(`${name}/${String(number)}`) ?? 0;
      for (const { nodeId } of copies) bytes.set(nodeId, (bytes.get(nodeId) ?? 0) + size);
    }
  }
  return bytes;
}

/** Adds an index whose shards are all on the same nodes, the primary first. */
function addIndexOn(
  cluster: PlannedCluster,
  name: string,
  shardsCount: number,
  nodeIds: readonly string[],
): void {
  cluster.addIndex(name, shardsCount, { replicas: nodeIds.length - 1 });
  for (let shard = 0; shard < shardsCount; shard += 1) put(cluster, shard, nodeIds, name);
}

/** Puts a shard on nodes, the primary first. */
function put(
  cluster: PlannedCluster,
  number: number,
  nodeIds: readonly string[],
  name = "a",
): void {
  const shard = cluster.shard(name, number);
  const copies = nodeIds.map((nodeId, slot): ShardCopy => {
    const allocationId = `${String(number)}-${nodeId}`;
    return {
      slot,
      role: slot === 0 ? "primary" : "replica",
      nodeId,
      allocationId,
      state: "STARTED",
    };
  });
  const inSync = copies.map(({ allocationId }) => allocationId);
  cluster.putShard(name, { ...shard, copies, inSync, everStarted: true });
}

function place(cluster: PlannedCluster, indexName: string, number: number, nodeId: string): void {
  const shard = cluster.shard(indexName, number);
  const copies = shard.copies.map(({ slot, role }): ShardCopy => {
    return { slot, role, nodeId, allocationId: `${String(number)}-${nodeId}`, state: "STARTED" };
  });
  const inSync = copies.map(({ allocationId }) => allocationId);
  cluster.putShard(indexName, { ...shard, copies, inSync, everStarted: true });
}
