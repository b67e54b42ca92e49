import { describe, expect, it } from "vitest";
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import type { Prepared } from "../../../../src/node/library/engine.js";
import { visitValuesOfBody } from "../../../../src/node/server/format-1/body.js";
import { sourceOf, textOf } from "../../../../src/node/search/blocks/body.js";
import { ParsedRules } from "../../../../src/node/server/sqlite/parsed-rules.js";
import { preparerFor } from "../../../../src/node/server/sqlite/prepare.js";
import { sourceBytesMax } from "../../../../src/node/server/limits.js";

function bodyIn(prepared: Prepared): Uint8Array {
  if (prepared.kind !== "body") throw new Error(JSON.stringify(prepared));
  return prepared.body;
}

describe.each([
  [1, 1],
  [2, 1],
  [2, 2],
])("preparing a document for format %i, after format %i", (format, createdFormat) => {
  function prepare(
    source: string | Buffer,
    mapping: JsonObject = {},
    mergeInto?: Uint8Array,
  ): Prepared {
    return preparerFor(new ParsedRules({ mapping, settings: {}, format, createdFormat }))({
      id: "a",
      source: Buffer.from(source),
      mergeInto,
    });
  }

  it("keeps its JSON source byte for byte", () => {
    const source = '\n{ "b\\n": 1.0,\r\n "1": "\\u00e9é", "__proto__": 12345678901234567890 }\n';
    const mapping = { properties: { "b\n": { type: "long" } } };
    expect(textOf(sourceOf(bodyIn(prepare(source, mapping))))).toBe(source);
  });

  it("merges a partial update into the stored source without rounding large numbers", () => {
    const present = bodyIn(prepare('{"a":{"b":1,"c":[1,2]},"n":9007199254740993}'));
    const merged = bodyIn(prepare('{"a":{"c":[3]},"__proto__":{"x":null}}', {}, present));
    expect(textOf(sourceOf(merged))).toBe(
      '{"a":{"b":1,"c":[3]},"n":9007199254740993,"__proto__":{"x":null}}',
    );
    expect(prepare('{"n":9007199254740993,"a":{}}', {}, present).kind).toBe("unchanged");
    expect(prepare('{"n":9007199254740992}', {}, present).kind).toBe("body");
  });

  it("rejects a partial update that would make the document too large", () => {
    const half = JSON.stringify("x".repeat(sourceBytesMax / 2));
    const present = bodyIn(prepare(`{"a":${half}}`));
    expect(prepare(`{"b":${half}}`, {}, present)).toMatchObject({
      type: "illegal_argument_exception",
    });
  });

  const manyFields = Object.fromEntries(Array.from({ length: 10_001 }, (_, at) => [at, 1]));
  it.each([
    ["more than 4 MiB", "the maximum is 4194304", " ".repeat(sourceBytesMax + 1)],
    ["invalid UTF-8", "not valid UTF-8", Buffer.of(0x7b, 0xff, 0x7d)],
    ["5000 nested arrays", "line 1, column", `{"a":${"[".repeat(5000)}${"]".repeat(5000)}}`],
    [
      "a field path longer than 1000 characters",
      "longer than 1000 characters",
      `{"${"a".repeat(600)}":{"${"b".repeat(600)}":1}}`,
    ],
    ["more than 10,000 fields", "more than 10000 fields", JSON.stringify(manyFields)],
    ["a number that is out of range", "invalid value [1e999]", '{"a":1e999}'],
  ])("rejects a source with %s, and gives the reason", (_, reason, source) => {
    expect(JSON.stringify(prepare(source))).toContain(reason);
  });

  it("rejects an unmapped field in an inner object that inherits dynamic=strict", () => {
    const mapping = { dynamic: "strict", properties: { a: {}, b: { dynamic: true } } };
    expect(prepare('{"b":{"x":1}}', mapping).kind).toBe("body");
    expect(prepare('{"a":{"x":1}}', mapping)).toEqual({
      kind: "invalid",
      type: "strict_dynamic_mapping_exception",
      reason: "mapping set to strict, dynamic introduction of [x] within [a] is not allowed",
    });
  });
});

it("format 1 stores the mappings of only those fields that the document has", () => {
  const properties = {
    a: { type: "long" },
    b: { type: "text", fields: { raw: { type: "keyword", ignore_above: 5 } } },
    c: { type: "geo_point" },
    absent: { type: "date" },
  };
  const source = '{"a":"7","b":1,"c":{"lat":1},"d":{"e":true}}';
  const rules = new ParsedRules({
    mapping: { properties },
    settings: {},
    format: 1,
    createdFormat: 1,
  });
  const body = bodyIn(
    preparerFor(rules)({ id: "a", source: Buffer.from(source), mergeInto: undefined }),
  );
  expect(textOf(body)).toBe(
    `{"a":"long","b":${JSON.stringify(properties.b)},"c":"stored"}\n${source}`,
  );
  const values: unknown[] = [];
  visitValuesOfBody(body, (value) => values.push(value));
  expect(values).toEqual([
    { name: "a", kind: "number", value: 7 },
    { name: "b", kind: "text", value: "1" },
    { name: "b.raw", kind: "keyword", value: "1" },
    { name: "d.e", kind: "boolean", value: 1 },
  ]);
});

describe("preparing a document of a data stream", () => {
  const rules = new ParsedRules({
    mapping: { properties: { event: { properties: { time: { type: "date" } } } } },
    settings: { "index.mapping.ignore_malformed": "true" },
    format: 2,
    createdFormat: 2,
    timestampField: "event.time",
  });
  const prepare = (source: object, mergeInto?: Uint8Array): Prepared =>
    // Another thread gets the rules as text.
    preparerFor(ParsedRules.ofText(rules.text))({
      id: "a",
      source: Buffer.from(JSON.stringify(source)),
      mergeInto,
    });
  const reason: unknown = expect.stringContaining("[event.time]");
  const rejection = { kind: "invalid", type: "mapper_parsing_exception", reason };

  it.each([
    { event: { time: "2024-02-29T12:00:00Z" } },
    { "event.time": 0 },
    { event: [{ time: [null, "2024-02-29"] }, {}] },
  ])("accepts the timestamp in %j", (source) => {
    expect(prepare(source).kind).toBe("body");
  });

  it.each([
    {},
    { time: 1 },
    { event: 1 },
    { event: { time: 1 }, "event.time": 1 },
    { event: [{ time: 1 }, { time: 2 }] },
    ...[null, [], [1, 2], "", "2023-02-29", true, {}].map((time) => ({ event: { time } })),
  ])("rejects %j", (source) => {
    expect(prepare(source)).toEqual(rejection);
  });

  it("checks the result of a partial update", () => {
    const present = bodyIn(prepare({ event: { time: 1 } }));
    expect(prepare({ level: "info" }, present).kind).toBe("body");
    expect(prepare({ event: { time: null } }, present)).toEqual(rejection);
  });
});
