/** quidditch-node with damaged files, a full disk, and crashes between the steps of its work. */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { assertDefined } from "../../src/common/base/assert.js";
import { segmentsOf } from "../../src/node/search/blocks/layout.js";
import { defaultBlockSizes } from "../../src/node/search/limits.js";
import { Connection } from "../../src/node/server/database/connection.js";
import { databaseNameOf } from "../../src/node/server/database/files.js";
import { readState, RowReader } from "../../src/node/server/format-2/rows.js";
import { runAdmin } from "../support/admin-program.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster, type StartedNode } from "../support/process-cluster.js";
import { bulk, holderOf, idsFrom, untilGreen } from "../support/node/cluster-requests.js";
import { copiesIn, storedContents } from "../support/node/stored-contents.js";
import { skipOptional } from "../support/optional-skips.js";
import { eventually } from "../support/processes.js";

const patience = { timeout: 300_000 };
const walName = `store/${databaseNameOf(2)}-wal`;
const ids = idsFrom(0, 20);
const sourceOf = (id: string): object => ({ text: `Text of ${id}` });
let cluster: ProcessCluster;

function create(index: string, replicasCount: number): Promise<void> {
  const settings = { number_of_shards: 1, number_of_replicas: replicasCount };
  return cluster.createIndex(index, { settings });
}

async function fill(index: string, node: StartedNode = cluster.node()): Promise<void> {
  for (const id of ids) await bulk(node, index, [[id, sourceOf(id)]]);
}

async function requireAll(index: string, node: StartedNode = cluster.node()): Promise<void> {
  const docs = ids.map((id) => ({ _source: sourceOf(id) }));
  expect((await send(node, `POST /${index}/_mget`, { ids })).body).toMatchObject({ docs });
  const query = { match: { text: "text" } };
  const { body } = await send(node, `POST /${index}/_count`, { query });
  expect(body).toMatchObject({ count: ids.length });
}

async function restart(...nodes: readonly StartedNode[]): Promise<void> {
  for (const { process } of nodes) process.start();
  await Promise.all(nodes.map(untilReady));
}

async function fileOf(node: StartedNode, index: string, name: string): Promise<string> {
  const copy = (await copiesIn(node.dataDir)).find((one) => one.index === index);
  return join(assertDefined(copy, `${node.nodeId} has ${index}`).folder, name);
}

/** Flips a bit in each occurrence of a text. */
function flip(path: string, text: string | Buffer): void {
  const bytes = readFileSync(path);
  expect(bytes.includes(text), `${path} contains ${text.toString()}`).toBe(true);
  for (let at; (at = bytes.indexOf(text)) >= 0;) bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(path, bytes);
}

/** Returns the first bytes of the sources in the first segment. */
function sealedSourcesIn(path: string): Buffer | undefined {
  const connection = new Connection(path);
  try {
    const reader = new RowReader(connection);
    const [first] = segmentsOf(reader, readState(connection).root);
    return first && reader.read(first.extent, [0, 64]);
  } finally {
    connection.database.close();
  }
}

/** A copy verifies its recent rows when it opens, but sealed sources only when it reads them. */
async function seal(node: StartedNode, index: string): Promise<string> {
  const path = await fileOf(node, index, `store/${databaseNameOf(2)}`);
  const text = randomBytes(defaultBlockSizes.blockBytes / 2).toString("hex");
  await bulk(node, index, [["large", { text }]]);
  await eventually("a segment is sealed", () => sealedSourcesIn(path), 60_000);
  await bulk(node, index, [["large", undefined]]);
  return path;
}

async function untilLogged({ process }: StartedNode, text: string): Promise<void> {
  await eventually(`the log has ${text}`, () => process.log().includes(text) || undefined);
}

async function explanationOf(index: string): Promise<string> {
  const request = { index, shard: 0, primary: true };
  return JSON.stringify(
    await send(cluster.masterHttp(), "POST /_cluster/allocation/explain", request),
  );
}

