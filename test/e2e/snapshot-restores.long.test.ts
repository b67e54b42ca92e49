/**
 * Restores after deletions, damage and the loss of a cluster, with real processes. Each restored
 * document is compared with its acknowledged write.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";

import type { AdminRun } from "../support/admin-program.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { holderOf, untilGreen } from "../support/node/cluster-requests.js";
import { DocumentHistory } from "../support/node/document-history.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import {
  breakableBucket,
  breakableFolder,
  type BreakableStorage,
} from "../support/repository/breakable-storage.js";
import { hasSeaweed, seaweedMissingReason } from "../support/repository/seaweed.js";

const documentsCount = 1_000_000;
const timeout = 1_500_000;
const waitMs = 180_000;
const { signal } = new AbortController();

const damages = [
  { fault: "damaged", part: "base" },
  { fault: "missing", part: "log" },
  { fault: "missing", part: "base" },
  { fault: "damaged", part: "log" },
  { fault: "missing", part: "head" },
  { fault: "damaged", part: "shards" },
  { fault: "missing", part: "state" },
];

let storage: BreakableStorage;
let cluster: ProcessCluster;

async function startCluster(mastersCount: number): Promise<void> {
  cluster = await ProcessCluster.create(mastersCount);
  cluster.startAll();
  await cluster.startNodes(2, storage.nodeFlags);
  // The move of a primary would end the scroll that compares its documents.
  const transient = { "cluster.routing.rebalance.enable": "none" };
  await call("PUT /_cluster/settings", { transient });
}

async function call<Body>(route: string, body?: object, url = cluster.node().url): Promise<Body> {
  const response = await send<Body>({ url }, route, body);
  if (response.status >= 300) throw new Error(`${route}: ${JSON.stringify(response.body)}`);
  return response.body;
}

function admin(line: string): Promise<AdminRun> {
  return runAdminInProcess("--endpoint", cluster.grpcAddress(0), ...line.split(" "));
}

async function adminOk(line: string): Promise<string> {
  const { code, stdout, stderr } = await admin(line);
  expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
  return stdout;
}

/** Creates an index and a repository with the same name. */
async function prepare(name: string, count: number, shardsCount = 2): Promise<DocumentHistory> {
  const settings = { number_of_shards: shardsCount, number_of_replicas: 1 };
  await cluster.createIndex(name, { settings, aliases: { [`${name}-alias`]: {} } });
  await call(`PUT /_snapshot/${name}`, storage.registration(name));
  const history = new DocumentHistory(name);
  await history.load(cluster.node(), count);
  return history;
}

/** Its schedules never run during a test. */
async function addPolicy(name: string): Promise<void> {
  const month = ((new Date().getUTCMonth() + 6) % 12) + 1;
  const task = { schedule: { cron: { expression: `0 0 1 ${month} *`, timezone: "UTC" } } };
  const snapshot_config = { repository: name, indices: name };
  const policy = { creation: task, restore_test: task, snapshot_config };
  await call(`POST /_plugins/_sm/policies/${name}`, policy);
}

async function takeSnapshot(index: string, name: string, url?: string): Promise<void> {
  const route = `PUT /_snapshot/${index}/${name}?wait_for_completion=true`;
  const snapshot = { state: "SUCCESS", failures: [] };
  expect(await call(route, { indices: index }, url)).toMatchObject({ snapshot });
}

/** Restores the index under the name `INDEX-SNAPSHOT`, and returns the response as text. */
async function restoreBeside(index: string, snapshot: string): Promise<string> {
  const route = `POST /_snapshot/${index}/${snapshot}/_restore?wait_for_completion=true`;
  const { body } = await send(cluster.node(), route, {
    rename_pattern: ".+",
    rename_replacement: `$0-${snapshot}`,
    include_aliases: false,
    index_settings: { number_of_replicas: 0, "allocation.max_retries": 1 },
  });
  return JSON.stringify(body);
}

async function expectRestorable(
  index: string,
  snapshot: string,
  history: DocumentHistory,
): Promise<void> {
  expect(await restoreBeside(index, snapshot)).toContain('"failed":0');
  const copy = `${index}-${snapshot}`;
  expect(await history.differences(cluster.node(), copy, history.position)).toEqual([]);
}

/** Returns a time after all earlier writes and before all later ones. */
async function quietMoment(): Promise<string> {
  await sleep(20);
  const moment = new Date().toISOString();
  await sleep(20);
  return moment;
}

async function untilFinding(kind: string): Promise<void> {
  const check = async (): Promise<true | undefined> =>
    (await admin("status --json")).stdout.includes(kind) || undefined;
  await eventually(`the status has the finding ${kind}`, check, waitMs);
}

/** Waits for an upload of the log, and returns the time that the cluster reports as restorable. */
async function nextRestorableMs(name: string): Promise<number> {
  const startMs = Date.now();
  const check = async (): Promise<number | undefined> => {
    // A policy uploads once a minute.
    await sleep(1_200);
    const { policies } = JSON.parse(await adminOk("snapshot status --json")) as {
      policies: { name: string; restorable_at_ms: number }[];
    };
    const atMs = policies.find((one) => one.name === name)?.restorable_at_ms ?? 0;
    return atMs > startMs ? atMs : undefined;
  };
  return await eventually("the log is uploaded", check, waitMs);
}

