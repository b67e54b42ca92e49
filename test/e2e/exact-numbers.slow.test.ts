/** Numbers from a request body in a real master's log, snapshot and backup. */
import { existsSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "vitest";

import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";

const numbers = "[1524753829371840599,12345678901234567890,1.0,0.1000,1e400]";
const snapshotEntriesCount = 100;
const patienceMs = 60_000;

let cluster: ProcessCluster;
let config: string;

beforeAll(async () => {
  cluster = await ProcessCluster.create(1);
  config = join(cluster.directory, "master.yml");
  writeFileSync(config, `raft: {snapshot_threshold: ${String(snapshotEntriesCount)}}\n`);
});

afterAll(() => cluster.close());

function urlOf(path: string): string {
  return `http://127.0.0.1:${String(cluster.config(0).httpPort)}${path}`;
}

async function put(path: string, body: string): Promise<void> {
  const headers = { "content-type": "application/json" };
  const response = await fetch(urlOf(path), { method: "PUT", headers, body });
  expect([path, response.status, await response.text()]).toEqual([path, 200, expect.any(String)]);
}

async function start(): Promise<void> {
  cluster.master(0).start(["--config", config]);
  const isReady = (): Promise<true | undefined> =>
    fetch(urlOf("/ready")).then(
      ({ ok }) => ok || undefined,
      () => undefined,
    );
  await eventually("the master is ready", isReady, patienceMs);
}

async function expectNumbers(): Promise<void> {
  for (const path of ["/docs", "/_component_template/c"]) {
    const text = await (await fetch(urlOf(path))).text();
    expect([path, text]).toEqual([path, expect.stringContaining(`"_meta":{"n":${numbers}}`)]);
    expect([path, text]).toEqual([path, expect.stringContaining(`{"terms":{"id":${numbers}}}`)]);
  }
}

it("JSON numbers keep every digit through the log, a snapshot and a backup", async () => {
  const filter = `{"terms":{"id":${numbers}}}`;
  const part = `{"mappings":{"_meta":{"n":${numbers}}},"aliases":{"t":{"filter":${filter}}}}`;
  await start();
  await put("/docs?wait_for_active_shards=0", part);
  await put("/_component_template/c", `{"template":${part}}`);
  await expectNumbers();

  await cluster.master(0).kill();
  await start();
  await expectNumbers();

  for (let n = 0; n <= snapshotEntriesCount; n += 1) {
    await put("/_component_template/other", `{"template":{},"version":${String(n)}}`);
  }
  const { dataDir } = cluster.config(0);
  const snapshots = join(dataDir, "snapshots");
  const hasSnapshot = (): Promise<true | undefined> =>
    Promise.resolve((existsSync(snapshots) && readdirSync(snapshots).length > 0) || undefined);
  await eventually("there is a snapshot", hasSnapshot, patienceMs);
  await cluster.master(0).stop();
  // Without its store, the master reads the snapshot.
  rmSync(join(dataDir, "state"), { recursive: true });
  await start();
  await expectNumbers();

  const backup = join(cluster.directory, "numbers.backup");
  const endpoint = ["--endpoint", cluster.grpcAddress(0)];
  expect(await runAdminInProcess("backup", "create", backup, ...endpoint)).toMatchObject({
    code: 0,
  });
  await cluster.master(0).stop();
  const copy = join(cluster.directory, "copy");
  const restored = await runAdminInProcess("backup", "restore", backup, copy, "--new-uuid");
  expect(restored).toMatchObject({ code: 0 });
  rmSync(dataDir, { recursive: true });
  renameSync(copy, dataDir);
  await start();
  await expectNumbers();
}, 180_000);
