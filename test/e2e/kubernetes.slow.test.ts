/**
 * Daemons without data directories on a real Kubernetes API server: the demo, and a cluster whose
 * leader is killed and whose log is deleted.
 */
import { execFile, type ExecException } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";

import { KubeClient } from "../../src/master/kubernetes/client/client.js";
import { customPath } from "../../src/master/kubernetes/client/paths.js";
import { systemClock } from "../../src/common/host/system-clock.js";
import { apiServerSkipReason, RealServer } from "../support/kubernetes/real-server.js";
import { MasterClient } from "../support/master-client.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { adminProgram, eventually } from "../support/processes.js";
import { scratchDirectory } from "../support/storage/scratch.js";

const demoProgram = fileURLToPath(new URL("../../dist/tools/demo/main.js", import.meta.url));

/** Returns the exit status and all output of a program. */
function run(program: string, args: readonly string[]): Promise<{ code: unknown; text: string }> {
  return new Promise((resolve) => {
    const done = (error: ExecException | null, out: string, err: string): void => {
      resolve({ code: error === null ? 0 : error.code, text: out + err });
    };
    execFile(program, [...args], { encoding: "utf8" }, done);
  });
}

/** Starts a cluster whose masters read the API server's address from a file. */
async function startedOn(server: RealServer): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.create(3);
  onTestFinished(() => cluster.close());
  const { server: address, caFile, tokenFile } = server.access;
  const configFile = join(cluster.directory, "master.yml");
  const lines = [
    "control_plane_mode: kubernetes",
    `kubernetes_server: ${address}`,
    `kubernetes_ca_file: ${caFile}`,
    `kubernetes_token_file: ${tokenFile}`,
  ];
  writeFileSync(configFile, lines.join("\n"));
  for (const master of cluster.masters) master.start(["--config", configFile]);
  return cluster;
}

/** Waits until master `i` names a leader other than `former`, and returns its number. */
function untilLeader(cluster: ProcessCluster, i: number, former?: number): Promise<number> {
  const client = new MasterClient(cluster.grpcAddress(i));
  const probe = async (): Promise<number | undefined> => {
    const state = await client.state("CONSISTENCY_LINEARIZABLE", 2000);
    const leader = cluster.configs.findIndex(({ nodeId }) => nodeId === state.master_node?.node_id);
    return state.cluster_name === "" || leader === -1 || leader === former ? undefined : leader;
  };
  return eventually("a master leads", probe, 60_000).finally(() => {
    client.close();
  });
}

async function deleteLog(server: RealServer): Promise<void> {
  const api = new KubeClient(server.access, systemClock);
  const { status } = await api.call("DELETE", customPath("default", "quidditchlogs"), {
    timeoutMs: 10_000,
  });
  api.close();
  expect(status).toBe(200);
}

