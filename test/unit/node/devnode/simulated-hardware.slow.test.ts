import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";

import type { DevNodeHandle } from "../../../../src/node/devnode/node.js";
import { nodeClock } from "../../../../src/node/library/async.js";
import {
  LocalDevNodes,
  emptyPrimaryRequest,
  replicaRequest,
  peerCopy,
  updateRequest,
  type DevNodeClient,
} from "../../../support/devnode/local-dev-nodes.js";

let harness: LocalDevNodes;

beforeEach(async () => {
  harness = await LocalDevNodes.open();
});

afterEach(() => harness.close());

/** A node with the started primary a1. */
async function withPrimary(
  equipment: Parameters<LocalDevNodes["startNode"]>[1] = {},
): Promise<{ node: DevNodeHandle; client: DevNodeClient }> {
  const node = await harness.startNode("n1", equipment);
  const client = harness.openClient(node);
  await client.create(emptyPrimaryRequest("a1"));
  await client.update(updateRequest("a1", 1, []));
  return { node, client };
}

/** Orders a replica of it on another node and waits until it is started or failed. */
async function replicate(
  from: { node: DevNodeHandle; client: DevNodeClient },
  equipment: Parameters<LocalDevNodes["startNode"]>[1],
): Promise<DevNodeClient> {
  const to = await harness.startNode("n2", equipment);
  const replica = harness.openClient(to);
  await from.client.update(updateRequest("a1", 2, [peerCopy("b1", to, false)]));
  await replica.create(replicaRequest("b1", from.node));
  const { started, failed } = harness.master;
  await harness.master.until(() => started.length + failed.length > 0);
  return replica;
}

describe("the simulated disk of a data node", () => {
  it("is the machine's real disk unless a size is configured", async () => {
    const { client } = await withPrimary();
    const stats = await client.stats();
    expect(stats.disk_total_bytes).toBeGreaterThan(2 ** 20);
    expect(stats.disk_used_bytes).toBeLessThanOrEqual(stats.disk_total_bytes ?? 0);
  });

  it("counts simulated filler bytes, shard copies and documents as used space", async () => {
    const equipment = { diskBytes: 100_000, ballastBytes: 10_000, copyBytes: 5_000 };
    const { client } = await withPrimary({ equipment });
    const empty = await client.stats();
    expect(empty).toMatchObject({ disk_total_bytes: 100_000, total_size_bytes: 5_008 });
    expect(empty.disk_used_bytes).toBe(15_008);
    await client.put("d1", "x".repeat(1_000));
    const stats = await client.stats();
    const grown = (stats.disk_used_bytes ?? 0) - (empty.disk_used_bytes ?? 0);
    expect(grown).toBeGreaterThan(1_000);
    expect(stats.shards[0]?.size_bytes).toBe(5_008 + grown);
    expect(stats.disk_usage_percent).toBeCloseTo((stats.disk_used_bytes ?? 0) / 1_000);
    expect((await client.info("books")).size_bytes).toBe(5_008 + grown);
  });

  it.each(["constructor", "toString", "__proto__"])(
    "reports the right size for an index named '%s' (a JavaScript property)",
    async (name) => {
      const node = await harness.startNode("n1", {
        equipment: { diskBytes: 100_000, copyBytes: 5_000 },
      });
      const client = harness.openClient(node);
      await client.create({ ...emptyPrimaryRequest("a1"), index_name: name });
      const { shards, disk_used_bytes } = await client.stats();
      expect(shards[0]).toMatchObject({ index_name: name, size_bytes: 5_008 });
      expect(disk_used_bytes).toBe(5_008);
    },
  );

  it("rejects writes while it is full, and accepts them once space is free", async () => {
    const { client } = await withPrimary({ equipment: { diskBytes: 100_000 } });
    await client.put("d1", "x");
    await client.setFaults({ ballast_bytes: 99_000 });
    await expect(client.put("d2", "x".repeat(2_000))).rejects.toMatchObject({
      code: status.RESOURCE_EXHAUSTED,
      details: expect.stringContaining("no space left") as string,
    });
    expect(await client.list()).toEqual(["d1"]);
    await client.setFaults({ ballast_bytes: 200_000 });
    expect(await client.stats()).toMatchObject({ disk_used_bytes: 100_000 });
    await client.setFaults({});
    await client.put("d2", "x".repeat(2_000));
    expect(await client.list()).toEqual(["d1", "d2"]);
  });

  it("fails a new copy that does not fit", async () => {
    const small = await harness.startNode("small", {
      equipment: { diskBytes: 100, copyBytes: 101 },
    });
    const client = harness.openClient(small);
    await expect(client.create(emptyPrimaryRequest("a1"))).rejects.toMatchObject({
      code: status.RESOURCE_EXHAUSTED,
    });
    expect((await client.stats()).total_shards).toBe(0);
  });

  it("fails a recovery that needs more than the free space", async () => {
    const from = await withPrimary();
    await from.client.put("d1", "x".repeat(4_000));
    const replica = await replicate(from, { equipment: { diskBytes: 3_000 } });
    expect(harness.master.started).toEqual([]);
    expect(harness.master.failed).toMatchObject([{ node_id: "n2", allocation_id: "b1" }]);
    expect(harness.master.failed[0]?.detail).toContain("no space left");
    expect(await replica.onlyShardStats()).toMatchObject({
      failure: expect.stringContaining("no space left") as string,
      docs_count: 0,
    });
  });

  it("makes a replica fail if a replicated write does not fit", async () => {
    const from = await withPrimary();
    const replica = await replicate(from, { equipment: { diskBytes: 10_000 } });
    await replica.setFaults({ ballast_bytes: 9_900 });
    await from.client.put("d1", "x".repeat(500));
    expect(harness.master.failed).toMatchObject([
      { node_id: "n1", allocation_id: "b1", primary_allocation_id: "a1" },
    ]);
    expect(harness.master.failed[0]?.detail).toContain("no space left");
  });
});

