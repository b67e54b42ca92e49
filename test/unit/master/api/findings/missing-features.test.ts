/** The finding for indices and templates that need a feature that the data nodes lack. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { runToEnd } from "../../../../../src/common/base/steps.js";
import {
  featureFindings,
  findFeatureNeeds,
} from "../../../../../src/master/api/findings/feature-findings.js";
import type { JsonObject } from "../../../../../src/common/base/canonical-json.js";
import { nodeSupport } from "../../../../../src/master/state/opensearch/node-support.js";
import { missingFeaturesOf } from "../../../../../src/node/search/fields/missing-features.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";
import { engineNode } from "../../../../support/state/commands.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
  for (const nodeId of ["n1", "n2"]) http.controlPlane.accept(engineNode(nodeId, 2));
  http.controlPlane.fixture.isThorough = false;
});

afterEach(() => http.stop());

const findings = (): ReturnType<typeof featureFindings> =>
  featureFindings(runToEnd(findFeatureNeeds(http.controlPlane.state)));
const mappingsWith = (field: object): object => ({ mappings: { properties: { a: field } } });

async function put(path: string, body: object): Promise<void> {
  expect((await http.sendJson(`PUT ${path}`, body)).status).toBe(200);
}

it("warns of failing writes, and only informs of a type for special queries", async () => {
  for (const name of ["a", "b"]) http.controlPlane.fixture.startedIndex(name, 1);
  expect(findings()).toEqual([]);
  await put("/a,b/_mapping", { properties: { at: { type: "geo_point" } } });
  await put("/b/_settings", { default_pipeline: "p" });
  expect(findings()).toMatchObject([
    { kind: "missing_features", severity: "warning", subjects: ["b"] },
    {
      severity: "info",
      subjects: ["a", "b"],
      text: expect.stringContaining("Index a (and 1 more) needs the type [geo_point]") as string,
    },
  ]);
});

it("follows the components of a template", async () => {
  await put("/_component_template/part", { template: mappingsWith({ type: "nested" }) });
  expect(findings()).toEqual([]);
  await put("/_index_template/logs", { index_patterns: ["logs-*"], composed_of: ["part"] });
  expect(findings().map(({ text }) => text)).toEqual([
    "Template logs needs the type [nested], which quidditch-node lacks: searches in field [a] will fail",
  ]);
  await put("/_component_template/part", { template: mappingsWith({ type: "object" }) });
  expect(findings()).toEqual([]);
});

it.each([{ type: "binary" }, { type: "text", index: false }, { type: "object", enabled: false }])(
  "omits %j, which OpenSearch cannot search either",
  async (field) => {
    await put("/_template/logs", { index_patterns: ["logs-*"], ...mappingsWith(field) });
    expect(findings()).toEqual([]);
  },
);

it("lets a legacy template use the analyzer of another one", async () => {
  const analysis = { analyzer: { mine: { tokenizer: "standard" } } };
  await put("/_template/a", { index_patterns: ["logs-*"], settings: { analysis } });
  await put("/_template/b", {
    index_patterns: ["logs-*"],
    ...mappingsWith({ type: "text", analyzer: "mine" }),
  });
  expect(findings()).toEqual([]);
});

const dynamic = (mapping: object): JsonObject => ({ dynamic_templates: [{ a: { mapping } }] });
const featuresOf = (mapping: JsonObject, settings = {}): string[] =>
  runToEnd(missingFeaturesOf(mapping, settings)).map(({ feature }) => feature);

it("finds an analyzer in each place that can get new fields", () => {
  const fields = [
    { type: "{dynamic_type}", analyzer: "thai" },
    { analyzer: "thai", copy_to: "{name}" },
    { search_analyzer: "thai" },
  ];
  for (const field of fields) expect(featuresOf(dynamic(field))).toEqual(["the analyzer [thai]"]);
  expect(featuresOf(dynamic({ type: "text", analyzer: "{name}" }))).toEqual([]);
  const settings = { "index.analysis.analyzer.default.type": "thai" };
  expect(featuresOf({ dynamic: false }, settings)).toEqual([]);
  expect(
    featuresOf({ dynamic: false, properties: { a: { dynamic: true } } }, settings),
  ).toHaveLength(1);
});

it("accepts any value for each parameter, because dynamic templates are not validated", () => {
  const parameters = [
    ...Object.values(nodeSupport.parameter).join(" ").split(/\s+/),
    "type",
    "properties",
  ];
  for (const type of ["text", "keyword", "date", "long"])
    for (const key of parameters)
      for (const value of [{ toString: 1 }, [{ toString: 1 }], null, "'", -1])
        expect(() => featuresOf(dynamic({ type, [key]: value })), key).not.toThrow();
});