async function reroute(command: object): Promise<void> {
  const attempt = async (): Promise<Awaited<ReturnType<typeof send>> | undefined> => {
    const sent = await send(cluster.masterHttp(), "POST /_cluster/reroute", {
      commands: [command],
    });
    return JSON.stringify(sent.body).includes("has not reported its shards") ? undefined : sent;
  };
  const response = await eventually("a restarted node has reported its shards", attempt);
  expect(response.status, JSON.stringify(response.body)).toBe(200);
}

/** Returns the names and sizes of all files. */
function listingOf(folder: string): string {
  try {
    const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
    return names.map((name) => `${name} ${statSync(join(folder, name)).size}`).join();
  } catch {
    return "changing";
  }
}

/** Kills and restarts the node at a change of its files, or else after the work. */
async function crashDuring(node: StartedNode, step: number, work: Promise<unknown>): Promise<void> {
  const done = new AbortController();
  const ended = work.finally(() => {
    done.abort();
  });
  let listing = listingOf(node.dataDir);
  for (let count = 0; count < step && !done.signal.aborted;) {
    await sleep(0);
    const before = listing;
    listing = listingOf(node.dataDir);
    if (listing !== before) count += 1;
  }
  await node.process.kill();
  await Promise.all([restart(node), ended]);
}

interface Faults {
  readonly crashPoints: readonly number[];
  readonly restartsAfterFullDisk: boolean;
}

