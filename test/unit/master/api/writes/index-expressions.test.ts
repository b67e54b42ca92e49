/** Paths and bodies name indices by aliases, patterns and date math. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { HttpHarness } from "../../../../support/api/http-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(async () => {
  await http.stop();
});

const now = "?wait_for_active_shards=0";

async function ok(request: string, body?: unknown): Promise<unknown> {
  const [method = "", path = ""] = request.split(" ");
  const encoded = path.replace(/<[^>]*>/g, (name) => encodeURIComponent(name));
  const { status, json } = await http.sendJson(`${method} ${encoded}`, body);
  expect(status, `${request}: ${JSON.stringify(json)}`).toBe(200);
  return json;
}

function names(): string[] {
  return [...http.controlPlane.state.indices.keys()].sort();
}

/** Index of some days ago. */
function logsOf(days: number): string {
  const date = new Date(http.clock.wallMs() - days * 86_400_000).toISOString();
  return `logs-${date.slice(0, 10).replaceAll("-", ".")}`;
}

describe("aliases in index expressions", () => {
  beforeEach(async () => {
    for (const name of ["a", "b", "c"]) http.controlPlane.accept(indexCreate(name));
    const add = [
      { add: { indices: ["a", "b"], alias: "both" } },
      { add: { index: "c", alias: "one" } },
    ];
    await ok("POST /_aliases", { actions: add });
  });

  it.each([
    ["an alias selects all of its indices", "both", ["a", "b"]],
    ["a list can mix aliases and indices", "both,c", ["a", "b", "c"]],
    ["a wildcard matches alias names", "bo*", ["a", "b"]],
    ["excluding an alias by wildcard excludes all indices of that alias", "*,-bo*", ["c"]],
    ["excluding an alias by wildcard excludes the alias's only index", "*,-on*", ["a", "b"]],
    ["an alias selects its only index", "one", ["c"]],
  ])("%s", async (_case, expression, indices) => {
    await ok(`PUT /${expression}/_settings`, { "index.refresh_interval": "7s" });
    await ok(`PUT /${expression}/_mapping`, { properties: { at: { type: "date" } } });
    const changed = names().filter((name) => {
      const record = http.controlPlane.state.indices.get(name);
      return record?.settings.refreshInterval === "7s" && JSON.stringify(record.mappings) !== "{}";
    });
    expect(changed).toEqual(indices);
    for (const path of [`/${expression}`, `/${expression}/_settings`, `/${expression}/_mapping`]) {
      expect(Object.keys((await ok(`GET ${path}`)) as object)).toEqual(indices);
    }
    const health = await ok(`GET /_cluster/health/${expression}?level=indices`);
    expect(Object.keys((health as { indices: object }).indices)).toEqual(indices);
    const closed = await ok(`POST /${expression}/_close`);
    expect(Object.keys((closed as { indices: object }).indices)).toEqual(indices);
    const states = (): string[] =>
      names().filter((name) => http.controlPlane.state.indices.get(name)?.state === "closed");
    expect(states()).toEqual(indices);
    await ok(`POST /${expression}/_open${now}`);
    expect(states()).toEqual([]);
  });

  it("requests that need a concrete index, such as DELETE, reject an alias", async () => {
    const actions = [{ remove_index: { index: "one" } }];
    const refused: readonly (readonly [string, unknown])[] = [
      ["DELETE /one", undefined],
      ["POST /_aliases", { actions }],
      ["PUT /one/_alias/other", undefined],
    ];
    for (const [request, body] of refused) {
      const { status, json } = await http.sendJson(request, body);
      expect(status, request).toBe(400);
      expect(JSON.stringify(json), request).toContain("[one] matches an alias");
    }
    await ok("DELETE /on*");
    await ok("DELETE /one?ignore_unavailable=true");
    expect(names()).toEqual(["a", "b", "c"]);
  });

  it("write_index_only=true changes only the mapping of the alias's write index", async () => {
    const mapping = { properties: { at: { type: "date" } } };
    const path = "/both/_mapping?write_index_only=true";
    expect((await http.sendJson(`PUT ${path}`, mapping)).status).toBe(400);
    await ok("PUT /b/_alias/both", { is_write_index: true });
    await ok(`PUT ${path}`, mapping);
    await ok("PUT /one/_mapping?write_index_only=true", mapping);
    const changed = names().filter(
      (name) => JSON.stringify(http.controlPlane.state.indices.get(name)?.mappings) !== "{}",
    );
    expect(changed).toEqual(["b", "c"]);
  });
});

