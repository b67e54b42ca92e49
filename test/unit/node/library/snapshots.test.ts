/** Chains, restores and repository calls of a data node, with scripted orders. */
import { status } from "@grpc/grpc-js";
import { describe, expect, it } from "vitest";

import { primaryOf } from "../../../../src/common/model/model.js";
import { ScriptedChains } from "../../../support/repository/scripted-chains.js";

const latest = { is_latest: true };
/** After this time, the log has only the entries that a repository lacks. */
const trimmedMs = 140_000;

function advance({ shard }: ScriptedChains, durationMs: number): Promise<void> {
  return shard.cluster.clock.advance(durationMs);
}

describe("a snapshot", () => {
  it("has the writes that happen while its base is read", async () => {
    const chains = await ScriptedChains.open({ uploadBytesMin: 500 });
    await chains.order({ snapshot_id: "first" }, 100);
    await chains.shard.write(["d0", "d98"].map((id) => ({ action: "delete", id })));
    await chains.shard.fill(99, 110);
    expect(chains.keysWith("/base/")).not.toEqual([]);
    const taken = await chains.take(undefined, "first");
    const expected = await chains.content();
    await chains.shard.fill(0, 5);
    await chains.flush(taken);
    expect(await chains.restore(taken)).toEqual(expected);
    expect(await chains.test(taken)).toMatchObject({ is_done: true, failure: "", docs_count: 108 });
  });

  it("uploads only changes, and begins a new chain after many of them", async () => {
    const chains = await ScriptedChains.open();
    const first = await chains.take();
    await chains.shard.fill(0, 1);
    expect((await chains.take(first)).uploadedBytes).toBeLessThan(first.uploadedBytes / 5);
    expect(await chains.take(first)).toMatchObject({ chain: first.chain, uploadedBytes: 0 });
    await chains.shard.fill(0, 100);
    expect((await chains.take(first)).chain).not.toBe(first.chain);
  });

  it.each([{ logObjectsCountMax: 1 }, { chainAgeMsMax: 1 }])(
    "replaces a changed chain at the limit %o",
    async (tuning) => {
      const chains = await ScriptedChains.open(tuning);
      const first = await chains.take();
      expect((await chains.take(first)).chain).toBe(first.chain);
      await chains.shard.fill(0, 1);
      await chains.flush(first);
      expect((await chains.take(first)).chain).not.toBe(first.chain);
    },
  );

  it("continues its base after an outage of the store", async () => {
    const chains = await ScriptedChains.open();
    await chains.order({ snapshot_id: "first" }, 100);
    chains.failedWrites = new Map();
    expect((await chains.order({ snapshot_id: "first" })).problem).toContain("does not respond");
    await chains.shard.fill(0, 100);
    chains.failedWrites = undefined;
    const taken = await chains.take(undefined, "first");
    expect(chains.keysWith("/base/0")).toHaveLength(1);
    expect(await chains.restore(taken)).toEqual(await chains.content());
  });

  it("obeys the speed limit, and stops when it is no longer ordered", async () => {
    const chains = await ScriptedChains.open();
    chains.repository.snapshot_bytes_per_sec = 100;
    const report = await chains.order({ snapshot_id: "slow" });
    expect(report.uploaded_bytes).toBeGreaterThan(250);
    expect(report.uploaded_bytes).toBeLessThanOrEqual(500);
    await chains.sync({});
    const keys = chains.keysWith("");
    await advance(chains, 10_000);
    expect(chains.keysWith("")).toEqual(keys);
  });
});

