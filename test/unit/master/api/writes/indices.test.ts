/** Indices over HTTP: creating, changing, opening, closing and deleting them. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { toMappingTree } from "../../../../../src/master/state/mappings/mapping.js";
import type { IndexRecord } from "../../../../../src/common/model/model.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(async () => {
  await http.stop();
});

const now = "?wait_for_active_shards=0";

function index(name: string): IndexRecord {
  const found = http.controlPlane.state.indices.get(name);
  if (found === undefined) throw new Error(`no index ${name}`);
  return found;
}

function names(): string[] {
  return [...http.controlPlane.state.indices.keys()].sort();
}

async function create(...created: readonly string[]): Promise<void> {
  for (const name of created) expect((await http.sendJson(`PUT /${name}${now}`)).status).toBe(200);
}

describe("PUT /{index}", () => {
  it("creates an index with the settings, mappings and aliases of the body", async () => {
    const body = {
      settings: { index: { number_of_shards: "2", number_of_replicas: 1, codec: "zstd" } },
      mappings: {
        dynamic: "strict",
        properties: { id: { type: "keyword", ignore_above: 64 }, at: { type: "date" } },
      },
      aliases: { all: {}, mine: { filter: { term: { id: "a" } }, routing: "1" } },
    };
    const { status, json, headers } = await http.sendJson(`PUT /logs${now}`, body);
    expect({ status, json }).toEqual({
      status: 200,
      json: { acknowledged: true, shards_acknowledged: true, index: "logs" },
    });
    expect(headers.get("warning")).toContain("[index.codec] has no effect here");
    const { settings, mappings, aliases, aliasOptions } = index("logs");
    expect(settings).toMatchObject({
      numberOfShards: 2,
      numberOfReplicas: 1,
      custom: { "index.codec": "zstd" },
    });
    expect(toMappingTree(mappings)).toEqual(body.mappings);
    expect(aliases).toEqual({ all: "", mine: '{"term":{"id":"a"}}' });
    expect(aliasOptions).toEqual({ mine: { indexRouting: "1", searchRouting: "1" } });
  });

  it("accepts a YAML body, or no body", async () => {
    const yaml = { method: "PUT", headers: { "content-type": "application/yaml" } };
    const url = `http://127.0.0.1:${String(http.port)}/a${now}`;
    const response = await fetch(url, { ...yaml, body: "settings:\n  number_of_shards: 3\n" });
    expect(response.status).toBe(200);
    expect(index("a").settings.numberOfShards).toBe(3);
    const bare = await fetch(url.replace("/a?", "/b?"), { method: "PUT" });
    expect([bare.status, index("b").settings.numberOfShards]).toEqual([200, 1]);
  });

  it.each([
    {
      fault: "a name that starts with a dash",
      path: "/-x",
      body: {},
      type: "invalid_index_name_exception",
      reason: "must not start with [_]",
    },
    {
      fault: "a name with an uppercase letter",
      path: "/Logs",
      body: {},
      type: "invalid_index_name_exception",
      reason: "must be lowercase",
    },
    {
      fault: "the name of an existing index",
      path: "/there",
      body: {},
      type: "resource_already_exists_exception",
      reason: "index [there/",
    },
    {
      fault: "an unknown key in the body",
      path: "/a",
      body: { setings: {} },
      type: "parse_exception",
      reason: "unknown key [setings]",
    },
    {
      fault: "an unknown setting",
      path: "/a",
      body: { settings: { shards: 1 } },
      type: "illegal_argument_exception",
      reason: "unknown setting [index.shards]",
    },
    {
      fault: "a non-numeric number_of_shards",
      path: "/a",
      body: { settings: { number_of_shards: "x" } },
      type: "illegal_argument_exception",
      reason: "Failed to parse value [x]",
    },
    {
      fault: "a mapping field without a type",
      path: "/a",
      body: { mappings: { properties: { f: {} } } },
      type: "mapper_parsing_exception",
      reason: "field [f]",
    },
    {
      fault: "an unknown field type",
      path: "/a",
      body: { mappings: { properties: { f: { type: "txt" } } } },
      type: "mapper_parsing_exception",
      reason: "No handler for type [txt] declared on field [f]",
    },
    {
      fault: "an unknown mapping parameter",
      path: "/a",
      body: { mappings: { properties: { f: { type: "text", analyser: "x" } } } },
      type: "mapper_parsing_exception",
      reason: "unknown parameter [analyser] on mapper [f] of type [text]",
    },
    {
      fault: "a wait_for_active_shards above the number of copies per shard",
      path: "/a?wait_for_active_shards=3",
      body: { settings: { number_of_replicas: 0 } },
      type: "illegal_argument_exception",
      reason: "has 1 copy",
    },
    {
      fault: "a non-numeric wait_for_active_shards",
      path: "/a?wait_for_active_shards=x",
      body: {},
      type: "illegal_argument_exception",
      reason: "[wait_for_active_shards]",
    },
    {
      fault: "an unknown query parameter",
      path: "/a?wait=1",
      body: {},
      type: "illegal_argument_exception",
      reason: "unrecognized parameter: [wait]",
    },
  ])("rejects $fault ($type)", async ({ path, body, type, reason }) => {
    await create("there");
    const { status, json } = await http.sendJson(`PUT ${path}`, body);
    expect({ status, json }).toMatchObject({ status: 400, json: { status: 400, error: { type } } });
    expect((json as { error: { reason: string } }).error.reason).toContain(reason);
    expect(names()).toEqual(["there"]);
  });
});

describe("a cluster in a rolling upgrade", () => {
  it("accepts only mappings that masters of the older release can store", async () => {
    await http.stop();
    http = new HttpHarness();
    await http.start(1);
    const simple = { properties: { id: { type: "keyword" } } };
    expect((await http.sendJson(`PUT /a${now}`, { mappings: simple })).status).toBe(200);
    expect(toMappingTree(index("a").mappings)).toEqual(simple);
    const more = { dynamic: "strict", ...simple };
    const { status, json } = await http.sendJson(`PUT /b${now}`, { mappings: more });
    expect([status, JSON.stringify(json)]).toEqual([
      400,
      expect.stringContaining("quidditch-admin upgrade finish"),
    ]);
  });
});

describe("DELETE /{index}", () => {
  it.each([
    ["one index by name", "a1", ["a2", "b", "c"]],
    ["a list of indices", "a1,b", ["a2", "c"]],
    ["the indices that match a pattern", "a*", ["b", "c"]],
    ["all indices except an excluded one", "*,-b", ["b"]],
    ["all indices", "_all", []],
    [
      "an existing index and ignores a missing one",
      "none,b?ignore_unavailable=true",
      ["a1", "a2", "c"],
    ],
    ["nothing if a pattern has no match", "x*", ["a1", "a2", "b", "c"]],
  ])("deletes %s (request path /%s)", async (_case, expression, left) => {
    await create("a1", "a2", "b", "c");
    const { status, json } = await http.sendJson(`DELETE /${expression}`);
    expect({ status, json }).toEqual({ status: 200, json: { acknowledged: true } });
    expect(names()).toEqual(left);
  });

  it("deletes nothing if the path names a missing index or an alias", async () => {
    await create("a");
    await http.sendJson(`PUT /b${now}`, { aliases: { also: {} } });
    const missing = await http.sendJson("DELETE /a,none");
    expect(missing).toMatchObject({
      status: 404,
      json: { error: { type: "index_not_found_exception", reason: "no such index [none]" } },
    });
    const alias = await http.sendJson("DELETE /also");
    expect(alias).toMatchObject({
      status: 400,
      json: { error: { type: "illegal_argument_exception" } },
    });
    const nothing = await http.sendJson("DELETE /x*?allow_no_indices=false");
    expect(nothing.status).toBe(404);
    expect(names()).toEqual(["a", "b"]);
  });

  it("rejects _all and wildcards if action.destructive_requires_name is true", async () => {
    await create("a");
    const changes = { "action.destructive_requires_name": "true" };
    http.controlPlane.accept({ kind: "cluster.settings", changes });
    expect((await http.sendJson("DELETE /_all")).status).toBe(400);
    expect((await http.sendJson("POST /*/_close")).status).toBe(400);
    expect((await http.sendJson("DELETE /a")).status).toBe(200);
  });
});

