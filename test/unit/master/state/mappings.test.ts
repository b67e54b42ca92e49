/** Mappings in OpenSearch's form: kept as sent, merged by its rules, read by gRPC clients. */
import { describe, expect, it } from "vitest";
import { runToEnd } from "../../../../src/common/base/steps.js";
import { parseMapping } from "../../../../src/master/state/mappings/requested-mapping.js";
import { limits } from "../../../../src/common/model/limits.js";
import { toFieldMappings, toMappingTree } from "../../../../src/master/state/mappings/mapping.js";
import type { FieldMapping } from "../../../../src/common/model/model.js";
import { indexCreate } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function withMapping(mapping: unknown): StateFixture {
  const cluster = new StateFixture();
  cluster.upgrade();
  cluster.ok(indexCreate("books", {}, { mappings: runToEnd(parseMapping(mapping)) }));
  return cluster;
}

function put(
  mapping: unknown,
  name = "books",
): { kind: "index.mappings"; name: string; mapping: string } {
  return { kind: "index.mappings", name, mapping: runToEnd(parseMapping(mapping)) };
}

function leaf(type: string, more: Partial<FieldMapping> = {}): FieldMapping {
  return { type, index: true, store: false, analyzer: "", properties: {}, ...more };
}

const books = {
  dynamic: "strict",
  _meta: { owner: "ann" },
  properties: {
    title: {
      type: "text",
      analyzer: "english",
      fields: { raw: { type: "keyword", ignore_above: 9 } },
    },
    author: { properties: { name: { type: "keyword", index: false } } },
    parts: { type: "nested", properties: { page: { type: "long", store: true } } },
  },
};

