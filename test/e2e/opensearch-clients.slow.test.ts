/**
 * OpenSearch programs against real masters and data nodes: its clients for four languages with all
 * their cluster calls, each sent to the next master, elasticvue, cerebro, and the Prometheus
 * exporter.
 */
import { spawn, spawnSync } from "node:child_process";
import { join } from "node:path";

import { Client, errors } from "@opensearch-project/opensearch";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { dashboardCalls, replayDashboardCall } from "../support/dashboard-calls.js";
import { MasterClient } from "../support/master-client.js";
import {
  skipWithoutClients,
  clientPrograms,
  sharedCalls,
  type Call,
} from "../support/opensearch-clients.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, freePorts } from "../support/processes.js";

let cluster: ProcessCluster;
let urls: readonly string[];

beforeAll(async () => {
  cluster = await ProcessCluster.create();
  cluster.startAll();
  urls = cluster.configs.map(({ httpPort }) => `http://127.0.0.1:${String(httpPort)}`);
  const master = new MasterClient(cluster.grpcAddress(0));
  await eventually(
    "a leader",
    () => master.state("CONSISTENCY_LINEARIZABLE", 2_000).then(() => true),
    40_000,
  );
  await cluster.ignoreDiskUsage();
  const [one = 0, two = 0] = await freePorts(2);
  cluster.addNode("n1", one, ["--zone", "a"]);
  cluster.addNode("n2", two, ["--zone", "b"]);
  await cluster.untilNodesReported(2);
  await master.createIndex("books", { shards: 2, replicas: 1 });
  master.close();
  const health = "/_cluster/health?wait_for_status=green&timeout=20s";
  expect((await fetch(`${urls[0] ?? ""}${health}`)).status).toBe(200);
}, 60_000);

afterAll(() => cluster.close());

/** Calls that do not return 200. Names are compared without case, dots and underscores. */
const exceptions: Readonly<Record<string, readonly string[]>> = {
  "501": [
    // Coordination nodes serve documents and searches.
    ...["index", "search", "indices.analyze", "indices.validate_query", "indices.count"],
    "indices.field_caps",
    // Data nodes manage the files of indices.
    ...["indices.forcemerge", "indices.clear_cache", "indices.upgrade", "indices.get_upgrade"],
    ...["indices.clone", "indices.shrink", "indices.split"],
    // Masters have no such features.
    "cluster.put_weighted_routing",
    ...["cluster.put_decommission", "cluster.put_decommission_awareness"],
  ],
  // OpenSearch 2 does not have these calls either.
  "405": ["indices.modify_data_stream", "tasks.delete"],
  // The arguments name something that does not exist, as in OpenSearch.
  "404": ["tasks.get", "cat.snapshots"],
  "400": [
    ...["cat.pit_segments", "dangling.import", "dangling.delete"],
    ...["dangling_indices.import_dangling_index", "dangling_indices.delete_dangling_index"],
    // No template matches the name of the stream.
    ...["indices.create_data_stream", "data_stream.create"],
  ],
};

function keyOf(name: string): string {
  return name.toLowerCase().replace(/[._]/g, "");
}

const expected = new Map(
  Object.entries(exceptions).flatMap(([outcome, names]) =>
    names.map((name) => [keyOf(name), outcome] as const),
  ),
);

/** Returns the lines with another outcome than expected. */
function surprises(lines: readonly string[], known: readonly string[] = []): readonly string[] {
  // Fewer lines mean that the program ended early.
  expect(lines.length).toBeGreaterThan(50);
  return lines.filter((line) => {
    const [name = "", ...outcome] = line.split(" ");
    return outcome.join(" ") !== (expected.get(keyOf(name)) ?? "200") && !known.includes(name);
  });
}

/** Returns the number of requests that each master has served. */
function servedCounts(): Promise<readonly number[]> {
  return Promise.all(
    urls.map(async (url) => {
      const metrics = await (await fetch(`${url}/metrics`)).text();
      const counts = lines(metrics, "quidditch_master_http_requests_total{");
      return counts.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
    }),
  );
}

/** Checks that `makeCalls` sends requests to every master. */
async function throughAllMasters<T>(makeCalls: () => Promise<T>): Promise<T> {
  const before = await servedCounts();
  const made = await makeCalls();
  const after = await servedCounts();
  const counts = after.map((count, position) => count - (before[position] ?? 0));
  expect(Math.min(...counts), counts.join()).toBeGreaterThan(15);
  return made;
}

