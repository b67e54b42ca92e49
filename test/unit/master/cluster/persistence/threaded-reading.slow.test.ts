/**
 * Reading a large state store in a thread gives the same items and damage reports, and leaks no
 * thread.
 */
import { join } from "node:path";
import { describe, expect, it } from "vitest";

import { createRandom } from "../../../../../src/common/base/random.js";
import { hashText } from "../../../../../src/master/cluster/machine/machine-codec.js";
import { pagesAheadCountMax } from "../../../../../src/master/cluster/limits.js";
import { ThreadedReading } from "../../../../../src/master/cluster/raft-backend/persistence/restore.js";
import { hashItems } from "../../../../../src/master/state/encoding/hash.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { openLevel } from "../../../../../src/common/host/level-key-value.js";
import { largeStateBytes, statePagePairsCount } from "../../../../../src/master/storage/limits.js";
import { openStateStore } from "../../../../../src/master/storage/state-store.js";
import { scratchDirectory } from "../../../../support/storage/scratch.js";

const disk = createDisk();

/** Items that fill more pages than the thread may be ahead, and cannot be compressed. */
function manyItems(): ReadonlyMap<string, string> {
  const random = createRandom(7);
  const parts = Array.from({ length: 10_000 }, () => random.below(2 ** 32).toString(36));
  const noise = parts.join("");
  const count = statePagePairsCount * (pagesAheadCountMax + 2);
  const bytes = Math.ceil((1.1 * largeStateBytes) / count);
  return new Map(
    Array.from({ length: count }, (_, n) => {
      const from = (n * bytes) % (noise.length - bytes);
      return [`ü/${String(n)}`, noise.slice(from, from + bytes)] as const;
    }),
  );
}

describe("a large state database", () => {
  it("is read and hashed in a worker thread while the main thread has it open", async () => {
    const directory = join(scratchDirectory(), "state");
    const items = manyItems();
    const applied = { logIndex: 5, term: 2, hash: hashItems(items, hashText), meta: "" };
    const paths: string[] = [];
    const readLarge = (path: string): ThreadedReading => {
      paths.push(path);
      return new ThreadedReading(path);
    };
    const options = { disk, directory, bootId: "boot", openKeyValue: openLevel, readLarge };
    const store = await openStateStore(options);
    await store.replaceAll(items, applied);
    const read = new Map<string, string>();
    const loaded = await store.load(async (reading) => {
      for await (const page of reading.pages()) for (const [key, text] of page) read.set(key, text);
      return reading.hash ?? "not made";
    });
    expect(loaded).toEqual({ kind: "loaded", applied });
    expect(paths).toHaveLength(1);
    expect(hashItems(read, hashText)).toBe(applied.hash);
    const change = {
      puts: new Map([["a", "1"]]),
      deletes: [],
      applied: { ...applied, logIndex: 6 },
    };
    await store.write(change, { sync: true });
    await store.close();
  });

  it("must be rebuilt if its content does not match its stored hash", async () => {
    const directory = join(scratchDirectory(), "state");
    const items = manyItems();
    const applied = { logIndex: 5, term: 2, hash: hashItems(items, hashText), meta: "" };
    const readLarge = (path: string): ThreadedReading => new ThreadedReading(path);
    const options = { disk, directory, bootId: "boot", openKeyValue: openLevel, readLarge };
    const written = await openStateStore(options);
    await written.replaceAll(items, applied);
    await written.close();
    const [generation = ""] = disk.list(directory).filter((name) => name.startsWith("gen-"));
    const content = await openLevel(join(directory, generation), "existing");
    await content.write({ puts: [["i:ü/7", "00000000other"]], deletes: [] }, { sync: true });
    await content.close();
    const store = await openStateStore(options);
    const loaded = await store.load(async (reading) => {
      for await (const page of reading.pages()) expect(page.length).toBeGreaterThan(0);
      return reading.hash ?? "not made";
    });
    expect(loaded).toEqual({
      kind: "rebuild",
      reason: "the state hash does not match the items",
    });
    await store.close();
  });

  it("fails to load in a worker thread if it is missing or its applied index is corrupt", async () => {
    const path = join(scratchDirectory(), "content");
    const missing = new ThreadedReading(path);
    await expect(missing.pages().next()).rejects.toThrow("does not exist");
    const content = await openLevel(path, "create");
    await content.write({ puts: [["applied", "00000000{}"]], deletes: [] }, { sync: false });
    await content.close();
    const reading = new ThreadedReading(path);
    await expect(reading.pages().next()).rejects.toThrow("the checksum of applied is wrong");
    expect(reading.failure).toBeInstanceOf(Error);
  });
});