describe("index mappings", () => {
  it("a JSON mapping is stored in full, though gRPC clients get only the parts that gRPC supports", () => {
    const { mappings } = withMapping(books).index("books");
    expect(toMappingTree(mappings)).toEqual(books);
    expect(toFieldMappings(mappings)).toEqual({
      title: leaf("text", { analyzer: "english" }),
      author: leaf("object", { properties: { name: leaf("keyword", { index: false }) } }),
      parts: leaf("nested", { properties: { page: leaf("long", { store: true }) } }),
    });
  });

  it("a JSON update can be merged into a mapping that was created through gRPC", () => {
    const cluster = new StateFixture();
    cluster.upgrade();
    const properties = { name: leaf("keyword", { index: false }) };
    const mappings = { title: leaf("text"), author: leaf("object", { properties }) };
    cluster.ok(indexCreate("books", {}, { mappings }));
    cluster.unchanged(put({ properties: { title: { type: "text" } } }));
    expect(cluster.index("books").mappings).toEqual(mappings);
    cluster.ok(put({ properties: { year: { type: "date" } } }));
    const merged = cluster.index("books").mappings;
    expect(typeof merged).toBe("string");
    expect(toFieldMappings(merged)).toEqual({ ...mappings, year: leaf("date") });
  });

  it("an update can add fields and multi-fields, and change updatable parameters", () => {
    const cluster = withMapping(books);
    const title = { type: "text", analyzer: "english", boost: 2, fields: { en: { type: "text" } } };
    cluster.ok(
      put({
        dynamic: true,
        properties: { title, "author.born": { type: "date" }, n: { type: "long" } },
      }),
    );
    const { raw } = books.properties.title.fields;
    expect(toMappingTree(cluster.index("books").mappings)).toEqual({
      dynamic: "true",
      _meta: books._meta,
      properties: {
        ...books.properties,
        title: { ...title, fields: { raw, en: { type: "text" } } },
        author: { properties: { name: { type: "keyword", index: false }, born: { type: "date" } } },
        n: { type: "long" },
      },
    });
  });

  const conflict = "conflicts with existing mapper: Cannot update parameter";
  it.each<readonly [string, object, string]>([
    [
      "change a text field to a keyword",
      { title: { type: "keyword" } },
      "mapper [title] cannot be changed from type [text] to [keyword]",
    ],
    [
      "change a text field to an object",
      { title: { properties: {} } },
      "[title] cannot be changed from type [text] to [object]",
    ],
    [
      "change a nested field to an object",
      { parts: { properties: {} } },
      "[parts] cannot be changed from type [nested] to [object]",
    ],
    [
      "change the type of a field that it names by a dotted path",
      { "author.name": { type: "long" } },
      "[author.name] cannot be changed from type [keyword]",
    ],
    [
      "reset the analyzer of a field",
      { title: { type: "text" } },
      `[title] ${conflict} [analyzer] from [english] to [default]`,
    ],
    [
      "make an unindexed field searchable",
      { "author.name": { type: "keyword" } },
      `[author.name] ${conflict} [index] from [false]`,
    ],
    [
      "disable an object field",
      { author: { enabled: false } },
      `[author] ${conflict} [enabled] from [true] to [false]`,
    ],
    [
      "change the type of a multi-field",
      { title: { type: "text", analyzer: "english", fields: { raw: { type: "text" } } } },
      "mapper [title.raw] cannot be changed from type [keyword] to [text]",
    ],
  ])("an update cannot %s", (_label, properties, text) => {
    const { message } = withMapping(books).rejects(put({ properties }), "invalid_argument");
    expect(message).toContain(text);
  });

  it("an update cannot change _source.enabled", () => {
    const cluster = withMapping(books);
    cluster.ok(put({ _source: { enabled: true } }));
    const off = put({ _source: { enabled: false } });
    expect(cluster.rejects(off, "invalid_argument").message).toContain(`[_source] ${conflict}`);
  });

  it("an update is rejected if the index is unknown or does not have the expected UUID", () => {
    const cluster = withMapping(books);
    const more = put({ properties: { x: { type: "long" } } });
    cluster.rejects({ ...more, name: "none" }, "index_not_found");
    cluster.rejects({ ...more, expectedUuid: "another" }, "version_conflict");
  });

  it("an update is rejected if the merged mapping has too many fields or characters", () => {
    const fields = (from: number, count: number): object =>
      Object.fromEntries(
        Array.from({ length: count }, (_, at) => [`f${String(from + at)}`, { type: "long" }]),
      );
    const half = limits.mappingFieldsCountMax / 2;
    const cluster = withMapping({ properties: fields(0, half) });
    cluster.isThorough = false;
    const more = cluster.rejects(put({ properties: fields(half, half + 1) }), "invalid_argument");
    expect(more.message).toContain("too many fields");
    const large = (letter: string): object => ({
      properties: {
        [letter]: { type: "keyword", meta: { text: letter.repeat(limits.mappingLengthMax / 2) } },
      },
    });
    const long = withMapping(large("a"));
    expect(long.rejects(put(large("b")), "limit_exceeded").message).toContain("characters");
  });

  it.each<readonly [string, unknown, string]>([
    ["a missing mapping", undefined, "must be an object"],
    ["an unknown root parameter", { propertis: {} }, "unsupported parameters:  [propertis : {}]"],
    ["properties that are not an object", { properties: 1 }, "properties must be a map type"],
    [
      "a field that is not an object",
      { properties: { a: 1 } },
      "Expected map for property [fields] on field [a]",
    ],
    ["a field without a type", { properties: { a: {} } }, "No type specified for field [a]"],
    [
      "a dotted field below a text field",
      { properties: { a: { type: "text" }, "a.b": { type: "text" } } },
      "from type [text] to [object]",
    ],
    [
      "_meta that is nested too deeply",
      JSON.parse(`{"_meta":${"[".repeat(200)}${"]".repeat(200)}}`),
      "nest too deep",
    ],
    [
      "a field name with too many dots",
      { properties: { [`a${".a".repeat(60)}`]: { type: "text" } } },
      "too many dots",
    ],
  ])("request validation rejects %s", (_, given, text) => {
    expect(() => runToEnd(parseMapping(given))).toThrow(text);
  });

  it.each<readonly [string, string, string]>([
    ["an empty string as its body", "", "canonical JSON"],
    ["an array as its body", "[]", "canonical JSON"],
    ["unsorted JSON keys", '{"b":1,"a":1}', "canonical JSON"],
    [
      "JSON that is nested too deeply",
      `{"a":${"[".repeat(100_000)}${"]".repeat(100_000)}}`,
      "canonical JSON",
    ],
    ["properties that are not an object", '{"properties":1}', "in an object"],
    ["a field that is not an object", '{"properties":{"a":1}}', "must be an object"],
    ["a field type that is not a string", '{"properties":{"a":{"type":1}}}', "must be a string"],
    ["an empty field name", '{"properties":{"":{"type":"text"}}}', "field name must not be empty"],
    [
      "a `fields` parameter that is an array",
      '{"properties":{"a":{"fields":[],"type":"text"}}}',
      "in an object",
    ],
  ])("the state machine rejects a mapping update with %s", (_, mapping, text) => {
    const cluster = withMapping(books);
    const command = { kind: "index.mappings", name: "books", mapping } as const;
    expect(cluster.rejects(command, "invalid_argument").message).toContain(text);
  });
});