describe("date math in index names", () => {
  it("is resolved in every kind of request", async () => {
    const today = logsOf(0);
    expect(await ok(`PUT /<logs-{now/d}>${now}`)).toMatchObject({ index: today });
    await ok(`PUT /<logs-{now/d-1d}>${now}`);
    await ok(`PUT /other${now}`);
    expect(names()).toEqual([logsOf(1), today, "other"].sort());
    for (const path of ["", "/_settings", "/_mapping", "/_alias"]) {
      expect(Object.keys((await ok(`GET /<logs-{now/d}>${path}`)) as object)).toEqual([today]);
    }
    expect(await ok("GET /_cluster/health/<logs-{now/d}>?level=indices")).toMatchObject({
      indices: { [today]: {} },
    });
    expect(await ok("GET /<logs-{now/d}>/_stats")).toMatchObject({ _shards: { total: 2 } });
    expect(await ok("GET /_cat/indices/<logs-{now/d}>?format=json&h=index")).toEqual([
      { index: today },
    ]);
    const actions = [
      { add: { index: "<logs-{now/d}>", alias: "logs" } },
      { add: { indices: ["<logs-{now/d-1d}>", "other"], alias: "old" } },
    ];
    await ok("POST /_aliases", { actions });
    const aliases = names().map((name) => http.controlPlane.state.indices.get(name)?.aliases);
    expect(aliases).toEqual([{ old: "" }, { logs: "" }, { old: "" }]);
    await ok("DELETE /<logs-{now/d-1d}>?ignore_unavailable=true");
    expect(names()).toEqual([today, "other"]);
    await ok("POST /_aliases", { actions: [{ remove_index: { index: "<logs-{now/d}>" } }] });
    expect(names()).toEqual(["other"]);
  });

  it("is rejected in template patterns, because such a pattern can never match", async () => {
    for (const pattern of ["<logs-{now/d}>", "a b", "_a*", "a,b", "a#b"]) {
      for (const kind of ["_index_template", "_template"]) {
        const { status, json } = await http.sendJson(`PUT /${kind}/t`, {
          index_patterns: [pattern],
        });
        expect(status, pattern).toBe(400);
        expect(JSON.stringify(json), pattern).toContain("matches no index");
      }
    }
  });

  it("is rejected with a parse_exception if it is invalid", async () => {
    const { status, json } = await http.sendJson(`GET /${encodeURIComponent("<a-{soon}>")}`);
    expect({ status, json }).toMatchObject({
      status: 400,
      json: { error: { type: "parse_exception" } },
    });
  });
});

describe("alias requests", () => {
  it.each([
    ["PUT /_alias", { index: "a", alias: "x" }],
    ["PUT /_alias/x", { index: "a" }],
    ["POST /_aliases/x", { index: "a" }],
    ["PUT /a/_alias", { alias: "x", routing: "1" }],
    ["PUT /a/_aliases/x", undefined],
  ])("%s adds an alias", async (request, body) => {
    http.controlPlane.accept(indexCreate("a"));
    await ok(request, body);
    expect(http.controlPlane.state.indices.get("a")?.aliases).toEqual({ x: "" });
  });

  it.each([
    ["remove_index", { remove_index: { index: "gone", must_exist: false } }],
    ["add", { add: { index: "a", alias: "x", must_exist: true } }],
  ])(
    "POST /_aliases rejects must_exist in the %s action, as OpenSearch does",
    async (_case, action) => {
      http.controlPlane.accept(indexCreate("a"));
      const { status, json } = await http.sendJson("POST /_aliases", { actions: [action] });
      expect(status).toBe(400);
      expect(JSON.stringify(json)).toContain("unknown field [must_exist]");
    },
  );
});
