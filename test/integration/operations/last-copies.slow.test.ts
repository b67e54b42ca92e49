/** Drains, `node remove` and `index deleted` report the last copy of a shard correctly. */
import { describe, expect, it } from "vitest";

import { createRandom } from "../../../src/common/base/random.js";
import type { DrainProgress__Output as Progress } from "../../../src/common/generated/quidditch/master/DrainProgress.js";
import type { ListDeletedIndicesResponse__Output as Deleted } from "../../../src/common/generated/quidditch/master/ListDeletedIndicesResponse.js";
import type { ListNodeIntentsResponse__Output as Intents } from "../../../src/common/generated/quidditch/master/ListNodeIntentsResponse.js";
import { inBackground } from "../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  callMaster,
  findingsOf,
  joinNode,
  setIntent,
  startIndex,
} from "../../support/devnode/operator-actions.js";

interface Warnings {
  readonly warnings: readonly string[];
}

async function progressOf(cluster: DevNodeCluster): Promise<Progress | null | undefined> {
  const { intents } = await callMaster<Intents>(cluster, "ListNodeIntents", { node_id: "n1" });
  return intents[0]?.progress;
}

/** The only copy of `books` is on n1, and a move to n2 takes `recoveryMs`. */
async function withOneCopy(recoveryMs: number): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.upgraded(1);
  await startIndex(cluster, "books", 1, 0);
  await joinNode(cluster, "n2", { equipment: { recoveryMs } });
  return cluster;
}

describe("a node that is being drained", () => {
  it.each(["stops", "crashes"])(
    "is not reported as drained if it %s while holding the only copy of a shard",
    async (how) => {
      const cluster = await withOneCopy(30_000);
      await setIntent(cluster, "drain", "n1");
      await cluster.clock.advance(2_000);
      if (how === "stops") await cluster.runUntilDone(cluster.node("n1").stop());
      else cluster.node("n1").crash();
      await cluster.clock.advance(30_000);
      expect(await progressOf(cluster)).toMatchObject({
        is_empty: false,
        last_copies: [{ index_name: "books", shard_id: 0, is_deleted: false }],
      });
      await cluster.runUntilDone(cluster.node("n1").start());
      await cluster.clock.advance(180_000);
      expect(await progressOf(cluster)).toMatchObject({ is_empty: true, last_copies_count: 0 });
    },
  );

  it("is reported as drained only after its last copy has moved", async () => {
    const cluster = await withOneCopy(30_000);
    await setIntent(cluster, "drain", "n1");
    await cluster.clock.advance(10_000);
    expect((await findingsOf(cluster)).findings).toMatchObject([
      { kind: "node_intent", consequences: ["It gets no new copies", "1 copy has not left yet"] },
    ]);
    await cluster.clock.advance(60_000);
    expect((await findingsOf(cluster)).findings).toMatchObject([{ kind: "node_drained" }]);
  });

  it("is not reported as drained while it has the last copy of a soft-deleted index", async () => {
    const cluster = await withOneCopy(0);
    const { uuid } = cluster.plane.fixture.index("books");
    await cluster.propose({ kind: "index.delete", name: "books" });
    await setIntent(cluster, "drain", "n1");
    await cluster.clock.advance(10_000);
    expect(await progressOf(cluster)).toMatchObject({
      is_empty: false,
      copies_left: 1,
      last_copies: [{ index_uuid: uuid, is_deleted: true }],
    });
    const { findings } = await findingsOf(cluster);
    const ofNode = findings.find(({ subjects }) => subjects.includes("n1"));
    expect(ofNode?.severity).toBe("warning");
    expect(ofNode?.consequences.join()).toContain("last copies that cannot move");
    await callMaster(cluster, "PurgeIndex", { index: uuid });
    expect(await progressOf(cluster)).toMatchObject({ is_empty: true });
  });

  it("is reported as drained despite a redundant copy of a soft-deleted index", async () => {
    const cluster = await DevNodeCluster.upgraded(2);
    await startIndex(cluster, "books", 1, 1);
    await cluster.propose({ kind: "index.delete", name: "books" });
    await setIntent(cluster, "drain", "n1");
    expect(await progressOf(cluster)).toMatchObject({ is_empty: true });
    await setIntent(cluster, "drain", "n2");
    expect(await progressOf(cluster)).toMatchObject({ is_empty: false });
  });

  it("is not reported as drained once its copy of a soft-deleted index becomes the last one", async () => {
    const cluster = await DevNodeCluster.upgraded(2);
    await startIndex(cluster, "books", 1, 1);
    await cluster.propose({ kind: "index.delete", name: "books" });
    await setIntent(cluster, "drain", "n1");
    cluster.node("n2").crash();
    await cluster.clock.advance(40_000);
    await joinNode(cluster, "n2");
    await cluster.clock.advance(30_000);
    expect(cluster.state.nodes.get("n2")?.status).toBe("healthy");
    expect(await progressOf(cluster)).toMatchObject({ is_empty: false });
  });

  it("is not reported as drained if its outdated copy is all that is left of a shard", async () => {
    const cluster = await DevNodeCluster.upgraded(2);
    await startIndex(cluster, "books", 1, 1);
    await setIntent(cluster, "drain", "n1");
    for (const nodeId of ["n1", "n2"]) {
      cluster.node(nodeId).crash();
      await cluster.clock.advance(20_000);
    }
    await cluster.runUntilDone(cluster.node("n1").start());
    await joinNode(cluster, "n2");
    await cluster.clock.advance(120_000);
    expect(await progressOf(cluster)).toMatchObject({
      is_empty: false,
      last_copies: [{ index_name: "books", is_outdated: true }],
    });
  });
});

