/** A copy of a mapping keeps only the marks of mixed fields, and must accept the same documents. */
import { expect, it } from "vitest";
import { openShard, withValues } from "./opened-shard.js";
import { Inspection, type Verdict } from "../../../../src/node/search/fields/inspection.js";
import { Mapping } from "../../../../src/node/search/fields/mapping.js";

const settings = { "index.analysis.analyzer.grams.tokenizer": "ngram" };

function inspect(a: object, value: unknown): Verdict {
  const mapping = { properties: { a, count: { type: "long" } } };
  return new Inspection(new Mapping({ mapping, settings, format: 2, createdFormat: 2 })).inspect({
    a: value,
  });
}

it.each<[object, unknown, unknown]>([
  [{ type: "date" }, "2024-01-02", "2024/01/02"],
  [{ type: "date", format: "yyyy/MM/dd" }, "2024/01/02", "2024-01-02"],
  [{ type: "keyword", fields: { ip: { type: "ip" } } }, "10.0.0.1", "none"],
  [{ type: "text", fields: { raw: { type: "keyword" } } }, "x", "x".repeat(40_000)],
  [{ type: "keyword", copy_to: "count" }, "1", "one"],
  [{ type: "object", dynamic: "strict" }, {}, { b: 1 }],
  [{ type: "text", analyzer: "grams" }, "x", "x".repeat(600_000)],
])("the guess %j is mixed if its declaration rejects the value", (field, good, bad) => {
  const guess = { ...field, meta: { guessed: "true" } };
  expect(inspect(field, bad).problem).toBeDefined();
  expect(inspect(guess, good)).toEqual({ problem: undefined, newFields: [] });
  expect(inspect(guess, bad)).toMatchObject({
    problem: undefined,
    newFields: [{ name: "a", isMixed: true }],
  });
});

it.each([
  [1, 1.5],
  [1, 1e30],
  ["2024-01-01", "soon"],
  ["2024-01-01", "2024/01/02"],
  ["2024-01-01T10:00:00", "2024-01-01 10:00:00"],
])("a scan of stored documents marks a field with %j and %j as mixed", (first, later) => {
  const shard = openShard();
  shard.hasMasters = false;
  withValues(shard, [first, first, later]).seal();
  shard.proposeFields();
  expect(shard.rules.mapping).toMatchObject({ properties: { a: { meta: { guessed: "mixed" } } } });
});
