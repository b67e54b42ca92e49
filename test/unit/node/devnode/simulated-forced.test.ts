import { beforeEach, describe, expect, it, vi } from "vitest";

import { primaryOf, type ShardCopy } from "../../../../src/common/model/model.js";
import { documentIdsOn, writeDocument } from "../../../support/devnode/documents.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";

let cluster: DevNodeCluster;

const index = "books";

/** Three nodes and an index with one shard and one replica, complete. */
beforeEach(async () => {
  cluster = await DevNodeCluster.withNodes(1, 3);
  await cluster.createIndex(index, 1, 1);
  expect(await cluster.untilComplete(index)).toBe(true);
});

const write = (id: string): Promise<boolean> => writeDocument(cluster, index, id);
const idsOn = (nodeId: string): string[] => documentIdsOn(cluster, index, nodeId);

function copyOf(role: ShardCopy["role"]): ShardCopy {
  const found = cluster.shard(index).copies.find((copy) => copy.role === role);
  if (found === undefined) throw new Error(`no ${role}`);
  return found;
}

interface Lost {
  /** Had every document, and went last. */
  readonly complete: ShardCopy;
  /** Lacks the document "late". */
  readonly stale: ShardCopy;
  /** Never had a copy. */
  readonly third: string;
}

/** No live node has all documents: the replica was lost first, then temporarily the primary. */
async function lose(): Promise<Lost> {
  await write("early");
  const [complete, stale] = [copyOf("primary"), copyOf("replica")];
  const third = ["n1", "n2", "n3"].find((one) => ![complete.nodeId, stale.nodeId].includes(one));
  if (third === undefined) throw new Error("no third node");
  cluster.node(third).crash();
  cluster.node(stale.nodeId).crash();
  expect(await write("late")).toBe(true);
  cluster.node(complete.nodeId).crash();
  await cluster.clock.advanceUntil(
    () => primaryOf(cluster.shard(index))?.state === "UNASSIGNED",
    60_000,
  );
  await start(stale.nodeId);
  await start(third);
  expect(primaryOf(cluster.shard(index))?.state).toBe("UNASSIGNED");
  return { complete, stale, third };
}

async function start(nodeId: string): Promise<void> {
  const started = cluster.node(nodeId).start();
  await cluster.clock.advance(5_000);
  await started;
}

async function force(action: "stalePrimary" | "emptyPrimary", nodeId: string): Promise<void> {
  const { slot } = copyOf("primary");
  const allocationId = "forced----------------";
  const decided = cluster.applyAssignment(index, {
    action,
    slot,
    nodeId,
    allocationId,
    acceptDataLoss: true,
  });
  await cluster.clock.advance(10);
  await decided;
}

/** Everything that is on the nodes is a copy that the state knows, with the same documents. */
function expectOneTruth(ids: readonly string[]): void {
  const shard = cluster.shard(index);
  expect(shard.superseded).toEqual([]);
  const known = shard.copies.map((copy) => `${copy.nodeId} ${copy.allocationId}`).sort();
  const held = [...cluster.nodes.values()].flatMap((node) =>
    node.heldShards().map((one) => `${node.nodeId} ${one.allocationId}`),
  );
  expect(held.sort()).toEqual(known);
  for (const copy of shard.copies) expect(idsOn(copy.nodeId)).toEqual([...ids].sort());
  for (const { dangling } of cluster.plane.fixture.state.nodes.values()) {
    expect(dangling).toEqual([]);
  }
}

