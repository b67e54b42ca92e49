/** quidditch-node with a hanging file, a silent master, and more connections than it may open. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { globSync, rmSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { join } from "node:path";

import { describe, expect, it, type TestContext } from "vitest";

import { serverHeldBytesMax } from "../../src/node/library/limits.js";
import { batchesName } from "../../src/node/server/database/notes.js";
import { bulk, holderOf, idsFrom } from "../support/node/cluster-requests.js";
import { JsonClient } from "../support/node/json-client.js";
import { send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";

async function startCluster(context: TestContext, nodesCount: number): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.start(1, nodesCount);
  context.onTestFinished(() => cluster.close());
  const settings = { number_of_shards: 1, number_of_replicas: nodesCount - 1 };
  await cluster.createIndex("books", { settings });
  return cluster;
}

describe("a data node", { timeout: 120_000 }, () => {
  it("gives up a primary whose file hangs, and can still stop", async (context) => {
    const cluster = await startCluster(context, 2);
    const primary = await holderOf(cluster, "books", "p");
    expect(await send(primary, "PUT /books/_doc/0", {})).toMatchObject({ status: 201 });
    // Opening a pipe for writing blocks until it has a reader.
    for (const path of globSync(join(primary.dataDir, "shards/*/store", batchesName))) {
      rmSync(path);
      execFileSync("mkfifo", [path]);
    }
    expect(await send(primary, "PUT /books/_doc/1", {})).toMatchObject({ status: 201 });
    expect(await holderOf(cluster, "books", "p")).not.toBe(primary);
    expect(await primary.process.stop()).toMatchObject({ code: 0 });
  });

  it("ends a forwarded request if its master stops responding", async (context) => {
    const cluster = await startCluster(context, 1);
    const waiting = send(cluster.node(), "GET /_cluster/health?wait_for_nodes=9&timeout=500s");
    await send(cluster.node(), "GET /_cluster/health");
    cluster.master(0).signal("SIGSTOP");
    expect(await waiting).toMatchObject({ status: 503 });
  });

  it("keeps file descriptors for its copies if clients open many connections", async (context) => {
    const cluster = await startCluster(context, 1);
    const node = cluster.node();
    const client = new JsonClient(60_000);
    await client.send(node.url, "GET /livez");
    execFileSync("prlimit", ["--pid", String(node.process.pid), "--nofile=400:400"]);
    // The node reads its limit once a second.
    await client.send(node.url, "GET /_cluster/health?wait_for_nodes=9&timeout=1100ms");
    for (const address of [node.url, `http://${node.grpcAddress}`]) {
      const { hostname, port } = new URL(address);
      for (let count = 0; count < 400; count += 1) {
        const socket = connect(Number(port), hostname).on("error", () => undefined);
        context.onTestFinished(() => void socket.destroy());
        await once(socket, "connect").catch(() => undefined);
      }
    }
    const written = await client.send(node.url, "PUT /new/_doc/1", {});
    client.close();
    expect(written).toMatchObject({ status: 201 });
  });

  it("survives a moment without a free file descriptor", async (context) => {
    const node = (await startCluster(context, 1)).node();
    execFileSync("prlimit", ["--pid", String(node.process.pid), "--nofile=3:"]);
    expect(await node.process.describe(1000)).toBe("n1 is running");
    execFileSync("prlimit", ["--pid", String(node.process.pid), "--nofile=400:"]);
    expect(await send(node, "PUT /books/_doc/1", {})).toMatchObject({ status: 201 });
  });

  it("takes the first writes of more copies than it may open files", async (context) => {
    const cluster = await startCluster(context, 1);
    const node = cluster.node();
    execFileSync("prlimit", ["--pid", String(node.process.pid), "--nofile=200:200"]);
    const settings = { number_of_shards: 300, number_of_replicas: 0 };
    await cluster.createIndex("wide", { settings });
    // The node reads its limit once a second.
    await send(node, "GET /_cluster/health?wait_for_nodes=9&timeout=1100ms");
    const documents = idsFrom(0, 1200).map((id) => [id, {}] as const);
    const parts = Array.from({ length: 8 }, () => documents.splice(0, 150));
    await Promise.all(parts.map((part) => bulk(node, "wide", part)));
    expect((await send(node, "GET /wide/_count")).body).toMatchObject({ count: 1200 });
    expect(node.process.log()).not.toMatch(/EMFILE|shard-failed/);
  });

  it("closes gRPC connections whose unfinished requests are too large together", async (context) => {
    const node = (await startCluster(context, 1)).node();
    const message = Buffer.alloc(15 * 2 ** 20);
    message.writeUInt32BE(message.length, 1);
    const headers = {
      ":method": "POST",
      ":path": "/quidditch.data.DataService/BulkIndex",
      "content-type": "application/grpc",
    };
    const count = Math.ceil(serverHeldBytesMax / message.length) + 1;
    const closings = Array.from({ length: count }, () => {
      const session = connectHttp2(`http://${node.grpcAddress}`, { maxSessionMemory: 100 });
      context.onTestFinished(() => {
        session.destroy();
      });
      session.on("error", () => undefined);
      const stream = session.request(headers).on("error", () => undefined);
      stream.write(message);
      return new Promise((resolve) =>
        session.once("goaway", (_code, _id, text) => {
          resolve(String(text));
        }),
      );
    });
    expect(await Promise.race(closings)).toContain("all connections together");
    expect(await send(node, "PUT /books/_doc/1", {})).toMatchObject({ status: 201 });
  });
});
