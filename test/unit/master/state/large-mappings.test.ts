import { afterEach, expect, it, vi } from "vitest";

import {
  mappingBytesMin,
  mappingBytesSteps,
} from "../../../../src/master/api/operations/encoded-mappings.js";
import { runToEnd } from "../../../../src/common/base/steps.js";
import { messages } from "../../../../src/common/net/protocol/load.js";
import { apply, type Command } from "../../../../src/master/state/commands.js";
import { limits } from "../../../../src/common/model/limits.js";
import { requireDefined } from "../../../../src/master/state/mappings/mapping-references.js";
import {
  mappingText,
  toFieldMappings,
  toMappingTree,
} from "../../../../src/master/state/mappings/mapping.js";
import {
  aliasProblem,
  overlaid,
  parseMapping,
} from "../../../../src/master/state/mappings/requested-mapping.js";
import { countedSteps } from "../../../support/counted-steps.js";
import { indexCreate } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const count = 2_000;

function fields(prefix: string, field: object): Record<string, object> {
  return Object.fromEntries(
    Array.from({ length: count }, (_, at) => [`${prefix}${String(at)}`, field]),
  );
}

/** Returns the object, and the number of times that its keys were listed. */
function watched<T extends object>(target: T): readonly [T, () => number] {
  let listingsCount = 0;
  const ownKeys = (): (string | symbol)[] => {
    listingsCount += 1;
    return Reflect.ownKeys(target);
  };
  return [new Proxy(target, { ownKeys }), () => listingsCount];
}

afterEach(() => {
  vi.restoreAllMocks();
});

it("validating or merging a large mapping can pause for other work after each field", () => {
  const mapping = { properties: fields("f", { type: "long" }) };
  const all = [
    parseMapping(mapping),
    overlaid(mapping, mapping),
    requireDefined(mapping, {}),
    aliasProblem(mapping, mapping),
  ];
  for (const steps of all)
    expect(countedSteps<unknown>(steps).stepsCount).toBeGreaterThanOrEqual(count);
});

it("parsing a mapping takes linear work even if many field names share a dotted prefix", () => {
  const fromEntries = vi.spyOn(Object, "fromEntries");
  const text = runToEnd(parseMapping({ properties: fields("a.f", { type: "long" }) }));
  const copiedCount = fromEntries.mock.calls.reduce(
    (sum, [entries]) => sum + [...entries].length,
    0,
  );
  expect(copiedCount).toBeLessThan(5 * count);
  expect(toMappingTree(text)).toEqual({
    properties: { a: { properties: fields("f", { type: "long" }) } },
  });
});

it("resolving many field aliases enumerates the fields only once", () => {
  const [properties, listingsCount] = watched({
    ...fields("f", { type: "alias", path: "x" }),
    x: { type: "long" },
  });
  expect(runToEnd(aliasProblem({ properties }, { properties }))).toBeUndefined();
  expect(listingsCount()).toBe(1);
});

it("looking up the analyzers of many fields enumerates the settings only once", () => {
  const [settings, listingsCount] = watched({ "index.analysis.analyzer.mine.type": "standard" });
  runToEnd(
    requireDefined({ properties: fields("f", { type: "text", analyzer: "mine" }) }, settings),
  );
  expect(listingsCount()).toBe(1);
});

it("merging long lists in the _meta fields of two mappings yields often, so that other work can run", () => {
  const list = Array.from({ length: count }, (_, at) => at);
  const { result, stepsCount } = countedSteps(
    overlaid({ _meta: { list } }, { _meta: { list: [-1, ...list] } }),
  );
  expect(result).toEqual({ _meta: { list: [...list, -1] } });
  expect(stepsCount).toBeGreaterThan(count / 16);
});

it("the state machine stores a mapping's _meta and a template's mappings without parsing them", () => {
  const cluster = new StateFixture();
  cluster.upgrade();
  const meta = { _meta: fields("meta", {}) };
  const textOf = (tree: Record<string, unknown>): string => mappingText(tree) ?? "";
  const parse = vi.spyOn(JSON, "parse");
  const [a, b] = [{ a: { type: "long" } }, { b: { type: "long" } }];
  cluster.ok(indexCreate("books", {}, { mappings: textOf({ ...meta, properties: a }) }));
  cluster.ok({
    kind: "index.mappings",
    name: "books",
    mapping: textOf({ dynamic: "strict", properties: b }),
  });
  const body = textOf({ index_patterns: ["x"], template: { mappings: meta } });
  cluster.ok({ kind: "template.set", template: "index", name: "t", body, mustBeNew: true });
  // In the text of a command, the quotation marks of a mapping are escaped.
  expect(parse.mock.calls.filter(([text]) => text.includes('"meta0"'))).toEqual([]);
  const merged = { ...meta, dynamic: "strict", properties: { ...a, ...b } };
  expect(cluster.state.indices.get("books")?.mappings).toBe(textOf(merged));
});

it("adding a field to a large mapping enforces the field limit without copying all fields", () => {
  const cluster = new StateFixture();
  cluster.upgrade();
  const many = Array.from(
    { length: limits.mappingFieldsCountMax - 1 },
    (_, at) => [`f${String(at)}`, {}] as const,
  );
  cluster.ok(
    indexCreate(
      "books",
      {},
      { mappings: mappingText({ properties: Object.fromEntries(many) }) ?? "" },
    ),
  );
  const add = (name: string): Command => ({
    kind: "index.mappings",
    name: "books",
    mapping: `{"properties":{"${name}":{}}}`,
  });
  const fromEntries = vi.spyOn(Object, "fromEntries");
  cluster.ok(add("a"));
  expect(fromEntries.mock.calls.flatMap(([entries]) => [...entries]).length).toBeLessThan(100);
  const { result } = apply(cluster.state, add("b"), { nowMs: 1, uuid: "u", epoch: 1 });
  expect(result).toMatchObject({ message: expect.stringContaining("too many fields") as unknown });
});

it("encoding a large mapping for gRPC yields often, so that other work can run", () => {
  const mappings =
    mappingText({ properties: fields("f", { properties: { a: { type: "ip" } } }) }) ?? "";
  const { result, stepsCount } = countedSteps(mappingBytesSteps(mappings));
  expect(
    result.equals(messages.IndexMetadata.serialize({ mappings: toFieldMappings(mappings) })),
  ).toBe(true);
  expect(stepsCount).toBeGreaterThan(count / 100);
  expect(mappingBytesMin(mappings)).toBeLessThanOrEqual(result.length);
  expect(mappingBytesMin(mappings)).toBeGreaterThan(result.length / 2);
});
