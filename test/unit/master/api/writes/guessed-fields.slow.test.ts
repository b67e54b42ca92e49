/** Fields that data nodes add to a mapping, as nodes and clients see them. */
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";

import {
  findMixedFields,
  formatFindings,
} from "../../../../../src/master/api/findings/format-findings.js";
import { snapshotEvents } from "../../../../../src/master/api/grpc/watch-events.js";
import { runToEnd } from "../../../../../src/common/base/steps.js";
import { messages } from "../../../../../src/common/net/protocol/load.js";
import { ClusterView } from "../../../../../src/node/library/routing/cluster-view.js";
import { stateBytes } from "../../../../../src/master/state/encoding/state-size.js";
import type { IndexRecord } from "../../../../../src/common/model/model.js";
import {
  createDirectService,
  type DirectServiceDeps,
} from "../../../../support/api/direct-service.js";
import { GrpcHarness } from "../../../../support/api/grpc-harness.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";
import { mappedFields } from "../../../../support/node-library/guessing.js";
import { engineNode } from "../../../../support/state/commands.js";

const long = { type: "long" };
const keyword = { type: "keyword" };
const text = { type: "text", fields: { keyword: { ...keyword, ignore_above: 256 } } };
const guessed = { meta: { guessed: "true" } };
const mixed = { meta: { guessed: "mixed" } };

let http: HttpHarness;
let memory: Pick<DirectServiceDeps, "capacities">;

beforeEach(async () => {
  http = new HttpHarness();
  memory = {};
  await http.start();
  for (const nodeId of ["n1", "n2"]) http.controlPlane.accept(engineNode(nodeId, 2));
  http.controlPlane.fixture.isThorough = false;
  http.controlPlane.fixture.startedIndex("logs", 1);
});

afterEach(() => http.stop());

const index = (name = "logs"): IndexRecord => http.controlPlane.fixture.index(name);
const stored = (): object => mappedFields(index());

/** A name that ends with `!` is mixed. */
function guess(
  given: Readonly<Record<string, object | string>>,
  other: object = {},
): Promise<object> {
  const call = createDirectService({
    ...http.deps,
    ...memory,
    advertiseHost: "",
    forwardToLeader: () => Promise.resolve({}),
  });
  const fields = Object.entries(given).map(([name, field]) => ({
    name: name.replace("!", ""),
    mapping_json: typeof field === "string" ? field : JSON.stringify(field),
    is_mixed: name.endsWith("!"),
  }));
  const request = { node_id: "n1", index_name: "logs", index_uuid: index().uuid, fields, ...other };
  return call("AddGuessedFields", request, {
    peerAddress: "n1:1",
    signal: new AbortController().signal,
  });
}

async function put(properties: object): Promise<number> {
  return (await http.sendJson("PUT /logs/_mapping", { properties })).status;
}

