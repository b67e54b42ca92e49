/** The threads, files and logs that all copies of the SQLite engine share. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { closeSync, openSync, readdirSync, readlinkSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it, onTestFinished, vi } from "vitest";

import type { SqliteEngine } from "../../../../src/node/server/sqlite/engine.js";
import { batchesName } from "../../../../src/node/server/database/notes.js";
import { cancelSearch } from "../../../../src/node/server/database/cancellation.js";
import { databaseNameOf } from "../../../../src/node/server/database/files.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";
import { tinyBlocks } from "../../../support/node/tiny-blocks.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";
import { Thread } from "../../../../src/node/server/sqlite/thread.js";

const patience = { timeout: 120_000 };

function engineWith(options: Parameters<typeof testEngine>[0]): SqliteEngine {
  const engine = testEngine(options);
  onTestFinished(() => engine.stop());
  return engine;
}

function openFilesIn(folders: readonly string[]): number {
  const targetOf = (name: string): string => {
    try {
      return readlinkSync(`/proc/self/fd/${name}`);
    } catch {
      return "";
    }
  };
  const targets = readdirSync("/proc/self/fd").map(targetOf);
  return targets.filter((target) => folders.some((one) => target.startsWith(one))).length;
}

describe.each([1, 2])("in format %i", (format) => {
  it("a copy that hangs blocks no other copy of its thread", patience, async () => {
    const engine = engineWith({ writeThreadsCount: 1 });
    const folders = [scratchDirectory(), scratchDirectory(), scratchDirectory()] as const;
    const hanging = await TestShard.open(engine, folders[0], format);
    const written = await TestShard.open(engine, folders[1], format);
    const closed = await TestShard.open(engine, folders[2], format);
    // Opening a pipe for writing blocks until it has a reader.
    const pipe = join(folders[0], batchesName);
    rmSync(pipe);
    execFileSync("mkfifo", [pipe]);
    const write = hanging.put({ a: {} }).catch(() => undefined);
    try {
      await Promise.all([written.put({ b: {} }), closed.store.close()]);
      expect(await written.find({ match_all: {} })).toEqual(["b"]);
      expect(folders.map((folder) => engine.isWorking(folder))).toEqual([false, true, true]);
    } finally {
      const reader = openSync(pipe, "r+");
      await write;
      closeSync(reader);
    }
    expect(engine.isWorking(folders[0])).toBe(true);
  });

  it("many copies stay within one limit for open files", patience, async () => {
    const filesMax = 40;
    const engine = engineWith({ openFilesMax: () => filesMax });
    const folders = Array.from({ length: 30 }, () => scratchDirectory());
    const shards: TestShard[] = [];
    for (const folder of folders) shards.push(await TestShard.open(engine, folder, format));
    for (const id of ["a", "b"]) {
      const use = async (shard: TestShard): Promise<void> => {
        await shard.put({ [id]: {} });
        expect(await shard.find({ match_all: {} })).toContain(id);
      };
      await Promise.all(shards.map(use));
    }
    await expect.poll(() => openFilesIn(folders), patience).toBeLessThan(1.25 * filesMax);
    // The limit also holds while each copy has a further call in the queue.
    const countAfterCall = ({ store }: TestShard): Promise<number> =>
      store.progress().then(() => openFilesIn(folders));
    const counts = await Promise.all([...shards, ...shards].map(countAfterCall));
    expect(Math.max(...counts)).toBeLessThan(2 * filesMax);
  });

  it.each([
    ["one copy", 1, { copyBytesMax: 2 ** 20, nodeBytesMax: Infinity }],
    ["all copies together", 8, { copyBytesMax: Infinity, nodeBytesMax: 2 ** 20 }],
  ])(
    "the write-ahead log of %s stays small under searches",
    patience,
    async (_, count, walLimits) => {
      const engine = engineWith({ walLimits, blockSizes: { ...tinyBlocks, segmentSlotsMax: 4 } });
      const folders = Array.from({ length: count }, () => scratchDirectory());
      const shards = await Promise.all(
        folders.map((folder) => TestShard.open(engine, folder, format)),
      );
      for (const shard of shards) if (format > 1) shard.mapping = { dynamic: false };
      const sizeOf = (folder: string): number =>
        statSync(join(folder, `${databaseNameOf(format)}-wal`), { throwIfNoEntry: false })?.size ??
        0;
      const run = { isWriting: true, peakBytes: 0 };
      const searches = Array.from({ length: 3 }, async () => {
        while (run.isWriting) await shards[0]?.find({ match_all: {} });
      });
      for (let at = 0; at < 80; at += 1) {
        // Format 2 would compress spaces.
        const text = format === 1 ? " ".repeat(100_000) : randomBytes(100_000).toString("hex");
        await shards[at % count]?.put({ [at]: { text } });
        run.peakBytes = Math.max(
          run.peakBytes,
          folders.map(sizeOf).reduce((a, b) => a + b),
        );
      }
      run.isWriting = false;
      await Promise.all(searches);
      expect(run.peakBytes).toBeLessThan(4 * 2 ** 20);
      expect(await shards[0]?.search({ size: 0 })).toMatchObject({ total: 80 / count });
    },
  );
});

/** No pattern has a letter, so each reads all words. No two are equal. */
function slowQueryOf(number: number, length: number): object {
  const should = Array.from({ length }, (_, n) => ({ wildcard: { text: `*${number}*-${n}*` } }));
  return { bool: { should } };
}

