/** The steps of docs/snapshots.md for a lost cluster return its last metadata, with real processes. */
import { afterEach, expect, it, onTestFinished } from "vitest";

import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { runBlock } from "../support/page-commands.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import { hasSeaweed, seaweedMissingReason, startSeaweed } from "../support/repository/seaweed.js";
import { scratchDirectory } from "../support/storage/scratch.js";

let cluster: ProcessCluster | undefined;
afterEach(closeCluster);

async function closeCluster(): Promise<void> {
  await cluster?.close();
  cluster = undefined;
}

async function startCluster(flags: readonly string[]): Promise<ProcessCluster> {
  await closeCluster();
  cluster = await ProcessCluster.start(1, 0);
  await untilReady(await cluster.launch("n1", [...flags]));
  return cluster;
}

async function admin(on: ProcessCluster, line: string): Promise<string> {
  const { code, stdout, stderr } = await runAdminInProcess(
    "--endpoint",
    on.grpcAddress(0),
    ...line.split(" "),
  );
  expect(code, `${line}\n${stderr}`).toBe(0);
  return stdout;
}

async function call<Body>(on: ProcessCluster, route: string, body?: object): Promise<Body> {
  const response = await send<Body>(on.node(), route, body);
  expect(response.status, `${route} ${JSON.stringify(response.body)}`).toBeLessThan(300);
  return response.body;
}

async function storageOf(kind: string): Promise<{ root: string; flags: readonly string[] }> {
  if (kind === "a folder") {
    const root = scratchDirectory();
    return { root, flags: ["--path-repo", root] };
  }
  const seaweed = await startSeaweed();
  onTestFinished(() => seaweed.stop());
  return { root: `s3://${seaweed.bucket}`, flags: seaweed.nodeFlags };
}

/** All these changes follow the only snapshot. */
async function changeAfterSnapshot(old: ProcessCluster, root: string): Promise<void> {
  const line = { "@timestamp": "2026-03-14T09:30:00Z" };
  await admin(old, `snapshot register ${root}/archive --repository archive`);
  await admin(old, "stream create logs --rollover 1d --keep 7d --archive archive");
  await call(old, "PUT /shop-v1", { aliases: { shop: {} } });
  for (const id of ["kept", "withdrawn"])
    await call(old, `PUT /shop/_doc/${id}?refresh`, { sku: "AB-1" });
  await admin(old, `snapshot protect ${root}/search --repository backups --set upload_interval=1s`);
  for (let count = 0; count < 3; count += 1) {
    if (count > 0) await admin(old, "stream rollover logs");
    await call(old, "POST /logs/_doc", line);
  }
  await admin(old, "stream update logs --keep 365d");
  await call(old, "PUT /shop-v2", { mappings: { properties: { sku: { type: "keyword" } } } });
  const source = { index: "shop-v1", query: { ids: { values: ["kept"] } } };
  await call(old, "POST /_reindex", { source, dest: { index: "shop-v2" } });
  const actions = [
    { add: { index: "shop-v2", alias: "shop" } },
    { remove_index: { index: "shop-v1" } },
  ];
  await call(old, "POST /_aliases", { actions });
}

it.for(["a folder", "S3"])(
  "restores the last state of a lost cluster from %s",
  { timeout: 240_000 },
  async (kind, context) => {
    if (kind === "S3" && !hasSeaweed) context.skip(seaweedMissingReason);
    const { root, flags } = await storageOf(kind);
    const old = await startCluster(flags);
    await changeAfterSnapshot(old, root);
    const changedAtMs = Date.now();
    const isRestorable = async (): Promise<true | undefined> => {
      type Explained = { policies: { restorable_time?: number }[] };
      const { policies } = await call<Explained>(
        old,
        "GET /_plugins/_sm/policies/backups/_explain",
      );
      return (policies[0]?.restorable_time ?? 0) > changedAtMs || undefined;
    };
    await eventually("the changes are restorable", isRestorable, 60_000);

    const next = await startCluster(flags);
    await runBlock("docs/snapshots.md", "restore --all", {
      replaced: { "s3://my-bucket/search": `${root}/search` },
      variables: { QUIDDITCH_ADMIN_ENDPOINT: next.grpcAddress(0) },
      timeoutMs: 120_000,
    });
    expect(await call(next, "GET /_alias/shop")).toEqual({ "shop-v2": { aliases: { shop: {} } } });
    expect(await admin(next, "index list")).not.toContain("shop-v1");
    expect(
      await call(next, "POST /shop/_count", { query: { term: { sku: "AB-1" } } }),
    ).toMatchObject({ count: 1 });
    expect(await call(next, "GET /logs/_count")).toMatchObject({ count: 3 });
    expect(await admin(next, "lifecycle show logs")).toContain("365d");
    expect(await call(next, "POST /logs/_doc", { "@timestamp": 0 })).toMatchObject({
      _index: ".ds-logs-000003",
    });
    expect(await call(next, "POST /_snapshot/archive/_verify")).toHaveProperty("nodes");
    const again = "snapshot restore --all --without-indices --at latest --repository backups";
    expect(await admin(next, again)).toContain("restored the templates");
    expect(
      await call(next, "GET /logs/_refresh").then(() => call(next, "GET /logs/_count")),
    ).toMatchObject({ count: 4 });
  },
);
