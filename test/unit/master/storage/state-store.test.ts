/** The state store returns a state that was written, or the reason to rebuild; never wrong data. */
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { exitCode } from "../../../../src/common/base/errors.js";
import { createRandom } from "../../../../src/common/base/random.js";
import { createDisk, type Disk } from "../../../../src/master/storage/disk.js";
import { openLevel } from "../../../../src/common/host/level-key-value.js";
import type { AppliedState } from "../../../../src/master/storage/sealed-items.js";
import { writeSmallFile } from "../../../../src/master/storage/small-file.js";
import {
  type LoadedState,
  openStateStore,
  readBootId,
  type StateStore,
} from "../../../../src/master/storage/state-store.js";
import { loadItems } from "../../../support/storage/load-items.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

const disk = createDisk();
const nothing: AppliedState = { logIndex: 0, term: 0, hash: "", meta: "" };

function open(directory: string, bootId = "boot-1"): Promise<StateStore> {
  return openStateStore({ disk, directory, bootId, openKeyValue: openLevel });
}

/** Order-independent, and different for different items. */
function hashItems(items: ReadonlyMap<string, string>): string {
  let sum = 0;
  for (const [key, value] of items) {
    let one = 7;
    for (const character of `${key}=${value}`) {
      one = (Math.imul(one, 31) + character.charCodeAt(0)) >>> 0;
    }
    sum = (sum + one) >>> 0;
  }
  return String(sum);
}

function appliedAt(logIndex: number, items: ReadonlyMap<string, string>): AppliedState {
  return { logIndex, term: 2, hash: hashItems(items), meta: `members at ${logIndex}` };
}

function manyItems(count: number, bytes = 60): Map<string, string> {
  return new Map(
    Array.from({ length: count }, (_, n) => [`index/${n}`, `${n}:`.padEnd(bytes, "xyz")] as const),
  );
}

function reasonOf(loaded: LoadedState): string {
  return loaded.kind === "rebuild" ? loaded.reason : "";
}

async function filled(directory: string, items: ReadonlyMap<string, string>): Promise<StateStore> {
  const store = await open(directory);
  await store.write({ puts: items, deletes: [], applied: appliedAt(5, items) }, { sync: true });
  return store;
}

function generations(directory: string): string[] {
  return disk.list(directory).filter((name) => name.startsWith("gen-"));
}

function generationDirectory(directory: string): string {
  return join(directory, generations(directory)[0] ?? "");
}

