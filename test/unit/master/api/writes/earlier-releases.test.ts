/** Templates and settings that earlier releases accepted, and that requests cannot contain today. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { canonicalJson } from "../../../../../src/common/base/canonical-json.js";
import { limits } from "../../../../../src/common/model/limits.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { featureVersions } from "../../../../../src/master/state/versions.js";

let http: HttpHarness;

beforeEach(() => {
  http = new HttpHarness();
});

afterEach(async () => {
  await http.stop();
});

async function accepted(request: string, body?: unknown): Promise<unknown> {
  const { status, json } = await http.sendJson(request, body);
  expect({ request, status, json }).toMatchObject({ request, status: 200 });
  return json;
}

function store(template: "index" | "component" | "legacy", name: string, body: object): void {
  const text = canonicalJson(body, limits.jsonDepthMax) ?? "";
  http.controlPlane.accept({ kind: "template.set", template, name, body: text, mustBeNew: false });
}

describe("an invalid template that an earlier release stored", () => {
  const parts: readonly (readonly [fault: string, part: object, stored: object])[] = [
    [
      "an unknown query in an alias filter",
      { aliases: { x: { filter: { unknown: {} } } } },
      { aliases: { x: '{"unknown":{}}' } },
    ],
    [
      "an alias filter that is not an object",
      { aliases: { x: { filter: "tenant=1" } } },
      { aliases: { x: "tenant=1" } },
    ],
    [
      "an alias with an empty routing value",
      { aliases: { x: { routing: "" } } },
      { aliases: { x: "" } },
    ],
    [
      "an invalid value of `dynamic`",
      { mappings: { dynamic: "maybe" } },
      { mappings: '{"dynamic":"maybe"}' },
    ],
    [
      "an invalid value of `ignore_above`",
      { mappings: { properties: { "a.b": { type: "keyword", ignore_above: "x" } } } },
      {
        mappings: '{"properties":{"a":{"properties":{"b":{"ignore_above":"x","type":"keyword"}}}}}',
      },
    ],
    [
      "invalid setting values",
      { settings: { index: { codec: "fast", refresh_interval: "often" } } },
      { settings: { refreshInterval: "often", custom: { "index.codec": "fast" } } },
    ],
  ];

  it.each(parts)("still applies to new indices despite %s", async (_case, part, stored) => {
    await http.start();
    store("index", "composed", { index_patterns: ["a*"], template: part });
    store("legacy", "legacy", { index_patterns: ["b*"], order: 0, ...part });
    for (const name of ["a", "b"]) {
      await accepted(`PUT /${name}?wait_for_active_shards=0`);
      expect(http.controlPlane.state.indices.get(name)).toMatchObject(stored);
      await accepted(`PUT /${name}/_mapping`, { properties: { added: { type: "long" } } });
      http.controlPlane.accept({ kind: "index.delete", name });
    }
    await accepted("GET /_index_template/composed");
    await accepted("GET /_template/legacy");
  });

  it("still allows index creation despite an index sort on a text field", async () => {
    await http.start();
    const mappings = { properties: { a: { type: "text" } } };
    store("legacy", "sorted", {
      index_patterns: ["a*"],
      settings: { "index.sort.field": "a" },
      mappings,
    });
    await accepted("PUT /a?wait_for_active_shards=0");
  });

  it("does not block updates of its component templates", async () => {
    await http.start();
    store("component", "part", { template: {} });
    const template = { mappings: { dynamic: "maybe" } };
    store("index", "user", { index_patterns: ["a*"], composed_of: ["part"], template });
    await accepted("PUT /_component_template/part", { template: { settings: { codec: "zstd" } } });
  });
});

describe("an index setting that an earlier release stored", () => {
  it("can be changed and removed although its name is no longer accepted", async () => {
    await http.start();
    const name = "index.quidditch.retention";
    http.controlPlane.accept(indexCreate("a", { custom: { [name]: "7d" } }));
    http.controlPlane.accept(indexCreate("b"));
    const valueOf = (index: string): string | undefined =>
      http.controlPlane.state.indices.get(index)?.settings.custom[name];
    await accepted("PUT /a/_settings", { [name]: "8d" });
    expect(valueOf("a")).toBe("8d");
    await accepted("PUT /a/_settings", { [name]: null });
    expect(valueOf("a")).toBeUndefined();
    expect((await http.sendJson("PUT /b/_settings", { [name]: "8d" })).status).toBe(400);
  });
});

describe("a cluster setting that an earlier release stored", () => {
  const enable = "cluster.routing.allocation.enable";

  function set(changes: Readonly<Record<string, string>>): void {
    http.controlPlane.accept({ kind: "cluster.settings", changes });
  }

  it("can be removed although its name is no longer accepted", async () => {
    await http.start();
    const changes = { "node.name": "a", "cluster.name": "b", "discovery.zen.x": "1", foo: "2" };
    set(changes);
    await accepted("PUT /_cluster/settings", { persistent: { foo: "3" } });
    expect(http.controlPlane.state.settings["foo"]).toBe("3");
    for (const name of Object.keys(changes)) {
      await accepted("PUT /_cluster/settings", { persistent: { [name]: null } });
    }
    expect(http.controlPlane.state.settings).toEqual({});
  });

  it("can be reset as a transient setting during a rolling upgrade", async () => {
    await http.start(featureVersions.transientSettings - 1);
    set({ [enable]: "none" });
    await accepted("PUT /_cluster/settings", { transient: { [enable]: null } });
    expect(http.controlPlane.state.settings).toEqual({});
    await accepted("PUT /_cluster/settings", { transient: { [enable]: "none" } });
    expect(http.controlPlane.state.settings).toEqual({ [enable]: "none" });
  });

  it("is reported as persistent if a request tries to reset it as transient", async () => {
    await http.start();
    set({ [enable]: "none" });
    const reset = { transient: { [enable]: null } };
    const { headers } = await http.sendJson("PUT /_cluster/settings", reset);
    expect(headers.get("warning")).toContain("reset it in [persistent]");
  });
});

describe("as in release 0.6, and unlike in OpenSearch", () => {
  it("an index can be sorted by each type of number", async () => {
    await http.start();
    for (const type of "byte short integer long unsigned_long half_float float double".split(" ")) {
      await accepted(`PUT /${type}?wait_for_active_shards=0`, {
        settings: { "index.sort.field": "a" },
        mappings: { properties: { a: { type } } },
      });
    }
  });
});