describe("AddGuessedFields", () => {
  it("normalizes and marks fields, adds their parents, and keeps the first type", async () => {
    await guess({ "a.b": { ...long, index: true }, t: text });
    await guess({ "a.b": keyword });
    expect(stored()).toEqual({
      a: { type: "object", ...guessed, properties: { b: { ...long, ...guessed } } },
      t: { ...text, ...guessed },
    });
  });

  it("marks only a guessed field as mixed, which is a finding", async () => {
    await put({ declared: long });
    await guess({ a: long });
    await guess({ "a!": "", "declared!": keyword, "b!": long });
    expect(stored()).toEqual({
      a: { ...long, ...mixed },
      b: { ...long, ...mixed },
      declared: long,
    });
    const { state } = http.controlPlane;
    const facts = { state, dataNodes: new Map(), mixedFields: runToEnd(findMixedFields(state)) };
    expect(formatFindings(facts as never)).toMatchObject([
      { kind: "mixed_fields", severity: "info", subjects: ["logs"] },
    ]);
  });

  it.each<[string, string, object | string]>([
    ["invalid JSON", "x", "{"],
    ["deep JSON", "x", `${"[".repeat(20_000)}${"]".repeat(20_000)}`],
    ["an unknown type", "x", { type: "none" }],
    ["an unknown analyzer", "x", { type: "text", analyzer: "none" }],
    ["the type alias", "x", { type: "alias", path: "a" }],
    ["properties", "x", { properties: { y: long } }],
    ["a leaf as its parent", "a.x", long],
    ["a reserved name", "_id.x", long],
    ["the name __proto__", "x.__proto__", long],
    ["an empty name", "x.", long],
    ["a long name", "x".repeat(600), long],
    ["too many levels", `${"x.".repeat(20)}x`, long],
  ])("skips a field with %s", async (_, name, field) => {
    expect(await guess({ a: long, [name]: field, z: long })).not.toMatchObject({ problem: "" });
    expect(Object.keys(stored())).toEqual(["a", "z"]);
  });

  it("stops at 1000 fields by default, including multi-fields", async () => {
    const fields = Object.fromEntries(Array.from({ length: 501 }, (_, at) => [`f${at}`, text]));
    expect(await guess(fields)).toMatchObject({ is_full: true });
    expect(Object.keys(stored())).toHaveLength(500);
  });

  it.each([
    ["a replica", { node_id: "n2" }, status.ABORTED],
    ["a replaced process", { process_uuid: "old" }, status.ABORTED],
    ["another index", { index_uuid: "old" }, status.NOT_FOUND],
    [
      "too many fields",
      { fields: Array.from({ length: 1001 }, () => ({})) },
      status.INVALID_ARGUMENT,
    ],
  ])("rejects a call for %s", async (_, other, code) => {
    await expect(guess({ a: long }, other)).rejects.toMatchObject({ code });
  });

  it.each([
    ["PUT /logs/_settings", { "index.blocks.read_only": true }],
    ["PUT /_cluster/settings", { persistent: { "cluster.blocks.read_only": true } }],
  ])("defers fields after a block by %s", async (request, body) => {
    await http.sendJson(request, body);
    expect(await guess({ a: long })).toMatchObject({ is_deferred: true });
    expect(stored()).toEqual({});
  });

  it("defers fields if the memory is full, and purges no deleted index", async () => {
    const { controlPlane } = http;
    controlPlane.fixture.startedIndex("old", 1);
    controlPlane.accept({ kind: "index.delete", name: "old" });
    const { state } = controlPlane;
    memory = { capacities: () => Promise.resolve([{ nodeId: "m1", bytes: stateBytes(state) }]) };
    expect(await guess({ a: long })).toMatchObject({ is_deferred: true });
    expect(controlPlane.state).toBe(state);
  });

  it("does not raise the version that requests require of a primary", async () => {
    const view = new ClusterView();
    const versions = (): unknown[] => {
      const events = [...snapshotEvents(http.controlPlane.state)].flatMap((bytes) =>
        bytes ? [messages.ClusterStateEvent.deserialize(bytes)] : [],
      );
      view.apply(
        events.map(({ payload }) => messages.ClusterStateChange.deserialize(payload)),
        true,
      );
      return [view.find("logs")?.version, view.indices.get("logs")?.version];
    };
    const { version } = index();
    await guess({ a: long });
    await guess({ b: long });
    expect(versions()).toEqual([version, http.controlPlane.state.version]);
    await put({ c: long });
    expect(versions()).toEqual([index().version, index().version]);
    expect(view.indices.get("logs")).toMatchObject({ format: 2, createdFormat: 2 });
  });

  it("works over gRPC, after any master has requested the missing capability", async () => {
    const harness = new GrpcHarness();
    await harness.start();
    onTestFinished(() => harness.stop());
    const { fixture } = harness.controlPlane;
    fixture.upgrade();
    fixture.isThorough = false;
    fixture.ok(engineNode("n1", 1));
    const heartbeat = { node_id: "n1", capabilities: ["disk_format_2"] };
    expect(await harness.ok("NodeHeartbeat", heartbeat)).toMatchObject({ acknowledged: false });
    fixture.ok(engineNode("n1", 2));
    expect(await harness.ok("NodeHeartbeat", heartbeat)).toMatchObject({
      acknowledged: true,
      allowed_disk_format: 2,
    });
    fixture.startedIndex("logs", 0);
    const fields = [{ name: "a", mapping_json: JSON.stringify(long) }];
    await harness.ok("AddGuessedFields", {
      node_id: "n1",
      index_name: "logs",
      index_uuid: fixture.index("logs").uuid,
      fields,
    });
    const response = await harness.ok("GetIndexMetadata", {
      index_name: "logs",
      mapping_as_json: true,
    });
    expect(response.mapping_json).toContain('"guessed":"true"');
  });
});

