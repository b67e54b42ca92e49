import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { DevNodeHandle } from "../../../../src/node/devnode/node.js";
import {
  LocalDevNodes,
  emptyPrimaryRequest,
  replicaRequest,
  shardOrder,
  updateRequest,
  type DevNodeClient,
} from "../../../support/devnode/local-dev-nodes.js";

let harness: LocalDevNodes;
let node: DevNodeHandle;
let client: DevNodeClient;

beforeEach(async () => {
  harness = await LocalDevNodes.open();
  node = await harness.startNode("n1");
  client = harness.openClient(node);
});

afterEach(() => harness.close());

async function restart(): Promise<void> {
  await node.kill();
  node = await harness.startNode("n1");
  client = harness.openClient(node);
}

describe("a stats request that carries the leader's epoch (term)", () => {
  it("fences off earlier leaders, even after the node restarts", async () => {
    const { cluster_uuid = "" } = shardOrder("a1");
    expect(await client.stats({ cluster_uuid, epoch: 7 })).toMatchObject({ epoch: 7, shards: [] });
    await expect(client.create(emptyPrimaryRequest("a1"))).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
    });
    await restart();
    expect(await client.stats()).toMatchObject({ epoch: 7, shards: [] });
  });

  it("does not make the node adopt an outdated epoch or another cluster's epoch", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    const { cluster_uuid = "", epoch } = shardOrder("a1");
    for (const leader of [
      { cluster_uuid, epoch: 0 },
      { cluster_uuid: "another", epoch: 9 },
    ]) {
      expect(await client.stats(leader)).toMatchObject({ cluster_uuid, epoch, total_shards: 1 });
    }
  });
});

describe("a request to create an empty shard copy", () => {
  it("leaves the copy read-only until the leader marks it as started", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    expect(await client.onlyShardStats()).toMatchObject({ state: "SHARD_STATE_STARTED" });
    await expect(client.put("d1", "x")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    await client.create(emptyPrimaryRequest("a1"));
    await expect(client.put("d1", "x")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    await client.update(updateRequest("a1", 1, []));
    expect((await client.put("d1", "x")).primary_term).toBe(1);
  });

  it("replaces a copy that the leader never marked as started", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await restart();
    await client.create(emptyPrimaryRequest("a2"));
    await client.update(updateRequest("a2", 1, []));
    await client.put("d1", "hello");
    expect(await client.onlyShardStats()).toMatchObject({ allocation_id: "a2", docs_count: 1 });
  });

  it("can be repeated without changing the started primary or its documents", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await client.update(updateRequest("a1", 1, []));
    const written = await client.put("d1", "hello");
    expect(written.primary_term).toBe(1);
    await client.create(emptyPrimaryRequest("a1"));
    expect(await client.get("d1")).toBe("hello");
    expect(await client.onlyShardStats()).toMatchObject({
      index_name: "books",
      is_primary: true,
      allocation_id: "a1",
      primary_term: 1,
      state: "SHARD_STATE_STARTED",
      shard_version: 1,
      docs_count: 1,
    });
  });

  it("is rejected if the node already holds a started copy of the same shard", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await client.update(updateRequest("a1", 1, []));
    await client.put("d1", "hello");
    await expect(client.create(emptyPrimaryRequest("a2"))).rejects.toMatchObject({
      code: status.ALREADY_EXISTS,
    });
    expect(await client.get("d1")).toBe("hello");
  });

  it("is rejected if the node has reached its shard limit", async () => {
    const small = await harness.startNode("small", { maxShards: 1 });
    const other = harness.openClient(small);
    await other.create(emptyPrimaryRequest("a1"));
    const second = emptyPrimaryRequest("a2", { index_uuid: "BBBBBBBBBBBBBBBBBBBBBB" });
    await expect(other.create(second)).rejects.toMatchObject({ code: status.RESOURCE_EXHAUSTED });
  });

  it.each([
    [
      "it identifies neither the leader nor the copy",
      { ...emptyPrimaryRequest("a1"), order: null },
    ],
    [
      "the recovery type is unspecified",
      { ...emptyPrimaryRequest("a1"), source: "RECOVERY_SOURCE_UNSPECIFIED" as const },
    ],
    [
      "the request asks for peer recovery without naming a primary",
      { ...emptyPrimaryRequest("a1"), source: "RECOVERY_SOURCE_PEER" as const },
    ],
    ["the allocation ID is empty", emptyPrimaryRequest("")],
    ["the index UUID is a path", emptyPrimaryRequest("a1", { index_uuid: "../../etc" })],
    ["the cluster UUID is empty", emptyPrimaryRequest("a1", { cluster_uuid: "" })],
    ["the shard ID is negative", { ...emptyPrimaryRequest("a1"), shard_id: -1 }],
  ])("is rejected if %s", async (_what, request) => {
    await expect(client.create(request)).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
    expect((await client.stats()).total_shards).toBe(0);
  });
});

