/** Features for applications and shippers that the comparison with OpenSearch cannot cover. */
import { request } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { runAdmin } from "../support/admin-program.js";
import { holderOf, untilGreen } from "../support/node/cluster-requests.js";
import { jsonLines, send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";

interface Found {
  readonly hits: { hits: { _id: string; _source: object; _version: number; sort: unknown[] }[] };
}

let cluster: ProcessCluster;
const call = <Body>(route: string, body?: unknown): ReturnType<typeof send<Body>> =>
  send<Body>(cluster.node(), route, body);
const hitsOf = async (route: string, body?: object): Promise<Found["hits"]["hits"]> =>
  (await call<Found>(route, body)).body.hits.hits;
const admin = (...words: string[]): ReturnType<typeof runAdmin> =>
  runAdmin("--endpoint", cluster.grpcAddress(0), ...words);
const hostOf = ({ url }: { url: string }): string => new URL(url).host;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
  const location = "backups";
  await call("PUT /_snapshot/backups", { type: "fs", settings: { location } });
}, 60_000);

afterAll(() => cluster.close());

async function restoredAs(name: string, newName: string): Promise<void> {
  const path = `/_snapshot/backups/${name}`;
  await call(`PUT ${path}?wait_for_completion=true`, { indices: name });
  const renaming = { rename_pattern: ".+", rename_replacement: newName };
  await call(`POST ${path}/_restore?wait_for_completion=true`, renaming);
  await untilGreen(cluster, newName);
}

describe("the HTTP addresses in _nodes", () => {
  /** `fetch` cannot set the header `Host`. */
  async function addressesAt(server: { url: string }, headers = {}): Promise<object> {
    const response = await new Promise<NodeJS.ReadableStream>((resolve, reject) => {
      request(`${server.url}/_nodes/http`, { headers }, resolve).on("error", reject).end();
    });
    const { nodes } = (await json(response)) as {
      nodes: Record<string, { http?: { publish_address: string } }>;
    };
    return Object.fromEntries(
      Object.entries(nodes).map(([id, one]) => [id, one.http?.publish_address ?? "-"]),
    );
  }

  it("are those of the data nodes, and on a master also its own", async () => {
    const [n1, n2] = cluster.nodes.map(hostOf);
    expect(await addressesAt(cluster.node(1))).toEqual({ m1: "-", n1, n2 });
    expect(await addressesAt(cluster.masterHttp())).toEqual({
      m1: hostOf(cluster.masterHttp()),
      n1,
      n2,
    });
    expect((await call("GET /_nodes/_local/http")).body).toMatchObject({
      nodes: { n1: { http: { publish_address: n1 } } },
    });
    expect((await call("GET /_cat/nodes?h=name,http")).body).toBe(`m1 -\nn1 ${n1}\nn2 ${n2}\n`);
  });

  it("omit loopback for a client on another host, but not the responding node", async () => {
    const headers = { host: "search.example.org:9200" };
    expect(await addressesAt(cluster.node(), headers)).toEqual({
      m1: "-",
      n1: headers.host,
      n2: "-",
    });
    expect(await addressesAt(cluster.masterHttp(), headers)).toMatchObject({ n1: "-", n2: "-" });
  });

  it("have only the address of the client behind a mapped port, unless a setting gives one", async () => {
    const headers = { host: "localhost:1" };
    const node = await cluster.launch("n3", ["--http-advertise-addr", "n3.example.org"]);
    await untilReady(node);
    const n3 = "n3.example.org:9200";
    expect(await addressesAt(cluster.node(), headers)).toEqual({
      m1: "-",
      n1: headers.host,
      n2: "-",
      n3: "-",
    });
    expect(await addressesAt(node, { host: "a.example.org:1" })).toEqual({
      m1: "-",
      n1: "-",
      n2: "-",
      n3,
    });
    await cluster.nodes.pop()?.process.stop();
  });
});

