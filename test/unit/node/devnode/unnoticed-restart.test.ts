/**
 * A primary that restarts before the masters notice continues in the same term. Its copies cannot
 * detect the new process, so its writes must not appear older to them.
 */
import { expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import { primaryOf } from "../../../../src/common/model/model.js";
import { writeDocument } from "../../../support/devnode/documents.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";

/** One shard with `replicas` copies besides the first, complete. */
async function started(seed: number, replicas: number): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.withNodes(seed, 3);
  await cluster.createIndex("books", 1, replicas);
  expect(await cluster.untilComplete("books")).toBe(true);
  return cluster;
}

/** The primary's process ends, and the next one is there at once. */
async function restart(cluster: DevNodeCluster, kind: "power" | "process"): Promise<void> {
  const { nodeId = "" } = primaryOf(cluster.shard("books")) ?? {};
  const back = cluster.node(nodeId).restart(kind);
  const isBack = (): boolean => cluster.acceptsWrites(cluster.shard("books"));
  expect(await cluster.clock.advanceUntil(isBack, 20_000)).toBe(true);
  await back;
}

async function write(cluster: DevNodeCluster, id: string, body: string): Promise<void> {
  expect(await writeDocument(cluster, "books", id, body)).toBe(true);
}

/** The content of each copy, one line per copy. */
function contents(cluster: DevNodeCluster): string[] {
  const { uuid } = cluster.plane.fixture.index("books");
  return cluster.shard("books").copies.map(({ nodeId }) =>
    cluster
      .node(nodeId)
      .documents(uuid, 0)
      .map(({ id, body }) => `${id}=${body.toString()}`)
      .sort()
      .join(),
  );
}

it.each([1, 2, 3, 4, 5, 6])(
  "primary and replica converge after power failures interrupt writes (seed %i)",
  async (seed) => {
    const cluster = await started(seed, 1);
    const random = createRandom(seed);
    await write(cluster, "a", "first");
    for (let round = 1; round <= 4; round += 1) {
      // Cut off where the replica may have it on its disk, and the primary not.
      cluster.write("books", 0, { id: "a", body: `lost ${String(round)}` }).catch(() => undefined);
      await cluster.clock.advance(random.below(60) / 10);
      await restart(cluster, "power");
    }
    await write(cluster, "a", "last");
    expect(cluster.shard("books").primaryTerm).toBe(1);
    expect(contents(cluster)).toEqual(["a=last", "a=last"]);
  },
);

it.each([1, 2, 3, 4])(
  "a recovering replica misses no write if its primary restarts (seed %i)",
  async (seed) => {
    const cluster = await started(seed, 1);
    const random = createRandom(seed);
    for (const id of ["a", "b", "c", "d"]) await write(cluster, id, "first");
    for (const node of cluster.nodes.values()) node.setFaults({ recoveryMs: 400 });
    await cluster.setReplicas("books", 2);
    const isFilling = (): boolean =>
      [...cluster.nodes.values()].some((node) =>
        node.heldShards().some(({ state }) => state === "INITIALIZING"),
      );
    expect(await cluster.clock.advanceUntil(isFilling, 20_000)).toBe(true);
    await cluster.clock.advance(random.below(300));
    expect(isFilling()).toBe(true);
    await restart(cluster, "process");
    await write(cluster, "a", "last");
    await write(cluster, "e", "last");
    expect(await cluster.untilComplete("books")).toBe(true);
    expect(cluster.shard("books").primaryTerm).toBe(1);
    const all = "a=last,b=first,c=first,d=first,e=last";
    expect(contents(cluster)).toEqual([all, all, all]);
  },
);