describe("the masters' REST API", () => {
  it("returns the expected status for each call of OpenSearch's JavaScript client", async () => {
    const client = new Client({ nodes: [...urls] });
    const outcomes = await throughAllMasters(async () => {
      const made: string[] = [];
      for (const call of sharedCalls()) made.push(`${call[0]} ${await outcomeOf(client, call)}`);
      return made;
    });
    await client.close();
    expect(surprises(outcomes)).toEqual([]);
  });

  it("returns the expected status for each call of OpenSearch's Python client", async (context) => {
    skipWithoutClients(context, "python");
    expect(surprises(await throughAllMasters(() => clientPrograms.python(urls)))).toEqual([]);
  });

  it("returns the expected status for each call of OpenSearch's Go client", async (context) => {
    skipWithoutClients(context, "go");
    expect(surprises(await throughAllMasters(() => clientPrograms.go(urls)))).toEqual([]);
  });

  it("returns the expected status for each call of OpenSearch's two Java clients", async (context) => {
    skipWithoutClients(context, "java");
    // OpenSearch's response is text, too, but the typed client expects JSON.
    const unreadable = ["cat.help", "nodes.hotThreads"];
    const classes = join(cluster.directory, "java");
    const clients = await throughAllMasters(() => clientPrograms.java(urls, classes));
    for (const { main, lines: outcomes } of clients) {
      expect(surprises(outcomes, unreadable), main).toEqual([]);
    }
  });
});

async function outcomeOf(client: Client, [name, parameters = {}]: Call): Promise<string> {
  const path = name.split(".");
  const method = path.pop() ?? "";
  let target: unknown = client;
  for (const part of path) target = (target as Readonly<Record<string, unknown>>)[part];
  const methods = target as Readonly<
    Record<string, (parameters: object) => Promise<{ readonly statusCode: number | null }>>
  >;
  try {
    return String((await methods[method]?.(parameters))?.statusCode);
  } catch (thrown) {
    return thrown instanceof errors.ResponseError ? String(thrown.statusCode) : String(thrown);
  }
}

it.each(Object.entries(dashboardCalls))(
  "the masters' REST responses have every field that the web UI %s reads",
  async (_name, calls) => {
    const problems: string[] = [];
    for (const [position, call] of calls.entries()) {
      problems.push(...(await replayDashboardCall(urls[position % urls.length] ?? "", call)));
    }
    expect(problems).toEqual([]);
  },
);

describe("the Prometheus exporter for Elasticsearch", () => {
  const program = "prometheus-elasticsearch-exporter";
  const help = helpOf(program);

  it("exports health and shard metrics without logging an error", async (context) => {
    if (help === undefined) context.skip(`needs Debian's package ${program}`);
    const [port = 0] = await freePorts(1);
    const known = [
      ...["es.all", "es.indices", "es.shards", "es.indices_settings", "es.indices_mappings"],
      ...["es.aliases", "es.cluster_settings", "collector.clustersettings", "es.snapshots"],
      "es.data_stream",
    ];
    const flags = known.filter((flag) => help?.includes(`--${flag}`)).map((flag) => `--${flag}`);
    const listen = ["--web.listen-address", `127.0.0.1:${String(port)}`];
    const child = spawn(program, [...listen, "--es.uri", urls[1] ?? "", ...flags]);
    const log: string[] = [];
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk: Buffer) => log.push(chunk.toString()));
    }
    try {
      const text = await eventually("metrics with shards", async () => {
        const metrics = await (await fetch(`http://127.0.0.1:${String(port)}/metrics`)).text();
        return metrics.includes("elasticsearch_node_shards_total{") ? metrics : undefined;
      });
      const status = lines(text, "elasticsearch_cluster_health_status");
      expect(status.find((line) => line.includes('color="green"'))).toMatch(/ 1$/);
      const shards = lines(text, "elasticsearch_node_shards_total{");
      expect(shards.map((line) => Number(line.split(" ").at(-1)))).toEqual([2, 2]);
      expect(lines(log.join(""), "level=").filter((line) => !line.includes("=info"))).toEqual([]);
    } finally {
      child.kill();
    }
  });
});

/** Returns undefined if the program is not installed. Some versions print to standard error. */
function helpOf(program: string): string | undefined {
  const { error, stdout, stderr } = spawnSync(program, ["--help"], { encoding: "utf8" });
  return error === undefined ? `${stdout}${stderr}` : undefined;
}

function lines(text: string, start: string): string[] {
  return text.split("\n").filter((line) => line.startsWith(start));
}

it("OpenSearch's JavaScript client keeps managing an index after the leader is killed", async () => {
  const client = new Client({ nodes: [...urls], maxRetries: 10 });
  await client.indices.create({ index: "moved", body: { settings: { number_of_replicas: 0 } } });
  const nodeOf = async (): Promise<string | undefined> => {
    const { body } = await client.cat.shards({ index: "moved", format: "json" });
    return (body as readonly { readonly node: string }[])[0]?.node;
  };
  const from = (await nodeOf()) ?? "";
  const to = from === "n1" ? "n2" : "n1";
  const move = { index: "moved", shard: 0, from_node: from, to_node: to };
  await client.cluster.reroute({ body: { commands: [{ move }] } });
  await eventually("the shard has moved", async () => (await nodeOf()) === to || undefined);
  const { body } = await client.cat.clusterManager({ format: "json" });
  const [leader] = body as readonly { readonly node: string }[];
  await cluster.masters.find(({ name }) => name === leader?.node)?.kill();
  expect((await client.indices.delete({ index: "moved" })).body).toEqual({ acknowledged: true });
  await client.close();
});
