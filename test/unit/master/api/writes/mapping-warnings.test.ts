/** Warnings about the options that quidditch-node ignores. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { HttpHarness } from "../../../../support/api/http-harness.js";
import { engineNode } from "../../../../support/state/commands.js";

const create = "PUT /logs?wait_for_active_shards=0";
const settings = { similarity: { own: { type: "DFR" } } };
const mappings = { properties: { a: { type: "text", similarity: "own", norms: false } } };

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(() => http.stop());

async function warningsOf(request: string, body: object): Promise<string> {
  const { status, headers } = await http.sendJson(request, body);
  expect(status).toBe(200);
  return headers.get("warning") ?? "";
}

it.each([
  [create, { settings, mappings }],
  ["PUT /_template/t", { index_patterns: ["t*"], settings, mappings }],
  ["PUT /_component_template/t", { template: { settings, mappings } }],
  ["PUT /_index_template/t", { index_patterns: ["t*"], template: { settings, mappings } }],
])("%s warns of a custom similarity", async (request, body) => {
  http.controlPlane.accept(engineNode("n1", 2));
  const warnings = await warningsOf(request, body);
  expect(warnings).toContain("[similarity] of field [a] has no effect");
  expect(warnings).toContain("similarity.own.type] has no effect here, so results can differ");
  expect(warnings).not.toContain("norms");
});

it("a mapping for other data nodes gets no warning", async () => {
  expect(await warningsOf(create, { settings, mappings })).not.toContain("field [a]");
});

it.each([
  [1, true],
  [2, false],
] as const)(
  "norms in an index that was created in format %d get a warning: %s",
  async (format, warns) => {
    const { fixture } = http.controlPlane;
    fixture.isThorough = false;
    fixture.ok(engineNode("n1", format));
    fixture.startedIndex("logs", 0);
    const templates = [{ all: { match: "*", mapping: { norms: false, fields: { bad: null } } } }];
    const warnings = await warningsOf("PUT /logs/_mapping", { dynamic_templates: templates });
    expect(warnings.includes("[norms] of dynamic template [all]")).toBe(warns);
  },
);
