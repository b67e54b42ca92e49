/** Disks that are slow or hang, and nodes that do not respond. */
import { status } from "@grpc/grpc-js";
import { describe, expect, it, vi } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { pause } from "../../../../src/common/host/pause.js";
import { isOverload } from "../../../../src/node/library/call-error.js";
import { withLocalCalls } from "../../../../src/node/library/network/replication-links.js";
import {
  busyMsMax,
  largeSourceBytesMin,
  primaryBytesMax,
  queuedReadBytesMax,
  runningReadsCountMax,
  sourceBytesMax,
  termAgeMsMax,
} from "../../../../src/node/library/replication/limits.js";
import type { Response, Target } from "../../../../src/node/library/replication/messages.js";
import { ReadQueue } from "../../../../src/node/library/replication/read-queue.js";
import { targetOf } from "../../../../src/node/library/replication/replication-deps.js";
import type { Router } from "../../../../src/node/library/routing/router.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";
import { settledProbe, VirtualClock } from "../../../support/virtual-clock.js";

const source = Buffer.from("x");
const query = Buffer.from("all");

function targetsOn({ copies, nodeId }: LibraryNode): Target[] {
  return copies.map(({ record }) => targetOf({ engine: { kind: "memory-1" } }, record, nodeId));
}

it("a large write on a slow disk outlasts its time limit, and a small one does not", async () => {
  const shard = await ScriptedShard.open(1);
  shard.primary.diskMsMin = 3000;
  const resultOf = async (bytes: number): Promise<unknown> => {
    const operation = { action: "index", id: `${bytes}`, source: Buffer.alloc(bytes) } as const;
    const router = shard.client as Router;
    return (await shard.resultOf(router.write("books", [operation], 1000)))[0]?.result;
  };
  expect([await resultOf(1_000_000), await resultOf(1)]).toEqual(["created", "unknown"]);
});

describe("a primary whose disk hangs", () => {
  it.each([
    ["a write", (shard: ScriptedShard) => shard.fill(1, 2), "created"],
    ["a read", (shard: ScriptedShard) => shard.client.read("books", ["d0"]), "found"],
    ["a search", (shard: ScriptedShard) => shard.client.search("books", query), "found"],
  ])("is replaced in time for %s, and returns as a replica", async (_, request, result) => {
    const shard = await ScriptedShard.open(2);
    await shard.fill(0, 1);
    const { primary, replica } = shard;
    primary.hangDisk(60_000);
    expect(await shard.resultOf<unknown>(request(shard))).toMatchObject([{ result }]);
    expect(shard.primary).toBe(replica);
    await shard.cluster.clock.advance(60_000);
    await shard.untilAllStarted();
    expect(await shard.contentOn(primary)).toEqual(await shard.contentOn(replica));
  });

  it("is reported if it is the only copy, and keeps its documents", async () => {
    const shard = await ScriptedShard.open(1);
    await shard.fill(0, 1);
    shard.primary.hangDisk(60_000);
    expect(await shard.fill(1, 2)).toMatchObject([{ result: "unknown" }]);
    expect(shard.cluster.isComplete("books")).toBe(false);
    await shard.untilAllStarted();
    const results = await shard.resultOf(shard.client.read("books", ["d0"]));
    expect(results).toMatchObject([{ result: "found" }]);
  });

  it.each([15_000, 30_000, 45_000])("starts soon after it was opened again (%i ms)", async (ms) => {
    const shard = await ScriptedShard.open(1);
    const { cluster } = shard;
    shard.primary.hangDisk(ms);
    await shard.resultOf(Promise.race([shard.fill(0, 1), pause(cluster.clock, 12_000)]));
    expect(cluster.isComplete("books")).toBe(false);
    await shard.until(() => shard.nodes[0]?.copies[0]?.readable === true);
    const openedAtMs = cluster.clock.monotonicMs();
    await shard.untilAllStarted();
    expect(cluster.clock.monotonicMs() - openedAtMs).toBeLessThan(2500);
  });

  it("lets its node stop", async () => {
    const shard = await ScriptedShard.open(1);
    const { primary } = shard;
    primary.hangDisk(3_600_000);
    await shard.resultOf(Promise.all([shard.fill(0, 1), primary.stop()]));
    expect(primary.isUp).toBe(false);
  });
});

