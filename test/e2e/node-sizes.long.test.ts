/** The traffic, memory and disk use of quidditch-node. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { describe, expect, it, type TestContext } from "vitest";

import { logAgeMsMin, trimIntervalMs } from "../../src/node/library/replication/limits.js";
import { copyWalBytesMax } from "../../src/node/server/limits.js";
import { limitedProgram } from "../bench/cgroups.js";
import { Lifetime } from "../bench/lifetime.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster, type StartedNode } from "../support/process-cluster.js";
import { bulk, holderOf, idsFrom, ioBytesOf } from "../support/node/cluster-requests.js";
import { metricOf, untilGreen } from "../support/node/cluster-requests.js";
import { skipOptional } from "../support/optional-skips.js";
import { nodeProgram, eventually } from "../support/processes.js";

const mebibyte = 2 ** 20;
const patienceMs = 900_000;
/** The log keeps at least 128 MiB, and all entries of the last 2 minutes. */
const logBytes = 128 * mebibyte;
const mappings = { properties: { padding: { type: "binary" } } };
const largeBytes = mebibyte / 4;

async function startCluster(context: TestContext, nodesCount: number): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.start(1, nodesCount);
  context.onTestFinished(() => cluster.close(), patienceMs);
  return cluster;
}

function createBooks(cluster: ProcessCluster, replicasCount: number): Promise<void> {
  const settings = { number_of_shards: 1, number_of_replicas: replicasCount };
  return cluster.createIndex("books", { settings, mappings });
}

async function writeLarge(
  node: StartedNode,
  ids: readonly string[],
  bytes = largeBytes,
): Promise<void> {
  // An image has compressed bytes.
  const padding = randomBytes((3 * bytes) / 4).toString("base64");
  for (let at = 0; at < ids.length; at += 16) {
    const sources = ids.slice(at, at + 16).map((id) => [id, { title: id, padding }] as const);
    await bulk(node, "books", sources);
  }
}

async function untilDiskBelow(node: StartedNode, bytesMax: number): Promise<void> {
  const probe = async (): Promise<true> => {
    const bytes = await metricOf(node, "disk_bytes");
    if (bytes < bytesMax) return true;
    throw new Error(`${bytes} bytes`);
  };
  await eventually(`${node.nodeId} uses less than ${bytesMax} bytes`, probe, patienceMs);
}

/** The main thread writes to the sockets, and the other threads to the databases. */
function sentBytesOf({ process: { pid } }: StartedNode): number {
  return Number(/wchar: (\d+)/.exec(readFileSync(`/proc/${pid}/task/${pid}/io`, "utf8"))?.[1]);
}

/** Merges follow 10 s after a load. */
async function untilQuiet(node: StartedNode): Promise<void> {
  const probe = async (): Promise<true | undefined> => {
    const bytesBefore = ioBytesOf(node, "wchar");
    await sleep(15_000);
    return ioBytesOf(node, "wchar") - bytesBefore < 100_000 ? true : undefined;
  };
  await eventually(`${node.nodeId} has no work in the background`, probe, patienceMs);
}

/** A quarter of a database can be free, and its write-ahead log has up to 16 MiB. */
function diskBytesMax(storedBytes: number): number {
  return (1.05 * storedBytes * 4) / 3 + 16 * mebibyte;
}

/** Adds a replica, and kills its node when it has about half of the bytes. */
async function recoverWithCrash(
  context: TestContext,
  cluster: ProcessCluster,
  { count, bytesPerSec }: { readonly count: number; readonly bytesPerSec: number },
): Promise<void> {
  const primary = cluster.node();
  const replica = await cluster.launch("n2", ["--recovery-bytes-per-sec", String(bytesPerSec)]);
  await untilReady(replica);
  const bytesBefore = ioBytesOf(primary, "wchar");
  const startMs = performance.now();
  await send(cluster.masterHttp(), "PUT /books/_settings", { number_of_replicas: 1 });
  const hasHalf = async (): Promise<number | undefined> => {
    const present = await metricOf(replica, "disk_bytes");
    return present >= (count * largeBytes) / 2 ? present : undefined;
  };
  const receivedBytes = await eventually("the replica has half", hasHalf, patienceMs);
  const seconds = (performance.now() - startMs) / 1000;
  await replica.process.kill();
  // A slow machine only lowers this speed. The size includes the write-ahead log.
  expect((receivedBytes - copyWalBytesMax) / seconds).toBeLessThan(bytesPerSec);
  replica.process.start();
  await untilReady(replica);
  await untilGreen(cluster, "books", patienceMs);
  expect(await metricOf(replica, "documents")).toBe(count);
  const sentBytes = ioBytesOf(primary, "wchar") - bytesBefore;
  const speed = Math.round(receivedBytes / seconds);
  await context.annotate(`sent ${sentBytes} bytes for ${count * largeBytes}, ${speed} per second`);
  expect(sentBytes).toBeLessThan(1.15 * (await metricOf(primary, "disk_bytes")));
}

