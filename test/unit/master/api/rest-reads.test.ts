/** Tests the cluster reads of OpenSearch clients, with a fake control plane. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { createHttpServer, type HttpServer } from "../../../../src/master/api/http/server.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import {
  aliasAdd,
  indexAliases,
  indexCreate,
  nodeRegister,
} from "../../../support/state/commands.js";

let clock: VirtualClock;
let controlPlane: FakeControlPlane;
let setup: AllocationSetup;
let server: HttpServer;
let port: number;

interface Got {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  /** Empty where the answer is no JSON. */
  readonly json: Readonly<Record<string, unknown>>;
}

async function ask(path: string, init: RequestInit = {}): Promise<Got> {
  const response = await fetch(`http://127.0.0.1:${String(port)}${path}`, init);
  const { status, headers } = response;
  const text = await response.text();
  const isJson = headers.get("content-type")?.includes("json") === true && text !== "";
  return { status, headers, text, json: isJson ? (JSON.parse(text) as Got["json"]) : {} };
}

async function post(path: string, body: unknown): Promise<Got> {
  const headers = { "content-type": "application/json" };
  return ask(path, { method: "POST", headers, body: JSON.stringify(body) });
}

beforeEach(async () => {
  clock = new VirtualClock();
  controlPlane = new FakeControlPlane(clock);
  const deps = testDeps(controlPlane, clock);
  server = createHttpServer({ host: "127.0.0.1", port: 0 }, deps);
  port = await server.bind();
  controlPlane.accept(nodeRegister("n1"));
  controlPlane.accept(indexCreate("logs", { numberOfShards: 2, numberOfReplicas: 1 }));
  controlPlane.accept(indexCreate("other"));
  setup = new AllocationSetup(controlPlane);
  setup.startPrimary("logs");
});

afterEach(async () => {
  await server.stop(0);
});

describe("GET /", () => {
  it("returns the distribution and version fields that OpenSearch clients check", async () => {
    const { json, headers } = await ask("/");
    const three = expect.stringMatching(/^\d+\.\d+\.\d+$/) as string;
    expect(json).toMatchObject({
      name: "master-1",
      cluster_name: "test-cluster",
      version: { distribution: "opensearch", number: three, lucene_version: three },
    });
    expect(headers.get("vary")).toContain("Accept");
    expect((await ask("/", { method: "HEAD" })).status).toBe(200);
  });
});

describe("GET /{index}", () => {
  it("selects indices by lists, patterns and exclusions", async () => {
    const names = async (path: string): Promise<string[]> => Object.keys((await ask(path)).json);
    expect(await names("/logs")).toEqual(["logs"]);
    expect(await names("/*/_settings")).toEqual(["logs", "other"]);
    expect(await names("/_all/_mappings?ignore_unavailable=true")).toEqual(["logs", "other"]);
    expect(await names("/*,-log*/_mapping")).toEqual(["other"]);
    expect(await names("/logs,gone/_settings?ignore_unavailable=true")).toEqual(["logs"]);
    expect((await ask("/logs", { method: "HEAD" })).status).toBe(200);
    expect((await ask("/gone", { method: "HEAD" })).status).toBe(404);
  });

  it("returns 404 in OpenSearch's error format for a missing index", async () => {
    for (const path of ["/gone", "/gone/_settings", "/_cat/indices/gone", "/gone/_stats"]) {
      const { status, json } = await ask(path);
      expect(status, path).toBe(404);
      const error = { type: "index_not_found_exception", reason: "no such index [gone]" };
      expect(json, path).toMatchObject({ status: 404, error: { ...error, index: "gone" } });
    }
    expect((await ask("/gone*?allow_no_indices=false")).status).toBe(404);
  });

  it("returns settings as strings, in the form that flat_settings and include_defaults select", async () => {
    const { json } = await ask("/logs/_settings");
    const settings = { index: { number_of_shards: "2", number_of_replicas: "1" } };
    expect(json).toMatchObject({ logs: { settings } });
    const flat = await ask("/logs/_settings/index.number_of_*?flat_settings=true");
    expect(flat.json).toEqual({
      logs: { settings: { "index.number_of_replicas": "1", "index.number_of_shards": "2" } },
    });
    const all = await ask("/logs/_settings?include_defaults&flat_settings");
    expect(all.json).toMatchObject({
      logs: { defaults: { "index.blocks.write": "false", "index.allocation.max_retries": "5" } },
    });
  });
});