describe("forcing a stale copy to become primary", () => {
  it("replaces the data of all other copies, including the old primary", async () => {
    const { complete, stale } = await lose();
    await force("stalePrimary", stale.nodeId);
    expect(await cluster.untilComplete(index)).toBe(true);
    expect(idsOn(stale.nodeId)).toEqual(["early"]);
    expect(await write("after")).toBe(true);
    await start(complete.nodeId);
    await cluster.clock.advance(30_000);
    expect(await cluster.untilComplete(index)).toBe(true);
    expectOneTruth(["early", "after"]);
  });

  it("fails harmlessly on a node that has no files of the shard", async () => {
    const { complete, third } = await lose();
    await force("stalePrimary", third);
    await cluster.clock.advance(10_000);
    const given = copyOf("primary");
    expect(given).toMatchObject({ state: "UNASSIGNED", allocationId: complete.allocationId });
    expect(given).toHaveProperty("detail", expect.stringContaining("no files of books:0 found"));
    await start(complete.nodeId);
    expect(await cluster.untilComplete(index)).toBe(true);
    await cluster.clock.advance(30_000);
    expectOneTruth(["early", "late"]);
    expect(cluster.writesLostOnCopies(index)).toEqual([]);
  });

  it("leaves that copy on disk as dangling data if its node crashes midway", async () => {
    const { complete, stale } = await lose();
    cluster.node(stale.nodeId).setFaults({ crashAt: "create-done" });
    await force("stalePrimary", stale.nodeId);
    await cluster.clock.advance(1000);
    await start(stale.nodeId);
    await start(complete.nodeId);
    expect(await cluster.untilComplete(index)).toBe(true);
    expect(idsOn(copyOf("primary").nodeId)).toEqual(["early", "late"]);
    expect(idsOn(stale.nodeId)).toEqual(["early"]);
    expect(cluster.plane.fixture.state.nodes.get(stale.nodeId)?.dangling).toHaveLength(1);
  });

  it("leaves all copies identical despite an unnoticed node restart", async () => {
    const { complete, stale } = await lose();
    const node = cluster.node(stale.nodeId);
    node.setFaults({ crashAt: "create-done" });
    // A refused probe would show the loss at once.
    const crash = node.crash.bind(node);
    vi.spyOn(node, "crash").mockImplementationOnce(() => {
      cluster.cuts.add(`master ${stale.nodeId}`);
      crash();
    });
    await force("stalePrimary", stale.nodeId);
    await cluster.clock.advanceUntil(() => !node.isUp, 20_000);
    expect(node.isUp).toBe(false);
    const started = node.start();
    await cluster.clock.advance(100);
    cluster.cuts.clear();
    await cluster.clock.advance(5000);
    await started;
    await start(complete.nodeId);
    await cluster.clock.advanceUntil(() => cluster.isComplete(index), 120_000);
    await cluster.clock.advance(30_000);
    // Either primary may have won; there is one of them, and every copy agrees with it.
    expect(cluster.isComplete(index)).toBe(true);
    expectOneTruth(idsOn(copyOf("primary").nodeId));
  });
});

describe("forcing an empty primary", () => {
  it.each([
    ["a stale copy", "stale"],
    ["no copy", "third"],
  ] as const)(
    "discards the shard's documents on all nodes (the target node has %s)",
    async (_, which) => {
      const lost = await lose();
      const nodeId = which === "third" ? lost.third : lost.stale.nodeId;
      await force("emptyPrimary", nodeId);
      expect(await cluster.untilComplete(index)).toBe(true);
      expect(await write("new")).toBe(true);
      await start(lost.complete.nodeId);
      await cluster.clock.advance(30_000);
      expect(await cluster.untilComplete(index)).toBe(true);
      expectOneTruth(["new"]);
    },
  );
});

describe("an index write block", () => {
  it("applies until it is removed, even after a primary failover", async () => {
    await write("before");
    const set = async (value: string): Promise<void> => {
      const done = cluster.setCustomSettings(index, { "index.blocks.write": value });
      await cluster.clock.advance(2_000);
      await done;
    };
    await set("true");
    expect(await write("blocked")).toBe(false);
    cluster.node(copyOf("primary").nodeId).crash();
    expect(await cluster.untilComplete(index)).toBe(true);
    expect(await write("still blocked")).toBe(false);
    await set("false");
    expect(await write("after")).toBe(true);
    expect(idsOn(copyOf("primary").nodeId)).toEqual(["after", "before"]);
  });
});

describe("a simulated data node", () => {
  it("takes the configured time to complete a recovery", async () => {
    const places = cluster.shard(index).copies.map((copy) => copy.nodeId);
    const third = ["n1", "n2", "n3"].find((nodeId) => !places.includes(nodeId)) ?? "";
    cluster.node(third).setFaults({ recoveryMs: 60_000 });
    const grown = cluster.setReplicas(index, 2);
    await cluster.clock.advance(55_000);
    await grown;
    expect(cluster.isComplete(index)).toBe(false);
    expect(await cluster.untilComplete(index, 10_000)).toBe(true);
  });

  it("reports its tier, version, labels and disk size", async () => {
    const node = cluster.addNode("n4", {
      tier: "cold",
      version: "2.0.0",
      labels: { zone: "b" },
      equipment: { diskBytes: 1_000_000, ballastBytes: 400_000 },
    });
    await start("n4");
    expect(cluster.plane.fixture.state.nodes.get("n4")).toMatchObject({
      attributes: { storageTier: "cold", version: "2.0.0", labels: { zone: "b" } },
    });
    const stats = await node.handle("GetNodeStats", {});
    expect(stats).toMatchObject({ disk_total_bytes: 1_000_000, disk_used_bytes: 400_000 });
  });
});
