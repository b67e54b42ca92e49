/** Blocks and the limit of shards, with the statuses and error types of OpenSearch. */
import { afterEach, expect, it } from "vitest";

import { protectionFindings } from "../../../../../src/master/api/findings/protection-findings.js";
import { featureVersionMax, featureVersions } from "../../../../../src/master/state/versions.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

let http: HttpHarness;

afterEach(() => http.stop());

async function start(featureVersion = featureVersionMax): Promise<void> {
  http = new HttpHarness();
  await http.start(featureVersion);
  await http.sendJson("PUT /logs?wait_for_active_shards=0");
}

async function outcome(request: string, body?: object): Promise<string> {
  const { status, json } = await http.sendJson(request, body);
  const { error } = json as { readonly error?: { readonly type: string } };
  return `${String(status)} ${error?.type ?? ""}`.trim();
}

function set(settings: object, layer = "persistent"): Promise<string> {
  return outcome("PUT /_cluster/settings", { [layer]: settings });
}

function create(name: string, settings: object = {}): Promise<string> {
  return outcome(`PUT /${name}?wait_for_active_shards=0`, { settings });
}

const changes: readonly (readonly [string, object?])[] = [
  ["PUT /books?wait_for_active_shards=0"],
  ["PUT /logs/_settings", { number_of_replicas: 0 }],
  ["PUT /logs/_mapping", { properties: { a: { type: "long" } } }],
  ["PUT /logs/_alias/all"],
  ["POST /logs/_close"],
  ["PUT /_template/t", { index_patterns: ["t*"] }],
  ["PUT /_cluster/settings", { persistent: { "cluster.routing.rebalance.enable": "none" } }],
];
const blocked = "403 cluster_block_exception";

it.each([
  { name: "read_only", layer: "persistent", deletion: blocked },
  { name: "read_only", layer: "transient", deletion: blocked },
  { name: "read_only_allow_delete", layer: "persistent", deletion: "200" },
])(
  "the $layer setting cluster.blocks.$name blocks metadata changes",
  async ({ name, layer, deletion }) => {
    await start();
    const key = `cluster.blocks.${name}`;
    await set({ [key]: true }, layer);
    for (const [request, body] of changes)
      expect([request, await outcome(request, body)]).toEqual([request, blocked]);
    expect(protectionFindings(http.controlPlane.state)).toMatchObject([
      { kind: "cluster_read_only", commands: [`settings unset ${key}`] },
    ]);
    expect(await outcome("DELETE /logs")).toBe(deletion);
    expect(await set({ [key]: null }, layer)).toBe("200");
    expect(await create("books")).toBe("200");
  },
);

it("cluster.blocks.create_index blocks index creation but no other metadata change", async () => {
  await start();
  await set({ "cluster.blocks.create_index": true });
  expect(await create("books")).toBe("403 index_create_block_exception");
  for (const [request, body] of changes.slice(1)) expect(await outcome(request, body)).toBe("200");
});

it("cluster.max_shards_per_node limits the shard copies of open indices", async () => {
  await start();
  const exceeded = "400 validation_exception";
  await outcome("PUT /logs/_settings", { number_of_replicas: 1 });
  await set({ "cluster.max_shards_per_node": 2 });
  expect(await create("books", { number_of_shards: 3, number_of_replicas: 0 })).toBe(exceeded);
  expect(await create("books", { number_of_shards: 2, number_of_replicas: 0 })).toBe("200");
  expect(await outcome("PUT /books/_settings", { number_of_replicas: 1 })).toBe(exceeded);
  await outcome("POST /logs/_close?wait_for_active_shards=0");
  expect(await outcome("PUT /books/_settings", { number_of_replicas: 1 })).toBe("200");
  expect(await outcome("POST /logs/_open?wait_for_active_shards=0")).toBe(exceeded);
});