it("the reported version follows its two settings", async () => {
  const versionsWith = async (own: string | null, is7: boolean | null): Promise<unknown[]> => {
    const persistent = {
      "cluster.reported_version": own,
      "compatibility.override_main_response_version": is7,
    };
    const { status } = await call("PUT /_cluster/settings", { persistent });
    const { version } = (await call<{ version: Record<string, string> }>("GET /")).body;
    const { nodes } = (await call<{ nodes: { n1: { version: string } } }>("GET /_nodes")).body;
    return [status, version["number"], version["distribution"], nodes.n1.version];
  };
  expect(await versionsWith("2.19.0", null)).toEqual([200, "2.19.0", "opensearch", "2.19.0"]);
  expect(await versionsWith("2.19.0", true)).toEqual([200, "7.10.2", undefined, "2.19.0"]);
  expect(await versionsWith(null, null)).toEqual([200, "3.1.0", "opensearch", "3.1.0"]);
  for (const wrong of ["2.19", "2.19.0.", "2.19.0.1", "two"])
    expect(await versionsWith(wrong, null)).toEqual([400, "3.1.0", "opensearch", "3.1.0"]);
});

it(
  "a field that the mapping excludes stays searchable after each change and copy",
  { timeout: 90_000 },
  async () => {
    const body = { mappings: { _source: { excludes: ["secret"] } } };
    for (const name of ["spans", "reindexed"]) await cluster.createIndex(name, body);
    const expectKept = async (index: string, n: number): Promise<void> => {
      const hits = await hitsOf(`GET /${index}/_search?q=secret:kite`);
      expect([index, hits.map(({ _source }) => _source)]).toEqual([index, [{ n }]]);
    };
    await call("PUT /spans/_doc/1", { n: 1, secret: "kite" });
    await call("POST /spans/_update/1", { doc: { n: 2 } });
    await expectKept("spans", 2);
    const updated = await call("POST /spans/_update/1?_source", {
      doc: { n: 3 },
      detect_noop: false,
    });
    expect((updated.body as { get: { _source: object } }).get._source).toEqual({ n: 3 });
    expect((await call("POST /spans/_update_by_query")).body).toMatchObject({ updated: 1 });
    await expectKept("spans", 3);
    await call("POST /_reindex", { source: { index: "spans" }, dest: { index: "reindexed" } });
    await restoredAs("spans", "restored");
    const [file, url] = [join(cluster.directory, "spans.ndjson"), cluster.node().url];
    for (const words of [
      ["export", "spans"],
      ["import", "imported"],
    ])
      expect(await runAdmin("index", ...words, file, "--url", url)).toMatchObject({ code: 0 });
    for (const index of ["reindexed", "restored", "imported"]) await expectKept(index, 3);
    expect(await hitsOf("GET /spans/_search?scroll=1m")).toMatchObject([
      { _source: expect.not.objectContaining({ secret: "kite" }) as object },
    ]);
  },
);

it(
  "external versions survive a failover, a recovery and a restore",
  { timeout: 90_000 },
  async () => {
    await cluster.createIndex("runs", { settings: { number_of_replicas: 1 } });
    const versions = { low: 0, high: Number.MAX_SAFE_INTEGER, deleted: 2 ** 50 };
    const statusesOf = async (index: string): Promise<number[]> => {
      const lines = Object.entries(versions).flatMap(([_id, version]): object[] => {
        const options = { _id, version, version_type: "external" };
        return _id === "deleted" ? [{ delete: options }] : [{ index: options }, {}];
      });
      const { items } = (
        await call<{ items: Record<string, { status: number }>[] }>(
          `POST /${index}/_bulk`,
          jsonLines(lines),
        )
      ).body;
      return items.flatMap((item) => Object.values(item).map(({ status }) => status));
    };
    expect(await statusesOf("runs")).toEqual([201, 201, 404]);
    await call("POST /runs/_forcemerge?only_expunge_deletes=true");
    for (const number_of_replicas of [0, 1])
      await call("PUT /runs/_settings", { number_of_replicas });
    await untilGreen(cluster, "runs");
    const primary = await holderOf(cluster, "runs", "p");
    await primary.process.kill();
    primary.process.start();
    await untilReady(primary);
    await untilGreen(cluster, "runs");
    await restoredAs("runs", "old-runs");
    await call("POST /_reindex", {
      source: { index: "runs" },
      dest: { index: "copied-runs", version_type: "external" },
    });
    expect(await statusesOf("copied-runs")).toEqual([409, 409, 404]);
    for (const index of ["runs", "old-runs"]) {
      expect([index, await statusesOf(index)]).toEqual([index, [409, 409, 409]]);
      const hits = await hitsOf(`GET /${index}/_search?version&sort=_id`);
      expect(hits.map(({ _version }) => _version)).toEqual([versions.high, versions.low]);
    }
  },
);

