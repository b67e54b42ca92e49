/** Recoveries of empty copies by an image of their primary. */
import { expect, it } from "vitest";

import {
  abandonedImageMs,
  logAgeMsMin,
  type Tuning,
} from "../../../../src/node/library/replication/limits.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

const format2 = {
  fieldOf: () => ["x", "long"],
  conversionMs: 1,
  onUnmarked: expect.unreachable,
  hasImages: true,
};
const slow = { logBytesMax: 0, batchBytesTarget: 1000, recoveryBytesPerSecMax: 4000 };

interface Scene {
  readonly shard: ScriptedShard;
  readonly target: LibraryNode;
}

/** The target has missed 300 documents, and has stored some parts of their image. */
async function startImage(tuning: Partial<Tuning> = slow): Promise<Scene> {
  const shard = await ScriptedShard.open(3, tuning, { format2 });
  const target = shard.replica;
  target.crash("power");
  await shard.fill(0, 300);
  shard.start(target);
  await shard.until(() => shard.imageParts.length > 5);
  return { shard, target };
}

const startsCountOf = ({ imageParts }: ScriptedShard): number =>
  imageParts.filter((part) => part.is_first).length;

async function expectEqualCopies({ shard, target }: Scene): Promise<void> {
  await shard.untilAllStarted();
  expect(await shard.contentOn(target)).toEqual(await shard.contentOn(shard.primary));
  const pins = shard.nodes.flatMap(({ stores }) => stores.map(({ pinsCount = 0 }) => pinsCount));
  expect(Math.max(...pins)).toBe(0);
}

it("an empty copy gets an image at the limited speed, and then only the later entries", async () => {
  const scene = await startImage();
  const { shard, target } = scene;
  await shard.cluster.clock.advance(5000);
  const { bytes = 0, totalBytes = 0 } = target.copies[0]?.log.progress.image ?? {};
  expect([bytes > 20_000, bytes < 40_000, totalBytes > bytes]).toEqual([true, true, true]);
  for (let at = 0; at < 7; at++) await shard.fill(295 + at, 296 + at);
  await expectEqualCopies(scene);
  expect([shard.fetched, startsCountOf(shard)]).toEqual([
    { entriesCount: 7, documentsCount: 0 },
    1,
  ]);
});

it("the log of the primary keeps its entries during a long transfer", async () => {
  const scene = await startImage({ ...slow, recoveryBytesPerSecMax: 400 });
  const startMs = scene.shard.cluster.clock.monotonicMs();
  await scene.shard.cluster.clock.advance(2 * logAgeMsMin);
  expect(scene.target.copies[0]?.log.progress.image).toBeDefined();
  await scene.shard.cluster.clock.advance(startMs + 2 * logAgeMsMin);
  await expectEqualCopies(scene);
  expect([scene.shard.fetched.documentsCount, startsCountOf(scene.shard)]).toEqual([0, 1]);
});

it.each([0, 60_000])("a transfer continues if its target is down for %d ms", async (downMs) => {
  const scene = await startImage();
  scene.target.crash("power");
  await scene.shard.cluster.clock.advance(downMs);
  scene.shard.start(scene.target);
  await expectEqualCopies(scene);
  expect(startsCountOf(scene.shard)).toBe(1);
});

it.each([true, false])(
  "after a failover, the copy starts again, with images: %s",
  async (hasImages) => {
    const scene = await startImage();
    const { shard, target } = scene;
    const others = shard.nodes.filter((node) => node !== target);
    for (const node of others) {
      node.crash("power");
      node.format2 = { ...format2, hasImages };
      for (const store of node.stores) store.pinsCount = 0;
      shard.start(node);
    }
    await shard.fill(290, 310);
    await expectEqualCopies(scene);
    expect([startsCountOf(shard) > 1, await shard.contentOn(target)]).toMatchObject([
      hasImages,
      { length: 310 },
    ]);
  },
);

it("the primary releases the image of a copy that the masters give up", async () => {
  const { shard, target } = await startImage();
  const pinsCount = (): number | undefined => shard.primary.stores.at(-1)?.pinsCount;
  expect(pinsCount()).toBe(1);
  target.crash("power");
  await shard.cluster.clock.advance(120_000 + abandonedImageMs);
  expect(pinsCount()).toBe(0);
});

it("a copy finishes its recovery if the image has neither documents nor entries", async () => {
  const shard = await ScriptedShard.open(2, slow, { format2 });
  const target = shard.replica;
  target.crash("power");
  await shard.write([{ action: "delete", id: "a" }]);
  await shard.cluster.clock.advance(2 * logAgeMsMin);
  shard.start(target);
  await expectEqualCopies({ shard, target });
  expect(shard.imageParts.map(({ bytes }) => bytes.toString())).toEqual(["[]"]);
});
