/** Clients whose first master is frozen. `npm run bench -- silent-leader` measures their times. */
import { execFile, type PromiseWithChild } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { expect, it, onTestFinished } from "vitest";

import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { adminProgram, eventually } from "../support/processes.js";
import { PausableProxy } from "../support/kubernetes/pausable-proxy.js";

it("a data node and the CLI continue with another master", { timeout: 180_000 }, async () => {
  const cluster = await ProcessCluster.start(3, 1, { adaptsElectionTimeout: true });
  onTestFinished(() => cluster.close());
  const endpoints = cluster.configs.flatMap((_, at) => ["--endpoint", cluster.grpcAddress(at)]);
  // A command that waits for its share of this timeout fails the test.
  const run = (...args: string[]): PromiseWithChild<{ stdout: string }> =>
    promisify(execFile)(adminProgram, [...args, ...endpoints, "--timeout", "1h"]);
  const following = run("events", "--follow");
  following.catch(() => undefined);
  onTestFinished(() => void following.child.kill());
  let events = "";
  following.child.stdout?.on("data", (text: string) => (events += text));
  const path = "/_cluster/health/books?wait_for_status=yellow&timeout=50s";
  const waiting = send(cluster.node(), `GET ${path}`);
  let count = 0;
  await eventually("the CLI follows the events", async () => {
    await send(cluster.node(), `PUT /early${++count}`);
    return events.includes("early") || undefined;
  });

  cluster.master(0).signal("SIGSTOP");
  await run("index", "create", "books", "--replicas", "0");
  expect((await waiting).status).toBe(200);
  expect((await send(cluster.node(), "PUT /films/_doc/1", { title: "x" })).status).toBe(201);
  expect((await run("status")).stdout).toContain("health");
  await eventually("the CLI prints new events", () => events.includes("films") || undefined);
});

it.each([
  ["leader", 0],
  ["follower", 1],
])("a forwarded change does not wait for a frozen %s", { timeout: 180_000 }, async (_, leader) => {
  const cluster = await ProcessCluster.start(3, 0, { adaptsElectionTimeout: true });
  onTestFinished(() => cluster.close());
  const transfer = ["member", "transfer", cluster.config(leader).nodeId];
  await promisify(execFile)(adminProgram, [...transfer, "--endpoint", cluster.grpcAddress(1)]);
  const node = await cluster.launch("n1");
  await cluster.untilNodesReported(1);
  await cluster.createIndex("books", { settings: { number_of_replicas: 0 } });
  const others = [cluster.master(1), cluster.master(2)];
  for (const master of others) master.signal("SIGSTOP");
  const path = "/books/_settings?cluster_manager_timeout=1h";
  const changing = send(node, `PUT ${path}`, { "index.max_result_window": 5000 });
  await sleep(200);
  cluster.master(0).signal("SIGSTOP");
  for (const master of others) master.signal("SIGCONT");
  // The regular checks of the master would need 12 s.
  expect(await Promise.race([changing, sleep(10_000, "still waiting")])).not.toBe("still waiting");
});

it("an election ends no forwarded change on a slow link", { timeout: 180_000 }, async () => {
  const cluster = await ProcessCluster.start(3, 0);
  onTestFinished(() => cluster.close());
  const transferTo = (number: number): Promise<unknown> => {
    const endpoint = ["--endpoint", cluster.grpcAddress(0)];
    const { nodeId } = cluster.config(number);
    return promisify(execFile)(adminProgram, ["member", "transfer", nodeId, ...endpoint]);
  };
  await transferTo(1);
  const link = await PausableProxy.open(cluster.config(0).grpcPort);
  onTestFinished(() => {
    link.close();
  });
  const node = await cluster.launch("n1", ["--master", `127.0.0.1:${link.port}`]);
  await cluster.untilNodesReported(1);
  await untilReady(node);
  link.delayMs = 500;
  const creating = send(node, "PUT /books?wait_for_active_shards=2&timeout=9s");
  await sleep(3500);
  await transferTo(2);
  expect((await creating).status).toBe(200);
});

// The node makes several calls for one request, and its master can freeze before each of them.
it.each([1, 2])(
  "a deleted index does not return when a master thaws that froze after %i responses",
  { timeout: 180_000 },
  async (responsesCount) => {
    const cluster = await ProcessCluster.start(3, 0);
    onTestFinished(() => cluster.close());
    // Only a follower can pass a late change on at once.
    const transfer = ["member", "transfer", cluster.config(1).nodeId];
    await promisify(execFile)(adminProgram, [...transfer, "--endpoint", cluster.grpcAddress(1)]);
    const node = await cluster.launch("n1");
    await cluster.untilNodesReported(1);
    expect((await send(node, "PUT /books/_doc/1", {})).status).toBe(201);

    const master = cluster.master(0);
    master.signal("SIGSTOP");
    const writing = send(node, "PUT /films/_doc/1", {});
    for (let step = 0; step < 2 * responsesCount; step += 1) {
      const [frozen, thawed] = step % 2 === 0 ? [node.process, master] : [master, node.process];
      await sleep(50);
      frozen.signal("SIGSTOP");
      thawed.signal("SIGCONT");
    }
    const isWaiting = (await Promise.race([writing, sleep(2000)])) === undefined;
    if (isWaiting) master.signal("SIGCONT");
    expect((await writing).status).toBe(201);
    expect((await send(node, "DELETE /films")).status).toBe(200);
    master.signal("SIGCONT");
    expect((await send(cluster.masterHttp(), "DELETE /books")).status).toBe(200);
    expect((await send(cluster.masterHttp(), "GET /films")).status).toBe(404);
  },
);