describe("a chain that follows the log", () => {
  it("restores each moment", async () => {
    const chains = await ScriptedChains.open();
    const taken = await chains.take();
    await chains.order({ chain: taken.chain, follows: true });
    const moments = new Map<number, string[]>();
    for (let number = 0; number < 6; number++) {
      await chains.shard.write([{ action: "delete", id: `d${number}` }]);
      moments.set(Math.ceil(chains.shard.cluster.clock.wallMs()), await chains.content());
      await advance(chains, 2000);
    }
    await advance(chains, 6000);
    for (const [atMs, expected] of moments)
      expect(await chains.restore(taken, { until_ms: atMs })).toEqual(expected);
  });

  it.each([
    { unsentBytesMax: 10_000, hasGap: false },
    { unsentBytesMax: 100, hasGap: true },
  ])("keeps up to $unsentBytesMax unsent bytes", async ({ unsentBytesMax, hasGap }) => {
    const chains = await ScriptedChains.open({ unsentBytesMax });
    const first = await chains.take();
    const before = await chains.flush(first);
    chains.failedWrites = new Map();
    await chains.shard.fill(0, 5);
    await advance(chains, trimmedMs);
    chains.failedWrites = undefined;
    await advance(chains, 11_000);
    const after = await chains.flush(first);
    expect([after.has_gap, after.complete_ms === before.complete_ms]).toEqual([hasGap, hasGap]);
    const second = await chains.take(first);
    expect(second.chain !== first.chain).toBe(hasGap);
    expect(await chains.restore(second)).toEqual(await chains.content());
  });

  it("survives a failover with a late order, and late uploads of the old primary", async () => {
    const chains = await ScriptedChains.open();
    const { shard } = chains;
    const first = await chains.take();
    const late = (chains.failedWrites = new Map<string, Uint8Array>());
    await shard.fill(0, 1);
    await chains.flush(first);
    await shard.fill(1, 2);
    shard.primary.crash("power");
    await advance(chains, trimmedMs);
    chains.failedWrites = undefined;
    await shard.fill(2, 3);
    const second = await chains.take(first);
    expect(second.chain).toBe(first.chain);
    for (const [key, content] of late) chains.put(key, content);
    expect(chains.keysWith("/log/")).toHaveLength(3);
    expect(await chains.restore(second)).toEqual(await chains.content());
    expect(await chains.restore(first, latest)).toEqual(await chains.content());
  });

  it.each(["before", "after"])(
    "omits the writes that a forced primary lacks, if they arrive %s its snapshot",
    async (time) => {
      const chains = await ScriptedChains.open();
      const { shard } = chains;
      const { primary, replica, cluster } = shard;
      const first = await chains.take();
      replica.crash("process");
      for (const number of [200, 201, 202]) await shard.fill(number, number + 1);
      const late = new Map<string, Uint8Array>();
      if (time === "after") chains.failedWrites = late;
      await chains.flush(first);
      primary.crash("power");
      await advance(chains, 40_000);
      shard.start(replica);
      await advance(chains, 10_000);
      const slot = primaryOf(cluster.shard("books"))?.slot ?? 0;
      const forced = { nodeId: replica.nodeId, slot, allocationId: "forced", acceptDataLoss: true };
      await cluster.applyAssignment("books", { action: "stalePrimary", ...forced });
      chains.failedWrites = undefined;
      await shard.fill(300, 301);
      const second = await chains.take(first);
      expect(second.chain === first.chain).toBe(time === "after");
      for (const [key, content] of late) chains.put(key, content);
      const start = time === "after" ? first : second;
      expect(await chains.restore(start, latest)).toEqual(await chains.content());
    },
  );
});

