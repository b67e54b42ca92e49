/** A node restarts with an old image of its disk, before the masters notice that it was down. */
import { describe, expect, it } from "vitest";

import type { LibraryNode } from "../../support/node-library/library-node.js";
import { ScriptedShard } from "../../support/node-library/scripted-shard.js";

/** Returns a shard with four documents, whose node is down and has only the first one. */
async function withOldDisk(role: "primary" | "replica"): Promise<[ScriptedShard, LibraryNode]> {
  const shard = await ScriptedShard.open(2);
  const node = shard[role];
  await shard.fill(0, 1);
  const reset = node.takeImage();
  await shard.fill(1, 4);
  node.crash("process");
  reset();
  return [shard, node];
}

async function countsOf(shard: ScriptedShard): Promise<number[]> {
  await shard.cluster.clock.advance(30_000);
  await shard.untilAllStarted();
  const contents = await Promise.all(shard.nodes.map((node) => shard.contentOn(node)));
  return contents.map((lines) => lines.length);
}

describe("no acknowledged write is lost with an old disk", () => {
  it("of a primary", async () => {
    const [shard, node] = await withOldDisk("primary");
    shard.start(node);
    expect(await countsOf(shard)).toEqual([4, 4]);
  });

  it("of a replica that becomes the primary at once", async () => {
    const [shard, node] = await withOldDisk("replica");
    shard.start(node);
    const { slot = 0 } =
      shard.cluster.shard("books").copies.find(({ role }) => role === "replica") ?? {};
    await shard.cluster.applyAssignment("books", { action: "swapPrimary", slot });
    expect(await countsOf(shard)).toEqual([4, 4]);
  });

  it("of a replica whose primary fails before the next write", async () => {
    const [shard, node] = await withOldDisk("replica");
    const { primary } = shard;
    shard.start(node);
    await shard.cluster.clock.advance(10_000);
    primary.crash("process");
    await shard.until(() => shard.primary === node);
    shard.start(primary);
    expect(await countsOf(shard)).toEqual([4, 4]);
  });
});

it("a primary stores the node of a new replica without a write", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, replica } = shard;
  await shard.cluster.clock.advance(1000);
  primary.crash("power");
  const path = primary.files.paths().find((one) => one.endsWith("shard.json")) ?? "";
  const stored: unknown = JSON.parse(primary.files.peek(path)?.toString() ?? "");
  expect(stored).toMatchObject({ record: { peerNodeIds: [replica.nodeId] } });
});
