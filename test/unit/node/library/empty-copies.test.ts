/** In disk format 2, a copy gets its store with its first write. */
import { setImmediate } from "node:timers/promises";

import { expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { createRandom } from "../../../../src/common/base/random.js";
import type { ShardRecord } from "../../../../src/node/library/copies/controlled-copy.js";
import type { NodeFiles } from "../../../../src/node/library/files.js";
import { DirectoryFormat } from "../../../../src/node/library/replication/directory-format.js";
import { openingCopiesCountMax } from "../../../../src/node/library/replication/limits.js";
import { StoredCopies } from "../../../../src/node/library/replication/stored-copies.js";
import type { StoredCopy } from "../../../../src/node/library/replication/stored-copy.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { crashAtCall } from "../../../support/devnode/crash-points.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import {
  createMemoryEngine,
  type MemoryStore,
} from "../../../support/node-library/memory-engine.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const folder = "/data/shards/i-u.0";
const index = { version: 1, mapping_json: "{}", metadata_json: "{}" };
const record: ShardRecord = {
  indexName: "books",
  indexUuid: "u",
  shard: 0,
  allocationId: "a",
  primaryTerm: 1,
  role: "primary",
  state: "STARTED",
  shardVersion: 0,
  everStarted: true,
  createdAtMs: 1,
  source: null,
};
const ignore = (): void => undefined;
const format2 = { fieldsOf: () => [], convert: () => Promise.resolve(), onFormat2: ignore };

class Machine {
  readonly disk: MemoryFiles;
  readonly #stores: MemoryStore[] = [];

  constructor(seed = 1) {
    const random = createRandom(seed);
    this.disk = new MemoryFiles({ clock: VirtualClock.repeatable(), random, syncMs: () => 0 });
  }

  async start(files = this.disk.mount(), format = 2): Promise<StoredCopies> {
    await files.makeDirectory("/data");
    const engine = createMemoryEngine({ files, stores: this.#stores, format2 });
    const directory = new DirectoryFormat(files, "/data", engine);
    await directory.load();
    directory.allow(format);
    const deps = { files, engine, directory, onAuthority: ignore, onFailed: ignore };
    const copies = new StoredCopies(deps, "/data");
    await copies.load(silentLogger);
    return copies;
  }

  async create(files?: NodeFiles, format?: number): Promise<StoredCopy> {
    return (await this.start(files, format)).create(record, "empty", index);
  }

  async afterPowerLoss(): Promise<StoredCopy> {
    this.disk.crash("power");
    return assertDefined((await this.start()).find("u", 0), "the copy exists");
  }

  async requireDamageWithoutStore(): Promise<void> {
    this.disk.removeDurably(`${folder}/store`);
    const { isDamaged, failure } = await this.afterPowerLoss();
    expect([isDamaged, failure]).toEqual([true, `${folder}/store: its files are missing`]);
  }
}

function write({ log }: StoredCopy): Promise<void> {
  const documents = [{ id: "a", sequence: 0, term: 1, version: 1, body: Buffer.from("{}") }];
  return log.exclusively(() => log.change({ repair: { ids: ["a"], documents } }));
}

it("a copy has only its records until its first write, also after a restart", async () => {
  const machine = new Machine();
  await (await machine.create()).change({ allocationId: "b", primaryTerm: 2 });
  const { readable, indexFile, log } = await machine.afterPowerLoss();
  expect([readable, indexFile.version, log.format]).toEqual([true, 1, 2]);
  expect(await machine.disk.mount().list(folder)).toEqual(["index.json", "shard.json"]);
});

it("a copy of format 1 has its store at once, and the record of release 0.6", async () => {
  const machine = new Machine();
  await machine.create(undefined, 1);
  expect(JSON.parse(String(machine.disk.peek(`${folder}/shard.json`)))).toHaveProperty(
    "record",
    record,
  );
  await machine.requireDamageWithoutStore();
});

it.each(["process", "power"] as const)(
  "a crash (%s) at any step up to the first write loses nothing, and hides no damage",
  async (kind) => {
    for (let at = 1, hasCrashed = true; hasCrashed; at += 1) {
      for (let seed = 1; seed <= 6; seed += 1) {
        const machine = new Machine(seed);
        const done = { copiesCount: 0, documentsCount: 0 };
        hasCrashed = await crashAtCall(machine.disk, { at, kind, isAfter: true }, async (files) => {
          const copy = await machine.create(files);
          done.copiesCount = 1;
          await write(copy);
          done.documentsCount = 1;
        });
        const copies = await machine.start();
        expect(copies.size, `call ${at}`).toBeGreaterThanOrEqual(done.copiesCount);
        expect(await machine.disk.mount().list("/data/shards")).toHaveLength(copies.size);
        const copy = copies.find("u", 0) ?? (await copies.create(record, "empty"));
        expect(copy.documentsCount).toBeGreaterThanOrEqual(done.documentsCount);
        if (copy.documentsCount === 0) await write(copy);
        expect((await machine.afterPowerLoss()).documentsCount).toBe(1);
        await machine.requireDamageWithoutStore();
      }
    }
  },
);

it.each([0, 1])(
  "a copy opens again if its disk is full after %i files of a write",
  async (count) => {
    const machine = new Machine();
    const files = machine.disk.mount();
    let freeCount = Infinity;
    const open: NodeFiles["open"] = (path) =>
      freeCount-- > 0 ? files.open(path) : Promise.reject(new Error("no space left"));
    const copy = await machine.create({ ...files, open });
    freeCount = count;
    await expect(write(copy)).rejects.toThrow("no space left");
    await copy.open({ mayCreate: false });
    expect([copy.readable, copy.documentsCount]).toEqual([true, 0]);
    freeCount = Infinity;
    await write(copy);
    await machine.requireDamageWithoutStore();
  },
);

it("an old record does not hide the documents beside it", async () => {
  const machine = new Machine();
  const copy = await machine.create();
  const old = assertDefined(machine.disk.peek(`${folder}/shard.json`), "the record exists");
  await write(copy);
  const file = await machine.disk.mount().open(`${folder}/shard.json`);
  await file.write(old, 0);
  await file.sync();
  expect((await machine.afterPowerLoss()).documentsCount).toBe(1);
});

it.each(["/store/", "/shard.json"])(
  "the first writes of many copies open few files (%s) at once, and a waiting copy can close",
  async (part) => {
    const machine = new Machine();
    const files = machine.disk.mount();
    const gate = { isArmed: false, openCount: 0, release: ignore };
    const released = new Promise<void>((resolve) => (gate.release = resolve));
    const open: NodeFiles["open"] = (path) => {
      if (!gate.isArmed || !path.includes(part)) return files.open(path);
      gate.openCount += 1;
      return released.then(() => files.open(path));
    };
    const copies = await machine.start({ ...files, open });
    for (let shard = 0; shard < 50; shard += 1) await copies.create({ ...record, shard }, "empty");
    gate.isArmed = true;
    const writes = Promise.allSettled(copies.all().map(write));
    await setImmediate();
    expect(gate.openCount).toBe(openingCopiesCountMax);
    await copies.delete(assertDefined(copies.all().at(-1), "a copy waits"));
    gate.release();
    expect((await writes).at(-1)?.status).toBe("rejected");
    expect(copies.all().map(({ documentsCount }) => documentsCount)).toEqual(Array(49).fill(1));
  },
);