describe("the on-disk store of the cluster state", () => {
  it("starts empty, with an applied log position of 0", async () => {
    const store = await open(join(scratchDirectory(), "state"));
    const loaded = await loadItems(store, hashItems);
    expect(loaded).toEqual({
      kind: "loaded",
      applied: { logIndex: 0, term: 0, hash: "", meta: "" },
      items: new Map(),
    });
    await store.close();
  });

  it("returns the latest key-value items and applied log position after it is reopened", async () => {
    const directory = join(scratchDirectory(), "state");
    const store = await open(directory);
    const first = new Map([
      ["a", "1"],
      ["b", "ü 2"],
    ]);
    await store.write({ puts: first, deletes: [], applied: appliedAt(3, first) }, { sync: false });
    const second = new Map([
      ["b", "two"],
      ["c", ""],
    ]);
    await store.write(
      { puts: second, deletes: ["a", "never there"], applied: appliedAt(4, second) },
      { sync: false },
    );
    await store.close();
    const again = await open(directory);
    const loaded = await loadItems(again, hashItems);
    expect(loaded).toEqual({ kind: "loaded", applied: appliedAt(4, second), items: second });
    await again.close();
  });

  it("rejects a write until its existing content has been loaded", async () => {
    const directory = join(scratchDirectory(), "state");
    await (await filled(directory, manyItems(3))).close();
    const store = await open(directory);
    const change = { puts: new Map(), deletes: [], applied: appliedAt(6, new Map()) };
    await expect(store.write(change, { sync: false })).rejects.toThrow(/only a loaded/);
    await store.close();
  });

  it("requires a rebuild if its stored hash does not match its content", async () => {
    const directory = join(scratchDirectory(), "state");
    await (await filled(directory, manyItems(3))).close();
    const store = await open(directory);
    const loaded = await loadItems(store, () => "another");
    expect(loaded).toEqual({
      kind: "rebuild",
      reason: "the state hash does not match the items",
    });
    await store.close();
  });

  it("requires a rebuild after a reboot, unless it was closed cleanly", async () => {
    const directory = join(scratchDirectory(), "state");
    const items = manyItems(10);
    const store = await filled(directory, items);
    await store.close();
    const clean = await open(directory, "boot-2");
    expect((await loadItems(clean, hashItems)).kind).toBe("loaded");
    copyTree(directory, `${directory}-copy`);
    const unclean = await open(`${directory}-copy`, "boot-3");
    const loaded = await loadItems(unclean, hashItems);
    expect(reasonOf(loaded)).toBe("the machine restarted while the store was in use");
    await unclean.close();
    const killed = await open(`${directory}-copy`, "boot-3");
    expect((await loadItems(killed, hashItems)).kind).toBe("rebuild");
    await killed.replaceAll(items, appliedAt(5, items));
    expect((await loadItems(killed, hashItems)).kind).toBe("loaded");
    await killed.close();
    await clean.close();
  });

  it("requires a rebuild after an unclean shutdown if the kernel's boot ID is unknown", async () => {
    const directory = join(scratchDirectory(), "state");
    const store = await open(directory, "");
    const items = manyItems(3);
    await store.write({ puts: items, deletes: [], applied: appliedAt(5, items) }, { sync: true });
    copyTree(directory, `${directory}-copy`);
    const unclean = await open(`${directory}-copy`, "");
    const loaded = await loadItems(unclean, hashItems);
    expect(reasonOf(loaded)).toBe("the machine restarted while the store was in use");
    await unclean.close();
    await store.close();
  });

  it("deletes the old database when its whole content is replaced", async () => {
    const directory = join(scratchDirectory(), "state");
    const store = await filled(directory, manyItems(30));
    const items = manyItems(5000, 20);
    await store.replaceAll(items, appliedAt(90, items));
    const extra = new Map([["more", "1"]]);
    const all = new Map([...items, ...extra]);
    await store.write({ puts: extra, deletes: [], applied: appliedAt(91, all) }, { sync: false });
    await store.close();
    expect(generations(directory)).toHaveLength(1);
    const again = await open(directory);
    const loaded = await loadItems(again, hashItems);
    expect(loaded).toMatchObject({ kind: "loaded", applied: { logIndex: 91 } });
    await again.replaceAll([], nothing);
    const wiped = await loadItems(again, hashItems);
    expect(wiped).toMatchObject({ kind: "loaded", applied: { logIndex: 0 }, items: new Map() });
    await again.close();
  });

  it("deletes the unfinished new database if replacing its whole content was interrupted", async () => {
    const directory = join(scratchDirectory(), "state");
    const store = await filled(directory, manyItems(4));
    const fullDisk = async function* (): AsyncGenerator<readonly [string, string]> {
      yield* manyItems(5000);
      await Promise.reject(Object.assign(new Error("ENOSPC: no space left"), { code: "ENOSPC" }));
    };
    const replacing = store.replaceAll(fullDisk(), appliedAt(8, new Map()));
    await expect(replacing).rejects.toMatchObject({ exit: exitCode.temporary });
    expect(generations(directory)).toEqual(["gen-1"]);
    await store.close();
    copyTree(generationDirectory(directory), join(directory, "gen-2"));
    const again = await open(directory);
    expect(generations(directory)).toEqual(["gen-1"]);
    expect((await loadItems(again, hashItems)).kind).toBe("loaded");
    await again.close();
  });

  it("has the old or the new content if a full replacement stops at any disk call", async () => {
    const parent = scratchDirectory();
    const oldItems = manyItems(4);
    const newItems = manyItems(9, 10);
    const outcomes = new Set<number>();
    for (let stopAt = 1; stopAt <= 14; stopAt += 1) {
      const directory = join(parent, `state-${stopAt}`);
      await (await filled(directory, oldItems)).close();
      const stopping = stoppingDisk(stopAt);
      const store = await openStateStore({
        disk: stopping,
        directory,
        bootId: "boot-1",
        openKeyValue: openLevel,
      });
      const loaded = await loadItems(store, hashItems).catch(() => undefined);
      if (loaded !== undefined) {
        await store.replaceAll(newItems, appliedAt(8, newItems)).catch(() => undefined);
      }
      await store.close().catch(() => undefined);
      const again = await open(directory);
      const found = await loadItems(again, hashItems);
      if (found.kind === "loaded") outcomes.add(found.applied.logIndex);
      else throw new Error(found.reason);
      await again.close();
    }
    expect(outcomes).toEqual(new Set([5, 8]));
  });

  it("never returns wrong data after a bit flip in LevelDB's table or log files", async () => {
    const parent = scratchDirectory();
    const items = manyItems(1500, 120);
    const random = createRandom(3);
    const reasons = new Set<string>();
    for (const kind of [".log", ".ldb"] as const) {
      const original = join(parent, `original${kind}`);
      const store = await filled(original, items);
      if (kind === ".ldb") await store.replaceAll(items, appliedAt(5, items));
      await store.close();
      for (let attempt = 0; attempt < 12; attempt += 1) {
        const directory = join(parent, `damaged${kind}-${attempt}`);
        copyTree(original, directory);
        flipByte(generationDirectory(directory), kind, random.below(2 ** 32));
        const damaged = await open(directory);
        const loaded = await loadItems(damaged, hashItems);
        if (loaded.kind === "loaded") expect(hashItems(loaded.items)).toBe(hashItems(items));
        else reasons.add(loaded.reason.replace(/\d+/g, "n").slice(0, 12));
        await damaged.close();
      }
    }
    expect(reasons.size).toBeGreaterThan(0);
  });

  it("detects lost records by comparing their number with the stored count", async () => {
    const directory = join(scratchDirectory(), "state");
    const items = manyItems(400, 200);
    const store = await open(directory);
    for (const [key, value] of items) {
      const applied = appliedAt(5, items);
      await store.write({ puts: new Map([[key, value]]), deletes: [], applied }, { sync: false });
    }
    await store.close();
    flipByte(generationDirectory(directory), ".log", 20_000);
    const damaged = await open(directory);
    const loaded = await loadItems(damaged, hashItems);
    expect(reasonOf(loaded)).toMatch(/400 items were recorded, but \d+ were found/);
    await damaged.replaceAll([], nothing);
    expect((await loadItems(damaged, hashItems)).kind).toBe("loaded");
    await damaged.close();
  });

  it("requires a rebuild if its metadata files or its database are missing or damaged", async () => {
    const parent = scratchDirectory();
    const original = join(parent, "original");
    await (await filled(original, manyItems(10))).close();
    const breakages: ((directory: string) => void | Promise<void>)[] = [
      (directory) => {
        disk.unlink(join(directory, "current"));
      },
      (directory) => {
        disk.unlink(join(directory, "session"));
      },
      (directory) => {
        const file = disk.open(join(directory, "current"), "readWrite");
        disk.pwrite(file, new Uint8Array([1]), 30);
        disk.close(file);
      },
      (directory) => disk.background.remove(generationDirectory(directory)),
      (directory) => {
        disk.unlink(join(generationDirectory(directory), "CURRENT"));
      },
    ];
    for (const [n, damage] of breakages.entries()) {
      const directory = join(parent, `case-${n}`);
      copyTree(original, directory);
      await damage(directory);
      const store = await open(directory);
      expect((await loadItems(store, hashItems)).kind).toBe("rebuild");
      await store.replaceAll([], nothing);
      expect((await loadItems(store, hashItems)).kind).toBe("loaded");
      await store.close();
    }
  });

  it("rejects a replacement if the number of the current generation cannot grow", async () => {
    const directory = join(scratchDirectory(), "state");
    await (await open(directory)).close();
    const kind = { name: "state generation", version: 1, remedy: "" };
    writeSmallFile(disk, join(directory, "current"), kind, { generation: 2 ** 53 });
    disk.unlink(join(directory, "session"));
    const store = await open(directory);
    await expect(store.replaceAll([], nothing)).rejects.toThrow("generations only grow");
    await store.close();
  });
});