// The tests mostly wait for the log to be trimmed.
describe("a data node", { concurrent: true, timeout: patienceMs }, () => {
  it("sends only the missed writes to a replica that returns after a crash", async (context) => {
    const count = 1_000_000;
    const cluster = await startCluster(context, 2);
    await createBooks(cluster, 1);
    const primary = await holderOf(cluster, "books", "p");
    const replica = await holderOf(cluster, "books", "r");
    for (let first = 0; first < count - 100; first += 5000) {
      const ids = idsFrom(first, Math.min(5000, count - 100 - first));
      const sources = ids.map((id) => [id, { padding: id.repeat(10) }] as const);
      await bulk(primary, "books", sources);
    }
    await replica.process.kill();
    const padding = "A".repeat(2000);
    for (const id of idsFrom(count - 100, 100)) await bulk(primary, "books", [[id, { padding }]]);
    await untilQuiet(primary);
    const bytesBefore = sentBytesOf(primary);
    replica.process.start();
    await untilGreen(cluster, "books");
    const sentBytes = sentBytesOf(primary) - bytesBefore;
    await context.annotate(`sent ${sentBytes} bytes for ${100 * padding.length} missed ones`);
    expect(sentBytes).toBeGreaterThan(100 * padding.length);
    expect(sentBytes).toBeLessThan(200 * padding.length);
    expect(await metricOf(replica, "documents")).toBe(count);
  });

  it("resumes a rate-limited shard recovery after a crash, instead of starting over", async (context) => {
    const count = 512 * 4;
    const cluster = await startCluster(context, 1);
    await createBooks(cluster, 0);
    await writeLarge(cluster.node(), idsFrom(0, count));
    // The recovery also receives all that the log has kept.
    await sleep(logAgeMsMin + 2 * trimIntervalMs);
    await untilDiskBelow(cluster.node(), diskBytesMax(count * largeBytes + logBytes));
    const bytesPerSec = 20 * mebibyte;
    await recoverWithCrash(context, cluster, { count, bytesPerSec });
  });

  it("reclaims the disk space of overwritten and deleted documents", async (context) => {
    const roundsCount = 128;
    const cluster = await startCluster(context, 2);
    await createBooks(cluster, 1);
    for (let round = 0; round < roundsCount; round += 1) {
      await writeLarge(cluster.node(), [...idsFrom(0, 8), ...idsFrom(8 * (round + 1), 8)]);
      const deletions = idsFrom(8 * (round + 1), 8).map((id) => [id, undefined] as const);
      await bulk(cluster.node(), "books", deletions);
    }
    const writtenBytes = roundsCount * 16 * largeBytes;
    const bytesMax = diskBytesMax(Math.min(writtenBytes, logBytes) + 16 * largeBytes);
    for (const node of cluster.nodes) await untilDiskBelow(node, bytesMax);
    const bytes = await metricOf(cluster.node(), "disk_bytes");
    await context.annotate(`${bytes} bytes on disk after ${writtenBytes} written ones`);
    expect((await send(cluster.node(), "GET /books/_count")).body).toMatchObject({ count: 8 });
  });
});

// It keeps both cores busy, so it runs after the others.
describe("a small data node", { timeout: patienceMs }, () => {
  it("restarts within 256 MiB of memory, without reading its whole shard from disk", async (context) => {
    if (process.getuid?.() !== 0) return skipOptional(context, "needs root for a cgroup");
    const limitMib = 256;
    // A node of this size accepts documents of up to 256 KiB.
    const bytes = largeBytes - 100;
    const count = 10 * limitMib * 4;
    const lifetime = new Lifetime();
    context.onTestFinished(() => lifetime.close());
    const cluster = await startCluster(context, 0);
    cluster.nodeProgram = limitedProgram(lifetime, limitMib, nodeProgram);
    const node = await cluster.launch("n1");
    await untilReady(node);
    await createBooks(cluster, 0);
    const ids = idsFrom(0, count);
    const requireFound = async (id = ""): Promise<void> => {
      const query = { match: { title: id } };
      const { body } = await send(node, "POST /books/_search", { query });
      expect(body).toMatchObject({ hits: { hits: [{ _id: id }] } });
      expect((await send(node, `GET /books/_doc/${id}`)).status).toBe(200);
    };
    await writeLarge(node, ids.slice(0, 1), bytes);
    await requireFound(ids[0]);
    const programBytes = ioBytesOf(node, "rchar");
    const crashAndFind = async (id?: string): Promise<void> => {
      await node.process.kill();
      node.process.start();
      await untilReady(node);
      await requireFound(id);
    };
    // After each crash, the node seals its backlog while a search indexes it.
    const partCount = count / 16;
    for (let first = 0; first < count; first += partCount) {
      if (first > 0) await crashAndFind(ids[first - 1]);
      await writeLarge(node, ids.slice(Math.max(1, first), first + partCount), bytes);
    }
    // After a crash, SQLite reads its write-ahead log.
    const bytesReadAfterCrash = async (): Promise<number> => {
      await crashAndFind(ids[count / 2]);
      expect((await send(node, "GET /books/_count")).body).toMatchObject({ count });
      const readBytes = ioBytesOf(node, "rchar") - programBytes;
      await context.annotate(`read ${readBytes} bytes more than with an empty shard`);
      return readBytes;
    };
    // Right after the load, a search reads each document that is not in a segment yet.
    expect(await bytesReadAfterCrash()).toBeLessThan((count * bytes) / 5);
    await untilQuiet(node);
    expect(await bytesReadAfterCrash()).toBeLessThan(64 * mebibyte);
  });
});
