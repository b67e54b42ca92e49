/** Which nodes may restart together, beside an exhaustive search on small clusters. */
import { describe, expect, it } from "vitest";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import {
  noLeaderStats,
  type LeaderStats,
} from "../../../../../src/master/placement/view/leader-stats.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import {
  largestSet,
  type RestartAdvice,
} from "../../../../../src/master/placement/explain/safe-to-restart.js";
import { safeToRestart } from "../../../../support/placement/sync-queries.js";
import { isActive, type ClusterState } from "../../../../../src/common/model/model.js";
import { nodeOffline, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";

function ask(
  cluster: StateFixture,
  candidates?: readonly string[],
  leaderStats: Partial<LeaderStats> = {},
): RestartAdvice {
  const view = new ClusterView(cluster.state, 0);
  return safeToRestart(view, { ...noLeaderStats, ...leaderStats }, candidates);
}

/** Puts copies of a new index of one shard on the nodes, all started, the first as primary. */
function put(cluster: StateFixture, name: string, nodes: readonly string[]): void {
  createIndex(cluster, name, { numberOfReplicas: nodes.length - 1 });
  for (const [slot, nodeId] of nodes.entries()) {
    cluster.assign(name, slot, nodeId);
    cluster.start(name, slot);
  }
}

describe("the restart safety check", () => {
  it("reports that two nodes with the only copies of a shard may restart separately, but not together", () => {
    const cluster = StateFixture.withNodes(3);
    put(cluster, "logs", ["n1", "n2"]);
    put(cluster, "other", ["n2", "n3"]);
    const { together, nodes } = ask(cluster);
    expect(together).toEqual(["n1", "n3"]);
    expect(nodes[1]).toMatchObject({ nodeId: "n2", isSafe: true });
    expect(nodes[1]?.why).toBe(
      "safe to restart alone, but not together with n1: [logs][0] would have no active in-sync copy",
    );
    expect(ask(cluster, ["n2"]).nodes[0]?.why).toContain("on another node");
  });
});

describe("a soft-deleted index", () => {
  const note = "; a restore of deleted indices would need 1 shard from this node";

  function withDeleted(nodes: readonly string[]): StateFixture {
    const cluster = StateFixture.withNodes(2);
    cluster.upgrade();
    put(cluster, "logs", nodes);
    cluster.ok({ kind: "index.delete", name: "logs" });
    return cluster;
  }

  it("does not make it unsafe to restart the node with its last copy", () => {
    const cluster = withDeleted(["n1"]);
    expect(ask(cluster)).toMatchObject({
      together: ["n1", "n2"],
      alreadyDownCount: 0,
      nodes: [
        { isSafe: true, shardsAtRiskCount: 0, why: `the node has no active copy${note}` },
        { isSafe: true, why: "the node has no active copy" },
      ],
    });
    cluster.ok({ kind: "index.purge", uuids: [...cluster.state.tombstones.keys()] });
    expect(ask(cluster).nodes[0]?.why).toBe("the node has no active copy");
  });

  it("is flagged before a node restart only if that node has the last copy", () => {
    const cluster = withDeleted(["n1", "n2"]);
    expect(ask(cluster).together).toEqual(["n1", "n2"]);
    expect(ask(cluster).nodes[0]?.why).not.toContain(note);
    cluster.ok(nodeOffline("n2"));
    expect(ask(cluster, ["n1"]).nodes[0]?.why).toContain(note);
  });
});

describe("a relocating shard copy", () => {
  it("counts on both its source and its target node in the restart safety check", () => {
    const cluster = StateFixture.withNodes(3);
    put(cluster, "logs", ["n1", "n2"]);
    const move = { action: "relocate", slot: 1, nodeId: "n3", allocationId: "moved" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    expect(ask(cluster, ["n1", "n3"]).together).toHaveLength(1);
    expect(ask(cluster, ["n1", "n2"]).together).toHaveLength(1);
    expect(ask(cluster, ["n2", "n3"]).together).toEqual(["n2", "n3"]);
    expect(ask(cluster, ["n1"], { isOpening: (id) => id === "n3" }).together).toEqual(["n1"]);
  });
});

/** True if every shard that is served now is still served without these nodes. */
function survives(state: ClusterState, down: ReadonlySet<string>): boolean {
  for (const index of state.indices.values()) {
    for (const shard of index.shards) {
      const active = shard.copies.filter(isActive);
      const isLost = active.every(
        (copy) => down.has(copy.nodeId) || state.nodes.get(copy.nodeId)?.status !== "healthy",
      );
      if (active.some((copy) => down.has(copy.nodeId)) && isLost) return false;
    }
  }
  return true;
}

/** The size of the largest set of candidates that {@link survives}, by trying every set. */
function largestByTrying(state: ClusterState, candidates: readonly string[]): number {
  const bitOf = (nodeId: string): number => 1 << candidates.indexOf(nodeId);
  const shards = [...state.indices.values()].flatMap((index) => index.shards);
  const masks = shards.flatMap((shard) => {
    const nodes = shard.copies.filter(isActive).map((copy) => copy.nodeId);
    const kept = nodes.filter((nodeId) => state.nodes.get(nodeId)?.status === "healthy");
    if (kept.some((nodeId) => !candidates.includes(nodeId))) return [];
    const held = nodes.filter((nodeId) => candidates.includes(nodeId));
    return [{ held: sumOf(held.map(bitOf)), kept: sumOf(kept.map(bitOf)) }];
  });
  let best = 0;
  for (let down = 0; down < 1 << candidates.length; down += 1) {
    const isLost = masks.some(({ held, kept }) => (held & down) !== 0 && (kept & ~down) === 0);
    if (!isLost) best = Math.max(best, bitsOf(down));
  }
  return best;
}

function sumOf(bits: readonly number[]): number {
  return bits.reduce((sum, bit) => sum | bit, 0);
}

function bitsOf(mask: number): number {
  return mask === 0 ? 0 : (mask & 1) + bitsOf(mask >>> 1);
}

function randomCluster(random: Random): StateFixture {
  const nodesCount = 2 + random.below(9);
  const cluster = StateFixture.withNodes(nodesCount);
  const names = Array.from({ length: nodesCount }, (_, n) => `n${String(n + 1)}`);
  const indicesCount = 1 + random.below(8);
  for (let i = 0; i < indicesCount; i += 1) {
    const copies = Math.min(nodesCount, 1 + random.below(4) + (random.below(5) === 0 ? 0 : 1));
    const order = names.map((name) => ({ name, key: random.uint32() }));
    order.sort((a, b) => a.key - b.key);
    const chosen = order.slice(0, copies).map((one) => one.name);
    put(cluster, `i${String(i)}`, chosen);
  }
  if (random.below(3) === 0) cluster.ok(nodeOffline("n1", { status: "unhealthy" }));
  if (random.below(4) === 0) cluster.ok(nodeOffline("n2"));
  return cluster;
}

describe("the largest set of nodes that can restart together", () => {
  it("keeps every shard available in 80 random clusters", () => {
    let manyTogether = 0;
    let proven = 0;
    let unsafe = 0;
    for (let seed = 1; seed <= 80; seed += 1) {
      const random = createRandom(seed);
      const cluster = randomCluster(random);
      const all = cluster.state.nodes.sortedKeys();
      const candidates = random.below(2) === 0 ? all : all.filter(() => random.below(3) > 0);
      const advice = ask(cluster, candidates);
      expect(survives(cluster.state, new Set(advice.together))).toBe(true);
      const largest = largestByTrying(cluster.state, candidates);
      expect(advice.together.length).toBeGreaterThanOrEqual(largest - 1);
      if (advice.isLargest) {
        expect(advice.together).toHaveLength(largest);
        proven += 1;
      }
      for (const { nodeId, isSafe, shardsAtRisk, shardsAtRiskCount } of advice.nodes) {
        expect(isSafe).toBe(survives(cluster.state, new Set([nodeId])));
        expect(shardsAtRiskCount > 0).toBe(!isSafe);
        expect(shardsAtRisk.length).toBeGreaterThanOrEqual(Math.min(shardsAtRiskCount, 1));
        if (!isSafe) unsafe += 1;
      }
      if (advice.together.length > 1) manyTogether += 1;
    }
    expect(manyTogether).toBeGreaterThan(20);
    expect(proven).toBeGreaterThan(60);
    expect(unsafe).toBeGreaterThan(20);
  });

  it("includes almost half of the nodes if shards are replicated in a ring", () => {
    const cluster = StateFixture.withNodes(40);
    for (let n = 1; n <= 40; n += 1) {
      put(cluster, `i${String(n)}`, [`n${String(n)}`, `n${String((n % 40) + 1)}`]);
    }
    const advice = ask(cluster);
    expect(survives(cluster.state, new Set(advice.together))).toBe(true);
    expect(advice.together.length).toBeGreaterThanOrEqual(18);
  });
});

describe("the check whether a node is safe to restart", () => {
  it("fails if the node has a shard's last in-sync copy, and names that shard", () => {
    const cluster = StateFixture.withNodes(3);
    put(cluster, "a", ["n1", "n2"]);
    put(cluster, "b", ["n3"]);
    createIndex(cluster, "c", { numberOfReplicas: 1 });
    cluster.assign("c", 0, "n1");
    cluster.start("c", 0);
    cluster.assign("c", 1, "n2");
    const advice = ask(cluster);
    expect(advice.together).toEqual(["n2"]);
    expect(advice.nodes).toEqual([
      {
        nodeId: "n1",
        isSafe: false,
        why: "1 shard has its only active in-sync copy on this node",
        shardsAtRisk: [{ indexName: "c", shard: 0, why: "last_in_sync_copy" }],
        shardsAtRiskCount: 1,
        hasReplicatedRisk: true,
      },
      {
        nodeId: "n2",
        isSafe: true,
        why: "every shard on this node has an active in-sync copy on another node",
        shardsAtRisk: [],
        shardsAtRiskCount: 0,
      },
      {
        nodeId: "n3",
        isSafe: false,
        why: "1 shard has its only active in-sync copy on this node",
        shardsAtRisk: [{ indexName: "b", shard: 0, why: "no_replicas" }],
        shardsAtRiskCount: 1,
      },
    ]);
  });

  it("passes for an empty node, but not for an unknown node", () => {
    const cluster = StateFixture.withNodes(3);
    put(cluster, "a", ["n1"]);
    cluster.ok(nodeOffline("n1"));
    createIndex(cluster, "new");
    const advice = ask(cluster, ["n2", "n9"]);
    expect(advice.nodes.map(({ nodeId, isSafe, why }) => [nodeId, isSafe, why])).toEqual([
      ["n2", true, "the node has no active copy"],
      ["n9", false, "data node not found"],
    ]);
    expect(advice.together).toEqual(["n2"]);
    expect(advice.alreadyDown).toEqual([
      { indexName: "a", shard: 0, why: "already_down" },
      { indexName: "new", shard: 0, why: "already_down" },
    ]);
    expect(advice.alreadyDownCount).toBe(2);
  });

  it("fails if the only other copy of a shard is on a node that is not ready or is about to restart", () => {
    const cluster = StateFixture.withNodes(2);
    put(cluster, "a", ["n1", "n2"]);
    expect(ask(cluster, ["n1"]).together).toEqual(["n1"]);
    expect(ask(cluster, ["n1"], { isReady: (id) => id !== "n2" }).together).toEqual([]);
    cluster.ok({
      kind: "node.intent",
      nodeId: "n2",
      intent: "restart",
      replacementId: "",
      owner: "ops",
      reason: "",
      expiresAtMs: 0,
    });
    expect(ask(cluster, ["n1"]).together).toEqual([]);
    expect(ask(cluster).together).toHaveLength(1);
  });

  it("lists a bounded number of shards at risk, but counts them all", () => {
    const cluster = StateFixture.withNodes(1);
    createIndex(cluster, "a", { numberOfShards: 30 });
    for (let shard = 0; shard < 30; shard += 1) {
      cluster.assign("a", 0, "n1", shard);
      cluster.start("a", 0, shard);
    }
    cluster.ok(nodeRegister("n2"));
    const [node] = ask(cluster).nodes;
    expect(node?.shardsAtRisk).toHaveLength(limits.listedShardsCountMax);
    expect(node?.shardsAtRiskCount).toBe(30);
  });
});

describe("the search for nodes that can restart together", () => {
  it("finds the largest set that leaves every shard available", () => {
    expect(largestSet(3, [])).toEqual({ members: [0, 1, 2], isLargest: true });
    expect(largestSet(4, [[0, 1, 2]]).members).toHaveLength(3);
    const pairs = Array.from({ length: 24 }, (_, a) => a).flatMap((a) =>
      Array.from({ length: a }, (_, b): [number, number] => [b, a]),
    );
    expect(largestSet(24, pairs)).toMatchObject({ isLargest: true, members: [expect.any(Number)] });
  });
});
