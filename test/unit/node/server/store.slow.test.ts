import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { createRandom } from "../../../../src/common/base/random.js";
import { DamagedStoreError } from "../../../../src/node/library/engine.js";
import { Connection } from "../../../../src/node/server/database/connection.js";
import { failureOf } from "../../../../src/node/server/database/failures.js";
import {
  checkIndexes,
  type IndexPosition,
} from "../../../../src/node/server/format-1/index-check.js";
import { batchesName, damageName } from "../../../../src/node/server/database/notes.js";
import { databaseNameOf } from "../../../../src/node/server/database/files.js";
import { formatAt } from "../../../../src/node/server/sqlite/formats.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";
import { tinyBlocks } from "../../../support/node/tiny-blocks.js";
import { SmallDisk } from "../../../support/storage/small-disk.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";
import {
  describeBitFlips,
  each,
  filledStore,
  formats,
  ids,
  storedDocuments,
} from "./store.suite.js";

// The background check pauses nine times as long as it works, which multiplies each stall.
vi.setConfig({ testTimeout: 300_000 });

const engine = testEngine();
const sealing = testEngine({ blockSizes: tinyBlocks });
afterAll(() => Promise.all([engine.stop(), sealing.stop()]));

const emptyBatch = { log: [], removedIds: [], documents: [], progress: "" };

/** Makes the first page of a table lose all its rows. */
function hideRows(path: string, table: string): void {
  const database = new DatabaseSync(path);
  const page = database.prepare("SELECT rootpage FROM sqlite_schema WHERE name = ?").get(table);
  database.close();
  const bytes = readFileSync(path);
  // These two bytes of the header have the number of cells.
  bytes.writeUInt16BE(0, (Number(page?.["rootpage"]) - 1) * 4096 + 3);
  writeFileSync(path, bytes);
}

describeBitFlips();

