/** Checks that concern a request together with the stored templates. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { HttpHarness } from "../../../../support/api/http-harness.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(() => http.stop());

function filters(prefix: string, count: number): object {
  const keys = Array.from(
    { length: count },
    (_, at) => `analysis.filter.${prefix}${String(at)}.type`,
  );
  return { settings: Object.fromEntries(keys.map((key) => [key, "stop"])) };
}

it("a component template update is rejected if an index template that uses it would exceed 1000 settings", async () => {
  const path = "PUT /_component_template/part";
  await http.sendJson(path, { template: {} });
  const user = { index_patterns: ["a*"], composed_of: ["part"], template: filters("a", 600) };
  expect((await http.sendJson("PUT /_index_template/user", user)).status).toBe(200);
  expect((await http.sendJson(path, { template: filters("b", 300) })).status).toBe(200);
  const { status, json } = await http.sendJson(path, { template: filters("b", 600) });
  expect(status).toBe(400);
  expect(JSON.stringify(json)).toMatch(/invalid composable template \[user\].*1000/);
});

it.each([
  [
    "warns if an analyzer uses an undefined tokenizer",
    { tokenizer: "standart" },
    "tokenizer [standart]",
  ],
  [
    "warns if an analyzer uses undefined token filters",
    { tokenizer: "standard", filter: ["lowercase", "x", "y"] },
    "filter [x], filter [y]",
  ],
  [
    "warns if an analyzer uses an undefined character filter",
    { tokenizer: "standard", char_filter: "stored" },
    "char_filter [stored]",
  ],
  [
    "does not warn if all parts of an analyzer are defined",
    { tokenizer: "icu_tokenizer", filter: ["own", "stored"], char_filter: ["html_strip"] },
    undefined,
  ],
])("index creation %s", async (_case, analyzer, missing) => {
  const settings = { "analysis.filter.stored.type": "stop" };
  await http.sendJson("PUT /_template/t", { index_patterns: ["a"], settings });
  const analysis = { analyzer: { analyzer }, filter: { own: { type: "stop" } } };
  const { status, headers } = await http.sendJson("PUT /a?wait_for_active_shards=0", {
    settings: { analysis },
  });
  expect(status).toBe(200);
  expect(/no definition of ([^;]*)/.exec(headers.get("warning") ?? "")?.[1]).toBe(missing);
});

it.each([
  { name: "a-high", source: "legacy template [high]" },
  { name: "a-own", source: "the request" },
])(
  "the error for a field type conflict between a template and $source names both sources",
  async ({ name, source }) => {
    const mappingsOf = (f: object): object => ({ properties: { o: { properties: { f } } } });
    const [text, keyword] = [{ type: "text", analyzer: "english" }, { type: "keyword" }].map(
      mappingsOf,
    );
    await http.sendJson("PUT /_template/low", { index_patterns: ["a*"], mappings: text });
    await http.sendJson("PUT /_template/other", { index_patterns: ["a*"], order: 1 });
    await http.sendJson("PUT /_template/high", {
      index_patterns: ["a-high"],
      order: 2,
      mappings: keyword,
    });
    const { json } = await http.sendJson(
      `PUT /${name}`,
      name === "a-own" ? { mappings: keyword } : {},
    );
    expect(JSON.stringify(json)).toContain(
      `${source} changes the type that field [o.f] has in legacy template [low]; use the same type`,
    );
  },
);
