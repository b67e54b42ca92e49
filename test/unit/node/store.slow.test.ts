import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { createRandom } from "../../../src/base/random.js";
import { DamagedStoreError, type ShardStore } from "../../../src/node-library/engine.js";
import { encodeRequest } from "../../../src/search/queries/messages.js";
import { Connection } from "../../../src/sqlite-node/database/connection.js";
import { failureOf } from "../../../src/sqlite-node/database/failures.js";
import { checkIndexes, type IndexPosition } from "../../../src/sqlite-node/format-1/index-check.js";
import { batchesName, damageName } from "../../../src/sqlite-node/database/notes.js";
import { readState } from "../../../src/sqlite-node/format-1/reading.js";
import { databaseNameOf } from "../../../src/sqlite-node/database/files.js";
import { applyBatch } from "../../../src/sqlite-node/format-1/writing.js";
import { casesCount } from "../../support/cases.js";
import { testEngine, TestShard } from "../../support/node/test-shard.js";
import { scratchDirectory } from "../../support/storage/scratch.js";

const engine = testEngine();
afterAll(() => engine.stop());

const emptyBatch = { log: [], removedIds: [], documents: [], progress: "" };
const ids = Array.from({ length: 40 }, (_, at) => `id${at}`);
const each = (sourceOf: (id: string) => object | undefined): Record<string, object | undefined> =>
  Object.fromEntries(ids.map((id) => [id, sourceOf(id)]));

/** Creates a closed store with documents, a marker and a log record. */
async function filledStore(
  moreIds: readonly string[] = [],
): Promise<{ folder: string; path: string }> {
  const folder = scratchDirectory();
  const shard = await TestShard.open(engine, folder);
  await shard.put({ ...each((id) => ({ text: `Zebra ${id}`, size: id.length })), gone: undefined });
  await shard.put(Object.fromEntries(moreIds.map((id) => [id, { text: "Zebra", id, size: 9 }])));
  const log = [{ position: 0, requestId: "request", bytes: Buffer.from("effects") }];
  await shard.store.apply({ log, removedIds: [], documents: [], progress: "progress" });
  await shard.store.close();
  return { folder, path: join(folder, databaseNameOf(1)) };
}

describe("a damaged shard store", () => {
  const search = (store: ShardStore, query: unknown): Promise<unknown> =>
    store.search(encodeRequest({ query, sort: "size", size: 100, includesSources: true }), {
      name: "test",
      uuid: "test",
    });

  const longIds = ids.map((id) => id.padEnd(250, "x"));
  const isInHeader = (offset: number): boolean => offset % 4096 < 16;

  // With long IDs, the b-trees have several pages. Many bits of a header have no effect on reads.
  it.each([
    { place: "a non-zero byte", moreIds: [], count: 150, reportedShare: 2 / 3 },
    { place: "an SQLite page header", moreIds: longIds, count: 50, reportedShare: 1 / 3 },
  ])(
    "returns correct data or reports damage after a bit flip in $place",
    async (scenario) => {
      const { moreIds, count, reportedShare } = scenario;
      const { folder, path } = await filledStore(moreIds);
      const intact = readFileSync(path);
      const contents = async (results: string[]): Promise<void> => {
        const store = await engine.open(folder);
        const add = (value: unknown): number => results.push(JSON.stringify(value));
        try {
          add([store.sizes.documentsCount, await store.progress()]);
          add(await store.read([...ids, ...moreIds, "gone", "absent"], Infinity));
          add(await store.readLog(-1, 1e9));
          add([await store.scan("", 1e9), await store.scan("z", 1e9)]);
          // Only the check verifies the indexes of these calls.
          await store.check();
          add(await store.findRequests(["request"]));
          add(await search(store, { match: { text: "zebra" } }));
          add(await search(store, { range: { size: { gt: 3 } } }));
        } finally {
          await store.close();
        }
      };
      const expected: string[] = [];
      await contents(expected);
      const random = createRandom(1);
      const used = [...intact.keys()].filter((offset) =>
        moreIds.length > 0 ? isInHeader(offset) : intact[offset] !== 0,
      );
      let reportsCount = 0;
      const roundsCount = casesCount({ all: count, long: 3000 });
      for (let round = 0; round < roundsCount; round++) {
        const offset = used[random.below(used.length)] ?? 0;
        const damaged = Buffer.from(intact);
        damaged.writeUInt8(intact.readUInt8(offset) ^ (1 << random.below(8)), offset);
        for (const name of readdirSync(folder)) rmSync(join(folder, name));
        writeFileSync(path, damaged);
        const results: string[] = [];
        await contents(results).catch((error: unknown) => {
          expect
            .soft(error instanceof DamagedStoreError, `offset ${offset}: ${String(error)}`)
            .toBe(true);
          reportsCount++;
        });
        expect
          .soft(
            results.findIndex((text, at) => text !== expected[at]),
            `offset ${offset}`,
          )
          .toBe(-1);
      }
      expect(reportsCount).toBeGreaterThan(reportedShare * roundsCount);
    },
    900_000,
  );

  it("reports a page of the log that has lost its records", async () => {
    const { folder, path } = await filledStore();
    const database = new DatabaseSync(path);
    const page = database.prepare("SELECT rootpage FROM sqlite_schema WHERE name = 'log'").get();
    database.close();
    const bytes = readFileSync(path);
    // These two bytes of the header have the number of cells.
    bytes.writeUInt16BE(0, (Number(page?.["rootpage"]) - 1) * 4096 + 3);
    writeFileSync(path, bytes);
    const store = await engine.open(folder);
    onTestFinished(() => store.close());
    await expect(store.readLog(-1, 1e9)).rejects.toThrow(DamagedStoreError);
  });

  it("fails all calls after the background check has found a corrupt full-text index", async () => {
    const { folder, path } = await filledStore();
    const bytes = readFileSync(path);
    bytes.write("c", bytes.indexOf("zebra") + 2);
    writeFileSync(path, bytes);
    const checking = testEngine({ checkIntervalMs: 1 });
    onTestFinished(() => checking.stop());
    const reported = Promise.withResolvers<Error>();
    const store = await checking.open(folder, reported.resolve);
    expect(await reported.promise).toBeInstanceOf(DamagedStoreError);
    await expect(store.read(ids, Infinity)).rejects.toThrow("the full-text index lacks a word");
    await store.close();
    await expect(engine.open(folder)).rejects.toThrow(/lacks a word.*remove damage.txt/);
  });

  it("fails to open if writes were lost from its corrupt write-ahead log", async () => {
    const [running, folder] = [scratchDirectory(), scratchDirectory()];
    const shard = await TestShard.open(engine, running);
    for (const id of ["first", "second", "third"]) await shard.put({ [id]: {} });
    cpSync(running, folder, { recursive: true });
    const path = join(folder, `${databaseNameOf(1)}-wal`);
    const bytes = readFileSync(path);
    bytes.write("S", bytes.indexOf("second"));
    writeFileSync(path, bytes);
    await expect(engine.open(folder)).rejects.toThrow("it has lost its last 2 batches");
    for (const name of [damageName, batchesName]) rmSync(join(folder, name));
    expect(await (await TestShard.open(engine, folder)).find(undefined)).toEqual(["first"]);
  });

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
    const { folder, path } = await filledStore();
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
    const shard = await TestShard.open(engine, folder);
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

  it("is not mistaken for a new store if its database file was truncated to 0 bytes", async () => {
    const { folder, path } = await filledStore();
    writeFileSync(path, "");
    await expect(engine.open(folder)).rejects.toThrow(DamagedStoreError);
  });
});

