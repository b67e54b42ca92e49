/** Aliases and templates over HTTP, and what a new index gets from them. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { plainCaller } from "../../../../../src/common/security/access/callers.js";
import { createIndex } from "../../../../../src/master/api/operations/indices.js";
import { wire } from "../../../../../src/common/net/protocol/load.js";
import { doOverlap } from "../../../../../src/master/api/operations/pattern-overlap.js";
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

async function create(name: string, body: unknown = {}): Promise<IndexRecord> {
  const { status, json } = await http.sendJson(`PUT /${name}?wait_for_active_shards=0`, body);
  expect({ status, json }).toMatchObject({ status: 200 });
  return index(name);
}

function index(name: string): IndexRecord {
  const found = http.controlPlane.state.indices.get(name);
  if (found === undefined) throw new Error(`no index ${name}`);
  return found;
}

/** Sends a request that must be accepted. */
async function done(request: string, body?: unknown): Promise<void> {
  const { status, json } = await http.sendJson(request, body);
  expect({ status, json }).toEqual({ status: 200, json: { acknowledged: true } });
}

async function refused(request: string, body?: unknown): Promise<string> {
  const { status, json } = await http.sendJson(request, body);
  const { error } = json as { readonly error: { readonly type: string; readonly reason: string } };
  return `${String(status)} ${error.type}: ${error.reason}`;
}

describe("POST /_aliases", () => {
  it("applies all actions or none", async () => {
    for (const name of ["a1", "a2", "old"]) await create(name);
    const add = { add: { index: "a*", alias: "a", filter: { term: { x: 1 } }, is_hidden: true } };
    const swap = [{ remove_index: { index: "old" } }, { add: { index: "a1", alias: "old" } }];
    await done("POST /_aliases", { actions: [add, ...swap] });
    expect(index("a1").aliases).toEqual({ a: '{"term":{"x":1}}', old: "" });
    expect(index("a2").aliasOptions).toEqual({ a: { isHidden: true } });
    expect(http.controlPlane.state.indices.has("old")).toBe(false);
    const half = [{ add: { index: "a2", alias: "b" } }, { add: { index: "none", alias: "b" } }];
    expect(await refused("POST /_aliases", { actions: half })).toMatch(/^404 index_not_found_exc/);
    expect(index("a2").aliases).not.toHaveProperty("b");
  });

  it("removes the aliases that match a wildcard pattern", async () => {
    await create("a", { aliases: { x1: {}, x2: {}, y: {} } });
    await done("POST /_aliases", { actions: [{ remove: { index: "a", alias: "x*" } }] });
    expect(Object.keys(index("a").aliases)).toEqual(["y"]);
    const remove = (more: object): unknown => ({
      actions: [{ remove: { index: "a", alias: "x1", ...more } }],
    });
    const missing = /^404 aliases_not_found_exception: /;
    expect(await refused("POST /_aliases", remove({}))).toMatch(missing);
    expect(await refused("POST /_aliases", remove({ must_exist: true }))).toMatch(missing);
    await done("POST /_aliases", remove({ must_exist: false }));
  });

  it.each([
    ["a body without actions", {}, "No action specified"],
    [
      "an unknown action",
      { actions: [{ ad: {} }] },
      "unknown field [ad]; use [add, remove, remove_index]",
    ],
    [
      "an add action without an index",
      { actions: [{ add: { alias: "x" } }] },
      "One of [index] or [indices] is required",
    ],
    [
      "an add action without an alias",
      { actions: [{ add: { index: "a" } }] },
      "One of [alias] or [aliases] is required",
    ],
    [
      "an unknown field in an action",
      { actions: [{ add: { index: "a", alias: "x", rooting: 1 } }] },
      "unknown field [rooting]",
    ],
  ])("rejects %s", async (_case, body, text) => {
    await create("a");
    expect(await refused("POST /_aliases", body)).toContain(text);
  });
});

describe("/{index}/_alias/{name}", () => {
  it("adds aliases with PUT and removes them with DELETE", async () => {
    await create("a");
    await done("PUT /a/_alias/x", { routing: "r" });
    await done("PUT /a/_alias/y");
    expect(index("a").aliases).toEqual({ x: "", y: "" });
    await done("DELETE /a/_alias/x,y");
    expect(index("a").aliases).toEqual({});
    expect(await refused("DELETE /a/_alias/x")).toBe(
      "404 aliases_not_found_exception: aliases [x] missing",
    );
  });
});