describe.each([
  { kind: "a folder", open: breakableFolder, canRun: true },
  { kind: "S3", open: breakableBucket, canRun: hasSeaweed },
])("with $kind", { timeout }, ({ open, canRun }) => {
  beforeAll(async () => {
    if (!canRun) return;
    storage = await open();
    await startCluster(3);
  }, timeout);

  beforeEach((context) => {
    if (!canRun) context.skip(seaweedMissingReason);
  });

  afterAll(async () => {
    if (canRun) await cluster.close().finally(() => storage.close());
  }, timeout);

  it("a restore to a moment reverts a deletion by query", async () => {
    const node = cluster.node();
    const count = 100_000;
    const history = await prepare("books", count);
    const tooEarly = await quietMoment();
    await addPolicy("books");
    await history.changeDuring(node, takeSnapshot("books", "before"));
    await history.change(node);
    const moment = await quietMoment();
    const { position } = history;
    await history.change(node);
    const query = { term: { half: 1 } };
    const { deleted } = await call<{ deleted: number }>("POST /books/_delete_by_query", { query });
    expect(deleted).toBeGreaterThan(count / 3);
    expect(await history.differences(node, "books", position)).not.toEqual([]);

    const restore = "snapshot restore books --repository books --at";
    expect((await admin(`${restore} ${tooEarly} --as early`)).stderr).toContain("no snapshot");
    await adminOk(`${restore} ${moment} --as beside`);
    expect(await history.differences(node, "beside", position)).toEqual([]);
    await takeSnapshot("books", "after");
    await adminOk(`${restore} ${moment} --replace --yes`);
    expect(await history.differences(node, "books-alias", position)).toEqual([]);
    await call("DELETE /_plugins/_sm/policies/books");
    await call("DELETE /books,beside");
  });

  it.each(damages)(
    "a $fault object '$part' fails the test and the restore by name",
    async ({ fault, part }) => {
      const name = `${fault}-${part}`;
      const history = await prepare(name, 500, 1);
      await takeSnapshot(name, "first");
      await history.change(cluster.node());
      const objects = storage.objectsOf(name);
      const listKeys = async (): Promise<readonly string[]> =>
        (await objects.list({ prefix: "", isShallow: false }, signal)).keys;
      const oldManifest = (await listKeys()).filter((one) => one.includes("/snapshots/"));
      await takeSnapshot(name, "broken");
      await adminOk(`snapshot test broken --repository ${name}`);
      const keys = (await listKeys()).filter((one) => !oldManifest.includes(one)).sort();
      const key = keys.find((one) => one.split("/").includes(part)) ?? "";
      const bytes = (await objects.get(key, signal)) ?? new Uint8Array();
      const flipped = bytes.map((byte, at) => (at === bytes.length >> 1 ? byte ^ 1 : byte));
      await (fault === "missing" ? objects.delete(key, signal) : objects.put(key, flipped, signal));

      const { code, stderr } = await admin(`snapshot test broken --repository ${name}`);
      expect(stderr).toContain(`${key} is ${fault}`);
      expect(code).not.toBe(0);
      expect(await restoreBeside(name, "broken")).toContain(`${key} is ${fault}`);
      await takeSnapshot(name, "next");
      await expectRestorable(name, "next", history);
      await call(`DELETE /${name}*`);
      await call(`DELETE /_snapshot/${name}`);
    },
  );

  // A hang counts only after a timeout. The simulation of snapshots covers it in virtual time.
  it.each(["rejects writes", "hangs"] as const)(
    "writes and failovers continue while the repository %s",
    async (fault) => {
      const name = fault.replace(" ", "-");
      const history = await prepare(name, 500, 1);
      await takeSnapshot(name, "first");
      await history.change(cluster.node());
      const primary = await holderOf(cluster, name, "p");
      const replica = await holderOf(cluster, name, "r");
      const repair = storage.fail(name, fault);
      const waiting = takeSnapshot(name, "delayed", cluster.masterHttp().url);
      const disturb = async (): Promise<void> => {
        await untilFinding("repository_unreachable");
        await history.change(primary);
        await eventually("another master leads", () => adminOk("member transfer"), waitMs);
        await primary.process.kill();
        await history.change(replica);
        primary.process.start();
        await untilReady(primary);
        await untilGreen(cluster, name);
      };
      await Promise.all([waiting, disturb().finally(repair)]);
      await takeSnapshot(name, "next");
      await expectRestorable(name, "next", history);
      await call(`DELETE /${name}*`);
      await call(`DELETE /_snapshot/${name}`);
    },
  );

  it("an empty cluster restores each write before the last upload of the log", async () => {
    const history = await prepare("orders", documentsCount);
    await call("PUT /_index_template/logs", { index_patterns: ["logs-*"] });
    await addPolicy("orders");
    await history.changeDuring(cluster.node(), takeSnapshot("orders", "first"));
    const beforeSecond = history.position;
    await history.changeDuring(cluster.node(1), takeSnapshot("orders", "second"));
    const afterSecond = history.position;
    await history.change(cluster.node());
    const restorableMs = await history.changeDuring(cluster.node(), nextRestorableMs("orders"));
    const uploaded = history.positionAt(restorableMs);
    expect(uploaded).toBeGreaterThan(afterSecond);

    await cluster.close();
    await startCluster(1);
    await call("PUT /_snapshot/orders", storage.registration("orders"));
    await adminOk("snapshot restore --all --at latest");
    const node = cluster.node();
    expect(await history.differences(node, "orders", uploaded, history.position)).toEqual([]);
    await restoreBeside("orders", "second");
    expect(await history.differences(node, "orders-second", beforeSecond, afterSecond)).toEqual([]);
    await call("GET /_index_template/logs");
    const policy = await call("GET /_plugins/_sm/policies/orders");
    expect(policy).toMatchObject({ sm_policy: { enabled: false } });

    // The replicas have the same documents.
    await untilGreen(cluster, "orders", timeout);
    await cluster.node(1).process.stop();
    await call("GET /_cluster/health/orders?wait_for_status=yellow");
    expect(await history.differences(node, "orders", uploaded, history.position)).toEqual([]);
    await history.change(node);
  });
});
