/** Copies stores of the SQLite engine by their images. */
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterAll, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import {
  DamagedStoreError,
  type ReceivedPart,
  type StoreBatch,
  type StoreImage,
} from "../../../../src/node/library/engine.js";
import { databaseNameOf } from "../../../../src/node/server/database/files.js";
import { imageKind } from "../../../../src/node/server/format-2/images.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";
import { tinyBlocks } from "../../../support/node/tiny-blocks.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

const engine = testEngine({ blockSizes: tinyBlocks });
engine.useFormat3();
afterAll(() => engine.stop());

const noChanges: StoreBatch = { log: [], removedIds: [], documents: [], progress: "" };

/** It has segments, marks, markers, recent rows and a log. */
async function filled(folder?: string): Promise<TestShard> {
  const shard = await TestShard.open(engine, folder);
  for (let at = 1; at <= 40; at++) {
    await shard.put({ [`d${at % 31}`]: at % 9 === 0 ? undefined : { at, text: `word${at % 3}` } });
    const log = [{ position: at, requestId: `r${at}`, bytes: Buffer.alloc(10 * at, at) }];
    await shard.store.apply({ ...noChanges, log, ...(at === 20 && { dropLogThrough: 5 }) });
  }
  await shard.store.settled();
  return shard;
}

async function contentOf(shard: TestShard): Promise<object> {
  const { store } = shard;
  return {
    count: store.sizes.documentsCount,
    documents: await store.scan("", Infinity),
    log: await store.readLog(0, Infinity),
    requests: await store.findRequests(["r3", "r7", "r40"]),
    found: await shard.find({ match: { text: "word1" } }, "_id"),
  };
}

async function imageOf({ store }: TestShard): Promise<StoreImage> {
  return assertDefined(await store.pinImage(imageKind), "the store has images");
}

async function partsOf(image: StoreImage): Promise<ReceivedPart[]> {
  const parts: ReceivedPart[] = [];
  for (let next: string | undefined = ""; next !== undefined;) {
    const { bytes, cursor } = await image.read(next, 1000);
    parts.push({ bytes, isFirst: next === "", isLast: cursor === undefined });
    next = cursor;
  }
  return parts;
}

async function receive({ store }: TestShard, parts: readonly ReceivedPart[]): Promise<void> {
  for (const imagePart of parts) await store.apply({ ...noChanges, imagePart });
}

function inDatabase(folder: string, statement: string): unknown {
  using database = new DatabaseSync(join(folder, databaseNameOf(2)));
  return Object.values(database.prepare(statement).get() ?? {})[0];
}

it("an image has the state of its moment, despite later writes and rebuilds", async () => {
  const [source, target] = [await filled(), await TestShard.open(engine)];
  const [expected, image] = [await contentOf(source), await imageOf(source)];
  for (let at = 0; at < 31; at++) await source.put({ [`d${at}`]: { text: "later" } });
  await source.store.expunge();
  await receive(target, await partsOf(image));
  await target.store.check();
  expect(await contentOf(target)).toEqual(expected);
  await target.put({ d1: undefined, new: { text: "word1" } });
  await target.store.expunge();
  expect(await target.find({ ids: { values: ["d1", "new"] } })).toEqual(["new"]);
  expect([source.store.imageKind, target.store.imageKind]).toEqual([undefined, undefined]);
});

it("a copy stays empty until the last part, and continues after each restart", async () => {
  const [source, folder] = [await filled(), scratchDirectory()];
  const parts = await partsOf(await imageOf(source));
  let target = await TestShard.open(engine, folder);
  const empty = await contentOf(await TestShard.open(engine));
  for (const part of parts) {
    expect({ ...(await contentOf(target)), requests: [] }).toEqual(empty);
    expect(target.store.imageKind).toBe(imageKind);
    await receive(target, [part]);
    await target.store.close();
    target = await TestShard.open(engine, folder);
  }
  expect(parts.length).toBeGreaterThan(5);
  expect(await contentOf(target)).toEqual(await contentOf(source));
});

it.each(["another image", "a batch"])(
  "%s discards the parts of an incomplete image",
  async (next) => {
    const [source, other, folder] = [
      await filled(),
      await TestShard.open(engine),
      scratchDirectory(),
    ];
    const target = await TestShard.open(engine, folder);
    await receive(target, (await partsOf(await imageOf(source))).slice(0, -1));
    await other.put({ a: { text: "word1" } });
    if (next === "a batch") await target.put({ a: { text: "word1" } });
    else await receive(target, await partsOf(await imageOf(other)));
    expect(await contentOf(target)).toEqual(await contentOf(other));
    expect(
      ["chunks", "log"].map((table) => inDatabase(folder, `SELECT count(*) FROM ${table}`)),
    ).toEqual([0, 0]);
  },
);

it.each(["chunks", "recent", "log"])(
  "damage in the table %s never leaves its copy",
  async (table) => {
    const folder = scratchDirectory();
    const source = await filled(folder);
    await source.put({ recent: {} });
    const image = await imageOf(source);
    inDatabase(folder, `UPDATE ${table} SET checksum = checksum + 1`);
    await expect(partsOf(image)).rejects.toThrow(DamagedStoreError);
  },
);

it("a copy rejects a part with any changed byte, and is not damaged by it", async () => {
  const source = await TestShard.open(engine);
  await source.put({ a: {} });
  const [part = expect.unreachable()] = await partsOf(await imageOf(source));
  const target = await TestShard.open(engine);
  for (let at = 0; at < part.bytes.length; at++) {
    const bytes = part.bytes.map((byte, position) => (position === at ? byte ^ 1 : byte));
    await expect(receive(target, [{ ...part, bytes }])).rejects.toThrow("damaged on its way");
  }
  await receive(target, [part]);
  expect(await target.find({ match_all: {} })).toEqual(["a"]);
});

it("a read after the log was trimmed, or after the release, is no sign of damage", async () => {
  const source = await filled();
  const image = await imageOf(source);
  await source.store.apply({ ...noChanges, dropLogThrough: 30 });
  await expect(partsOf(image)).rejects.toThrow("no longer has the records");
  image.release();
  await expect(partsOf(image)).rejects.toThrow("was released");
  await source.store.check();
});

it("a store has no images while release 0.7 must be able to read it", async () => {
  const older = testEngine();
  const { store } = await TestShard.open(older);
  expect([store.imageKind, await store.pinImage(imageKind)]).toEqual([undefined, undefined]);
  await store.close();
  await older.stop();
});
