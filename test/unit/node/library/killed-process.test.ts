/**
 * A killed process leaves names that it has not synced. The next process sees them, so it must
 * make them durable before it relies on them.
 */
import { expect, it, vi } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import { Fence } from "../../../../src/node/library/copies/fence.js";
import type { ShardRecord } from "../../../../src/node/library/copies/controlled-copy.js";
import type { NodeFiles } from "../../../../src/node/library/files.js";
import { StoredCopies } from "../../../../src/node/library/replication/stored-copies.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { crashAtCall } from "../../../support/devnode/crash-points.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import {
  createMemoryEngine,
  type MemoryStore,
} from "../../../support/node-library/memory-engine.js";

const dataDir = "/data";
const leader = { clusterUuid: "cluster", epoch: 7 };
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

async function start(
  files: NodeFiles,
  stores: MemoryStore[],
  logger = silentLogger,
): Promise<{ fence: Fence; copies: StoredCopies }> {
  await files.makeDirectory(dataDir);
  const engine = createMemoryEngine({ files, stores });
  const ignore = (): void => undefined;
  const copies = new StoredCopies(
    { files, engine, onAuthority: ignore, onFailed: ignore },
    dataDir,
  );
  const fence = await Fence.open(files, dataDir);
  await copies.load(logger);
  return { fence, copies };
}

/** Like a node, it skips the steps whose result it already finds. */
async function work(files: NodeFiles, stores: MemoryStore[]): Promise<void> {
  const { fence, copies } = await start(files, stores);
  await fence.admit(leader);
  const copy = copies.find("u", 0) ?? (await copies.create(record, "empty"));
  if (copy.record.primaryTerm < 2) await copy.change({ primaryTerm: 2 });
}

it("a data node that restarted after being killed loses no shard metadata in a later power failure", async () => {
  let hasCrashed = true;
  let at = 1;
  for (; hasCrashed; at += 1) {
    for (let seed = 1; seed <= 8; seed += 1) {
      const random = createRandom(seed);
      const disk = new MemoryFiles({ clock: VirtualClock.repeatable(), random, syncMs: () => 0 });
      const stores: MemoryStore[] = [];
      const point = { at, kind: "process", isAfter: true } as const;
      hasCrashed = await crashAtCall(disk, point, (files) => work(files, stores));
      await work(disk.mount(), stores);
      disk.crash("power");
      const { fence, copies } = await start(disk.mount(), stores);
      const found = copies.all().map((copy) => [copy.record.primaryTerm, copy.failure]);
      expect([fence.record, found], `call ${at}, seed ${seed}`).toEqual([leader, [[2, ""]]]);
    }
  }
  expect(at).toBeGreaterThan(20);
});

it.each(["process", "power"] as const)(
  "a crash (%s) at any step of a creation leaves a whole copy or nothing, and no error",
  async (kind) => {
    const logger = { ...silentLogger, error: vi.fn() };
    for (let at = 1, hasCrashed = true; hasCrashed; at += 1) {
      const random = createRandom(at);
      const disk = new MemoryFiles({ clock: VirtualClock.repeatable(), random, syncMs: () => 0 });
      const stores: MemoryStore[] = [];
      const point = { at, kind, isAfter: true };
      hasCrashed = await crashAtCall(disk, point, (files) => work(files, stores));
      const files = disk.mount();
      const { copies } = await start(files, stores, logger);
      expect(await files.list(`${dataDir}/shards`), `call ${at}`).toHaveLength(copies.size);
    }
    expect(logger.error).not.toHaveBeenCalled();
  },
);

it("a folder with documents whose record is lost is kept and reported", async () => {
  const random = createRandom(1);
  const disk = new MemoryFiles({ clock: VirtualClock.repeatable(), random, syncMs: () => 0 });
  const files = disk.mount();
  const stores: MemoryStore[] = [];
  const { log, folder } = await (await start(files, stores)).copies.create(record, "empty");
  const documents = [{ id: "a", sequence: 0, term: 1, version: 1, body: Buffer.from("{}") }];
  await log.exclusively(() => log.change({ repair: { ids: ["a"], documents } }));
  await files.remove(`${folder}/shard.json`);
  const logger = { ...silentLogger, error: vi.fn() };
  await start(files, stores, logger);
  expect(await files.list(folder)).toEqual(["store"]);
  expect(logger.error).toHaveBeenCalledOnce();
});