describe("a replica", () => {
  it.each([1500, 4000])("stays in-sync if each step of its disk takes %d ms", async (diskMs) => {
    const shard = await ScriptedShard.open(2);
    const { inSync } = shard.cluster.shard("books");
    shard.replica.diskMsMin = diskMs;
    for (const at of [0, 1]) {
      expect(await shard.fill(at, at + 1)).toMatchObject([{ result: "created" }]);
    }
    expect(shard.cluster.shard("books").inSync).toEqual(inSync);
  });

  it("is removed after one long call and a short one if it is slow and then cut off", async () => {
    const shard = await ScriptedShard.open(2);
    const { cluster } = shard;
    await shard.fill(0, 1);
    shard.replica.diskMsMin = 4500;
    const written = shard.client.write("books", [{ action: "index", id: "a", source }]);
    await cluster.clock.advance(7500);
    cluster.cut("n1", "n2");
    await cluster.clock.advance(12_000);
    expect(cluster.shard("books").inSync).toHaveLength(1);
    expect(await shard.resultOf(written)).toMatchObject([{ result: "created" }]);
  });

  it("is removed in time for a write if its disk hangs", async () => {
    const shard = await ScriptedShard.open(2);
    shard.replica.hangDisk(100_000);
    expect(await shard.fill(0, 1)).toMatchObject([{ result: "created" }]);
    expect(shard.cluster.shard("books").inSync).toHaveLength(1);
  });
});

it("a primary that has missed its replacement serves no search", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, cluster } = shard;
  cluster.cut(primary.nodeId, "master");
  await shard.until(() => shard.primary !== primary);
  await cluster.clock.advance(termAgeMsMax + 1000);
  const search = primary.handle("Search", { target: targetsOn(primary)[0], query });
  await expect(shard.resultOf(search)).rejects.toMatchObject({ code: status.UNAVAILABLE });
});

it("a call to the own node ends at its deadline", async () => {
  const clock = new VirtualClock();
  const calls = { Read: () => new Promise(() => undefined) };
  const links = withLocalCalls(undefined as never, { nodeId: "n1", clock }, calls as never);
  const request = { target: { node_id: "n1" } as Target, ids: [] };
  const limits = { deadlineMs: 5000, signal: new AbortController().signal };
  const call = links.call("", "Read", request, limits);
  const hasEnded = settledProbe(call);
  await clock.advance(5001);
  expect(hasEnded()).toBe(true);
  await expect(call).rejects.toMatchObject({ code: status.DEADLINE_EXCEEDED });
});

it("all primaries of a node share one limit for writes, with a reserve for small ones", async () => {
  const shard = await ScriptedShard.open(1);
  await shard.cluster.createIndex("many", 11, 0);
  await shard.until(() => shard.primary.copies.filter((copy) => copy.authority).length === 12);
  const { primary } = shard;
  const large = Buffer.alloc(primaryBytesMax / 8);
  const writes = targetsOn(primary).map(async (target, at) => {
    const operations = [{ action: "index", id: "a", source: at === 11 ? source : large }];
    const request = { target, request_id: "r", after_position: 0, operations };
    return ((await primary.handle("Write", request)) as Response<"Write">).refusal;
  });
  const refusals = await shard.resultOf(Promise.all(writes));
  expect(refusals.filter((refusal) => refusal === "REFUSAL_BUSY")).toHaveLength(3);
  expect(assertDefined(refusals[11], "each write has a response")).toBe("REFUSAL_NONE");
});

it.each([
  ["serves all waiting reads with small results", 1000, 1, 0],
  ["rejects most waiting reads with large results", queuedReadBytesMax / 2, 1, 42],
  ["rejects the reads that have waited too long", 1000, busyMsMax / 2 + 1, 44],
])("a primary %s", async (_, bytes, readMs, rejectedCount) => {
  const clock = new VirtualClock();
  const queue = new ReadQueue(clock);
  const reads = Array.from({ length: 50 }, () =>
    queue.run(
      () => pause(clock, readMs),
      () => bytes,
    ),
  );
  const results = Promise.allSettled(reads);
  await clock.advance(50 * readMs);
  const rejected = (await results).filter((one) => one.status === "rejected");
  expect(rejected.map(({ reason }) => isOverload(reason))).toEqual(Array(rejectedCount).fill(true));
});

