/** A node restarts with an old image of its disk, before the masters notice that it was down. */
import { describe, expect, it } from "vitest";

import { pause } from "../../../../src/common/host/pause.js";
import { logAgeMsMin, type Tuning } from "../../../../src/node/library/replication/limits.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

/** Returns a shard with four documents, whose node is down and has only the first one. */
async function withOldDisk(
  role: "primary" | "replica",
  tuning: Partial<Tuning> = {},
): Promise<[ScriptedShard, LibraryNode]> {
  const shard = await ScriptedShard.open(2, tuning);
  const node = shard[role];
  await shard.fill(0, 1);
  const reset = node.takeImage();
  for (const at of [1, 2, 3]) await shard.fill(at, at + 1);
  if (tuning.logBytesMax === 0) await shard.cluster.clock.advance(2 * logAgeMsMin);
  node.crash("process");
  reset();
  return [shard, node];
}

async function promoteReplica({ cluster }: ScriptedShard): Promise<void> {
  const { slot = 0 } = cluster.shard("books").copies.find(({ role }) => role === "replica") ?? {};
  await cluster.applyAssignment("books", { action: "swapPrimary", slot });
}

async function countsOf(shard: ScriptedShard): Promise<number[]> {
  await shard.cluster.clock.advance(30_000);
  await shard.untilAllStarted();
  const contents = await Promise.all(shard.nodes.map((node) => shard.contentOn(node)));
  return contents.map((lines) => lines.length);
}

describe.each([
  ["a small gap", {}],
  ["a gap that is too large for a repair", { repairBytesMax: 1 }],
  ["a gap that the log no longer covers", { logBytesMax: 0 }],
])("with %s, no acknowledged write is lost with an old disk", (_, tuning) => {
  it("of a primary", async () => {
    const [shard, node] = await withOldDisk("primary", tuning);
    shard.start(node);
    expect(await countsOf(shard)).toEqual([4, 4]);
  });

  it("of a replica that becomes the primary at once", async () => {
    const [shard, node] = await withOldDisk("replica", tuning);
    shard.cluster.cut("n1", "n2");
    shard.start(node);
    await shard.cluster.clock.advance(1000);
    await promoteReplica(shard);
    shard.cluster.cuts.clear();
    expect(await countsOf(shard)).toEqual([4, 4]);
  });

  it("of a replica whose primary fails before the next write", async () => {
    const [shard, node] = await withOldDisk("replica", tuning);
    const { primary } = shard;
    shard.start(node);
    await shard.cluster.clock.advance(10_000);
    primary.crash("process");
    await shard.until(() => shard.primary === node);
    shard.start(primary);
    expect(await countsOf(shard)).toEqual([4, 4]);
  });
});

it.each([1, 2])(
  "an old disk that is promoted during batch %i of its gap loses nothing",
  async (slowBatch) => {
    const [shard, node] = await withOldDisk("replica", { batchBytesTarget: 1 });
    const { cluster } = shard;
    cluster.cut("n1", "n2");
    shard.start(node);
    await cluster.clock.advance(1000);
    let batchesCount = 0;
    await node.copies[0]?.log.use((store) => {
      const apply = store.apply.bind(store);
      store.apply = async (batch) => {
        batchesCount += 1;
        if (batchesCount === slowBatch) await pause(cluster.clock, 500);
        await apply(batch);
      };
      return Promise.resolve();
    });
    cluster.cuts.clear();
    await shard.until(() => batchesCount === slowBatch);
    await promoteReplica(shard);
    expect(await countsOf(shard)).toEqual([4, 4]);
  },
);