it("removing a lost node warns if it had the last copy of a soft-deleted index", async () => {
  const cluster = await withOneCopy(0);
  const unavailableCounts = async (): Promise<(number | undefined)[]> => {
    const { indices } = await callMaster<Deleted>(cluster, "ListDeletedIndices");
    return indices.map((index) => index.unavailable_shards_count);
  };
  await cluster.propose({ kind: "index.delete", name: "books" });
  expect(await unavailableCounts()).toEqual([0]);
  cluster.node("n1").crash();
  await cluster.clock.advance(30_000);
  expect(await unavailableCounts()).toEqual([1]);
  const removal = await callMaster<Warnings>(cluster, "RemoveNode", { node_id: "n1" });
  expect(removal.warnings).toEqual([expect.stringContaining("deleted index [books]")]);
  const restore = await callMaster<Warnings>(cluster, "UndeleteIndex", { index: "books" });
  expect(restore.warnings).toEqual([expect.stringContaining("1 shard has no copy")]);
});

/** Stops, crashes or starts a node, deletes or restores an index, or changes the leader. */
async function disturb(cluster: DevNodeCluster, action: number, nodeId: string): Promise<void> {
  const { plane, clock } = cluster;
  const node = cluster.node(nodeId);
  const name = action % 2 === 0 ? "solo" : "pair";
  if (action < 4 && !node.isUp) await cluster.runUntilDone(node.start());
  else if (action === 0) await cluster.runUntilDone(node.stop());
  else if (action === 1) node.crash();
  else if (action === 2) {
    plane.loseAllMembers();
    await clock.advance(1_000);
    plane.restoreAsFollower(plane.fixture.state);
    plane.setLeading(true);
  } else if (plane.fixture.state.indices.has(name)) {
    await cluster.propose({ kind: "index.delete", name });
  } else await callMaster(cluster, "UndeleteIndex", { index: name });
}

const seeds = Array.from({ length: 12 }, (_, at) => at + 1);

it.each(seeds)("destroying a fully drained node loses no data (seed %i)", async (seed) => {
  const random = createRandom(seed);
  const cluster = await DevNodeCluster.upgraded(3, { equipment: { recoveryMs: 5_000 } }, seed);
  const names = ["solo", "pair"];
  const exists = (name: string): boolean => cluster.state.indices.has(name);
  const restoreAll = async (): Promise<void> => {
    for (const node of cluster.nodes.values()) {
      if (!node.isUp && !isDestroyed(node.nodeId)) await cluster.runUntilDone(node.start());
    }
    for (const name of names) {
      if (!exists(name)) await callMaster(cluster, "UndeleteIndex", { index: name });
    }
  };
  let isEmpty = false;
  const isDestroyed = (nodeId: string): boolean => isEmpty && nodeId === "n1";
  for (const [replicasCount, name] of names.entries()) {
    await startIndex(cluster, name, 3, replicasCount);
  }
  await setIntent(cluster, "drain", "n1");
  for (let step = 0; step < 100 && !isEmpty; step += 1) {
    for (const name of names) {
      for (const shard of [0, 1, 2]) {
        inBackground(cluster.write(name, shard, { id: `d${String(step)}`, body: "x" }));
      }
    }
    await cluster.clock.advance(random.below(4_000));
    const nodeId = random.below(2) === 0 ? "n1" : `n${String(2 + random.below(2))}`;
    await (step < 15 ? disturb(cluster, random.below(6), nodeId) : restoreAll());
    await cluster.clock.advance(100);
    isEmpty = (await progressOf(cluster))?.is_empty === true;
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