describe("the fencing on a data node", () => {
  it("rejects requests from other clusters and former leaders, even after a restart", async () => {
    await client.create(emptyPrimaryRequest("a1", { epoch: 5 }));
    await restart();
    const refused = { code: status.FAILED_PRECONDITION };
    const remove = (changes: object): Promise<unknown> =>
      client.remove({ index_name: "books", shard_id: 0, order: shardOrder("a1", changes) });
    await expect(remove({ epoch: 4 })).rejects.toMatchObject(refused);
    await expect(remove({ epoch: 9, cluster_uuid: "two" })).rejects.toMatchObject(refused);
    await expect(client.update(updateRequest("a1", 1, [], { epoch: 4 }))).rejects.toMatchObject(
      refused,
    );
    expect(await client.stats()).toMatchObject({
      cluster_uuid: "cluster-one",
      epoch: 5,
      total_shards: 1,
    });
  });
});

describe("UpdateShard", () => {
  it("is ignored if the node has already applied a newer version of the shard", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await client.update(updateRequest("a1", 7, [], { primary_term: 2 }));
    await client.update({ ...updateRequest("a1", 6, []), is_primary: false });
    expect(await client.onlyShardStats()).toMatchObject({
      is_primary: true,
      primary_term: 2,
      shard_version: 7,
    });
  });

  it("is rejected for a copy that the node does not have", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await expect(client.update(updateRequest("a2", 1, []))).rejects.toMatchObject({
      code: status.NOT_FOUND,
    });
  });

  it("can demote a primary, which then rejects writes", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await client.update({ ...updateRequest("a1", 2, [], { primary_term: 2 }), is_primary: false });
    await expect(client.put("d1", "x")).rejects.toMatchObject({ code: status.UNAVAILABLE });
  });
});

describe("DeleteShard", () => {
  const remove = (allocationId: string): Promise<unknown> =>
    client.remove({ index_name: "books", shard_id: 0, order: shardOrder(allocationId) });

  it("deletes only the copy with the given allocation ID, and is idempotent", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await remove("a0");
    expect((await client.stats()).total_shards).toBe(1);
    await remove("a1");
    await remove("a1");
    expect((await client.stats()).total_shards).toBe(0);
    expect(readdirSync(join(harness.dataDir("n1"), "shards"))).toEqual([]);
    await restart();
    expect((await client.stats()).total_shards).toBe(0);
  });

  it("deletes any copy of the shard if no allocation ID is given", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await remove("");
    expect((await client.stats()).total_shards).toBe(0);
  });
});

describe("a restarted node", () => {
  it("serves its documents, but rejects writes until the leader confirms it as primary", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await client.update(updateRequest("a1", 3, []));
    const before = await client.put("d1", "hello");
    await restart();
    expect(await client.get("d1")).toBe("hello");
    expect(await client.onlyShardStats()).toMatchObject({ allocation_id: "a1", shard_version: 0 });
    await expect(client.put("d2", "x")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    await client.create(emptyPrimaryRequest("a1"));
    await expect(client.put("d2", "x")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    await client.update(updateRequest("a1", 3, []));
    const after = await client.put("d2", "x");
    expect(after.sequence).toBeGreaterThan(before.sequence);
  });

  it("reports a damaged copy and does not serve it", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await client.update(updateRequest("a1", 1, []));
    await client.put("d1", "hello");
    await client.put("d2", "hello");
    await node.kill();
    const shards = join(harness.dataDir("n1"), "shards");
    const path = join(shards, readdirSync(shards)[0] ?? "", "documents.log");
    const { readFileSync, writeFileSync } = await import("node:fs");
    const bytes = readFileSync(path);
    bytes.writeUInt8(bytes.readUInt8(20) ^ 1, 20);
    writeFileSync(path, bytes);
    node = await harness.startNode("n1");
    client = harness.openClient(node);
    await harness.master.until(() => harness.master.failed.length > 0);
    expect(harness.master.failed[0]).toMatchObject({ allocation_id: "a1", node_id: "n1" });
    expect(harness.master.failed[0]?.detail).toContain("is damaged at offset 8");
    expect(await client.onlyShardStats()).toMatchObject({ state: "SHARD_STATE_CLOSED" });
    await expect(client.get("d1")).rejects.toMatchObject({ code: status.DATA_LOSS });
    await client.create(replicaRequest("a2", node, { primary_term: 2 }));
    expect(existsSync(`${path}.damaged`)).toBe(true);
  });
});

describe("injected faults", () => {
  it("make calls to a data node fail until the faults are cleared", async () => {
    node.setFaults({ failCreate: true });
    await expect(client.create(emptyPrimaryRequest("a1"))).rejects.toMatchObject({
      code: status.INTERNAL,
    });
    node.setFaults({ refuse: true });
    await expect(client.stats()).rejects.toMatchObject({ code: status.UNAVAILABLE });
    node.setFaults({});
    await client.create(emptyPrimaryRequest("a1"));
    expect((await client.stats()).total_shards).toBe(1);
  });
});
