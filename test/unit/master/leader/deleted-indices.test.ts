/** Deleted indices on reference data nodes with the real leader, in virtual time. */
import { describe, expect, it, vi } from "vitest";

import { PersistentMap } from "../../../../src/common/base/persistent-map.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";
import type { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import { seedRange } from "../../../support/seed-range.js";
import {
  clusterOf,
  describeCrashes,
  propose,
  startLater,
  undelete,
  write,
} from "./deleted-indices.suite.js";
import {
  heldDeletionsKey,
  holdEntry,
} from "../../../../src/master/state/settings/held-deletions.js";

const keepFor = "cluster.indices.keep_deleted_for";

async function createAndDelete(cluster: DevNodeCluster, name: string, shards = 1): Promise<string> {
  await cluster.createIndex(name, shards, Math.min(1, cluster.nodes.size - 1));
  expect(await cluster.untilComplete(name)).toBe(true);
  expect(await write(cluster, name, "first")).toBe(true);
  return propose(cluster, { kind: "index.delete", name });
}

function namesOnNodes({ nodes }: DevNodeCluster): string[] {
  const held = [...nodes.values()].flatMap((node) => node.heldShards());
  return [...new Set(held.map(({ indexName }) => indexName))].sort();
}

describe("a soft-deleted index", () => {
  it("rejects writes until it is undeleted", async () => {
    const cluster = await clusterOf(2);
    const uuid = await createAndDelete(cluster, "logs");
    await cluster.clock.advance(10_000);
    const request = { index_name: "logs", shard_id: 0, document_id: "late", body: Buffer.alloc(1) };
    for (const node of cluster.nodes.values()) {
      await expect(node.handle("PutDocument", request)).rejects.toThrow(/block|primary/);
    }
    const { nodes, lastMoveSeq } = cluster.plane.fixture.state;
    expect([...nodes.values()].flatMap(({ dangling }) => dangling)).toEqual([]);
    await undelete(cluster, uuid);
    await cluster.clock.advance(100);
    expect(await write(cluster, "logs", "second")).toBe(true);
    expect(cluster.writesLostOnCopies("logs")).toEqual([]);
    expect(cluster.plane.fixture.state.lastMoveSeq).toBe(lastMoveSeq);
    expect(cluster.controller.leader().leaderStats()?.shardBytes("logs/0")).toBeGreaterThan(0);
  });

  it("outlasts its time while restored masters hold their deletions", async () => {
    const cluster = await clusterOf(1);
    const { plane, clock } = cluster;
    await createAndDelete(cluster, "before");
    await clock.advance(1000);
    const changes = { ...holdEntry(plane.nowMs()), [keepFor]: "5s" };
    await propose(cluster, { kind: "cluster.settings", changes });
    await createAndDelete(cluster, "after");
    await clock.advance(60_000);
    expect(namesOnNodes(cluster)).toEqual(["before"]);
    await propose(cluster, { kind: "cluster.settings", changes: { [heldDeletionsKey]: null } });
    await clock.advance(10_000);
    expect(namesOnNodes(cluster)).toEqual([]);
  });

  it("needs lookups in the state that grow at most linearly with deletions of its name", async () => {
    const cluster = await clusterOf(1);
    const lookupsAfter = async (count: number): Promise<number> => {
      while (cluster.plane.state.tombstones.size < count) await createAndDelete(cluster, "logs");
      await cluster.clock.advance(10_000);
      const get = vi.spyOn(PersistentMap.prototype, "get");
      try {
        await createAndDelete(cluster, "logs");
        await cluster.clock.advance(10_000);
        return get.mock.calls.length;
      } finally {
        get.mockRestore();
      }
    };
    const few = await lookupsAfter(15);
    expect(await lookupsAfter(60)).toBeLessThan(4 * few);
  });

  it("is purged when its retention time ends, even if the leader changes", async () => {
    const cluster = await clusterOf(2);
    await propose(cluster, { kind: "cluster.settings", changes: { [keepFor]: "60s" } });
    await createAndDelete(cluster, "logs");
    await cluster.clock.advance(30_000);
    cluster.plane.setLeading(false);
    cluster.plane.setLeading(true);
    await cluster.clock.advance(28_000);
    expect(namesOnNodes(cluster)).toEqual(["logs"]);
    await cluster.clock.advance(5_000);
    expect([namesOnNodes(cluster), cluster.plane.fixture.state.tombstones.size]).toEqual([[], 0]);
  });

  it("is kept separate from a new index that reuses its name", async () => {
    const cluster = await clusterOf(1);
    const uuid = await createAndDelete(cluster, "logs");
    await cluster.clock.advance(10_000);
    await cluster.createIndex("logs", 1, 0);
    await cluster.clock.advance(10_000);
    expect([...cluster.controller.shardStats()].flat()).toMatchObject([{ docsCount: 0 }]);
    const later = await propose(cluster, { kind: "index.delete", name: "logs" });
    await propose(cluster, { kind: "index.purge", uuids: [later] });
    await cluster.clock.advance(100);
    await undelete(cluster, uuid);
    await cluster.clock.advance(1_000);
    expect(cluster.node("n1").heldShards()).toMatchObject([{ indexUuid: uuid }]);
    expect(await write(cluster, "logs", "second")).toBe(true);
    expect(cluster.writesLostOnCopies("logs")).toEqual([]);
  });

  it("is purged before newer ones if a disk is nearly full", async () => {
    const equipment = { diskBytes: 1_000_000, copyBytes: 100_000 };
    const cluster = await clusterOf(1, { equipment });
    for (const name of ["a", "b", "c"]) await createAndDelete(cluster, name);
    await cluster.clock.advance(20_000);
    expect(namesOnNodes(cluster)).toEqual(["a", "b", "c"]);
    cluster.node("n1").setFaults({ ballastBytes: 680_000 });
    await cluster.clock.advance(10_000);
    expect(namesOnNodes(cluster)).toEqual(["c"]);
    await cluster.clock.advance(30_000);
    expect(namesOnNodes(cluster)).toEqual(["c"]);
  });

  it.each(["a replica", "a move"])(
    "is purged to free disk space for %s of another index's shard",
    async (what) => {
      const equipment = { diskBytes: 1_000_000, copyBytes: 440_000 };
      const cluster = await clusterOf(1, { equipment });
      await createAndDelete(cluster, "old");
      startLater(cluster.addNode("n2", { equipment }));
      await propose(cluster, { kind: "cluster.settings", changes: { [excluded]: "n1" } });
      await cluster.clock.advance(3_000);
      await cluster.createIndex("new", 1, what === "a replica" ? 1 : 0);
      await cluster.clock.advance(15_000);
      expect(namesOnNodes(cluster)).toEqual(["new", "old"]);
      const changes = { [excluded]: what === "a move" ? "n2" : null };
      await propose(cluster, { kind: "cluster.settings", changes });
      await cluster.clock.advance(30_000);
      expect(cluster.node("n1").heldShards()).toMatchObject([
        { indexName: "new", state: "STARTED" },
      ]);
    },
  );

  it("is kept if purging it would not help an unassigned replica", async () => {
    const cluster = await clusterOf(1, { equipment: { diskBytes: 1_000_000, copyBytes: 320_000 } });
    await cluster.createIndex("live", 1, 1);
    await createAndDelete(cluster, "old");
    await cluster.clock.advance(30_000);
    expect(namesOnNodes(cluster)).toEqual(["live", "old"]);
  });

  it("can still be undeleted after the masters were restored from a backup", async () => {
    const cluster = await clusterOf(2);
    const uuid = await createAndDelete(cluster, "logs");
    const restored = cluster.restore(cluster.plane.fixture.state);
    await cluster.clock.advance(60_000);
    await restored;
    await undelete(cluster, uuid);
    await cluster.clock.advance(1_000);
    expect(await write(cluster, "logs", "second")).toBe(true);
    expect(cluster.writesLostOnCopies("logs")).toEqual([]);
  });

  it("is purged if a new index would otherwise exceed a node's shard limit", async () => {
    const cluster = await clusterOf(1, { maxShards: 10 });
    for (const name of ["a", "b", "c"]) await createAndDelete(cluster, name, 7);
    const kinds = cluster.plane.appliedCommands.map(({ kind }) => kind);
    expect(kinds).not.toContain("shard.failed");
    expect(namesOnNodes(cluster)).toEqual(["c"]);
  });

  it("keeps its files if a backup from before its undeletion is restored", async () => {
    const cluster = await clusterOf(2);
    await propose(cluster, { kind: "cluster.settings", changes: { [keepFor]: "20s" } });
    const uuid = await createAndDelete(cluster, "logs");
    const backup = cluster.plane.fixture.state;
    await undelete(cluster, uuid);
    await cluster.clock.advance(100);
    const restored = cluster.restore(backup);
    await cluster.clock.advance(90_000);
    await restored;
    expect(namesOnNodes(cluster)).toEqual(["logs"]);
    expect(cluster.plane.fixture.state.nodes.get("n1")?.dangling).toHaveLength(1);
  });
});

describeCrashes(seedRange(1, 5));

const excluded = "cluster.routing.allocation.exclude._id";

describe("soft-deleted indices", () => {
  it("can be undeleted on a legacy Go data node, even after the node restarts", async () => {
    const harness = await LeaderFixture.start({ go: 1, isUpgraded: true });
    await harness.createIndex("logs", { numberOfShards: 2, numberOfReplicas: 0 });
    await harness.clock.advance(3_000);
    const { uuid } = harness.plane.fixture.index("logs");
    await harness.propose({ kind: "index.delete", name: "logs" });
    harness.node("g1").restart();
    await harness.join(harness.node("g1"));
    await harness.clock.advance(10_000);
    await harness.propose({ kind: "index.undelete", uuid, withoutAliases: false });
    await harness.clock.advance(10_000);
    expect(harness.stateCounts("logs")).toBe("STARTED 2");
    expect(harness.shardRequests().sort()).toEqual(["g1 create logs/0", "g1 create logs/1"]);
  });

  it("do not block the reuse of an index name after a legacy Go data node is wiped", async () => {
    const harness = await LeaderFixture.start({ go: 1, isUpgraded: true });
    const node = harness.node("g1");
    for (let round = 0; round < 2; round += 1) {
      await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
      await harness.clock.advance(3_000);
      expect(harness.stateCounts("logs")).toBe("STARTED 1");
      await harness.propose({ kind: "index.delete", name: "logs" });
      node.wipe();
      node.restart();
      await harness.join(node);
      await harness.clock.advance(10_000);
    }
  });

  it("are purged on name reuse if the data nodes identify indices only by name", async () => {
    const harness = await LeaderFixture.start({ capable: 1, isUpgraded: true });
    for (let round = 0; round < 2; round += 1) {
      await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
      await harness.clock.advance(100);
      expect(harness.stateCounts("logs")).toBe("STARTED 1");
      expect(harness.plane.fixture.state.tombstones.size).toBe(0);
      await harness.propose({ kind: "index.delete", name: "logs" });
    }
  });
});