describe("a client", () => {
  it.each(["/logs", "/logs/_mapping", "/logs/_mapping/field/*", "/_cluster/state"])(
    "sees no mark in %s",
    async (path) => {
      await guess({ "a.b": long, t: text });
      const response = await http.send(`GET ${path}`);
      expect(response.text).toContain("ignore_above");
      expect(response.text).not.toMatch(/guess|"meta"|"object"/);
    },
  );

  it("can copy a mapping with mixed fields to an index and a template", async () => {
    await guess({ "a!": { type: "object" }, "a.b": long, "f!": { type: "flat_object" } });
    const mappings = {
      properties: {
        a: { ...mixed, properties: { b: long } },
        f: { type: "flat_object", ...mixed },
      },
    };
    expect((await http.sendJson("GET /logs/_mapping")).json).toEqual({ logs: { mappings } });
    await http.sendJson("PUT /_index_template/t", {
      index_patterns: ["t*"],
      template: { mappings },
    });
    await http.sendJson("PUT /copy?wait_for_active_shards=0", { mappings });
    await http.sendJson("PUT /t1?wait_for_active_shards=0");
    for (const name of ["copy", "t1"])
      expect(mappedFields(index(name))).toEqual(mappings.properties);
  });

  it.each<[string, Record<string, object>, object]>([
    ["another type", { a: text }, keyword],
    ["an object", { a: long }, { properties: { b: long } }],
    ["a leaf", { "a.b.c": long }, keyword],
    ["a nested field", { "a.b": long }, { type: "nested" }],
  ])("can replace a guess by %s, but only once", async (_, fields, a) => {
    await guess(fields);
    expect([await put({ a }), stored()]).toEqual([200, { a }]);
    expect(await put({ a: { type: "ip" } })).toBe(400);
  });

  it("changes the parameters of a guess by repeating its type", async () => {
    await guess({ "t!": text, "o.a": long });
    const [t, o] = [
      { type: "text", analyzer: "english" },
      { type: "object", enabled: false },
    ];
    expect(await put({ t, o })).toBe(200);
    expect(stored()).toEqual({ t: { ...text, ...t, ...mixed }, o: { ...o, ...guessed } });
  });

  it("cannot replace a declared field through its guessed parent, or by marking it", async () => {
    await guess({ "a.b": long });
    expect([await put({ "a.c": long }), await put({ "a.c": { ...long, ...mixed } })]).toEqual([
      200, 200,
    ]);
    expect([await put({ a: long }), await put({ "a.c": keyword })]).toEqual([400, 400]);
    expect(stored()).toMatchObject({ a: { properties: { b: guessed, c: long } } });
  });

  it("declares a guessed object by making it strict", async () => {
    const strict = { type: "object", dynamic: "strict" };
    await guess({ "a.b": long, "m!": { type: "object" }, template: strict });
    expect(await put({ a: strict, m: strict, template: strict })).toBe(200);
    expect(stored()).toEqual({
      a: { ...strict, properties: { b: { ...long, ...guessed } } },
      m: strict,
      template: { ...strict, ...guessed },
    });
  });

  it.each([
    ["a.b", { a: keyword }],
    ["a.b", { "a.b.c": long }],
    ["a.b", { a: { enabled: false } }],
    ["t.keyword", { t: keyword }],
  ])("cannot remove the target %s of an alias with %j", async (path, change) => {
    await guess({ "a.b": long, t: text, other: long });
    expect(await put({ link: { type: "alias", path } })).toBe(200);
    expect(await put(change)).toBe(400);
    expect(await put({ ...change, link: { type: "alias", path: "other" } })).toBe(200);
  });

  it("can declare fields up to the limit, even if guesses have reached it", async () => {
    await http.sendJson("PUT /logs/_settings", { "index.mapping.total_fields.limit": 2 });
    await guess({ a: text });
    expect([await put({ b: long, c: long }), await put({ d: long })]).toEqual([200, 400]);
  });

  it("gets a new index without guesses from a rollover", async () => {
    await guess({ a: long });
    await http.sendJson("PUT /logs/_alias/all");
    await http.sendJson("POST /all/_rollover/next?wait_for_active_shards=0");
    expect(mappedFields(index("next"))).toEqual({});
  });
});
