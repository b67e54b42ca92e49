/** Logs roll over, move, are archived and expire while leaders die. All processes are real. */
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";

import { Client } from "@opensearch-project/opensearch";
import { afterAll, beforeAll, expect, it } from "vitest";

import { copiesOf, untilGreen } from "../support/node/cluster-requests.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";

const patienceMs = 90_000;
const policy = {
  ism_template: { index_patterns: ["logs"] },
  default_state: "hot",
  states: [
    {
      name: "hot",
      // The block follows the rollover at once, so it meets writes that are under way.
      actions: [{ rollover: { min_index_age: "2s" } }, { read_only: {} }],
      transitions: [{ state_name: "warm" }],
    },
    {
      name: "warm",
      actions: [
        { replica_count: { number_of_replicas: 0 } },
        { allocation: { require: { _tier: "warm" }, wait_for: true } },
        { snapshot: { repository: "archive", snapshot: "lines-{{ctx.index}}" } },
      ],
      transitions: [{ state_name: "expired", conditions: { min_state_age: "6s" } }],
    },
    { name: "expired", actions: [{ delete: {} }], transitions: [] },
  ],
};
const settings = {
  number_of_shards: 2,
  number_of_replicas: 1,
  "index.routing.allocation.require._tier": "hot",
};

let cluster: ProcessCluster;
let client: Client;

async function call<Body>(route: string, body?: object): Promise<Body> {
  const response = await send<Body>(cluster.node(), route, body);
  expect(response.status, `${route}: ${JSON.stringify(response.body)}`).toBeLessThan(300);
  return response.body;
}

beforeAll(async () => {
  cluster = await ProcessCluster.start(3, 0);
  const repositories = join(cluster.directory, "repositories");
  for (const nodeId of ["hot1", "hot2", "warm1", "warm2"]) {
    await cluster.launch(nodeId, ["--tier", nodeId.slice(0, -1), "--path-repo", repositories]);
  }
  await Promise.all(cluster.nodes.map(untilReady));
  await cluster.untilNodesReported(cluster.nodes.length);
  client = new Client({ nodes: cluster.nodes.map(({ url }) => url), maxRetries: 0 });
  await call("PUT /_snapshot/archive", { type: "fs", settings: { location: "archive" } });
  await call("PUT /_plugins/_ism/policies/logs", { policy });
  const template = { index_patterns: ["logs"], data_stream: {}, template: { settings } };
  await call("PUT /_index_template/logs", template);
  return () => client.close();
}, 120_000);

afterAll(() => cluster.close());

/** Sends numbered lines to all nodes in turn, and repeats no request. */
class Shipper {
  readonly failures: unknown[] = [];
  /** The indices that have acknowledged a line. */
  readonly indices = new Set<string>();
  linesCount = 0;
  #isStopping = false;
  readonly #runs = [this.#run(), this.#run()];

  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#runs);
  }

  async #run(): Promise<void> {
    while (!this.#isStopping) {
      await this.#send().catch((error: unknown) => this.failures.push(String(error)));
      await wait(30);
    }
  }

  async #send(): Promise<void> {
    const body = Array.from({ length: 5 }).flatMap(() => [
      { create: {} },
      { "@timestamp": new Date().toISOString(), line: this.linesCount++ },
    ]);
    for (const { create } of (await client.bulk({ index: "logs", body })).body.items) {
      if (create?.status === 201) this.indices.add(create._index);
      else this.failures.push(create);
    }
  }
}

function leaderOtherThan(name: string): Promise<string> {
  const find = async (): Promise<string | undefined> => {
    const [row] = await call<{ node: string }[]>("GET /_cat/cluster_manager?format=json");
    return cluster.masters.find((one) => one.name !== name && one.name === row?.node)?.name;
  };
  return eventually("there is a leader", find, patienceMs);
}

async function killLeader(): Promise<void> {
  const name = await leaderOtherThan("");
  const leader = cluster.masters.find((one) => one.name === name) ?? expect.fail();
  await leader.kill();
  await leaderOtherThan(name);
  leader.start();
}

async function deletedOf({ indices }: Shipper): Promise<string[]> {
  const written = [...indices];
  const present = await call<object>("GET /logs/_settings");
  return written.filter((name) => !(name in present));
}

async function runThroughFailovers(shipper: Shipper): Promise<void> {
  const until = (what: string, check: () => boolean | Promise<boolean>): Promise<true> =>
    eventually(what, async () => (await check()) || undefined, patienceMs);
  const rollovers = (count: number): Promise<true> =>
    until(`the stream has rolled over ${count} times`, () => shipper.indices.size > count);
  await until("an index has moved to the warm nodes", async () => {
    const rows = await copiesOf(cluster, "logs");
    const notMoved = rows.filter(({ node }) => node?.startsWith("warm") !== true);
    return rows.some(({ index }) => !notMoved.some((row) => row.index === index));
  });
  for (let count = 0; count < 3; count++) {
    await rollovers(shipper.indices.size + 1);
    await killLeader();
  }
  await rollovers(Math.max(10, shipper.indices.size));
}

async function restore(indices: readonly string[]): Promise<void> {
  const { snapshots } = await call<{
    snapshots: { snapshot: string; state: string; indices: string[] }[];
  }>("GET /_snapshot/archive/_all");
  for (const index of indices) {
    const { snapshot } =
      snapshots.findLast((one) => one.state === "SUCCESS" && one.indices.includes(index)) ??
      expect.fail(`no snapshot has ${index}`);
    const body = { indices: index, rename_pattern: "^.ds", rename_replacement: "restored" };
    await call(`POST /_snapshot/archive/${snapshot}/_restore`, body);
  }
  await untilGreen(cluster, "restored-*");
}

it("each line is in the stream or a snapshot after ten rollovers and three failovers", async () => {
  const shipper = new Shipper();
  await runThroughFailovers(shipper).finally(() => shipper.stop());
  expect(shipper.failures).toEqual([]);

  // The newest indices may stay, so that the last check also reads the stream.
  const hasExpired = async (): Promise<true | undefined> =>
    (await deletedOf(shipper)).length >= shipper.indices.size - 2 || undefined;
  await eventually("the old indices are deleted", hasExpired, patienceMs);
  const persistent = { "plugins.index_state_management.enabled": false };
  await call("PUT /_cluster/settings", { persistent });
  await restore(await deletedOf(shipper));

  const search = { index: "logs,restored-*", body: { size: 5000, sort: ["line"] } };
  const lines: number[] = [];
  for await (const { line } of client.helpers.scrollDocuments<{ line: number }>(search)) {
    lines.push(line);
  }
  expect(lines).toEqual([...Array(shipper.linesCount).keys()]);
}, 400_000);