function describeDaemons(): void {
  it("bring the demo cluster to green health", async () => {
    const directory = join(scratchDirectory(), "demo");
    const args = [demoProgram, "--once", "--mode", "kubernetes", "--dir", directory];
    const { code, text } = await run(process.execPath, args);
    expect(text).toContain("all 5 shards are started with all their copies");
    expect(code).toBe(0);
    // It may become green and exit before the last master has logged anything.
    const logs = ["m1", "m2", "m3"].map((id) => readFileSync(join(directory, `${id}.log`), "utf8"));
    expect(logs.join("")).toContain("control plane: kubernetes");
    expect(existsSync(join(directory, "m1"))).toBe(false);
  }, 180_000);

  it("take a snapshot of documents, and restore it over the closed index", async () => {
    const server = await RealServer.start();
    onTestFinished(() => server.close());
    const root = scratchDirectory();
    const cluster = await startedOn(server);
    const node = await cluster.launch("n1", ["--path-repo", root]);
    await untilReady(node);
    const persistent = { "cluster.routing.allocation.disk.threshold_enabled": false };
    const steps: readonly (readonly [string, object?])[] = [
      ["PUT /_cluster/settings", { persistent }],
      ["PUT /books/_doc/1", { title: "saved" }],
      ["PUT /_snapshot/backups", { type: "fs", settings: { location: "backups" } }],
      ["PUT /_snapshot/backups/first?wait_for_completion=true"],
      ["DELETE /books/_doc/1"],
      ["POST /books/_close"],
      ["POST /_snapshot/backups/first/_restore?wait_for_completion=true"],
      ["DELETE /_snapshot/backups/first"],
    ];
    for (const [route, body] of steps) {
      const response = await send(node, route, body);
      expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
    }
    expect((await send(node, "GET /books/_source/1")).body).toEqual({ title: "saved" });
  }, 180_000);

  it("roll over, archive and delete an index of a stream under a new leader", async () => {
    const server = await RealServer.start();
    onTestFinished(() => server.close());
    const masters = await startedOn(server);
    const node = await masters.launch("n1", ["--path-repo", scratchDirectory()]);
    await untilReady(node);
    await masters.ignoreDiskUsage();
    const call = async (route: string, body?: object): Promise<string> => {
      const response = await send(node, route, body);
      const text = JSON.stringify(response.body);
      if (response.status >= 300) throw new Error(`${route}: ${text}`);
      return text;
    };
    const actions = [
      { rollover: { min_doc_count: 2 } },
      { snapshot: { repository: "backups", snapshot: "archive" } },
    ];
    const transitions = [{ state_name: "old", conditions: { min_rollover_age: "1s" } }];
    const matching = { index_patterns: ["logs"] };
    const policy = {
      default_state: "hot",
      states: [
        { name: "hot", actions, transitions },
        { name: "old", actions: [{ delete: {} }] },
      ],
      ism_template: matching,
    };
    const line = { "@timestamp": "2020-01-01T00:00:00Z" };
    await call("PUT /_snapshot/backups", { type: "fs", settings: { location: "backups" } });
    await call("PUT /_plugins/_ism/policies/logs", { policy });
    await call("PUT /_index_template/logs", { ...matching, data_stream: {} });
    await call("POST /logs/_doc", line);
    await masters.master(await untilLeader(masters, 0)).kill();
    await call("POST /logs/_doc?refresh=true", line);
    const first = ".ds-logs-000001";
    const stream = await eventually(
      "the first index is deleted",
      async () => {
        const text = await call("GET /_data_stream/logs");
        if (!text.includes(first)) return text;
        throw new Error(await call(`GET /_plugins/_ism/explain/${first}`));
      },
      90_000,
    );
    expect(stream).toContain(".ds-logs-000002");
    expect(await call("GET /_snapshot/backups/_all")).toContain(first);
  }, 180_000);

  it("keep all indices through a leader crash and the deletion of that log", async () => {
    const server = await RealServer.start();
    onTestFinished(() => server.close());
    const cluster = await startedOn(server);
    const clients = cluster.configs.map((_, i) => new MasterClient(cluster.grpcAddress(i)));
    onTestFinished(() => {
      for (const client of clients) client.close();
    });
    const [first] = clients;
    const killed = await untilLeader(cluster, 0);
    const check = ["upgrade", "check", "--wait", "30s", "--endpoint", cluster.grpcAddress(0)];
    const { code, text: order } = await run(adminProgram, check);
    expect([code, order]).toEqual([0, expect.stringMatching(/^m\d can be stopped now; order:/)]);
    await first?.createIndex("a");
    expect((await cluster.master(killed).kill()).signal).toBe("SIGKILL");
    const left = (killed + 1) % 3;
    const other = clients[left];
    await eventually("writes go on", () => other?.createIndex("b"), 30_000);
    await untilLeader(cluster, left, killed);

    await deleteLog(server);
    const admin = (...words: readonly string[]): ReturnType<typeof run> =>
      run(adminProgram, [...words, "--endpoint", cluster.grpcAddress(left)]);
    await eventually("the loss is noticed", async () => {
      const { text } = await admin("status");
      return text.includes("quidditch-admin cluster rewrite") ? text : undefined;
    });
    expect(await admin("cluster", "rewrite")).toMatchObject({ code: 0 });
    await eventually("writes go on", () => other?.createIndex("c"), 30_000);
    const state = await other?.state("CONSISTENCY_LINEARIZABLE", 2000);
    expect(state?.indices.map((index) => index.index_name).sort()).toEqual(["a", "b", "c"]);

    cluster.master(killed).start(["--config", join(cluster.directory, "master.yml")]);
    const back = await eventually("the killed master is back", () =>
      clients[killed]?.state("CONSISTENCY_LINEARIZABLE", 2000),
    );
    expect(back.indices).toHaveLength(3);
    expect(cluster.master(killed).log()).not.toContain("log-lost");
    expect(await cluster.master(left).stop()).toEqual({ code: 0, signal: null });
    expect(existsSync(cluster.config(left).dataDir)).toBe(false);
  });
}

describe("masters that store their log in a real Kubernetes API server", () => {
  if (apiServerSkipReason === undefined) describeDaemons();
  else {
    it("form a healthy cluster and keep all indices through a leader crash", (context) => {
      context.skip(apiServerSkipReason);
    });
  }
});
