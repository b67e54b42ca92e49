/** Requests that clients and scripts of OpenSearch send, at sizes that real clusters have. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { routes } from "../../../../../src/master/api/http/routes.js";
import { warningHeaders } from "../../../../../src/master/api/rest/warning-headers.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(async () => {
  http.clock.ticksOnRead = false;
  await http.stop();
});

it("a settings update that causes warnings for 120 indices returns the first few and a count of the rest", async () => {
  for (let at = 0; at < 120; at += 1) http.controlPlane.accept(indexCreate(`logs-${String(at)}`));
  const { status, headers } = await http.sendJson("PUT /logs-*/_settings", {
    number_of_replicas: 5,
  });
  expect(status).toBe(200);
  expect(headers.get("warning")).toMatch(/can never be allocated.*and \d+ more warnings"$/);
});

it.each([
  ["5000 short warnings", Array.from({ length: 5_000 }, (_, at) => String(at))],
  ["long warnings that need escaping", ['"'.repeat(9_000), "\\".repeat(9_000)]],
])("the Warning headers for %s fit in 2 KiB", (_, warnings) => {
  const lines = warningHeaders(warnings).map((value) => `warning: ${value}\r\n`);
  expect(Buffer.byteLength(lines.join(""))).toBeLessThanOrEqual(2_048);
  expect(lines.length).toBeGreaterThan(1);
  expect(lines.length).toBeLessThan(70);
});

it("HEAD returns the same status as GET on every path", async () => {
  http.controlPlane.accept(indexCreate("x"));
  const paths = routes.filter(({ methods }) => methods.includes("GET")).flatMap((one) => one.paths);
  for (const pattern of paths.filter((one) => !/hot_?threads$/.test(one))) {
    const path = pattern.replace(/:\w+/g, "x");
    const { status } = await http.send(`GET ${path}`);
    expect([path, (await http.send(`HEAD ${path}`)).status]).toEqual([path, status]);
  }
});

it.each([
  ...["/_cat/nodes", "/_cat/nodeattrs", "/_cat/allocation", "/_cat/thread_pool", "/_nodes"],
  ...["/_nodes/stats", "/_cluster/state/nodes"],
])("%s omits a node that is offline", async (path) => {
  const { state } = http.controlPlane;
  const node = state.nodes.get("n2");
  if (node === undefined) throw new Error("n2 is not registered");
  expect((await http.send(`GET ${path}`)).text).toMatch(/\bn2\b/);
  const nodes = state.nodes.set("n2", { ...node, status: "offline" });
  http.controlPlane.state = { ...state, nodes };
  const { text } = await http.send(`GET ${path}`);
  expect(text).toMatch(/\bn1\b/);
  expect(text).not.toMatch(/\bn2\b/);
});

const names = Array.from({ length: 300 }, (_, at) => `t${String(at)}`);

it.each([
  ["PUT /_component_template/t0", { template: { settings: { codec: "zstd" } } }],
  ["PUT /_index_template/all", { index_patterns: ["all"], composed_of: names }],
  ["POST /_index_template/_simulate/t0", undefined],
  ["POST /_index_template/_simulate_index/t0", undefined],
  ["DELETE /_template/t0", undefined],
  ["GET /_index_template", undefined],
  ["GET /_component_template", undefined],
  ["GET /_template", undefined],
])("%s yields to the event loop if there are many templates", async (request, body) => {
  for (const name of names) {
    const index_patterns = [name];
    const bodies = [
      ["component", { template: {} }],
      ["index", { composed_of: ["t0"], index_patterns }],
      ["legacy", { index_patterns, order: 0 }],
    ] as const;
    for (const [template, content] of bodies) {
      const stored = { template, name, body: JSON.stringify(content), mustBeNew: false };
      http.controlPlane.accept({ kind: "template.set", ...stored });
    }
  }
  // Each reading of this clock takes 1 ms, so its time counts the points at which work can pause.
  const startMs = http.clock.monotonicMs();
  http.clock.ticksOnRead = true;
  const { status } = await http.sendJson(request, body);
  expect(status).toBe(200);
  expect(http.clock.monotonicMs() - startMs).toBeGreaterThanOrEqual(names.length);
});

it.each([
  { fault: "a key that lacks '.values'", name: "zone", value: "a", kept: ["a,b"] },
  { fault: "a misspelled key", name: "zone.value", value: "a", kept: ["a,b"] },
  { fault: "an empty value", name: "zone.values", value: "", kept: [] },
  { fault: "an empty list", name: "zone.values", value: [], kept: [] },
])(
  "a master warns that it does not store a forced-awareness setting with $fault",
  async ({ name, value, kept }) => {
    const put = (key: string, given: unknown): ReturnType<HttpHarness["sendJson"]> =>
      http.sendJson("PUT /_cluster/settings", {
        persistent: { [`cluster.routing.allocation.awareness.force.${key}`]: given },
      });
    await put("zone.values", "a,b");
    const { status, headers } = await put(name, value);
    expect(status).toBe(200);
    expect(headers.get("warning")).toContain("is now unset");
    expect(Object.values(http.controlPlane.state.settings)).toEqual(kept);
  },
);
