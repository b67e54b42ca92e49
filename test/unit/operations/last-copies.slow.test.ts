/** Drains, `node remove` and `index deleted` report the last copy of a shard correctly. */
import { describe, expect, it } from "vitest";

import { createRandom } from "../../../src/base/random.js";
import type { DrainProgress__Output as Progress } from "../../../src/generated/quidditch/master/DrainProgress.js";
import type { ListDeletedIndicesResponse__Output as Deleted } from "../../../src/generated/quidditch/master/ListDeletedIndicesResponse.js";
import type { ListNodeIntentsResponse__Output as Intents } from "../../../src/generated/quidditch/master/ListNodeIntentsResponse.js";
import { inBackground } from "../../support/cli/simulated-rollout.js";
import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

interface Warnings {
  readonly warnings: readonly string[];
}

async function progressOf(operated: OperatedCluster): Promise<Progress | null | undefined> {
  const { intents } = await operated.call<Intents>("ListNodeIntents", { node_id: "n1" });
  return intents[0]?.progress;
}

/** The only copy of `books` is on n1, and a move to n2 takes `recoveryMs`. */
async function withOneCopy(recoveryMs: number): Promise<OperatedCluster> {
  const operated = await OperatedCluster.start(1);
  await operated.createIndex("books", 1, 0);
  await operated.addNode("n2", { equipment: { recoveryMs } });
  return operated;
}

describe("a node that is being drained", () => {
  it.each(["stops", "crashes"])(
    "is not reported as drained if it %s while holding the only copy of a shard",
    async (how) => {
      const operated = await withOneCopy(30_000);
      const { cluster } = operated;
      await operated.setIntent("drain", "n1");
      await cluster.clock.advance(2_000);
      if (how === "stops") await operated.runUntilDone(cluster.node("n1").stop());
      else cluster.node("n1").crash();
      await cluster.clock.advance(30_000);
      expect(await progressOf(operated)).toMatchObject({
        is_empty: false,
        last_copies: [{ index_name: "books", shard_id: 0, is_deleted: false }],
      });
      await operated.runUntilDone(cluster.node("n1").start());
      await cluster.clock.advance(180_000);
      expect(await progressOf(operated)).toMatchObject({ is_empty: true, last_copies_count: 0 });
    },
  );

  it("is reported as drained only after its last copy has moved", async () => {
    const operated = await withOneCopy(30_000);
    await operated.setIntent("drain", "n1");
    await operated.cluster.clock.advance(10_000);
    expect((await operated.findings()).findings).toMatchObject([
      { kind: "node_intent", consequences: ["It gets no new copies", "1 copy has not left yet"] },
    ]);
    await operated.cluster.clock.advance(60_000);
    expect((await operated.findings()).findings).toMatchObject([{ kind: "node_drained" }]);
  });

  it("is not reported as drained while it has the last copy of a soft-deleted index", async () => {
    const operated = await withOneCopy(0);
    const { uuid } = operated.cluster.plane.fixture.index("books");
    await operated.propose({ kind: "index.delete", name: "books" });
    await operated.setIntent("drain", "n1");
    await operated.cluster.clock.advance(10_000);
    expect(await progressOf(operated)).toMatchObject({
      is_empty: false,
      copies_left: 1,
      last_copies: [{ index_uuid: uuid, is_deleted: true }],
    });
    const { findings } = await operated.findings();
    const ofNode = findings.find(({ subjects }) => subjects.includes("n1"));
    expect(ofNode?.severity).toBe("warning");
    expect(ofNode?.consequences.join()).toContain("last copies that cannot move");
    await operated.call("PurgeIndex", { index: uuid });
    expect(await progressOf(operated)).toMatchObject({ is_empty: true });
  });

  it("is reported as drained despite a redundant copy of a soft-deleted index", async () => {
    const operated = await OperatedCluster.start(2);
    await operated.createIndex("books", 1, 1);
    await operated.propose({ kind: "index.delete", name: "books" });
    await operated.setIntent("drain", "n1");
    expect(await progressOf(operated)).toMatchObject({ is_empty: true });
    await operated.setIntent("drain", "n2");
    expect(await progressOf(operated)).toMatchObject({ is_empty: false });
  });

  it("is not reported as drained once its copy of a soft-deleted index becomes the last one", async () => {
    const operated = await OperatedCluster.start(2);
    await operated.createIndex("books", 1, 1);
    await operated.propose({ kind: "index.delete", name: "books" });
    await operated.setIntent("drain", "n1");
    operated.cluster.node("n2").crash();
    await operated.cluster.clock.advance(40_000);
    await operated.addNode("n2");
    await operated.cluster.clock.advance(30_000);
    expect(operated.cluster.plane.fixture.state.nodes.get("n2")?.status).toBe("healthy");
    expect(await progressOf(operated)).toMatchObject({ is_empty: false });
  });

  it("is not reported as drained if its outdated copy is all that is left of a shard", async () => {
    const operated = await OperatedCluster.start(2);
    const { cluster } = operated;
    await operated.createIndex("books", 1, 1);
    await operated.setIntent("drain", "n1");
    for (const nodeId of ["n1", "n2"]) {
      cluster.node(nodeId).crash();
      await cluster.clock.advance(20_000);
    }
    await operated.runUntilDone(cluster.node("n1").start());
    await operated.addNode("n2");
    await cluster.clock.advance(120_000);
    expect(await progressOf(operated)).toMatchObject({
      is_empty: false,
      last_copies: [{ index_name: "books", is_outdated: true }],
    });
  });
});