describe("a damaged shard store", () => {
  it.each(formats)(
    "reports a page of the log that has lost its records in format %i",
    async (format) => {
      const { folder, path } = await filledStore(sealing, format);
      hideRows(path, "log");
      const { store } = await TestShard.open(engine, folder);
      await expect(store.readLog(-1, 1e9)).rejects.toThrow(DamagedStoreError);
    },
  );

  it.each([
    ["a recovery", 1, "documents", storedDocuments],
    ["a conversion", 1, "documents", ({ store }: TestShard) => store.convert()],
    ["a recovery", 2, "recent", storedDocuments],
    ["a recovery", 2, "chunks", storedDocuments],
  ])("fails %s if format %i has lost rows of the table %s", async (_, format, table, use) => {
    const { folder, path } = await filledStore(sealing, format);
    hideRows(path, table);
    await expect(TestShard.open(engine, folder).then<unknown>(use)).rejects.toThrow(
      DamagedStoreError,
    );
  });

  it.each([
    [1, "zebra", "the full-text index lacks a word"],
    [2, "effects", "has a wrong checksum"],
  ])(
    "fails all calls after the background check has found damage in format %i",
    async (format, text, finding) => {
      const { folder, path } = await filledStore(sealing, format);
      const bytes = readFileSync(path);
      bytes.write("c", bytes.indexOf(text) + 2);
      writeFileSync(path, bytes);
      const checking = testEngine({ checkIntervalMs: 1 });
      onTestFinished(() => checking.stop());
      const reported = Promise.withResolvers<Error>();
      const store = await checking.open(folder, reported.resolve);
      expect(await reported.promise).toBeInstanceOf(DamagedStoreError);
      await expect(store.read(ids, Infinity)).rejects.toThrow(finding);
      await store.close();
      await expect(engine.open(folder)).rejects.toThrow(
        new RegExp(`${finding}.*remove damage.txt`),
      );
    },
  );

  it.each(formats)(
    "fails to open if its corrupt write-ahead log has lost writes in format %i",
    async (format) => {
      const [running, folder] = [scratchDirectory(), scratchDirectory()];
      const shard = await TestShard.open(engine, running, format);
      for (const id of ["first", "second", "third"]) await shard.put({ [id]: {} });
      cpSync(running, folder, { recursive: true });
      const path = join(folder, `${databaseNameOf(format)}-wal`);
      const bytes = readFileSync(path);
      bytes.write("S", bytes.indexOf("second"));
      writeFileSync(path, bytes);
      await expect(engine.open(folder)).rejects.toThrow("it has lost its last 2 batches");
      for (const name of [damageName, batchesName]) rmSync(join(folder, name));
      expect(await (await TestShard.open(engine, folder)).find(undefined)).toEqual(["first"]);
    },
  );

  it.each([
    ["a read", (shard: TestShard) => shard.store.read(["id9"], Infinity)],
    ["a document scan", (shard: TestShard) => shard.store.scan("id7", 1e9)],
    ["a document deletion", (shard: TestShard) => shard.put({ id9: undefined })],
    [
      "a hard delete",
      ({ store }: TestShard) => store.apply({ ...emptyBatch, removedIds: ["id9"] }),
    ],
    ["the integrity check", (shard: TestShard) => shard.store.check()],
  ])("detects a missing SQLite index entry during %s", async (_, call) => {
    const { folder, path } = await filledStore(sealing, 1);
    const database = new DatabaseSync(path);
    const select = "SELECT rootpage FROM sqlite_schema WHERE name = 'documents_by_id'";
    const page = Number(database.prepare(select).get()?.["rootpage"]);
    const pageBytes = Number(database.prepare("PRAGMA page_size").get()?.["page_size"]);
    database.close();
    const bytes = readFileSync(path);
    const cellsCountOffset = (page - 1) * pageBytes + 3;
    bytes.writeUInt16BE(bytes.readUInt16BE(cellsCountOffset) - 1, cellsCountOffset);
    writeFileSync(path, bytes);
    await expect(call(await TestShard.open(engine, folder))).rejects.toThrow(DamagedStoreError);
  });

  it("is scanned for corruption incrementally if its SQLite indexes are large", async () => {
    const folder = scratchDirectory();
    const shard = await TestShard.open(engine, folder, 1);
    await shard.put(Object.fromEntries(Array.from({ length: 4500 }, (_, n) => [`d${n}`, { n }])));
    const connection = new Connection(join(folder, databaseNameOf(1)));
    onTestFinished(() => {
      connection.database.close();
    });
    const stepsCounts: number[] = [];
    let position: IndexPosition | undefined = { pass: 0 };
    for (; position !== undefined; position = checkIndexes(connection, position)) {
      stepsCounts[position.pass] = (stepsCounts[position.pass] ?? 0) + 1;
    }
    // Two indexes of IDs and one of values, each in both directions, and the table for markers.
    expect(stepsCounts.filter((count) => count > 1)).toEqual([3, 3, 3, 3, 3, 3, 3]);
  });

  it.each(formats)(
    "is not mistaken for a new store if its file of format %i is empty",
    async (format) => {
      const { folder, path } = await filledStore(sealing, format);
      writeFileSync(path, "");
      await expect(engine.open(folder)).rejects.toThrow(DamagedStoreError);
    },
  );
});