/** The tests share one cluster. The last one compares the copies after all faults. */
export function describeNodeFaults({ crashPoints, restartsAfterFullDisk }: Faults): void {
  beforeAll(async () => {
    cluster = await ProcessCluster.start(1, 2);
    const persistent = {
      "cluster.indices.keep_deleted_for": "0",
      "cluster.routing.rebalance.enable": "none",
    };
    await send(cluster.masterHttp(), "PUT /_cluster/settings", { persistent });
  });

  afterAll(() => cluster.close());

  describe(
    "a data node killed during shard creation, writes, recovery or deletion",
    patience,
    () => {
      it.each(crashPoints)("loses no document (crash point %i)", async (step) => {
        const index = `crash-${step}`;
        const [steady, crashing] = [cluster.node(0), cluster.node(1)];
        await crashDuring(crashing, step, create(index, 1));
        await untilGreen(cluster, index);
        await crashDuring(crashing, step, fill(index));
        await untilGreen(cluster, index);
        await requireAll(index);

        const change = (settings: object): Promise<unknown> =>
          send(steady, `PUT /${index}/_settings`, settings);
        const untilAbsent = async (): Promise<void> => {
          const probe = async (): Promise<true | undefined> =>
            (await copiesIn(crashing.dataDir)).every((one) => one.index !== index) || undefined;
          await eventually("the copy is deleted", probe, 60_000);
        };
        const excluded = "index.routing.allocation.exclude._name";
        const deletion = change({ number_of_replicas: 0, [excluded]: crashing.nodeId });
        await crashDuring(crashing, step, deletion.then(untilAbsent));
        const addition = change({ number_of_replicas: 1, [excluded]: null });
        const recovery = addition.then(() => untilGreen(cluster, index));
        await crashDuring(crashing, step, recovery);
        await untilGreen(cluster, index);
        await requireAll(index);
        // The crashes have also started recoveries of the earlier indices, which create folders.
        await untilGreen(cluster, "crash-*");
        const names = readdirSync(join(crashing.dataDir, "shards"));
        expect(names).toHaveLength((await copiesIn(crashing.dataDir)).length);
      });
    },
  );

  describe("a copy without a database", patience, () => {
    it("serves all reads, and takes a missing database for damage after a write", async () => {
      await create("unused", 0);
      const node = await holderOf(cluster, "unused", "p");
      await node.process.kill();
      await restart(node);
      await untilGreen(cluster, "unused");
      const bodyOf = async (line: string, body?: object): Promise<unknown> =>
        (await send(node, line, body)).body;
      await bodyOf("PUT /unused/_mapping", { properties: { year: { type: "long" } } });
      const nothing = { _shards: { failed: 0 }, hits: { total: { value: 0 } } };
      const search = { sort: ["year"], aggs: { last: { max: { field: "year" } } } };
      expect(await bodyOf("POST /unused/_search", search)).toMatchObject({
        ...nothing,
        aggregations: { last: { value: null } },
      });
      const invalid = { query: { term: { year: "never" } } };
      expect(await bodyOf("POST /unused/_search", invalid)).toMatchObject({ status: 400 });
      expect(await bodyOf("GET /unused/_doc/1")).toMatchObject({ found: false });
      expect(await bodyOf("GET /unused/_search?scroll=1m")).toMatchObject(nothing);
      const point = await bodyOf("POST /unused/_search/point_in_time?keep_alive=5m");
      expect(readdirSync(await fileOf(node, "unused", "."))).not.toContain("store");

      await fill("unused");
      await requireAll("unused");
      const pit = { id: (point as { pit_id: string }).pit_id };
      expect(await bodyOf("POST /_search", { pit })).toMatchObject(nothing);

      await node.process.kill();
      rmSync(await fileOf(node, "unused", "store"), { recursive: true });
      await restart(node);
      await expect.poll(() => explanationOf("unused"), patience).toContain("its files are missing");
      await bodyOf("DELETE /unused");
    });
  });

  describe("bit flips in a data node's files", patience, () => {
    it("a shard with a damaged WAL or metadata file is repaired from its other copy", async () => {
      for (const index of ["wal", "record"]) await create(index, 1).then(() => fill(index));
      const node = await holderOf(cluster, "wal", "p");
      // Without a master, the copies keep their roles and stay in-sync.
      const master = cluster.master(0);
      for (const process of [master, node.process]) await process.kill();
      flip(await fileOf(node, "wal", walName), `Text of ${ids[10]}`);
      flip(await fileOf(node, "record", "shard.json"), 'record",');
      for (const process of [node.process, master]) process.start();
      await untilLogged(node, "it has lost its last 10 batches");
      await untilLogged(node, "shard.json is missing or damaged");
      for (const index of ["wal", "record"]) {
        await requireAll(index);
        await untilGreen(cluster, index);
      }
    });

    it("the last in-sync copy of a shard serves no searches if its WAL is damaged", async () => {
      await create("last", 1).then(() => fill("last"));
      const damaged = await holderOf(cluster, "last", "r");
      const intact = await holderOf(cluster, "last", "p");
      await intact.process.kill();
      await requireAll("last", damaged);
      await damaged.process.kill();
      flip(await fileOf(damaged, "last", walName), `Text of ${ids[15]}`);
      await restart(damaged, intact);
      await expect.poll(() => explanationOf("last"), patience).toContain("lost its last 5 batches");
      expect((await send(damaged, "GET /last/_search?timeout=100ms")).status).toBe(503);
      const stale = { index: "last", shard: 0, node: intact.nodeId, accept_data_loss: true };
      await reroute({ allocate_stale_primary: stale });
      await untilGreen(cluster, "last");
      await requireAll("last");
    });

    it("a damaged shard database is repaired if it has a replica, or else reported", async () => {
      await create("lone", 0).then(() => fill("lone"));
      await create("paired", 1).then(() => fill("paired"));
      const node = await holderOf(cluster, "lone", "p");
      const paths = [await seal(node, "lone"), await seal(node, "paired")];
      await node.process.stop();
      for (const path of paths) flip(path, assertDefined(sealedSourcesIn(path), "a segment"));
      await restart(node);
      await untilGreen(cluster, "lone,paired");
      if ((await holderOf(cluster, "paired", "p")) !== node) {
        const endpoint = ["--endpoint", cluster.grpcAddress(0)];
        const swap = await runAdmin(...endpoint, "shard", "swap-primary", "paired", "0");
        expect(swap.code, swap.stderr).toBe(0);
      }
      await eventually("the damage is found", async () => {
        await requireAll("paired");
        return /paired:0.*wrong checksum/.test(node.process.log()) || undefined;
      });
      await requireAll("paired");
      await untilGreen(cluster, "paired");

      const { body } = await send(node, "GET /lone/_search?size=20&timeout=2s");
      expect(body).toMatchObject({ status: 503 });
      await expect.poll(() => explanationOf("lone"), patience).toContain("wrong checksum");
      await send(cluster.masterHttp(), "DELETE /lone");
    });

    it("a damaged node metadata file makes the node exit and name the file", async () => {
      const { process, dataDir } = cluster.node(1);
      await process.stop();
      for (const name of ["data-node.json", "fence.json"]) {
        const intact = readFileSync(join(dataDir, name));
        flip(join(dataDir, name), ":");
        process.start();
        expect(await process.exit()).toMatchObject({ code: 79 });
        await untilLogged(cluster.node(1), `${name} is damaged`);
        writeFileSync(join(dataDir, name), intact);
      }
      await restart(cluster.node(1));
      await untilGreen(cluster, "*");
    });
  });

  describe("a data node's full disk", patience, () => {
    it("does not stop writes to a shard that has copies on other nodes", async (context) => {
      const disk = join(cluster.directory, "n3");
      mkdirSync(disk);
      if (spawnSync("/bin/mount", ["-t", "tmpfs", "-o", "size=16m", "tmpfs", disk]).status !== 0) {
        return skipOptional(context, "needs a user who may mount a tmpfs");
      }
      const node = await cluster.launch("n3");
      context.onTestFinished(async () => {
        await node.process.kill();
        cluster.nodes.pop();
        spawnSync("/bin/umount", ["--lazy", disk]);
      });
      await untilReady(node);
      const only = { number_of_shards: 1, "index.routing.allocation.require._name": "n3" };
      await cluster.createIndex("single", { settings: { ...only, number_of_replicas: 0 } });
      await create("triple", 2);
      await fill("single");
      const filler = join(disk, "filler");
      const fillDisk = (): void => {
        appendFileSync(filler, Buffer.alloc(2 ** 24));
      };
      expect(fillDisk).toThrow("ENOSPC");
      await requireAll("single");
      expect((await send(node, "PUT /single/_doc/late?timeout=100ms", {})).status).toBe(503);
      await expect.poll(() => explanationOf("single"), patience).toContain("the disk is full");
      // The failed copy can have removed its write-ahead log.
      expect(fillDisk).toThrow("ENOSPC");
      await fill("triple");
      await requireAll("triple", node);
      rmSync(filler);
      // Without a restart, the node opens its copies again after 10 s.
      if (restartsAfterFullDisk) await node.process.kill().then(() => restart(node));
      await untilGreen(cluster, "single,triple");
      await requireAll("single");
      await send(cluster.masterHttp(), "DELETE /single,triple");
    });
  });

  it(
    "primaries and replicas hold identical documents after recovery from crashes and file corruption",
    patience,
    async () => {
      await untilGreen(cluster, "*");
      await cluster.master(0).kill();
      await Promise.all(cluster.nodes.map(({ process }) => process.stop()));
      const dataDirs = cluster.nodes.map(({ dataDir }) => dataDir);
      // A node may not have removed the files of these deleted indices yet.
      const contents = await storedContents(
        dataDirs,
        (index) => !["lone", "triple"].includes(index),
      );
      expect(contents.length).toBeGreaterThan(0);
      for (const { index } of contents) {
        const copies = contents.filter((one) => one.index === index);
        const expected = { documentsCount: ids.length, hash: copies[0]?.hash };
        expect(copies).toMatchObject([expected, expected]);
      }
    },
  );
}
