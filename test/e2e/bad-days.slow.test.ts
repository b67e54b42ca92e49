/** Old backups, lost nodes and renamed machines, with one real master and real data nodes. */
import { existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";

import { afterEach, beforeEach, expect, it } from "vitest";

import { ownerCheckMs } from "../../src/node/library/limits.js";
import { runAdmin } from "../support/admin-program.js";
import { holderOf, idsFrom, untilGreen } from "../support/node/cluster-requests.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { writeDocuments } from "../support/written-documents.js";

const oneCopy = { settings: { number_of_shards: 1, number_of_replicas: 0 } };
const line = { "@timestamp": "2030-01-01T00:00:00Z" };
let cluster: ProcessCluster;

beforeEach(async () => {
  cluster = await ProcessCluster.start(1, 2);
  await cluster.createIndex("books", oneCopy);
  await writeDocuments(cluster.node(), "books");
});

afterEach(() => cluster.close());

async function admin(line: string): Promise<string> {
  const endpoint = line.startsWith("backup restore") ? [] : ["--endpoint", cluster.grpcAddress(0)];
  const { code, stdout, stderr } = await runAdmin(...line.split(" "), ...endpoint);
  return `status ${code}: ${stdout}${stderr}`;
}

/** Returns a function that cuts the power, and restores the master. It returns the output. */
async function backUp(): Promise<() => Promise<string>> {
  const file = join(cluster.directory, "backup");
  expect(await admin(`backup create ${file}`)).toMatch(/^status 0/);
  return async () => {
    const processes = [cluster.master(0), ...cluster.nodes.map(({ process }) => process)];
    await Promise.all(processes.map((one) => one.kill()));
    const { dataDir } = cluster.config(0);
    rmSync(dataDir, { recursive: true });
    const output = await admin(`backup restore ${file} ${dataDir}`);
    for (const one of processes) one.start();
    await Promise.all(cluster.nodes.map(untilReady));
    return output;
  };
}

it("a restored master keeps the names of later indices free, and can undo a deletion", async () => {
  await admin("index delete books");
  const restore = await backUp();
  await cluster.createIndex("late", { ...oneCopy, aliases: { newest: {} } });
  expect(await admin("stream create logs")).toMatch(/^status 0/);
  expect((await send(cluster.node(), "POST /logs/_doc", line)).status).toBe(201);
  await writeDocuments(cluster.node(), "late");
  await restore();
  for (const name of ["late", "newest", "logs"]) {
    const { status, body } = await send(cluster.node(), `POST /${name}/_doc?timeout=5s`, line);
    expect([status, JSON.stringify(body)]).toEqual([503, expect.stringContaining("index adopt")]);
  }
  expect((await send(cluster.node(), "POST /other/_doc", line)).status).toBe(201);
  expect(await admin("index adopt late --shards 1 --replicas 0")).toMatch(/^status 0/);
  expect(await admin("index undelete books")).toMatch(/^status 0: restored index books/);
  await untilGreen(cluster, "late");
  expect((await send(cluster.node(), "PUT /late/_doc/x", {})).status).toBe(201);
});

it("the error about a dangling index on a stopped node names the ways out", async () => {
  const restore = await backUp();
  await cluster.createIndex("late", oneCopy);
  const holder = await holderOf(cluster, "late", "p");
  await restore();
  await holder.process.kill();
  const other = cluster.nodes.find((node) => node !== holder) ?? holder;
  await expect
    .poll(async () => JSON.stringify((await send(other, "POST /late/_doc", line)).body))
    .toMatch(new RegExp(`Start that node.*node remove ${holder.nodeId}`));
});

it("a restored master names its held deletions, until the operator confirms them", async () => {
  const expiry = { state_name: "old", conditions: { min_index_age: "1s" } };
  const states = [
    { name: "new", transitions: [expiry] },
    { name: "old", actions: [{ delete: {} }] },
  ];
  const policy = { default_state: "new", states };
  await send(cluster.masterHttp(), "PUT /_plugins/_ism/policies/expire", { policy });
  const restore = await backUp();
  expect(await restore()).toMatch(/lifecycle policy expire keeps the old indices\nFor 3 ?d/);
  await admin("lifecycle add expire books");
  await expect.poll(() => admin("status")).toContain("expire would delete 1 index now: books");
  await send(cluster.masterHttp(), "PUT /_cluster/settings", { persistent: { "*": null } });
  const { body } = await send(cluster.masterHttp(), "GET /_cluster/settings");
  expect(JSON.stringify(body)).not.toContain("held");
  expect(await admin("cluster confirm-deletions --yes")).toMatch(/^status 0: .*1 index now: books/);
  await expect.poll(() => admin("status")).not.toContain("confirm-deletions");
  await expect.poll(() => admin("lifecycle plan books")).not.toContain("held");
});

it("a stale primary needs the files, and a renamed node refuses them", async () => {
  const holder = await holderOf(cluster, "books", "p");
  const other = cluster.nodes.find((node) => node !== holder)?.nodeId ?? "";
  await holder.process.stop();
  expect(await admin(`shard allocate-stale-primary books 0 ${other} --accept-data-loss`)).toMatch(
    new RegExp(`^status 1: .*${other} has no files of the shard.*start ${holder.nodeId}`, "s"),
  );
  renameSync(holder.dataDir, join(cluster.directory, "renamed"));
  const { process, dataDir } = await cluster.launch("renamed");
  expect((await process.exit()).code).toBe(78);
  expect(process.log()).toContain(`--node-id ${holder.nodeId}`);
  renameSync(dataDir, holder.dataDir);
  holder.process.start();
  await untilGreen(cluster, "books");
});

it.each(["exists", "is deleted"])(
  "a directory of an older release gets only the known ID of its copies, whose index %s",
  async (index) => {
    const holder = await holderOf(cluster, "books", "p");
    if (index === "is deleted") await admin("index delete books");
    await holder.process.stop();
    const ownerFile = join(holder.dataDir, "node-id.json");
    rmSync(ownerFile);
    renameSync(holder.dataDir, join(cluster.directory, "renamed"));
    const renamed = await cluster.launch("renamed");
    await untilReady(renamed);
    // The leader blocks the writes of this primary, and the node then looks for a proof of its ID.
    await expect.poll(() => renamed.process.log()).toContain("update-shard");
    await setTimeout(2 * ownerCheckMs);
    await renamed.process.stop();
    renameSync(renamed.dataDir, holder.dataDir);
    expect(existsSync(ownerFile)).toBe(false);
    holder.process.start();
    await untilReady(holder);
    if (index === "is deleted") await admin("index undelete books");
    await untilGreen(cluster, "books");
    await expect.poll(() => readFileSync(ownerFile, "utf8")).toContain(holder.nodeId);
  },
);

it("a change by query says that a drain has ended it", async () => {
  await writeDocuments(cluster.node(), "books", idsFrom(100, 100));
  const holder = await holderOf(cluster, "books", "p");
  const path = "/books/_update_by_query?scroll_size=1&requests_per_second=2&refresh=true";
  const changing = send(holder, `POST ${path}`);
  await expect
    .poll(async () => JSON.stringify((await send(holder, "GET /_tasks?detailed")).body))
    .toMatch(/"updated":[1-9]/);
  await admin(`node drain ${holder.nodeId}`);
  expect(JSON.stringify((await changing).body)).toContain(
    `the primary of [books][0] has left node [${holder.nodeId}]`,
  );
});