describe("a restore", () => {
  const faults = ["/base/3", "/head", "/log/2-", "/log/3-", "/log/4-"].flatMap((name) => [
    { name, fault: "missing", reader: "restore" },
    { name, fault: "damaged", reader: name === "/head" ? "restore" : "test" },
  ]);

  it.each(faults)("names $name as $fault in a $reader", async ({ name, fault, reader }) => {
    const chains = await ScriptedChains.open();
    const first = await chains.take();
    let last = first;
    for (const number of [0, 1, 2]) {
      await chains.shard.fill(number, number + 1);
      last = await chains.take(last);
    }
    const [key = ""] = chains.keysWith(first.chain + name);
    if (fault === "missing") chains.store.objects.delete(key);
    else chains.store.objects.get(key)?.reverse();
    const failure =
      reader === "test"
        ? (await chains.test(last))?.failure
        : await chains.restore(first, latest).catch(String);
    expect(failure).toContain(`the object ${key} is ${fault}`);
    expect(chains.keysWith("/damaged")).toHaveLength(1);
    expect(await chains.restore(await chains.take(last))).toEqual(await chains.content());
  });

  it("does not blame the snapshot for a missing mount", async () => {
    const chains = await ScriptedChains.open({ retryMsMin: 1 });
    const taken = await chains.take();
    chains.store.objects.clear();
    const report = await chains.test(taken);
    expect(report).toMatchObject({ is_done: true, is_damaged: false });
    expect(report?.failure).toContain("mount");
  });

  it.each(["the same", "a new"])("resumes after a restart with %s order", async (order) => {
    const chains = await ScriptedChains.open();
    const { shard, readKeys } = chains;
    const { source } = await chains.take();
    const { replica } = shard;
    await chains.createCopy(replica, "copy", source);
    await shard.until(() => readKeys.some((key) => key.endsWith("/base/3")));
    expect(replica.find("copy", 0)?.isFilled).toBe(false);
    await expect(chains.createCopy(replica, "copy")).rejects.toThrow("a part of a snapshot");
    replica.crash("power");
    shard.start(replica);
    await shard.until(() => replica.isUp);
    if (order === "a new") await chains.createCopy(replica, "copy", source);
    expect(await chains.restored(replica, "copy")).toEqual(await chains.content());
    expect(readKeys.filter((key) => key.endsWith("/base/0"))).toHaveLength(1);
  });

  it("never replaces a started copy", async () => {
    const chains = await ScriptedChains.open();
    const { source } = await chains.take();
    const started = chains.createCopy(chains.shard.primary, source.index_uuid ?? "", source);
    await expect(started).rejects.toMatchObject({ code: status.ALREADY_EXISTS });
  });
});

describe("the calls of the leader", () => {
  it("are rejected if they are late", async () => {
    const chains = await ScriptedChains.open();
    await chains.sync({ number: 5 });
    await expect(chains.sync({ number: 4 })).rejects.toMatchObject({ code: status.ABORTED });
    const leader = { ...chains.leader, epoch: chains.leader.epoch - 1 };
    const fenced = { code: status.FAILED_PRECONDITION };
    await expect(chains.sync({ leader, number: 6 })).rejects.toMatchObject(fenced);
    await expect(chains.call({ leader, action: "ACTION_LIST" })).rejects.toMatchObject(fenced);
  });

  it.each(["ACTION_WRITE", "ACTION_DELETE"] as const)("%s only the own folder", async (action) => {
    const chains = await ScriptedChains.open();
    const own = chains.leader.cluster_uuid;
    for (const key of ["", "other/x", `${own}x/`, `${own}/../other/x`])
      await expect(chains.call({ action, key })).rejects.toThrow("outside the folder");
    const repository = { ...chains.repository, is_readonly: true };
    await expect(chains.call({ action, key: `${own}/x`, repository })).rejects.toThrow("read-only");
  });

  it("fail without the object `format`", async () => {
    const chains = await ScriptedChains.open();
    chains.store.objects.clear();
    const key = `${chains.leader.cluster_uuid}/snapshots/`;
    for (const action of ["ACTION_READ", "ACTION_WRITE", "ACTION_LIST", "ACTION_DELETE"] as const)
      await expect(chains.call({ action, key })).rejects.toThrow("format is missing");
  });

  it("delete a prefix or a dead cluster, but no folder of another program", async () => {
    const chains = await ScriptedChains.open();
    const own = chains.leader.cluster_uuid;
    await chains.take();
    await chains.call({ action: "ACTION_DELETE", key: `${own}/chains/` });
    expect(chains.keysWith("/chains/")).toEqual([]);
    for (const key of ["dead/format", "dead/snapshots/1/head", "photos/1"])
      chains.put(key, Buffer.from('{"format":1}'));
    const remove = (key: string): Promise<object> =>
      chains.call({ action: "ACTION_DELETE_CLUSTER", key });
    expect(await remove("dead/")).toMatchObject({ deleted_count: 2, has_more: false });
    expect(await remove("dead/")).toMatchObject({ deleted_count: 0 });
    await expect(remove("photos/")).rejects.toThrow("photos/format is missing");
    await expect(remove(`${own}/`)).rejects.toThrow("not the folder of another cluster");
  });
});