describe("changes to existing indices", () => {
  it("_close closes indices, and _open opens them", async () => {
    await create("a1", "a2");
    const closed = await http.sendJson(`POST /a*/_close${now}`);
    const indices = { a1: { closed: true }, a2: { closed: true } };
    expect(closed.json).toEqual({ acknowledged: true, shards_acknowledged: true, indices });
    expect(index("a1").state).toBe("closed");
    const opened = await http.sendJson(`POST /a1/_open${now}`);
    expect(opened.json).toEqual({ acknowledged: true, shards_acknowledged: true });
    expect([index("a1").state, index("a2").state]).toEqual(["open", "closed"]);
    const again = await http.sendJson(`POST /a2/_close${now}`);
    expect(again.json).toEqual({ acknowledged: true, shards_acknowledged: false, indices: {} });
  });

  it.each([
    ["read_only_allow_delete", 429, 200],
    ["read_only", 403, 403],
    ["metadata", 403, 403],
  ])(
    "a change is rejected with status $1 if index.blocks.%s is true",
    async (block, status, statusOfDelete) => {
      await create("logs");
      const set = (value: boolean | null): Promise<{ readonly status: number }> =>
        http.sendJson("PUT /logs/_settings", { [`index.blocks.${block}`]: value });
      expect((await set(true)).status).toBe(200);
      const refresh = { "index.refresh_interval": "5s" };
      expect((await http.sendJson("PUT /logs/_settings", refresh)).status).toBe(status);
      expect((await http.sendJson("POST /logs/_close")).status).toBe(status);
      expect((await http.sendJson("DELETE /logs")).status).toBe(statusOfDelete);
      if (statusOfDelete === 200) return;
      expect((await set(null)).status).toBe(200);
      expect((await http.sendJson("PUT /logs/_settings", refresh)).status).toBe(200);
    },
  );

  it("PUT _settings supports nested and flat keys, null, and preserve_existing", async () => {
    await create("a1", "a2");
    const path = "/a*/_settings";
    for (const body of [
      { index: { number_of_replicas: 1 } },
      { settings: { "index.blocks.write": true } },
      { refresh_interval: "5s" },
    ]) {
      expect((await http.sendJson(`PUT ${path}`, body)).json).toEqual({ acknowledged: true });
    }
    const { numberOfReplicas, refreshInterval, custom } = index("a2").settings;
    expect({ numberOfReplicas, refreshInterval, custom }).toEqual({
      numberOfReplicas: 1,
      refreshInterval: "5s",
      custom: { "index.blocks.write": "true" },
    });
    await http.sendJson("PUT /_settings", {
      "index.blocks.*": null,
      "index.refresh_interval": null,
    });
    expect(index("a1").settings).toMatchObject({ refreshInterval: "", custom: {} });
    await http.sendJson("PUT /a1/_settings?preserve_existing=true", {
      number_of_replicas: 0,
      "index.priority": 3,
    });
    const { numberOfReplicas: kept, custom: added } = index("a1").settings;
    expect([kept, added]).toEqual([1, { "index.priority": "3" }]);
  });

  it("PUT _settings rejects a body that is empty or changes number_of_shards", async () => {
    await http.sendJson(`PUT /two${now}`, { settings: { number_of_shards: 2 } });
    await create("one");
    const { status, json } = await http.sendJson("PUT /one,two/_settings", { number_of_shards: 2 });
    expect({ status, json }).toMatchObject({
      status: 400,
      json: { error: { type: "illegal_argument_exception" } },
    });
    expect((await http.sendJson("PUT /one/_settings", {})).json).toMatchObject({
      error: { type: "action_request_validation_exception" },
    });
  });

  it.each([
    [
      "change null_value of a keyword field",
      "null_value",
      { type: "keyword", null_value: "a" },
      { type: "keyword", null_value: "b" },
    ],
    [
      "enable index_phrases on a text field",
      "index_phrases",
      { type: "text" },
      { type: "text", index_phrases: true },
    ],
    [
      "enable doc_values on a binary field",
      "doc_values",
      { type: "binary" },
      { type: "binary", doc_values: true },
    ],
    [
      "disable doc_values on a binary field",
      "doc_values",
      { type: "binary", doc_values: true },
      { type: "binary" },
    ],
    [
      "enable doc_values on a wildcard field",
      "doc_values",
      { type: "wildcard" },
      { type: "wildcard", doc_values: true },
    ],
  ])("PUT _mapping cannot %s", async (_case, key, before, after) => {
    const both = (field: object, raw: object): object => ({
      properties: { field, title: { type: "text", fields: { raw } } },
    });
    await http.sendJson(`PUT /a${now}`, { mappings: both(before, before) });
    expect((await http.sendJson("PUT /a/_mapping", both(before, before))).status).toBe(200);
    for (const [name, mapping] of [
      ["field", both(after, before)],
      ["title.raw", both(before, after)],
    ] as const) {
      const { status, text } = await http.send("PUT /a/_mapping", JSON.stringify(mapping));
      expect([status, text]).toEqual([400, expect.stringContaining(`Mapper for [${name}]`)]);
      expect(text).toContain(`Cannot update parameter [${key}]`);
    }
  });

  it("PUT _mapping can add fields but not change the type of a field", async () => {
    await http.sendJson(`PUT /a${now}`, { mappings: { properties: { id: { type: "keyword" } } } });
    const added = { properties: { text: { type: "text" } } };
    expect((await http.sendJson("PUT /a/_mapping", added)).json).toEqual({ acknowledged: true });
    expect(toMappingTree(index("a").mappings)).toEqual({
      properties: { id: { type: "keyword" }, text: { type: "text" } },
    });
    const { status, json } = await http.sendJson("PUT /a/_mapping", {
      properties: { id: { type: "long" } },
    });
    expect({ status, json }).toMatchObject({ status: 400 });
    expect(json).toMatchObject({
      error: { reason: "mapper [id] cannot be changed from type [keyword] to [long]" },
    });
  });
});