describe("index templates", () => {
  const component = {
    template: {
      settings: { number_of_shards: 2, "index.codec": "zstd" },
      mappings: { properties: { id: { type: "keyword" }, at: { type: "date" } } },
      aliases: { everything: {} },
    },
  };
  const template = {
    index_patterns: "logs-*",
    composed_of: ["base"],
    priority: 5,
    template: { settings: { index: { number_of_replicas: 1, refresh_interval: "9s" } } },
  };

  beforeEach(async () => {
    await done("PUT /_component_template/base", component);
    await done("PUT /_index_template/logs", template);
    const low = { index_patterns: ["*"], template: { settings: { number_of_shards: 9 } } };
    await done("PUT /_index_template/low", low);
  });

  it("the body of a create-index request overrides the index template and its component templates", async () => {
    const made = await create("logs-1", {
      settings: { refresh_interval: "1s" },
      mappings: { properties: { id: { type: "long" }, n: { type: "text" } } },
      aliases: { mine: {} },
    });
    expect(made.settings).toMatchObject({
      numberOfShards: 2,
      numberOfReplicas: 1,
      refreshInterval: "1s",
      custom: { "index.codec": "zstd" },
    });
    expect(toMappingTree(made.mappings)).toEqual({
      properties: { at: { type: "date" }, id: { type: "long" }, n: { type: "text" } },
    });
    expect(Object.keys(made.aliases)).toEqual(["everything", "mine"]);
    expect((await create("other")).settings.numberOfShards).toBe(9);
  });

  it("a template applies to an index that is created over gRPC", async () => {
    const context = {
      caller: plainCaller(["admin"]),
      peerHost: "127.0.0.1",
      origin: "127.0.0.1:1",
      requestId: "",
      signal: new AbortController().signal,
      deadlineMs: http.clock.monotonicMs() + 5_000,
      callerDeadlineMs: undefined,
    };
    const settings = { number_of_replicas: 0 };
    const request = { index_name: "logs-grpc", settings, wait_for_active_shards: 0 };
    const { requestSerialize, requestDeserialize } = wire.MasterService.service.CreateIndex;
    await createIndex(requestDeserialize(requestSerialize(request)), context, http.deps);
    const { numberOfShards, numberOfReplicas } = index("logs-grpc").settings;
    expect([numberOfShards, numberOfReplicas]).toEqual([2, 0]);
    expect(toMappingTree(index("logs-grpc").mappings)).toEqual(component.template.mappings);
  });

  it("a template can be simulated by index name, by template name, or from a body", async () => {
    const simulated = {
      template: {
        settings: {
          index: {
            codec: "zstd",
            number_of_shards: "2",
            number_of_replicas: "1",
            refresh_interval: "9s",
          },
        },
        mappings: component.template.mappings,
        aliases: { everything: {} },
      },
      overlapping: [{ name: "low", index_patterns: ["*"] }],
    };
    expect((await http.sendJson("POST /_index_template/_simulate_index/logs-7")).json).toEqual(
      simulated,
    );
    expect((await http.sendJson("POST /_index_template/_simulate/logs")).json).toEqual(simulated);
    const other = { ...template, priority: 6 };
    expect((await http.sendJson("POST /_index_template/_simulate", other)).json).toMatchObject({
      template: simulated.template,
      overlapping: [{ name: "logs" }, { name: "low" }],
    });
  });

  it("conflicting, incomplete or invalid template requests are rejected", async () => {
    const rival = { ...template, index_patterns: ["*-1"] };
    expect(await refused("PUT /_index_template/rival", rival)).toContain(
      "matching patterns from existing templates [logs] with patterns (logs => [logs-*]) that have " +
        "the same priority [5]",
    );
    expect(
      await refused("PUT /_index_template/x", { ...rival, priority: 6, composed_of: ["no"] }),
    ).toMatch(/^400 .*\[no\]/);
    expect(await refused("PUT /_index_template/x", {})).toContain("Required [index_patterns]");
    expect(await refused("PUT /_index_template/logs?create=true", template)).toContain("exists");
    expect(await refused("DELETE /_component_template/base")).toContain("still in use");
    expect(await refused("DELETE /_index_template/none")).toBe(
      "404 index_template_missing_exception: index_template [none] missing",
    );
    const wrong = { template: { settings: { shards: 1 } } };
    expect(await refused("PUT /_component_template/c", wrong)).toContain("[index.shards]");
  });

  it("a legacy template applies only if no composable template matches", async () => {
    await done("DELETE /_index_template/low");
    const old = { order: 1, settings: { number_of_shards: 3 }, aliases: { "{index}-all": {} } };
    await done("PUT /_template/old", { ...old, index_patterns: ["*"] });
    await done("PUT /_template/older", {
      template: "m*",
      settings: { number_of_shards: 4, priority: 1 },
    });
    const made = await create("metrics");
    expect(made.settings).toMatchObject({ numberOfShards: 3, custom: { "index.priority": "1" } });
    expect(Object.keys(made.aliases)).toEqual(["metrics-all"]);
    expect((await create("logs-2")).settings.numberOfShards).toBe(2);
    await done("DELETE /_template/old*");
    expect((await create("more")).settings.numberOfShards).toBe(1);
  });
});

describe("the check whether two index patterns can match the same name", () => {
  it.each([
    ["a*", "*b", true],
    ["a*", "b*", false],
    ["*a*", "b*c", true],
    ["a*c", "a*b", false],
    ["logs-*", "logs-1", true],
    ["logs-*", "logs", false],
    ["a*b*c", "ac", false],
    ["*", "", true],
  ])("returns $2 for %j and %j", (one, other, expected) => {
    expect([doOverlap(one, other), doOverlap(other, one)]).toEqual([expected, expected]);
  });
});
