/** Copies without documents get a folder, because older releases find no others. */
import { expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import { folderDelayMs } from "../../../../src/node/devnode/limits.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import {
  createSimulatedNode,
  dataDirectory,
  type SimulatedNode,
} from "../../../support/devnode/simulated-node.js";
import { emptyPrimaryRequest, updateRequest } from "../../../support/devnode/local-dev-nodes.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const copiesCount = 20;

interface Fixture {
  readonly node: SimulatedNode;
  readonly clock: VirtualClock;
  /** Number of copies that an older release finds. */
  readonly foldersCount: () => number;
}

/** A node without masters that has created copies, all at the same time. */
async function withNewCopies(): Promise<Fixture> {
  const clock = VirtualClock.repeatable();
  const random = createRandom(1);
  const files = new MemoryFiles({ clock, random, syncMs: () => 0 });
  const silent = (): Promise<never> => new Promise(() => undefined);
  const node = createSimulatedNode({
    nodeId: "n1",
    address: "n1:1",
    masters: ["master:1"],
    clock,
    random,
    files,
    network: { callMaster: silent, callNode: silent },
  });
  await node.start();
  const shards = Array.from({ length: copiesCount }, (_, shard) => shard);
  await Promise.all(
    shards.map((shard) =>
      node.handle("CreateShard", { ...emptyPrimaryRequest("a1"), shard_id: shard }),
    ),
  );
  const foldersCount = (): number => {
    const paths = new Set(files.paths());
    const folders = [...paths].filter(
      (path) => path.startsWith(`${dataDirectory}/shards/i-`) && path.endsWith("/shard.json"),
    );
    return folders.filter((path) => paths.has(path.replace("shard.json", "documents.log"))).length;
  };
  return { node, clock, foldersCount };
}

it("a node defers creating the folder of an empty shard copy", async () => {
  const { node, clock, foldersCount } = await withNewCopies();
  expect(foldersCount()).toBe(0);
  await clock.advance(folderDelayMs + 1);
  expect(foldersCount()).toBe(copiesCount);
  await node.restart("power");
  expect(node.heldShards()).toHaveLength(copiesCount);
});

it("a node creates the missing folders of its empty shard copies during shutdown", async () => {
  const { node, clock, foldersCount } = await withNewCopies();
  const stopped = node.stop();
  await clock.advance(5_000);
  await stopped;
  expect(foldersCount()).toBe(copiesCount);
});

it("after a crash, a node creates the missing folders of its empty shard copies", async () => {
  const { node, clock, foldersCount } = await withNewCopies();
  await node.restart("power");
  expect(foldersCount()).toBe(0);
  await clock.advance(folderDelayMs + 1);
  expect(foldersCount()).toBe(copiesCount);
});

it("documents written around the creation of a shard's folder survive a power failure", async () => {
  const { node, clock } = await withNewCopies();
  await node.handle("UpdateShard", updateRequest("a1", 1, []));
  const write = (id: string): Promise<object> =>
    node.handle("PutDocument", {
      index_name: "books",
      shard_id: 0,
      document_id: id,
      body: Buffer.from(id),
    });
  const passing = clock.advance(folderDelayMs + 1);
  await write("first");
  await passing;
  await write("second");
  await node.restart("power");
  const [held] = node.heldShards();
  const ids = node.documents(held?.indexUuid ?? "", 0).map(({ id }) => id);
  expect(ids).toEqual(["first", "second"]);
});
