/** Document counts right after writes, with three masters and two data nodes. */
import { afterAll, beforeAll, expect, it } from "vitest";

import { freshShardsCountMax } from "../../src/master/api/limits.js";
import { send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";

let cluster: ProcessCluster;
let writtenCount = 0;

beforeAll(async () => {
  cluster = await ProcessCluster.start(3, 2);
  const settings = { number_of_shards: 2, number_of_replicas: 0 };
  await cluster.createIndex("logs-1", { settings, aliases: { logs: {} } });
});

afterAll(() => cluster.close());

async function write(): Promise<void> {
  expect((await send(cluster.node(), `PUT /logs/_doc/${++writtenCount}`, {})).status).toBe(201);
}

async function countOn(server: { readonly url: string }): Promise<number> {
  return Number((await send(server, "GET /_cat/count?h=count")).body);
}

it("each master counts a document right after its write", async () => {
  for (const position of [0, 1, 2, 0, 1, 2]) {
    await write();
    const url = `http://127.0.0.1:${cluster.config(position).httpPort}`;
    expect(await countOn({ url })).toBe(writtenCount);
  }
});

it("a rollover counts the last write", async () => {
  const conditions = { max_docs: writtenCount + 1 };
  for (const isMet of [false, true]) {
    const { body } = await send(cluster.node(), "POST /logs/_rollover", { conditions });
    expect(body).toMatchObject({ rolled_over: isMet });
    await write();
  }
});

it("_refresh on a node or a master updates the counts of many shards", async () => {
  const settings = { number_of_shards: freshShardsCountMax, "routing.allocation.enable": "none" };
  const created = await send(cluster.node(), "PUT /wide?wait_for_active_shards=0", { settings });
  expect(created.status).toBe(200);
  for (const server of [cluster.masterHttp(), cluster.node()]) {
    await countOn(server);
    await write();
    await send(server, "POST /logs-*/_refresh");
    expect(await countOn(server)).toBe(writtenCount);
  }
});

it("_refresh succeeds while a node or all masters hang", async () => {
  cluster.node(1).process.signal("SIGSTOP");
  expect((await send(cluster.masterHttp(), "POST /logs-*/_refresh")).status).toBe(200);
  for (const position of [0, 1, 2]) cluster.master(position).signal("SIGSTOP");
  expect((await send(cluster.node(), "POST /logs-*/_refresh")).status).toBe(200);
});