describe("reading the kernel's boot ID", () => {
  it("returns the same UUID each time", () => {
    expect(readBootId(disk)).toMatch(/^[0-9a-f-]{36}$/);
    expect(readBootId(disk)).toBe(readBootId(disk));
  });
});

/** The machine's disk until the n-th call that changes something; from then on nothing works. */
function stoppingDisk(stopAt: number): Disk {
  let mutations = 0;
  const stop = (): void => {
    mutations += 1;
    if (mutations >= stopAt) throw new Error("stopped");
  };
  const { background } = disk;
  const unlessStopped = async (call: () => Promise<void>): Promise<void> => {
    stop();
    await call();
  };
  return {
    ...disk,
    background: {
      ...background,
      pwrite: (...args) => unlessStopped(() => background.pwrite(...args)),
      fdatasync: (file) => unlessStopped(() => background.fdatasync(file)),
      syncDirectory: (path) => unlessStopped(() => background.syncDirectory(path)),
      rename: (from, to) => unlessStopped(() => background.rename(from, to)),
      remove: (path) => unlessStopped(() => background.remove(path)),
    },
  };
}

function copyTree(from: string, to: string): void {
  disk.makeDirectory(to);
  for (const name of disk.list(from)) {
    const source = join(from, name);
    const facts = disk.stat(source);
    if (facts?.isDirectory === true) copyTree(source, join(to, name));
    else copyFile(source, join(to, name), facts?.bytes ?? 0);
  }
}