describe("the files of a shard store", () => {
  it("contain every acknowledged write after kill -9", async () => {
    const folder = scratchDirectory();
    const support = (name: string): string =>
      fileURLToPath(new URL(`../../support/${name}`, import.meta.url));
    const args = [
      "--import",
      support("ts-imports.mjs"),
      support("node/endless-writer.mjs"),
      folder,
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
      await once(lines, "line");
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
      const shard = await TestShard.open(engine, folder);
      for (let round = 0; round < rounds; round++) await shard.put(each(sourceOf));
      await shard.store.close();
      return statSync(join(folder, databaseNameOf(1))).size;
    };
    const random = createRandom(1);
    const changing = (): object => ({
      [`${random.uint32()}`.repeat(9)]: `${random.uint32()}`.repeat(9),
    });
    const early = await sizeAfter(30, changing);
    expect(await sizeAfter(150, changing)).toBeLessThan(3 * early);
    const large = await sizeAfter(1, () => ({ text: " ".repeat(200_000) }));
    expect(await sizeAfter(1, () => undefined)).toBeLessThan(large / 4);
  });

  it("are closed while the store is idle", async () => {
    const idling = testEngine({ idleMs: 20 });
    onTestFinished(() => idling.stop());
    const folder = scratchDirectory();
    const shard = await TestShard.open(idling, folder);
    for (const id of ["a", "b"]) {
      await shard.put({ [id]: {} });
      expect(await shard.find({ match_all: {} })).toContain(id);
      await expect
        .poll(() => readdirSync(folder), { timeout: 20_000 })
        .toEqual([batchesName, databaseNameOf(1)]);
    }
  });

  it("are unchanged by a write that fails on a full disk", async () => {
    const { path } = await filledStore();
    const connection = new Connection(path);
    onTestFinished(() => {
      connection.database.close();
    });
    // With this limit, SQLite returns the same error as for ENOSPC.
    connection.row("PRAGMA max_page_count = 1");
    const log = [{ position: 1, requestId: "large", bytes: new Uint8Array(1e6) }];
    let failure: unknown;
    try {
      applyBatch(connection, { log, removedIds: [], documents: [], progress: "later" });
    } catch (error) {
      failure = failureOf(error, path);
    }
    const message = `cannot write ${path}: the disk is full; free some space`;
    expect(failure).toEqual({ isDamage: false, message });
    expect(readState(connection).progress).toBe("progress");
  });

  it("are created again after an interrupted creation", async () => {
    const folder = scratchDirectory();
    writeFileSync(join(folder, "draft.db"), "incomplete");
    expect(await (await TestShard.open(engine, folder)).store.progress()).toBe("");
  });

  it("are refused, but not reported as damaged, if they have another format version", async () => {
    const folder = scratchDirectory();
    new DatabaseSync(join(folder, "shard-v2.db")).close();
    const error = await engine.open(folder).catch((thrown: unknown) => thrown);
    expect(String(error)).toMatch(/^Error: .*cannot read the format of shard-v2.db/);
    expect(existsSync(join(folder, databaseNameOf(1)))).toBe(false);
  });
});