it("removing a lost node warns if it had the last copy of a soft-deleted index", async () => {
  const operated = await withOneCopy(0);
  const unavailableCounts = async (): Promise<(number | undefined)[]> => {
    const { indices } = await operated.call<Deleted>("ListDeletedIndices");
    return indices.map((index) => index.unavailable_shards_count);
  };
  await operated.propose({ kind: "index.delete", name: "books" });
  expect(await unavailableCounts()).toEqual([0]);
  operated.cluster.node("n1").crash();
  await operated.cluster.clock.advance(30_000);
  expect(await unavailableCounts()).toEqual([1]);
  const removal = await operated.call<Warnings>("RemoveNode", { node_id: "n1" });
  expect(removal.warnings).toEqual([expect.stringContaining("deleted index [books]")]);
  const restore = await operated.call<Warnings>("UndeleteIndex", { index: "books" });
  expect(restore.warnings).toEqual([expect.stringContaining("1 shard has no copy")]);
});

/** Stops, crashes or starts a node, deletes or restores an index, or changes the leader. */
async function disturb(operated: OperatedCluster, action: number, nodeId: string): Promise<void> {
  const { plane, clock } = operated.cluster;
  const node = operated.cluster.node(nodeId);
  const name = action % 2 === 0 ? "solo" : "pair";
  if (action < 4 && !node.isUp) await operated.runUntilDone(node.start());
  else if (action === 0) await operated.runUntilDone(node.stop());
  else if (action === 1) node.crash();
  else if (action === 2) {
    plane.loseAllMembers();
    await clock.advance(1_000);
    plane.restoreAsFollower(plane.fixture.state);
    plane.setLeading(true);
  } else if (plane.fixture.state.indices.has(name)) {
    await operated.propose({ kind: "index.delete", name });
  } else await operated.call("UndeleteIndex", { index: name });
}

const seeds = Array.from({ length: 12 }, (_, at) => at + 1);

it.each(seeds)("destroying a fully drained node loses no data (seed %i)", async (seed) => {
  const random = createRandom(seed);
  const operated = await OperatedCluster.start(3, { equipment: { recoveryMs: 5_000 } }, seed);
  const { cluster } = operated;
  const names = ["solo", "pair"];
  const exists = (name: string): boolean => cluster.plane.fixture.state.indices.has(name);
  const restoreAll = async (): Promise<void> => {
    for (const node of cluster.nodes.values()) {
      if (!node.isUp && !isDestroyed(node.nodeId)) await operated.runUntilDone(node.start());
    }
    for (const name of names) {
      if (!exists(name)) await operated.call("UndeleteIndex", { index: name });
    }
  };
  let isEmpty = false;
  const isDestroyed = (nodeId: string): boolean => isEmpty && nodeId === "n1";
  for (const [replicasCount, name] of names.entries()) {
    await operated.createIndex(name, 3, replicasCount);
  }
  await operated.setIntent("drain", "n1");
  for (let step = 0; step < 100 && !isEmpty; step += 1) {
    for (const name of names) {
      for (const shard of [0, 1, 2]) {
        inBackground(cluster.write(name, shard, { id: `d${String(step)}`, body: "x" }));
      }
    }
    await cluster.clock.advance(random.below(4_000));
    const nodeId = random.below(2) === 0 ? "n1" : `n${String(2 + random.below(2))}`;
    await (step < 15 ? disturb(operated, random.below(6), nodeId) : restoreAll());
    await cluster.clock.advance(100);
    isEmpty = (await progressOf(operated))?.is_empty === true;
  }
  expect(isEmpty).toBe(true);
  cluster.node("n1").crash();
  await restoreAll();
  await cluster.clock.advance(30_000);
  expect(cluster.acknowledgedWrites.size).toBeGreaterThan(0);
  for (const name of names) {
    expect(await cluster.untilComplete(name, 300_000)).toBe(true);
    expect(cluster.writesLostOnCopies(name)).toEqual([]);
  }
});
