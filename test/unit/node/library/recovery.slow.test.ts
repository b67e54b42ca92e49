import { expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { logAgeMsMin, trimIntervalMs } from "../../../../src/node/library/replication/limits.js";
import { primaryOf } from "../../../../src/common/model/model.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

const trimmedAfterMs = logAgeMsMin + 2 * trimIntervalMs;

/** The replica has missed 1000 documents of 100 bytes, and the log no longer has them. */
async function startSnapshot(): Promise<{ shard: ScriptedShard; replica: LibraryNode }> {
  const tuning = { logBytesMax: 0, batchBytesTarget: 2000, recoveryBytesPerSecMax: 10_000 };
  const shard = await ScriptedShard.open(2, tuning);
  const { replica } = shard;
  replica.crash("power");
  await shard.fill(0, 1000);
  await shard.cluster.clock.advance(trimmedAfterMs);
  shard.start(replica);
  await shard.until(() => shard.fetched.documentsCount > 0);
  return { shard, replica };
}

it("a restarted replica receives only the writes that it has missed", async () => {
  const shard = await ScriptedShard.open(2);
  await shard.fill(0, 5000);
  const { replica } = shard;
  replica.crash("power");
  for (let at = 0; at < 100; at += 1) await shard.fill(at, at + 1);
  shard.start(replica);
  await shard.untilAllStarted();
  expect(shard.fetched).toEqual({ entriesCount: 100, documentsCount: 0 });
  expect(await shard.contentOn(replica)).toEqual(await shard.contentOn(shard.primary));
});

it("a throttled full copy of a shard resumes after power failures", async () => {
  const { shard, replica } = await startSnapshot();
  const { clock } = shard.cluster;
  await clock.advance(5000);
  expect(shard.fetched.documentsCount).toBeLessThan(500);
  for (const node of [replica, shard.primary]) {
    node.crash("power");
    await clock.advance(3000);
    shard.start(node);
    await clock.advance(3000);
  }
  await shard.untilAllStarted();
  expect(shard.fetched.documentsCount).toBeLessThan(1100);
  expect(await shard.contentOn(replica)).toHaveLength(1000);
});

it.each(["nothing", "a restart", "a new primary", "a restart of all nodes", "old documents"])(
  "a copy of an engine with a stored order gets all changes during its snapshot, despite %s",
  async (event) => {
    const tuning = { logBytesMax: 0, batchBytesTarget: 1000, recoveryBytesPerSecMax: 2000 };
    const format2 = {
      fieldOf: () => ["x", "long"],
      conversionMs: 1,
      onUnmarked: expect.unreachable,
    };
    const shard = await ScriptedShard.open(3, tuning, { format2 });
    const { replica, primary, cluster } = shard;
    const remove = (start: number): Promise<unknown> =>
      shard.write(
        Array.from({ length: 20 }, (_, at) => ({ action: "delete", id: `d${start + at}` })),
      );
    if (event === "old documents") await shard.fill(0, 20);
    replica.crash("power");
    await shard.fill(0, 300);
    await remove(0);
    await cluster.clock.advance(trimmedAfterMs);
    shard.start(replica);
    await shard.until(() => shard.fetched.documentsCount > 100);
    expect(replica.copies[0]?.log.progress.storedCursor === undefined).toBe(
      event === "old documents",
    );
    await remove(20);
    await shard.fill(280, 320);
    const crashed =
      { "a restart": [replica], "a new primary": [primary], "a restart of all nodes": shard.nodes }[
        event
      ] ?? [];
    for (const node of crashed) node.crash("power");
    if (event === "a new primary") await shard.fill(100, 110);
    for (const node of crashed) shard.start(node);
    await remove(40);
    await shard.untilAllStarted();
    expect(replica.copies[0]?.log.sizes.documentsCount).toBe(260);
    expect(await shard.contentOn(replica)).toEqual(await shard.contentOn(shard.primary));
  },
);

it("a half-recovered replica accepts writes after a forced promotion to primary", async () => {
  const { shard, replica } = await startSnapshot();
  const { primary, cluster } = shard;
  await cluster.clock.advance(3000);
  primary.crash("power");
  await cluster.clock.advance(90_000);
  const kept = await shard.contentOn(replica);
  const { nodeId } = replica;
  const slot = primaryOf(cluster.shard("books"))?.slot ?? 0;
  const forced = { nodeId, slot, allocationId: "forced", acceptDataLoss: true };
  await cluster.applyAssignment("books", { action: "stalePrimary", ...forced });
  expect(await shard.fill(1000, 1001)).toMatchObject([{ result: "created", sequence: 1000 }]);
  shard.start(primary);
  await shard.untilAllStarted();
  expect(await shard.contentOn(replica)).toHaveLength(kept.length + 1);
  expect(await shard.contentOn(primary)).toEqual(await shard.contentOn(replica));
});

it("a shard keeps acknowledged writes that the primary's disk has lost", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, replica } = shard;
  await shard.fill(0, 1);
  const before = structuredClone(assertDefined(primary.stores[0], "a store"));
  await shard.fill(1, 3);
  primary.crash("process");
  primary.stores[0] = before;
  shard.start(primary);
  await shard.fill(3, 4);
  await shard.untilAllStarted();
  for (const node of [primary, replica]) expect(await shard.contentOn(node)).toHaveLength(4);
});