it("a deletion with an external version creates its index, so that a late write fails", async () => {
  await call("DELETE /late/_doc/1?version=5&version_type=external");
  expect((await call("PUT /late/_doc/1?version=3&version_type=external", {})).status).toBe(409);
});

it.each<[string, unknown?]>([
  ["PUT /neutral/_doc/1?if_seq_no=-2&if_primary_term=0", {}],
  ["POST /neutral/_bulk?batch_size=10", jsonLines([{ index: { if_seq_no: -2 } }, {}])],
  ["GET /neutral/_doc/1?version=-3"],
  ["POST /neutral/_search?verbose_pipeline=false", { profile: "false" }],
  ["POST /neutral/_search", { query: { terms: { a: [1], value_type: "default" } } }],
  ["POST /neutral/_msearch", jsonLines([{ routing: null }, {}])],
  ["POST /neutral/_update_by_query", { explain: false, from: 0, track_scores: false }],
])("the options without an effect in %s are accepted", async (route, body) => {
  expect((await call(route, body)).status).toBeLessThan(300);
});

it("pages with a missing value have each hit once, also from an index without the field", async () => {
  const sources = { with: [{ n: 1 }, {}, { n: 5 }, { n: 3 }], without: [{ m: 1 }, { m: 2 }] };
  for (const [index, all] of Object.entries(sources))
    for (const [at, source] of all.entries())
      await call(`PUT /paged-${index}/_doc/${index}${at}`, source);
  for (const order of ["asc", "desc"]) {
    const search = { size: 1, sort: [{ n: { order, missing: 3 } }, "_id"] };
    const values: unknown[] = [];
    for (let hits = await hitsOf("POST /paged-*/_search", search); hits[0] && values.length < 9;) {
      values.push(hits[0].sort[0]);
      hits = await hitsOf("POST /paged-*/_search", { ...search, search_after: hits[0].sort });
    }
    expect(order === "asc" ? values : values.reverse()).toEqual([1, 3, 3, 3, 3, 5]);
  }
});

it("a deletion by query ignores the options for hits, and an update never drops fields", async () => {
  await call("PUT /changed-by-query/_doc/1", { a: 1, b: 2 });
  const body = { query: { match_all: {} }, _source: false, version: false };
  expect((await call("POST /changed-by-query/_update_by_query", body)).status).toBe(400);
  expect((await call("POST /changed-by-query/_delete_by_query", body)).body).toMatchObject({
    deleted: 1,
  });
});

it.each([
  [{ query: { wrapper: { query: "!" } } }, "needs a [query] in Base64"],
  [{ query: { wrapper: { query: btoa("{") } } }, "no valid JSON"],
  [{ query: { wrapper: { query: "A".repeat(2 ** 20 + 4) } } }, "send them as JSON"],
  [{ sort: { n: { missing: "many" } } }, "which is no long"],
  [{ explain: true }, "[explain]"],
])("an invalid search gets a clear error (%#)", async (body, part) => {
  await call("PUT /invalid/_doc/1", { n: 1 });
  const response = await call("POST /invalid/_search", body);
  expect([response.status, JSON.stringify(response.body)]).toEqual([
    400,
    expect.stringContaining(part),
  ]);
});

