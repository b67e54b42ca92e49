/** Real processes: an interrupted restore ends with all documents, unless an operator gives it up. */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";

import { assertDefined } from "../../src/common/base/assert.js";
import { runAdmin } from "../support/admin-program.js";
import { bulk, idsFrom, untilGreen } from "../support/node/cluster-requests.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster, type StartedNode } from "../support/process-cluster.js";
import { adminProgram, eventually, systemPath } from "../support/processes.js";

const count = 2000;
const patienceMs = 60_000;
let cluster: ProcessCluster;
let slowBytesPerSecond = 100;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
  await cluster.createIndex("books", { settings: { number_of_shards: 1, number_of_replicas: 1 } });
  await bulk(
    cluster.node(),
    "books",
    idsFrom(0, count).map((id) => [id, { title: hash("sha512", id) }]),
  );
  await limitRestores("1gb");
  await call("PUT /_snapshot/backups/first?wait_for_completion=true");
}, 120_000);

afterAll(() => cluster.close());

async function call<Body>(route: string, body?: object): Promise<Body> {
  const response = await send<Body>(cluster.masterHttp(), route, body);
  expect(response.status, JSON.stringify(response.body)).toBe(200);
  return response.body;
}

async function admin(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runAdmin("--endpoint", cluster.grpcAddress(0), ...words);
  expect(code, stderr).toBe(0);
  return stdout;
}

/** A new limit does not end a pause that has begun. */
async function limitRestores(perSecond: string): Promise<void> {
  const settings = { location: "backups", max_restore_bytes_per_sec: perSecond };
  await call("PUT /_snapshot/backups", { type: "fs", settings });
}

/** Begins a restore whose first attempt would take over 20 minutes, and returns its node. */
async function slowRestore(name: string): Promise<StartedNode> {
  // With an unchanged limit, a node would first wait for the last download of the previous test.
  slowBytesPerSecond += 1;
  await limitRestores(`${slowBytesPerSecond}b`);
  await call("POST /_snapshot/backups/first/_restore", {
    rename_pattern: "books",
    rename_replacement: name,
  });
  const row = await eventually(
    "the node reports the size",
    async () => {
      const rows = await call<Record<string, string>[]>(`GET /_cat/recovery/${name}?format=json`);
      return rows.find(({ bytes }) => Number(bytes) > 0);
    },
    patienceMs,
  );
  expect(row).toMatchObject({
    type: "snapshot",
    stage: "index",
    repository: "backups",
    snapshot: "first",
  });
  await limitRestores("1gb");
  return assertDefined(
    cluster.nodes.find(({ nodeId }) => nodeId === row["target_node"]),
    "the node",
  );
}

async function expectCount(name: string, expected: number): Promise<void> {
  await untilGreen(cluster, name);
  for (const node of cluster.nodes) {
    // A node learns of the started copies after the master.
    const body = await eventually(
      "the node finds the shard",
      async () => {
        const response = await send(node, `GET /${name}/_count`);
        return response.status === 200 ? response.body : undefined;
      },
      patienceMs,
    );
    expect(body).toMatchObject({ count: expected });
  }
}

it("continues on another node after a crash", async () => {
  const node = await slowRestore("crashed");
  const { body } = await send(cluster.masterHttp(), "DELETE /_snapshot/backups/first");
  expect(JSON.stringify(body)).toContain("[crashed] is being restored");
  await node.process.kill();
  await call("GET /_cluster/health/crashed?wait_for_active_shards=1&timeout=60s");
  node.process.start();
  await untilReady(node);
  await expectCount("crashed", count);
}, 180_000);

it("continues after an undelete", async () => {
  await slowRestore("deleted");
  await call("DELETE /deleted");
  expect(await admin("index", "deleted")).toContain("1 shard not restored");
  await admin("index", "undelete", "deleted");
  await expectCount("deleted", count);
}, 180_000);

it("ends if an operator forces an empty primary", async () => {
  const { nodeId } = await slowRestore("forced");
  const enable = (value: string): Promise<unknown> =>
    call("PUT /forced/_settings", { "index.routing.allocation.enable": value });
  const target = { index: "forced", shard: 0, node: nodeId };
  await enable("none");
  for (const command of [
    { cancel: { ...target, allow_primary: true } },
    { allocate_empty_primary: { ...target, accept_data_loss: true } },
  ]) {
    await call("POST /_cluster/reroute", { commands: [command] });
  }
  await enable("all");
  await expectCount("forced", 0);
}, 180_000);

it("continues after the masters are restored from a backup", async () => {
  await slowRestore("revived");
  const { dataDir, nodeId } = cluster.config(0);
  const file = join(cluster.directory, "masters.backup");
  await admin("backup", "create", file);
  await cluster.master(0).kill();
  rmSync(dataDir, { recursive: true });
  const env = { PATH: systemPath, QUIDDITCH_DATA_DIR: dataDir, QUIDDITCH_NODE_ID: nodeId };
  execFileSync(adminProgram, ["backup", "restore", file], { env });
  cluster.master(0).start();
  await expectCount("revived", count);
}, 180_000);