describe("/_cluster/state", () => {
  it("contains only the sections that the path names, such as routing_table", async () => {
    const { json } = await ask("/_cluster/state/master_node,routing_table,blocks/logs");
    expect(Object.keys(json)).toEqual([
      ...["cluster_name", "cluster_uuid", "master_node", "blocks", "routing_table"],
    ]);
    expect(json).toMatchObject({
      master_node: "master-1",
      routing_table: {
        indices: {
          logs: {
            shards: {
              0: [
                { state: "STARTED", primary: true, node: "n1", shard: 0, index: "logs" },
                { state: "UNASSIGNED", primary: false, node: null, relocating_node: null },
              ],
            },
          },
        },
      },
    });
    const none = await ask("/_cluster/state/nothing");
    expect(Object.keys(none.json)).toEqual(["cluster_name", "cluster_uuid"]);
  });

  it("includes routing_nodes and the blocks of closed indices by default", async () => {
    controlPlane.accept({ kind: "index.state", name: "other", state: "closed" });
    const { json } = await ask("/_cluster/state");
    expect(json).toMatchObject({
      blocks: { indices: { other: { 4: { description: "index closed" } } } },
      metadata: { indices: { logs: { state: "open" }, other: { state: "close" } } },
      routing_nodes: { nodes: { n1: [{ index: "logs", shard: 0 }] } },
      nodes: { n1: { name: "n1" }, "master-1": {} },
    });
    const { unassigned } = json["routing_nodes"] as { readonly unassigned: readonly unknown[] };
    expect(unassigned).toHaveLength(4);
  });

  it("blocks until wait_for_metadata_version is reached or wait_for_timeout expires", async () => {
    const { version } = controlPlane.state;
    const path = `/_cluster/state/version?wait_for_metadata_version=${String(version + 1)}`;
    const waiting = ask(`${path}&wait_for_timeout=5s`);
    while (controlPlane.watchCount === 0) await new Promise((done) => setImmediate(done));
    controlPlane.accept(indexCreate("late"));
    expect((await waiting).json).toMatchObject({ version: version + 1 });
    expect((await ask(`${path}0&wait_for_timeout=0`)).json).toMatchObject({
      wait_for_timed_out: true,
    });
  });

  it("accepts a 16-digit wait_for_metadata_version", async () => {
    const path =
      "/_cluster/state/version?wait_for_metadata_version=1798295925794421&wait_for_timeout=0";
    expect((await ask(path)).json).toMatchObject({ wait_for_timed_out: true });
  });
});

describe("/_cluster/health/{pattern}", () => {
  async function untilWaiting(): Promise<void> {
    while (controlPlane.watchCount === 0) await new Promise((done) => setImmediate(done));
  }

  it.each(["new-*", "other,n*,-none*", "_all"])(
    "a request that waits for active shards also counts an index that is created during the wait (index pattern %j)",
    async (names) => {
      const count = names === "_all" ? "2" : "1";
      const query = `wait_for_active_shards=${count}&expand_wildcards=open&timeout=5s`;
      const waiting = ask(`/_cluster/health/${names}?${query}`);
      await untilWaiting();
      controlPlane.accept(indexCreate("new-1"));
      await untilWaiting();
      setup.startPrimary("new-1");
      clock.advanceSync(5_000);
      expect(await waiting).toMatchObject({ status: 200, json: { timed_out: false } });
    },
  );

  it("a waiting request includes an index whose new alias matches the pattern", async () => {
    controlPlane.state = { ...controlPlane.state, featureVersion: 6 };
    const waiting = ask("/_cluster/health/new-*?wait_for_active_shards=1&timeout=5s");
    await untilWaiting();
    controlPlane.accept(indexAliases(aliasAdd("logs", "new-1")));
    clock.advanceSync(5_000);
    expect(await waiting).toMatchObject({ status: 200, json: { active_shards: 1 } });
  });

  it.each([
    ["wait_for_status=green", 408],
    ["wait_for_status=yellow", 408],
    ["wait_for_status=red", 200],
    ["wait_for_no_relocating_shards=true", 200],
  ])(
    "?allow_no_indices=false&%s returns status %i if no index matches",
    async (condition, status) => {
      const got = await ask(
        `/_cluster/health/none-*?allow_no_indices=false&timeout=0&${condition}`,
      );
      expect(got).toMatchObject({ status, json: { status: "red", timed_out: status === 408 } });
    },
  );
});