function copyFile(from: string, to: string, length: number): void {
  const bytes = new Uint8Array(length);
  const source = disk.open(from, "read");
  disk.pread(source, bytes, 0);
  disk.close(source);
  const target = disk.open(to, "create");
  disk.pwrite(target, bytes, 0);
  disk.close(target);
}

/** Flips a bit somewhere in the largest file whose name ends with `ending`. */
function flipByte(directory: string, ending: string, place: number): void {
  const files = disk
    .list(directory)
    .filter((name) => name.endsWith(ending))
    .map((name) => ({
      path: join(directory, name),
      bytes: disk.stat(join(directory, name))?.bytes ?? 0,
    }))
    .sort((a, b) => b.bytes - a.bytes);
  const largest = files[0];
  if (largest === undefined || largest.bytes === 0) throw new Error(`no ${ending} file to damage`);
  const at = place % largest.bytes;
  const file = disk.open(largest.path, "readWrite");
  const byte = new Uint8Array(1);
  disk.pread(file, byte, at);
  byte[0] = (byte[0] ?? 0) ^ 0x08;
  disk.pwrite(file, byte, at);
  disk.close(file);
}

describe("a cluster state change that is written to disk in parts", () => {
  it("does not block the event loop while a large value is encoded", async () => {
    const directory = join(scratchDirectory(), "state");
    const store = await filled(directory, manyItems(4));
    const after = manyItems(4, 90);
    const order: string[] = [];
    function* piecesOf(value: string): Generator<string> {
      setImmediate(() => order.push("other"));
      yield* [value.slice(0, 1), value.slice(1)];
      order.push("end");
    }
    const long = (value: string): (() => string) =>
      Object.assign(() => value, { pieces: () => piecesOf(value) });
    const puts = new Map([...after].map(([key, value]) => [key, long(value)]));
    await store.write({ puts, deletes: [], applied: appliedAt(6, after) }, { sync: false });
    await store.close();
    expect(order.slice(0, 2)).toEqual(["other", "end"]);
    const reopened = await open(directory);
    expect(await loadItems(reopened, hashItems)).toMatchObject({ items: after });
    await reopened.close();
  });

  it.each([0, 1, 2, 3, 4])(
    "is loaded completely or not at all if writing stops after %i of 4 parts",
    async (count) => {
      const directory = join(scratchDirectory(), "state");
      const before = manyItems(4);
      await (await filled(directory, before)).close();
      let leftCount = count;
      const store = await openStateStore({
        ...{ disk, directory, bootId: "boot-1", partLength: 1 },
        openKeyValue: async (...args) => {
          const level = await openLevel(...args);
          const write = level.write.bind(level);
          level.write = (...batch) => {
            leftCount -= 1;
            return leftCount < 0 ? Promise.reject(new Error("stopped")) : write(...batch);
          };
          return level;
        },
      });
      await loadItems(store, hashItems);
      const after = manyItems(4, 90);
      const puts = new Map([...after].map(([key, value]) => [key, () => value]));
      const change = { puts, deletes: [], applied: appliedAt(6, after) };
      await store.write(change, { sync: false }).catch(() => undefined);
      leftCount = Infinity;
      await store.close();
      const reopened = await open(directory);
      const expected = [{ items: before }, undefined, undefined, undefined, { items: after }][
        count
      ];
      expect(await loadItems(reopened, hashItems)).toMatchObject(expected ?? { kind: "rebuild" });
      await reopened.close();
    },
  );
});
