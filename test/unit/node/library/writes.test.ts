import { expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { sourceBytesMax } from "../../../../src/node/library/replication/limits.js";
import type { Response } from "../../../../src/node/library/replication/messages.js";
import { targetOf } from "../../../../src/node/library/replication/replication-deps.js";
import { Router } from "../../../../src/node/library/routing/router.js";
import { shardOf } from "../../../../src/node/library/routing/routing.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";
import { settledProbe, VirtualClock } from "../../../support/virtual-clock.js";

const source = Buffer.from("x");

it.each([
  ["a", 0xe40c292c],
  ["foobar", 0xbf9cf968],
])("the document ID '%s' is routed to a shard by its FNV-1a hash", (id, hash) => {
  expect(shardOf(id, 1021)).toBe(hash % 1021);
});

it("a write request applies its valid documents even if others are invalid", async () => {
  const shard = await ScriptedShard.open(1);
  const outcomes = await shard.write([
    { action: "index", id: "", source },
    { action: "index", id: "é".repeat(257), source },
    { action: "index", id: "\ud800", source },
    { action: "index", id: "a", source: Buffer.alloc(sourceBytesMax + 1) },
    { action: "index", id: "a" },
    { action: "index", id: "a", source: Buffer.alloc(sourceBytesMax) },
    { action: "update", id: "a", source: Buffer.alloc(sourceBytesMax) },
  ]);
  expect(outcomes.map((one) => ("reason" in one ? one.reason : one.result))).toEqual([
    "the ID of the document is empty",
    "the ID of the document has 514 bytes, but the limit is 512",
    "the ID of the document is not valid Unicode",
    "the document has 4194305 bytes, but the limit is 4194304; split it",
    "the document is empty",
    "created",
    "the document has 8388608 bytes, but the limit is 5242880; split it",
  ]);
});

it("a document that is deleted and created again continues from its last version", async () => {
  const shard = await ScriptedShard.open(2);
  const actions = ["create", "create", "delete", "update", "upsert"] as const;
  expect(await shard.write(actions.map((action) => ({ action, id: "a", source })))).toMatchObject([
    { result: "created", sequence: 0, version: 1 },
    { result: "conflict", sequence: 0, version: 1 },
    { result: "deleted", sequence: 1, version: 2 },
    { result: "missing" },
    { result: "created", sequence: 2, version: 3 },
  ]);
});

it.each([
  ["one other write", 0, 1],
  ["60 other requests", 60, 1],
  ["70 other requests", 70, 1],
  ["a bulk request for 127 other documents", 1, 127],
  ["a bulk request for 200 other documents", 1, 200],
])(
  "a retried write is applied only once, even with %s between the first attempt and the retry",
  async (_, count, length) => {
    const shard = await ScriptedShard.open(1);
    await shard.write([{ action: "index", id: "earlier", source }]);
    const { primary } = shard;
    const { record } = assertDefined(primary.copies[0], "the node has a copy");
    const target = targetOf({ engine: { kind: "memory-1" } }, record, primary.nodeId);
    const attempt = async (requestId: string, id: string): Promise<unknown> => {
      const operations = [{ action: "create", id, source, has_new_id: true }];
      const request = { target, request_id: requestId, after_position: 1, operations };
      const response = await shard.resultOf(primary.handle("Write", request));
      return (response as Response<"Write">).outcomes;
    };
    const first = await attempt("repeated", "a");
    expect(first).toMatchObject([{ result: "created" }]);
    await shard.write([{ action: "index", id: "b", source }]);
    for (let at = 0; at < count; at += 1) await shard.fill(at * length, (at + 1) * length);
    expect(await attempt("repeated", "a")).toEqual(first);
    expect(await attempt("overtaken", "b")).toMatchObject([{ result: "conflict" }]);
  },
);

it("an index with a write block rejects writes but still serves reads", async () => {
  const shard = await ScriptedShard.open(2);
  await shard.fill(0, 1);
  await shard.cluster.setCustomSettings("books", { "index.blocks.write": "true" });
  await shard.cluster.clock.advance(2000);
  expect(await shard.fill(1, 2)).toMatchObject([{ result: "blocked" }]);
  const results = await shard.resultOf(shard.client.read("books", ["d0", "d1"]));
  expect(results).toMatchObject([{ result: "found" }, { result: "missing" }]);
});

it("a write stops waiting for a primary when its index is closed", async () => {
  const clock = new VirtualClock();
  const route = { uuid: "u", shardsCount: 1, isClosed: false, primaryOf: () => undefined };
  const deps = { clock, routing: { find: () => route }, stopping: new AbortController().signal };
  const written = new Router(deps as never, "p", 1).write("a", [{ action: "delete", id: "a" }]);
  const hasEnded = settledProbe(written);
  await clock.advance(1000);
  expect(hasEnded()).toBe(false);
  route.isClosed = true;
  await clock.advance(1000);
  expect(hasEnded()).toBe(true);
  const reason = "shard 0 of a is not available: the index was closed";
  expect(await written).toEqual([{ result: "unavailable", reason }]);
});

it("a search with an invalid query fails at once", async () => {
  const shard = await ScriptedShard.open(1);
  await shard.fill(0, 1);
  const startMs = shard.cluster.clock.monotonicMs();
  const results = await shard.resultOf(shard.client.search("books", Buffer.alloc(0)));
  expect(results).toEqual([{ result: "rejected", reason: "the query is empty" }]);
  expect(shard.cluster.clock.monotonicMs() - startMs).toBeLessThan(100);
});

it("error messages of rejected writes count towards the size of a shard's operation log", async () => {
  const shard = await ScriptedShard.open(1, { batchBytesTarget: 2000 });
  const empty = Array.from({ length: 25 }, () => ({ action: "index", id: "a" }) as const);
  await shard.write([{ action: "index", id: "a", source }, ...empty]);
  const { log } = assertDefined(shard.primary.stores[0], "a store");
  const storedBytes = log.reduce((sum, { bytes }) => sum + bytes.length, 0);
  expect(shard.primary.copies[0]?.log.progress.end.bytes).toBeGreaterThan(storedBytes / 2);
});

it.each(["index", "create"] as const)(
  "the action '%s' with a generated ID does not replace the document of a client that guessed it",
  async (action) => {
    const shard = await ScriptedShard.open(1);
    await shard.fill(0, 1);
    await shard.fill(1, 2);
    const before = await shard.contentOn(shard.primary);
    const outcomes = await shard.write([{ action, id: "d1", source, hasNewId: true }]);
    expect(outcomes).toMatchObject([{ result: "conflict" }]);
    await shard.fill(2, 300);
    expect(await shard.write([{ action, id: "d0", source, hasNewId: true }])).toMatchObject([
      { result: "conflict" },
    ]);
    expect(await shard.contentOn(shard.primary)).toEqual(expect.arrayContaining(before));
  },
);