it.each([largeSourceBytesMin, sourceBytesMax])(
  "a primary accepts one document of %i bytes at a time, and small ones meanwhile",
  async (size) => {
    const shard = await ScriptedShard.open(1);
    const { primary } = shard;
    await shard.fill(0, 1);
    const [target] = targetsOn(primary);
    const large = Buffer.alloc(size);
    const write = async (bytes: Buffer, at: number): Promise<string> => {
      const operations = [{ action: "index", id: "a", source: bytes }];
      const request = { target, request_id: `r${at}`, after_position: 0, operations };
      return ((await primary.handle("Write", request)) as Response<"Write">).refusal;
    };
    const refusals = await shard.resultOf(Promise.all([large, large, source].map(write)));
    expect(refusals).toEqual(["REFUSAL_NONE", "REFUSAL_BUSY", "REFUSAL_NONE"]);
    expect(await shard.resultOf(write(large, 1))).toBe("REFUSAL_NONE");
  },
);

it("a large write gets its turn beside a bulk request, with few attempts", async () => {
  const shard = await ScriptedShard.open(1);
  const { primary } = shard;
  await shard.fill(0, 1);
  primary.diskMsMin = 400;
  const handle = vi.spyOn(primary, "handle");
  const large = { action: "index", id: "a", source: Buffer.alloc(largeSourceBytesMin) } as const;
  const hasBulkEnded = settledProbe(
    shard.client.write(
      "books",
      Array.from({ length: 14 }, () => large),
    ),
  );
  await shard.cluster.clock.advance(100);
  expect(await shard.write([{ ...large, id: "b" }])).toMatchObject([{ result: "created" }]);
  expect(hasBulkEnded()).toBe(false);
  expect(handle.mock.calls.filter(([method]) => method === "Write").length).toBeLessThan(20);
});

it.each([1, 2])("small reads succeed behind %i large ones", async (largeCount) => {
  const clock = new VirtualClock();
  const queue = new ReadQueue(clock);
  const sizes = Array.from({ length: 50 }, (_, at) => (at < largeCount ? sourceBytesMax : 10));
  const reads = sizes.map((size) =>
    queue.run(
      () => pause(clock, 1).then(() => size),
      (bytes) => bytes,
    ),
  );
  const [results] = await Promise.all([Promise.all(reads), clock.advance(sizes.length)]);
  expect(results).toEqual(sizes);
});

it("a few small reads do not hide that many large ones wait", async () => {
  const clock = new VirtualClock();
  const queue = new ReadQueue(clock);
  const reads = Array.from({ length: 50 }, (_, at) =>
    queue.run(
      () => pause(clock, 1),
      () => (at % 3 === 0 ? 0 : sourceBytesMax),
    ),
  );
  const [results] = await Promise.all([Promise.allSettled(reads), clock.advance(reads.length)]);
  expect(results.filter(({ status }) => status === "rejected").length).toBeGreaterThan(25);
});

it("the reads behind hanging ones end at their deadline", async () => {
  const clock = new VirtualClock();
  const queue = new ReadQueue(clock);
  const probes = Array.from({ length: 10 }, () =>
    settledProbe(
      queue.run(
        () => pause(clock, Infinity),
        () => 0,
      ),
    ),
  );
  await clock.advance(busyMsMax);
  expect(probes.filter((hasEnded) => !hasEnded())).toHaveLength(runningReadsCountMax);
});

it("a primary accepts writes again after its engine has never returned a preparer", async () => {
  const shard = await ScriptedShard.open(1);
  const { primary } = shard;
  let hangs = true;
  primary.preparerOf = async () => {
    if (hangs) await pause(shard.cluster.clock, Infinity);
    return ({ source: body }) => ({ kind: "body", body });
  };
  primary.crash("process");
  shard.start(primary);
  expect(await shard.fill(0, 1)).not.toMatchObject([{ result: "created" }]);
  hangs = false;
  expect(await shard.fill(1, 2)).toMatchObject([{ result: "created" }]);
});