describe("statistics APIs", () => {
  it("/_cluster/health?level=awareness_attributes counts shards per zone", async () => {
    const changes = { "cluster.routing.allocation.awareness.attributes": "zone" };
    controlPlane.accept({ kind: "cluster.settings", changes });
    const { attributes } = nodeRegister("n2");
    const labelled = { ...attributes, labels: { zone: "b" } };
    controlPlane.accept(nodeRegister("n2", { attributes: labelled }));
    setup.startPrimary("other", "n2");
    const { json } = await ask("/_cluster/health?level=awareness_attributes");
    const zone = { b: { active_shards: 1, data_nodes: 1, unassigned_shards: 0 } };
    expect(json).toMatchObject({ awareness_attributes: { zone } });
  });

  it("/_cluster/stats returns totals for indices and nodes", async () => {
    expect((await ask("/_cluster/stats")).json).toMatchObject({
      status: "yellow",
      indices: {
        count: 2,
        shards: { total: 1, primaries: 1 },
        docs: { count: 12 },
        store: { size_in_bytes: 700 },
      },
      nodes: { count: { total: 2, data: 1, master: 1, cluster_manager: 1 } },
    });
  });

  it("/_stats and _cat tables show the counts and sizes that data nodes reported", async () => {
    const { json } = await ask("/_stats/docs,store?level=shards");
    expect(json).toMatchObject({
      indices: {
        logs: {
          primaries: { docs: { count: 12 }, store: { size_in_bytes: 1_000 } },
          shards: { 0: [{ routing: { node: "n1", primary: true }, docs: { count: 5 } }] },
        },
      },
    });
    const rows = await ask("/_cat/indices?format=json&h=index,dc,pri.store.size&bytes=b");
    expect(rows.json).toEqual([
      { index: "logs", dc: "12", "pri.store.size": "1000" },
      { index: "other", dc: null, "pri.store.size": null },
    ]);
    expect((await ask("/_cat/shards?h=shard,prirep,docs,store&s=docs:desc")).text).toMatch(
      /^0 p 5 700b\n/,
    );
  });

  it("/_nodes/stats does not count the documents of recovering copies", async () => {
    setup.registerNodes("n2");
    setup.assign("logs", 1, "n2");
    const { json } = await ask("/_nodes/stats/indices/docs?level=indices");
    const docs = (count: number): object => ({
      indices: { docs: { count }, indices: { logs: { docs: { count } } } },
    });
    expect(json).toMatchObject({ nodes: { n1: docs(5), n2: docs(0) } });
  });

  it("/_nodes/{filter}/stats returns only the selected nodes", async () => {
    const { json } = await ask("/_nodes/_local/stats");
    const ofSelf = { roles: ["master", "cluster_manager"], jvm: { mem: {} }, process: {} };
    expect(json).toMatchObject({ _nodes: { total: 1 }, nodes: { "master-1": ofSelf } });
    const info = await ask("/_nodes/_all/os,jvm");
    expect(Object.keys(info.json["nodes"] as object)).toEqual(["master-1", "n1"]);
    const data = await ask("/_nodes/data:true/stats/jvm,fs");
    expect(Object.keys(data.json["nodes"] as object)).toEqual(["n1"]);
  });
});

describe("/_cluster/allocation/explain", () => {
  it("explains the shard copy that the body names, or any unassigned copy if there is no body", async () => {
    const wrong = await post("/_cluster/allocation/explain", { index: "logs", shard: 0 });
    const type = "action_request_validation_exception";
    expect(wrong).toMatchObject({ status: 400, json: { error: { type } } });
    const path = "/_cluster/allocation/explain?include_yes_decisions&include_disk_info";
    const { json } = await post(path, { index: "logs", shard: 0, primary: true });
    expect(json).toMatchObject({
      index: "logs",
      shard: 0,
      primary: true,
      current_state: "started",
      current_node: { id: "n1" },
      can_remain_on_current_node: "yes",
    });
    const any = await ask("/_cluster/allocation/explain");
    expect(any.json).toMatchObject({ current_state: "unassigned", unassigned_info: {} });
  });
});

describe("POST /_search", () => {
  it("is served by a master only as a document count (size 0, no query)", async () => {
    const { status, json } = await post("/_search", { size: 0 });
    expect(status).toBe(200);
    expect(json).toMatchObject({ hits: { total: { value: 12, relation: "eq" }, hits: [] } });
    expect((await post("/_search", { query: {} })).status).toBe(501);
  });
});

it.each([
  ["/_cluster/settings?include_defaults=true", { persistent: {}, transient: {}, defaults: {} }],
  ["/_cluster/pending_tasks", { tasks: [] }],
  ["/_template", {}],
  ["/_index_template", { index_templates: [] }],
  ["/_component_template", { component_templates: [] }],
  ["/_snapshot", {}],
  ["/_recovery", {}],
  ["/_aliases", { logs: { aliases: {} }, other: { aliases: {} } }],
])("GET %s returns a well-formed response if there is nothing to list", async (path, body) => {
  const { status, json } = await ask(path);
  expect(status).toBe(200);
  expect(json).toMatchObject(body);
});

it("every _cat table supports ?format=json and ?help", async () => {
  const { text } = await ask("/_cat");
  const paths = text.split("\n").filter((path) => path !== "" && !path.includes("{"));
  expect(paths.length).toBeGreaterThan(15);
  for (const path of paths) {
    // These two need a name.
    const status = ["/_cat/snapshots", "/_cat/pit_segments"].includes(path) ? 400 : 200;
    expect(await ask(`${path}?format=json`), path).toMatchObject({ status });
    expect((await ask(`${path}?help`)).text, path).toMatch(/^\S+ +\|/);
  }
});

it("/_openapi.json lists the routes with their parameters and summaries", async () => {
  const { json } = await ask("/_openapi.json");
  const paths = json["paths"] as Readonly<Record<string, { get?: { parameters: object[] } }>>;
  expect(json["openapi"]).toBe("3.1.0");
  expect(Object.keys(paths).length).toBeGreaterThan(70);
  const names = paths["/_cluster/health/{index}"]?.get?.parameters;
  expect(names).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ name: "index", in: "path", required: true }),
      expect.objectContaining({ name: "wait_for_status", in: "query" }),
    ]),
  );
  for (const [path, { get }] of Object.entries(paths)) {
    // The page's own routes are for the page.
    if (!path.startsWith("/_dashboard"))
      expect(get === undefined || "summary" in get, path).toBe(true);
  }
});