describe.each(formats)("the files of a shard store in format %i", (format) => {
  it("contain every acknowledged write after kill -9", async () => {
    const folder = scratchDirectory();
    const support = (name: string): string =>
      fileURLToPath(new URL(`../../../support/${name}`, import.meta.url));
    const args = [
      "--import",
      support("ts-imports.mjs"),
      support("node/endless-writer.mjs"),
      folder,
      String(format),
    ];
    for (const delayMs of [0, 13, 47]) {
      const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
      onTestFinished(() => {
        child.kill("SIGKILL");
      });
      let acknowledged = 0;
      const lines = createInterface(child.stdout).on(
        "line",
        (line) => (acknowledged = Number(line)),
      );
      // The third round of format 2 waits for the first rebuild.
      for (let count = 0; count < 3; count++) await once(lines, "line");
      await sleep(delayMs);
      child.kill("SIGKILL");
      await once(child, "close");
      const shard = await TestShard.open(engine, folder);
      const round = Number(await shard.store.progress());
      expect(round).toBeGreaterThanOrEqual(acknowledged);
      expect(await shard.store.readLog(0, 1e9)).toHaveLength(round);
      expect(await shard.find({ match: { text: `round${round}` } })).toHaveLength(50);
      await shard.store.check();
      await shard.store.close();
    }
  });

  it("shrink after documents are deleted", async () => {
    const folder = scratchDirectory();
    const sizeAfter = async (
      rounds: number,
      sourceOf: () => object | undefined,
    ): Promise<number> => {
      const shard = await TestShard.open(sealing, folder, format);
      for (let round = 0; round < rounds; round++) await shard.put(each(sourceOf));
      await shard.store.settled();
      await shard.store.close();
      return statSync(join(folder, databaseNameOf(format))).size;
    };
    const random = createRandom(1);
    const changing = (): object => ({
      [`${random.uint32()}`.repeat(9)]: `${random.uint32()}`.repeat(9),
    });
    const early = await sizeAfter(30, changing);
    expect(await sizeAfter(150, changing)).toBeLessThan(3 * early);
    // Format 2 would compress spaces.
    const text = (): string =>
      format === 1 ? " ".repeat(200_000) : randomBytes(60_000).toString("hex");
    const large = await sizeAfter(1, () => ({ text: text() }));
    expect(await sizeAfter(1, () => undefined)).toBeLessThan(large / 4);
  });

  it("are closed while the store is idle", async () => {
    const idling = testEngine({ idleMs: 20 });
    onTestFinished(() => idling.stop());
    const folder = scratchDirectory();
    const shard = await TestShard.open(idling, folder, format);
    for (const id of ["a", "b"]) {
      await shard.put({ [id]: {} });
      expect(await shard.find({ match_all: {} })).toContain(id);
      await expect
        .poll(() => readdirSync(folder), { timeout: 120_000 })
        .toEqual([batchesName, databaseNameOf(format)]);
    }
  });

  it("are unchanged by a write that fails on a full disk", async () => {
    const { path } = await filledStore(sealing, format);
    const connection = new Connection(path);
    onTestFinished(() => {
      connection.database.close();
    });
    // With this limit, SQLite returns the same error as for ENOSPC.
    connection.row("PRAGMA max_page_count = 1");
    const log = [{ position: 1, requestId: "large", bytes: randomBytes(1e6) }];
    let failure: unknown;
    try {
      formatAt(path).apply(connection, { ...emptyBatch, log, progress: "later" }, tinyBlocks);
    } catch (error) {
      failure = failureOf(error, path);
    }
    const message = `cannot write ${path}: the disk is full; free some space`;
    expect(failure).toEqual({ isDamage: false, message });
    expect(formatAt(path).summaryOf(connection).progress).toBe("progress");
  });

  it("are created again after an interrupted creation", async () => {
    const folder = scratchDirectory();
    writeFileSync(join(folder, "draft.db"), "incomplete");
    expect(await (await TestShard.open(engine, folder, format)).store.progress()).toBe("");
  });

  it("are refused, but not reported as damaged, if they have another format version", async () => {
    const folder = scratchDirectory();
    new DatabaseSync(join(folder, "shard-v3.db")).close();
    const error = await TestShard.open(engine, folder, format).catch((thrown: unknown) => thrown);
    expect(String(error)).toMatch(/^Error: .*cannot read the format of shard-v3.db/);
    expect(existsSync(join(folder, databaseNameOf(format)))).toBe(false);
  });
});

it("a rebuild leaves the last free space to writes, and is repeated later", async (context) => {
  const disk = new SmallDisk(context);
  const errors: unknown[] = [];
  const onRebuildError = (error: unknown): number => errors.push(error);
  const retrying = testEngine({ blockSizes: tinyBlocks, quietMs: 200, onRebuildError });
  onTestFinished(() => retrying.stop());
  const [folder, otherFolder] = [disk.newFolder(), disk.newFolder()];
  const unsealed = await TestShard.open(engine, folder);
  await unsealed.put(each(() => ({ text: randomBytes(10_000).toString("hex") })));
  await unsealed.store.close();
  const other = await TestShard.open(engine, otherFolder);
  disk.fill(200_000);
  const shard = await TestShard.open(retrying, folder);
  await shard.store.settled();
  expect(String(errors[0])).toContain("free some space");
  for (const one of [other, shard]) await one.put({ late: {} });
  disk.fill();
  expect(await shard.find({ match_all: {} })).toHaveLength(ids.length + 1);
  disk.free();
  const connection = new Connection(join(folder, databaseNameOf(2)));
  onTestFinished(() => {
    connection.database.close();
  });
  await expect
    .poll(() => connection.value("SELECT count(*) FROM recent"), { timeout: 120_000 })
    .toBe(0);
  expect(await shard.find({ match_all: {} })).toHaveLength(ids.length + 1);
  await shard.store.check();
});
