/** OpenSearch's clients and Curator manage snapshots through the HTTP port of quidditch-node. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { Client } from "@opensearch-project/opensearch";
import { afterAll, beforeAll, expect, it } from "vitest";

import { jsonLines, send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { clientPrograms, skipWithoutClients, tools } from "../support/opensearch-clients.js";
import { eventually } from "../support/processes.js";

let cluster: ProcessCluster;
let urls: string[];

async function call<Body = unknown>(route: string, body?: unknown): Promise<Body> {
  const response = await send<Body>(cluster.node(), route, body);
  expect(response.status, `${route}: ${JSON.stringify(response.body)}`).toBe(200);
  return response.body;
}

async function register(name: string, settings: object = {}): Promise<void> {
  await call(`PUT /_snapshot/${name}`, { type: "fs", settings: { location: name, ...settings } });
}

beforeAll(async () => {
  cluster = await ProcessCluster.start(3, 2);
  urls = cluster.nodes.map(({ url }) => url);
  await cluster.createIndex("books", { settings: { number_of_shards: 2, number_of_replicas: 1 } });
  const lines = Array.from({ length: 50 }, (_, page) => [{ index: {} }, { page }]).flat();
  await call("POST /books/_bulk", jsonLines(lines));
}, 90_000);

afterAll(() => cluster.close());

const steps = [
  "repository fs",
  "verified 2",
  "created SUCCESS",
  "listed first",
  "stored 2",
  "restored 2",
  "documents 50",
  "deleted 404",
];

it("the Python client creates, lists, restores and deletes a snapshot", async (context) => {
  skipWithoutClients(context, "python");
  expect(await clientPrograms.python(urls, "snapshots.py")).toEqual(steps);
});

it("both Java clients create, list, restore and delete a snapshot", async (context) => {
  skipWithoutClients(context, "java");
  const mainClasses = ["JavaSnapshots", "HighLevelSnapshots"];
  const classFolder = join(cluster.directory, "classes");
  expect(await clientPrograms.java(urls, classFolder, mainClasses)).toEqual(
    mainClasses.map((main) => ({ main, lines: steps })),
  );
});

it("Curator creates, lists, restores and deletes snapshots", async (context) => {
  skipWithoutClients(context, "curator");
  await register("curator");
  const config = join(cluster.directory, "curator.yml");
  writeFileSync(config, JSON.stringify({ client: { hosts: urls }, logging: { loglevel: "INFO" } }));
  const log = await tools.curator(["--config", config, "curator-snapshots.yml"]);
  expect(log.filter((line) => line.includes(" ERROR "))).toEqual([]);
  expect(log.at(-1)).toContain("Job completed");
  expect(await call("GET /curator-books/_count")).toMatchObject({ count: 50 });
  expect(await call("GET /_cat/snapshots/curator?h=id,status")).toMatch(/^newer-[\d.]+ SUCCESS\n$/);
});

it("the JavaScript client creates, edits, explains and deletes a policy", async () => {
  await register("scheduled");
  const client = new Client({ nodes: urls });
  const { sm } = client;
  const named = { policy_name: "daily" };
  const schedule = { cron: { expression: "0 8 * * *", timezone: "Europe/Berlin" } };
  const body = {
    description: "All books",
    enabled: false,
    creation: { schedule, time_limit: "1h" },
    deletion: { schedule, condition: { max_age: "7d", max_count: 21, min_count: 7 } },
    snapshot_config: { repository: "scheduled", indices: "books", metadata: { team: "a" } },
    restore_test: { schedule },
  };
  const created = await sm.createPolicy({ ...named, body });
  expect(created).toMatchObject({ statusCode: 201, body: { sm_policy: body } });
  await expect(sm.createPolicy({ ...named, body })).rejects.toMatchObject({ statusCode: 409 });

  const { _seq_no: seqNo, sm_policy: stored } = (await sm.getPolicy(named)).body;
  const edited = { ...stored, description: "Edited" };
  const update = { ...named, if_seq_no: seqNo, if_primary_term: 1, body: edited };
  expect((await sm.updatePolicy(update)).body).toMatchObject({
    sm_policy: { ...body, description: "Edited" },
  });
  await expect(sm.updatePolicy(update)).rejects.toMatchObject({ statusCode: 409 });

  await sm.createPolicy({ policy_name: "weekly", body });
  expect(
    (await sm.getPolicies({ sortOrder: "desc", from: 1, queryString: "*ly" })).body,
  ).toMatchObject({
    policies: [{ _id: "daily-sm-policy" }],
    total_policies: 2,
  });

  await sm.startPolicy(named);
  const due = { trigger: { time: expect.any(Number) as unknown } };
  expect((await sm.explainPolicy({ policy_name: "d*" })).body.policies).toMatchObject([
    { name: "daily", enabled: true, creation: due, deletion: due, restore_test: due },
  ]);
  await sm.stopPolicy(named);
  expect((await sm.getPolicy(named)).body.sm_policy.enabled).toBe(false);
  expect((await sm.deletePolicy(named)).body).toMatchObject({ result: "deleted" });
  await expect(sm.getPolicy(named)).rejects.toMatchObject({ statusCode: 404 });
  await client.close();
});

it("wait_for_completion returns the result of a snapshot after the leader is killed", async () => {
  await register("slow", { max_snapshot_bytes_per_sec: "1b" });
  await call("PUT /_snapshot/slow/blocking");
  const leader = (await call<string>("GET /_cat/cluster_manager?h=node")).trim();
  const leaderAt = cluster.masters.findIndex(({ name }) => name === leader);
  const follower = cluster.masterHttp((leaderAt + 1) % 3);
  const pollMetrics = async (): Promise<string> => {
    const url = `http://127.0.0.1:${cluster.config(leaderAt).httpPort}`;
    const { body } = await send<string>({ url }, "GET /metrics");
    return String(body.match(/grpc_requests_total.*ListSnapshots.*/g));
  };
  const before = await pollMetrics();
  const queued = send(follower, "PUT /_snapshot/slow/queued?wait_for_completion", {
    indices: "none*",
  });
  await eventually(
    "the follower has polled the leader",
    async () => (await pollMetrics()) !== before || undefined,
  );
  expect(await call("GET /_snapshot/_status")).toMatchObject({
    snapshots: [{ snapshot: "blocking", state: "STARTED" }, { snapshot: "queued" }],
  });
  await cluster.master(leaderAt).kill();
  const cancel = async (): Promise<true | undefined> =>
    (await send(follower, "DELETE /_snapshot/slow/block*")).status === 200 || undefined;
  await eventually("the first snapshot is cancelled", cancel, 60_000);
  expect((await queued).body).toMatchObject({ snapshot: { snapshot: "queued", state: "SUCCESS" } });
});