describe("an artificially slowed recovery", () => {
  it("reports a steadily growing shard size while it runs", async () => {
    const from = await withPrimary();
    const to = await harness.startNode("n2", {
      equipment: { recoveryMs: 400, copyBytes: 1_000_000 },
    });
    const replica = harness.openClient(to);
    await replica.setFaults({ fail_recovery_percent: 60 });
    await from.client.update(updateRequest("a1", 2, [peerCopy("b1", to, false)]));
    await replica.create(replicaRequest("b1", from.node));
    const sizes: number[] = [];
    while (harness.master.failed.length === 0)
      sizes.push((await replica.onlyShardStats()).size_bytes);
    expect(sizes).toEqual([...sizes].sort((a, b) => a - b));
    expect(new Set(sizes).size).toBeGreaterThan(10);
    expect(Math.max(...sizes)).toBeLessThan(700_000);
    expect(harness.master.failed[0]?.detail).toBe("injected fault: the recovery fails at 60 %");
    expect(harness.master.started).toEqual([]);
  });

  it("is throttled to the configured bytes per second", async () => {
    const from = await withPrimary();
    await from.client.put("d1", "x".repeat(10_000));
    // While the time stands still, the recovery waits for its whole duration with one timer.
    const after = nodeClock.after.bind(nodeClock);
    const firedDelaysMs: number[] = [];
    vi.spyOn(nodeClock, "monotonicMs").mockReturnValue(nodeClock.monotonicMs());
    vi.spyOn(nodeClock, "after").mockImplementation((delayMs, callback) =>
      after(delayMs, () => {
        firedDelaysMs.push(delayMs);
        callback();
      }),
    );
    onTestFinished(() => {
      vi.restoreAllMocks();
    });
    const replica = await replicate(from, { equipment: { recoveryBytesPerSec: 50_000 } });
    expect(firedDelaysMs).toContainEqual(expect.closeTo(200, -1));
    expect(await replica.list()).toEqual(["d1"]);
    expect(harness.master.failed).toEqual([]);
  });

  it("receives the writes that the primary accepts during the recovery", async () => {
    const from = await withPrimary();
    const to = await harness.startNode("n2", { equipment: { recoveryMs: 300 } });
    const replica = harness.openClient(to);
    await from.client.put("before", "x");
    await from.client.update(updateRequest("a1", 2, [peerCopy("b1", to, false)]));
    await replica.create(replicaRequest("b1", from.node));
    let count = 0;
    for (; harness.master.started.length === 0; count += 1) {
      await from.client.put(`meanwhile${String(count)}`, "x");
    }
    expect(count).toBeGreaterThan(2);
    expect(await replica.list()).toHaveLength(count + 1);
  });
});

describe("the load of a node", () => {
  it("includes the rates and totals of writes and reads", async () => {
    const { client } = await withPrimary();
    const before = await client.stats();
    expect(before).toMatchObject({ search_queries_per_sec: 0, indexing_rate_per_sec: 0 });
    for (let n = 0; n < 30; n += 1) await client.put(`d${String(n)}`, "x");
    for (let n = 0; n < 10; n += 1) await client.get("d1");
    const stats = await client.stats();
    expect(stats.indexing_rate_per_sec).toBeGreaterThan(2);
    expect(stats.search_queries_per_sec).toBeGreaterThan(0.5);
    expect(stats.indexing_rate_per_sec).toBeGreaterThan(2 * (stats.search_queries_per_sec ?? 0));
    expect(stats.shards[0]).toMatchObject({ indexing_total: 30, search_queries_total: 10 });
  });

  it("appears in heartbeats with the values that fault injection sets", async () => {
    const { client } = await withPrimary({ equipment: { diskBytes: 1_000, ballastBytes: 600 } });
    await client.setFaults({ cpu_percent: 71, search_per_sec: 400.4, indexing_per_sec: 30 });
    expect(await client.stats()).toMatchObject({
      cpu_usage_percent: 71,
      search_queries_per_sec: 400.4,
      indexing_rate_per_sec: 30,
    });
    const { heartbeatStats } = harness.master;
    const said = heartbeatStats.length;
    await harness.master.until(() => heartbeatStats.length > said + 1);
    expect(heartbeatStats.at(-1)).toMatchObject({
      cpu_usage_percent: 71,
      search_queries_per_sec: 400,
      indexing_rate_per_sec: 30,
      disk_total_bytes: 1_000,
      disk_used_bytes: 608,
    });
  });
});

describe("the registration of a node", () => {
  it("includes its version, labels, shard limit and storage tier", async () => {
    const labels = { zone: "a", rack: "r7" };
    const node = await harness.startNode("n1", {
      version: "3.1.4",
      labels,
      tier: "hot",
      maxShards: 9,
    });
    await node.registered();
    expect(harness.master.registrations[0]?.attributes).toMatchObject({
      version: "3.1.4",
      labels,
      storage_tier: "hot",
      max_shards: 9,
    });
  });
});
