/** Searches in thousands of paths that the mapping has no space for. */
import { expect, it } from "vitest";
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { emptyRules } from "../../../../src/node/search/fields/index-rules.js";
import { defaultBlockSizes } from "../../../../src/node/search/limits.js";
import { ParsedRules } from "../../../../src/node/server/sqlite/parsed-rules.js";
import { preparerFor } from "../../../../src/node/server/sqlite/prepare.js";
import type { LocalShard } from "../../../support/node/local-shard.js";
import { declaring, openShard } from "./opened-shard.js";

const keysCount = 3000;

/** The first document has most keys. */
function crowdedShard(sources: readonly object[], mapping: JsonObject = {}): LocalShard {
  const shard = openShard({ mapping });
  shard.hasMasters = false;
  shard.sizes = defaultBlockSizes;
  const keys = Array.from({ length: keysCount }, (_, at) => [`user${at}`, `yes no${at}`] as const);
  shard.write("crowd", { seen: Object.fromEntries(keys) });
  for (const [at, source] of sources.entries()) shard.write(String(at), source);
  shard.seal();
  return shard;
}

it.each<[object, string]>([
  [{ query_string: { query: "red AND fox AND yes" } }, ""],
  [{ query_string: { query: "red AND fox" } }, "0 1 2"],
  [{ multi_match: { query: "red fox", operator: "and" } }, "0 2"],
  [{ multi_match: { query: "red fox", operator: "and", type: "cross_fields" } }, "0 1 2"],
  [{ multi_match: { query: "red fox", type: "phrase" } }, "0"],
  [{ multi_match: { query: "red", fields: ["late.*"] } }, "1"],
  [{ multi_match: { query: "red", fields: ["*.keyword"] } }, "1 2"],
  [{ multi_match: { query: "yes no2999", type: "phrase_prefix" } }, "crowd"],
  [{ multi_match: { query: "yes no9", type: "phrase_prefix", fields: ["*999"] } }, "crowd"],
  [{ query_string: { query: "cou\\*:>4" } }, "3"],
  [{ query_string: { query: "true AND 5" } }, "3"],
  [{ exists: { field: "late" } }, "1"],
  [{ exists: { field: "seen" } }, "crowd 0"],
  [{ exists: { field: "*.b" } }, "1"],
  [{ match: { "seen.user2999": "no2999" } }, "crowd"],
  [{ term: { "late.a.keyword": "red" } }, "1"],
])("%j treats each path as a separate field", (query, ids) => {
  const shard = crowdedShard([
    { seen: { last: "red fox" } },
    { late: { a: "red", b: "fox" } },
    { list: [{ x: "red" }, { y: null }, { x: "fox" }] },
    { count: 5, is: true, late: {} },
  ]);
  expect(shard.find(query)).toBe(ids);
});

it("each path keeps the type of its template", () => {
  const codes = { match: "code*", mapping: { type: "keyword" } };
  const shard = crowdedShard([{ code1: "Red Fox" }, { note: "Red Fox" }], {
    dynamic_templates: [{ codes }],
  });
  expect(shard.find({ multi_match: { query: "fox" } })).toBe("1");
  expect(shard.find({ multi_match: { query: "Red Fox" } })).toBe("0 1");
});

it("a hit highlights the paths that match", () => {
  const shard = crowdedShard([{ late: { a: "red fox", b: "owl" }, other: "fox" }]);
  const query = { multi_match: { query: "fox", fields: ["late.*"] } };
  const result = shard.search({ query, details: { highlight: { fields: { "*": {} } } } });
  const details = JSON.stringify({ highlight: { "late.a": ["red <em>fox</em>"] } });
  expect(result).toMatchObject({ hits: [{ details }] });
});

it("a search in all fields of a full mapping can have several words", () => {
  const shard = openShard();
  shard.sizes = defaultBlockSizes;
  shard.write("0", Object.fromEntries(Array.from({ length: 600 }, (_, at) => [`k${at}`, "red"])));
  expect(shard.find({ query_string: { query: "one two three red" } })).toBe("0");
});

it.each(['{"x":N}', '{"y":{"z":N}}', '{"y.z":[1,N]}', '{"y":[{"z":1},{"z":N}]}'])(
  "a full mapping rejects an infinite number in %s",
  (text) => {
    const settings = { "index.mapping.total_fields.limit": "1" };
    const rules = new ParsedRules({ ...emptyRules, ...declaring({ type: "long" }), settings });
    const source = Buffer.from(`{"first":1,${text.slice(1).replace("N", "1e999")}`);
    expect(preparerFor(rules)({ id: "1", source, mergeInto: undefined })).toMatchObject({
      kind: "invalid",
      reason: expect.stringContaining("1e999") as unknown,
    });
  },
);
