import { existsSync } from "node:fs";
import { join } from "node:path";

import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { DevNodeHandle } from "../../../../src/node/devnode/node.js";
import {
  LocalDevNodes,
  updateRequest,
  type DevNodeClient,
} from "../../../support/devnode/local-dev-nodes.js";

let harness: LocalDevNodes;
let node: DevNodeHandle;
let client: DevNodeClient;

async function restart(options: { maxShards?: number } = {}): Promise<void> {
  await node.kill();
  node = await harness.startNode("go", { mode: "go", ...options });
  client = harness.openClient(node);
}

beforeEach(async () => {
  harness = await LocalDevNodes.open();
  node = await harness.startNode("go", { mode: "go" });
  client = harness.openClient(node);
});

afterEach(() => harness.close());

const books = { index_name: "books", shard_id: 0 };

describe("a node that imitates the Go data node (--mode go)", () => {
  it("creates a shard in a folder of the index's name", async () => {
    const answer = await client.create({ ...books, is_primary: true });
    expect(answer).toEqual({ acknowledged: true, shard_key: "books:0" });
    expect(existsSync(join(harness.dataDir("go"), "books", "shard_0"))).toBe(true);
    expect(await client.info("books")).toMatchObject({
      is_primary: true,
      state: "SHARD_STATE_STARTED",
    });
  });

  it("answers CreateShard with 'already exists' if the shard or its leftover files exist", async () => {
    await client.create(books);
    await expect(client.create(books)).rejects.toMatchObject({
      code: status.INTERNAL,
      details: "failed to create shard: shard books:0 already exists",
    });
    await client.remove(books);
    const path = join(harness.dataDir("go"), "books", "shard_0");
    await expect(client.create(books)).rejects.toMatchObject({
      code: status.INTERNAL,
      details: `failed to create shard: failed to create Diagon shard: shard at path ${path} already exists`,
    });
    await expect(client.info("books")).rejects.toMatchObject({
      code: status.NOT_FOUND,
      details: "shard not found: shard books:0 not found",
    });
  });

  it("keeps the files of a deleted shard and opens them at the next start", async () => {
    await client.create({ ...books, is_primary: true });
    await client.put("d1", "old");
    await client.remove(books);
    await restart();
    expect(await client.info("books")).toMatchObject({
      state: "SHARD_STATE_STARTED",
      is_primary: false,
      docs_count: 0,
    });
    expect(await client.list()).toEqual(["d1"]);
    await expect(client.create(books)).rejects.toMatchObject({
      details: "failed to create shard: shard books:0 already exists",
    });
  });

  it("answers DeleteShard with 'not found' if the shard does not exist", async () => {
    await expect(client.remove(books)).rejects.toMatchObject({
      code: status.INTERNAL,
      details: "failed to delete shard: shard books:0 not found",
    });
  });

  it("rejects a new shard beyond maxShards", async () => {
    await restart({ maxShards: 1 });
    await client.create(books);
    await expect(client.create({ ...books, shard_id: 1 })).rejects.toMatchObject({
      code: status.INTERNAL,
      details: "failed to create shard: max shards limit reached (1)",
    });
  });

  it.each([
    ["an empty index name", "", 0],
    ["a negative shard ID", "books", -1],
    ["an index name that starts with '../'", "../escape", 0],
    ["a slash in the index name", "a/b", 0],
    ["the index name '..'", "..", 0],
  ])("rejects CreateShard with %s", async (_, indexName, shard) => {
    await expect(client.create({ index_name: indexName, shard_id: shard })).rejects.toMatchObject({
      code: status.INVALID_ARGUMENT,
    });
  });

  it("reports its shards without resource usage or newer protocol fields", async () => {
    await client.create({ ...books, is_primary: true });
    await client.put("d1", "x");
    const stats = await client.stats();
    expect(stats).toMatchObject({
      node_id: "go",
      total_shards: 1,
      total_docs: 1,
      cpu_usage_percent: 0,
      memory_usage_percent: 0,
      disk_usage_percent: 0,
      uptime_seconds: 0,
    });
    for (const extension of ["cluster_uuid", "epoch"]) expect(stats).not.toHaveProperty(extension);
    expect(stats.shards[0]).toMatchObject({ index_name: "books", is_primary: true, docs_count: 1 });
    for (const extension of ["index_uuid", "allocation_id", "state", "shard_version", "failure"]) {
      expect(stats.shards[0]).not.toHaveProperty(extension);
    }
  });

  it("answers UpdateShard with UNIMPLEMENTED", async () => {
    await client.create(books);
    await expect(client.update(updateRequest("a1", 1, []))).rejects.toMatchObject({
      code: status.UNIMPLEMENTED,
    });
  });
});