it("dfs_query_then_fetch is rejected by name only if shared statistics could change the result", async () => {
  await cluster.createIndex("split", { settings: { number_of_shards: 2 } });
  const query = { match: { a: "b" } };
  const responseTo = (body: object): ReturnType<typeof call> =>
    call("POST /split/_search?search_type=dfs_query_then_fetch", body);
  const constant = [
    { terms: { a: [1] } },
    { query_string: { query: "*" } },
    { wrapper: { query: btoa('{"match_all":{}}') } },
  ];
  for (const body of [
    ...constant.map((one) => ({ query: one })),
    {},
    { query: { bool: { filter: query } } },
    { query, size: 0 },
    { query, sort: "_doc" },
  ])
    expect([body, (await responseTo(body)).status]).toEqual([body, 200]);
  const scored = [
    {},
    { size: 0, min_score: 1 },
    { sort: "_doc", track_scores: true },
    { size: 0, aggs: { a: { top_hits: {} } } },
  ];
  for (const body of scored)
    expect(JSON.stringify((await responseTo({ query, ...body })).body)).toContain(
      "dfs_query_then_fetch",
    );
});

describe("a missing feature", () => {
  const analysis = { analyzer: { a: { tokenizer: "standard", filter: ["kstem"] } } };
  const mappings = { properties: { title: { type: "text", analyzer: "a" } } };

  async function warningOf(route: string, body: object): Promise<string> {
    const [method = "", path = ""] = route.split(" ");
    const headers = { "content-type": "application/json" };
    const response = await fetch(cluster.node().url + path, {
      method,
      headers,
      body: JSON.stringify(body),
    });
    expect(response.status).toBe(200);
    return response.headers.get("warning") ?? "";
  }

  it.each<[string, object, RegExp]>([
    [
      "an analyzer",
      { settings: { analysis }, mappings },
      /filter \[kstem\].*searches in field \[title\] will fail/,
    ],
    [
      "a default analyzer",
      { settings: { "analysis.analyzer.default.type": "thai" } },
      /thai.*new text fields/,
    ],
    ["a type", { mappings: { properties: { at: { type: "geo_point" } } } }, /type \[geo_point\]/],
    [
      "routing",
      { mappings: { _routing: { required: true } } },
      /_routing.required.*writes will fail/,
    ],
    ["a pipeline", { settings: { default_pipeline: "p" } }, /default_pipeline.*writes will fail/],
    [
      "a dynamic template",
      { mappings: { dynamic_templates: [{ all: { match: "*", mapping: { type: "nested" } } }] } },
      /nested.*template \[all\]/,
    ],
  ])(
    "in %s gets a warning for an index and for each kind of template",
    async (_, body, pattern) => {
      const index_patterns = ["warned-*"];
      const requests = {
        "/warned": body,
        "/_template/warned": { index_patterns, ...body },
        "/_index_template/warned": { index_patterns, template: body },
        "/_component_template/warned": { template: body },
      };
      for (const [path, sent] of Object.entries(requests)) {
        expect([path, await warningOf(`PUT ${path}`, sent)]).toEqual([
          path,
          expect.stringMatching(pattern),
        ]);
        await call(`DELETE ${path}`);
      }
    },
  );

  it("gets a warning in a later change", async () => {
    await cluster.createIndex("changed", { settings: { analysis } });
    expect(await warningOf("PUT /changed/_mapping", mappings)).toContain("kstem");
    expect(await warningOf("PUT /changed/_settings", { final_pipeline: "p" })).toContain(
      "final_pipeline",
    );
    await call("DELETE /changed");
  });

  it("has a finding while its index exists", { timeout: 60_000 }, async () => {
    const statusWith = (isShown: boolean) => async (): Promise<string | undefined> => {
      const { stdout: text } = await admin("status");
      return text.includes("kstem") === isShown ? text.replaceAll(/\s+/g, " ") : undefined;
    };
    await cluster.createIndex("shop", { settings: { analysis }, mappings });
    expect(await eventually("the finding appears", statusWith(true))).toContain(
      "Index shop needs the filter [kstem] of the analyzer [a], which quidditch-node lacks: searches in field [title] will fail",
    );
    await call("DELETE /shop");
    await eventually("the finding ends", statusWith(false));
  });
});