it.each([
  ["cluster.blocks.read_only", "true"],
  ["cluster.blocks.read_only_allow_delete", "true"],
  ["cluster.blocks.create_index", "true"],
  ["cluster.max_shards_per_node", "1"],
])(
  "setting %s during a rolling upgrade has no effect until it is set again afterwards",
  async (key, value) => {
    await start(featureVersions.protections - 1);
    const { headers } = await http.sendJson("PUT /_cluster/settings", {
      persistent: { [key]: value },
    });
    expect(headers.get("warning")).toContain("upgrade finish");
    http.controlPlane.accept({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    expect(await create("books", { number_of_shards: 3 })).toBe("200");
    expect(protectionFindings(http.controlPlane.state)).toMatchObject([
      { kind: "setting_without_effect", commands: [`settings set ${key}=${value}`] },
    ]);
    await set({ [key]: value });
    expect(await create("films")).not.toBe("200");
    const kinds = protectionFindings(http.controlPlane.state).map(({ kind }) => kind);
    expect(kinds).not.toContain("setting_without_effect");
  },
);

it("very long setting values and alias filters are rejected during a rolling upgrade", async () => {
  await start(featureVersions.longValues - 1);
  const words = Array.from({ length: 2000 }, (_, at) => `event.field_number_${String(at)}`);
  const requests = (): Promise<string[]> =>
    Promise.all([
      create("books", { "index.query.default_field": words }),
      set({ "cluster.routing.allocation.exclude._name": words.join(",") }),
      outcome("PUT /logs/_alias/some", { filter: { terms: { user: words } } }),
    ]);
  expect(await requests()).not.toContain("200");
  http.controlPlane.accept({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  expect(await requests()).toEqual(["200", "200", "200"]);
});

const manyAliases = Array.from({ length: 10_001 }, (_, at) => [`a${String(at)}`, {}] as const);

it.each([
  ["an oversized setting", { settings: { "index.query.default_field": "x".repeat(524_289) } }],
  ["too many aliases", { aliases: Object.fromEntries(manyAliases) }],
  ["too many replicas", { settings: { number_of_replicas: 40 } }],
  [
    "an oversized alias filter",
    { aliases: { a: { filter: { term: { a: "x".repeat(262_145) } } } } },
  ],
  ["an overlong field name", { mappings: { properties: { ["x".repeat(513)]: { type: "long" } } } }],
])("legacy, component and index templates with %s are rejected", async (_what, template) => {
  await start();
  const patterns = { index_patterns: ["t*"] };
  for (const [path, body] of [
    ["_template", { ...patterns, ...template }],
    ["_component_template", { template }],
    ["_index_template", { ...patterns, template }],
  ] as const) {
    const { status, json } = await http.sendJson(`PUT /${path}/t`, body);
    expect([path, status]).toEqual([path, 400]);
    expect(JSON.stringify(json)).toMatch(/at most|32/);
  }
});

it("an index template is rejected if its component templates together exceed the size of one Raft log entry", async () => {
  await start();
  const put = (name: string, template: object): Promise<string> =>
    outcome(`PUT /_component_template/${name}`, { template });
  const large = { mappings: { _meta: { pad: "x".repeat(700_000) } } };
  await put("a", { settings: { "index.query.default_field": "x".repeat(400_000) } });
  await put("b", {});
  await put("c", large);
  const composed = (last: string): Promise<string> =>
    outcome("PUT /_index_template/t", { index_patterns: ["t*"], composed_of: ["a", last] });
  expect(await composed("c")).toContain("400");
  expect(await composed("b")).toBe("200");
  expect(await put("b", large)).toContain("400");
  expect(await create("t1")).toBe("200");
});

it("an index rejects further settings once all its settings together would exceed the size limit", async () => {
  await start();
  const results = new Set<string>();
  for (let at = 0; at < 17; at += 1) {
    const value = "x".repeat(500_000);
    results.add(await outcome("PUT /logs/_settings", { [`index.plugins.a${String(at)}`]: value }));
  }
  expect([...results]).toEqual(["200", "400 validation_exception"]);
});

it("a rollover is recorded in rollover_info of the old index", async () => {
  await start();
  await outcome("PUT /logs/_alias/write");
  const conditions = { max_docs: 0, max_size: "5gb" };
  await outcome("POST /write/_rollover/logs-2?wait_for_active_shards=0", { conditions });
  const path = "metadata.indices.logs.rollover_info";
  const { json } = await http.sendJson(`GET /_cluster/state?filter_path=${path}`);
  const write = { met_conditions: { max_docs: 0 }, time: expect.any(Number) as number };
  expect(json).toEqual({ metadata: { indices: { logs: { rollover_info: { write } } } } });
});

it.each([
  ["read_only", "6"],
  ["create_index", "10"],
  ["read_only_allow_delete", "13"],
])("/_cluster/state reports the setting cluster.blocks.%s as block ID %s", async (name, id) => {
  await start();
  await set({ [`cluster.blocks.${name}`]: true });
  const { json } = await http.sendJson("GET /_cluster/state/blocks");
  expect(Object.keys((json as { blocks: { global: object } }).blocks.global)).toEqual([id]);
});

it.each([
  ["index.routing.allocation.exclude._ip", "10.0.0.0/8", "matches no node"],
  ["index.sort.field", "missing", "unknown index sort field"],
])(
  "index creation succeeds with a warning if a previously stored template has an invalid %s",
  async (key, value, text) => {
    await start();
    const body = `{"index_patterns":["old-*"],"template":{"settings":{"${key}":"${value}"}}}`;
    const template = { template: "index", name: "t", body, mustBeNew: false } as const;
    http.controlPlane.accept({ kind: "template.set", ...template });
    const { status, headers } = await http.sendJson("PUT /old-1?wait_for_active_shards=0");
    expect([status, headers.get("warning")]).toEqual([200, expect.stringContaining(text)]);
    expect(http.controlPlane.state.indices.get("old-1")?.settings.custom[key]).toContain(value);
    expect(await create("old-2", { [key]: value })).toContain("400");
  },
);