it("the shards of one slow search do not take the reserved thread", patience, async () => {
  const engine = engineWith({ searchMsMax: 100_000 });
  const text = Array.from({ length: 30_000 }, () => randomBytes(12).toString("hex")).join(" ");
  const shards = await Promise.all(Array.from({ length: 5 }, () => TestShard.open(engine)));
  for (const shard of shards) await shard.put({ a: { text } });
  const add = vi.spyOn(Thread.prototype, "add");
  onTestFinished(() => {
    add.mockRestore();
  });
  await Promise.all(
    shards.map((shard) => shard.search({ query: slowQueryOf(0, 100), searchId: 7 })),
  );
  const threads = add.mock.contexts.filter((_, at) => add.mock.calls[at]?.[0].name === "search");
  expect(new Set(threads).size).toBe(2);
});

it("each copy returns to its own thread, and two copies have different ones", async () => {
  const engine = engineWith({});
  const shards = [await TestShard.open(engine), await TestShard.open(engine)];
  for (const shard of shards) await shard.put({ a: { text: "word" } });
  const add = vi.spyOn(Thread.prototype, "add");
  onTestFinished(() => {
    add.mockRestore();
  });
  const threadsOf = async (shard: TestShard, searchesCount: number): Promise<unknown[]> => {
    add.mockClear();
    await Promise.all(Array.from({ length: searchesCount }, () => shard.find({ match_all: {} })));
    return add.mock.contexts.filter((_, at) => add.mock.calls[at]?.[0].name === "search");
  };
  const homes: unknown[] = [];
  for (const shard of shards) homes.push(...(await threadsOf(shard, 1)));
  expect(new Set(homes).size).toBe(2);
  for (const [at, shard] of shards.entries()) {
    expect(new Set(await threadsOf(shard, 2)).size).toBe(2);
    expect(homes.indexOf((await threadsOf(shard, 1))[0])).toBe(at);
  }
});

it.each([1, 4])("slow searches in %i copies do not delay another copy", patience, async (count) => {
  const engine = engineWith({ searchMsMax: 100_000 });
  const quiet = await TestShard.open(engine);
  await quiet.put({ a: { n: 1 } });
  const text = Array.from({ length: 30_000 }, () => randomBytes(12).toString("hex")).join(" ");
  const slow = await Promise.all(Array.from({ length: count }, () => TestShard.open(engine)));
  for (const shard of slow) await shard.put({ a: { text }, b: { text } });
  await quiet.find({ match_all: {} });
  const searchIds = [1, 2, 3, 4].map((id) => 10 * count + id);
  const searches = searchIds.map((searchId, at) => {
    return (slow[at % count] ?? expect.unreachable()).search({
      query: slowQueryOf(at, 1000),
      searchId,
    });
  });
  for (let round = 0; round < 20; round++)
    expect(await quiet.find({ term: { n: 1 } })).toEqual(["a"]);
  for (const searchId of searchIds) cancelSearch(searchId);
  // They were still running, also those that had to change their thread.
  const cancelled = { kind: "rejected", type: "timeout_exception" };
  expect(await Promise.all(searches)).toMatchObject(searchIds.map(() => cancelled));
});