it("a shard without replicas accepts writes again after disk space is freed", async () => {
  const shard = await ScriptedShard.open(1);
  const { primary } = shard;
  await shard.fill(0, 1);
  primary.isDiskFull = true;
  expect(await shard.fill(1, 2)).toMatchObject([{ result: "unknown" }]);
  primary.isDiskFull = false;
  await shard.untilAllStarted();
  expect(await shard.fill(2, 3)).toMatchObject([{ result: "created" }]);
  expect(await shard.contentOn(primary)).toHaveLength(2);
});

it("a shard trims its operation log and tombstones after their retention time", async () => {
  const shard = await ScriptedShard.open(2, { logBytesMax: 0 });
  await shard.fill(0, 50);
  await shard.write(Array.from({ length: 49 }, (_, at) => ({ action: "delete", id: `d${at}` })));
  await shard.cluster.clock.advance(trimmedAfterMs);
  const stores = shard.nodes.flatMap((node) => node.stores);
  expect(stores.map(({ log, documents }) => [log.length, documents.size])).toEqual([
    [0, 1],
    [0, 1],
  ]);
});

it.each([50, 200])(
  "a recovery finishes under constant writes with up to %i ms of disk latency on the replica",
  async (diskMsMax) => {
    const shard = await ScriptedShard.open(2, { batchBytesTarget: 500 });
    const { replica, primary, client: documents } = shard;
    replica.crash("power");
    await shard.fill(0, 1);
    primary.diskMsMax = 20;
    replica.diskMsMax = diskMsMax;
    const results = new Set<string | undefined>();
    const writeUntilComplete = async (id: string): Promise<void> => {
      while (!shard.cluster.isComplete("books")) {
        const source = Buffer.alloc(500);
        results.add((await documents.write("books", [{ action: "index", id, source }]))[0]?.result);
      }
    };
    shard.start(replica);
    await shard.resultOf(Promise.all(["a", "b", "c"].map(writeUntilComplete)));
    expect([...results]).toEqual(["created", "updated"]);
  },
);

it("a replica is reported as recovered only after that status is saved on disk", async () => {
  const shard = await ScriptedShard.open(2);
  const { replica } = shard;
  replica.crash("power");
  await shard.fill(0, 1);
  shard.start(replica);
  const hasNewRecord = (): boolean => replica.copies[0]?.record.source?.isFilled === true;
  await shard.until(hasNewRecord);
  expect(replica.copies[0]?.isFilled).toBe(false);
  await shard.untilAllStarted();
  expect(replica.copies[0]?.isFilled).toBe(true);
});

it("a replica is promoted if the primary cannot save its metadata on a full disk", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary } = shard;
  await shard.until(() => primary.copies[0]?.authority !== undefined);
  primary.isDiskFull = true;
  expect(await shard.fill(0, 1)).toMatchObject([{ result: "created" }]);
  expect(shard.primary).not.toBe(primary);
});

it("a replica whose recovery failed on a full disk recovers after its node restarts with free space", async () => {
  const shard = await ScriptedShard.open(2);
  const { replica, cluster } = shard;
  replica.isDiskFull = true;
  await shard.fill(0, 1);
  await cluster.clock.advance(120_000);
  replica.isDiskFull = false;
  replica.crash("process");
  await cluster.clock.advance(10_000);
  shard.start(replica);
  await shard.untilAllStarted();
  expect(await shard.contentOn(replica)).toHaveLength(1);
});
