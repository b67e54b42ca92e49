/** Unusual documents and invalid aggregations. */
import { afterAll, expect, it } from "vitest";
import { RestError } from "../../../../../src/common/rest/errors.js";
import { RequestError } from "../../../../../src/node/search/request-error.js";
import { caseOf, types } from "../../../../compatibility/opensearch/aggregations/cases.js";
import { diceOf } from "../../../../support/node/dice.js";
import { LocalIndex } from "../../../../support/node/local-index.js";

const { sources, searches } = caseOf(9);
const index = new LocalIndex(2, { ...types, text: "text" }).load([
  ...sources.slice(0, 6),
  { "a.b": 5, a: { b: 5 } },
  { list: [{ n: 5 }, { n: 5 }], größe: [5, 5], huge: [1e308, 1.1e308] },
]);
const aggregate = async (a: unknown): Promise<unknown> =>
  (await index.aggregate({ aggs: { a } }))["a"];

afterAll(() => {
  index.remove();
});

it.each(["a.b", "list.n", "größe"])("a sum counts a repeated number in %s", async (field) => {
  expect(await aggregate({ sum: { field } })).toEqual({ value: 10 });
});

it("a sum can be infinite", async () => {
  expect(await aggregate({ sum: { field: "huge" } })).toEqual({ value: "Infinity" });
});

const field = "count";
const series = (aggs: object): object => ({ histogram: { field, interval: 1 }, aggs });

it.each<[object, string]>([
  [{ rare_terms: { field } }, "[rare_terms] of aggregation [a] is not supported"],
  [{ avg: { field, script: "1" } }, "[script] is not supported"],
  [{ avg: { field }, aggs: { b: { min: { field } } } }, "cannot accept sub-aggregations"],
  [{ avg: { field: "word" } }, "Field [word] of type [keyword] is not supported"],
  [{ avg: { field, format: "0.0E0" } }, "number format [0.0E0]"],
  [{ terms: { field: "text" } }, "use a field of type [keyword]"],
  [{ terms: { field, size: 0 } }, "[size] must be greater than 0"],
  [{ terms: { field, missing: "none" } }, "[none] is not valid for the field [count]"],
  [{ terms: { field, order: { b: "asc" } } }, "No aggregation found for path [b]"],
  [{ terms: { field, include: "1.*" } }, "only for keywords"],
  [{ date_histogram: { field, calendar_interval: "2d" } }, "use [fixed_interval]"],
  [{ date_histogram: { field, interval: "1d", time_zone: "Mars" } }, "unknown time zone"],
  [{ derivative: { buckets_path: "_count" } }, "as parent"],
  [series({ b: { derivative: { buckets_path: "b" } } }), "must not depend on itself"],
  [series({ b: { global: {} } }), "top level"],
  [{ top_hits: { sort: "prise" } }, "No mapping found"],
])("rejects %j", async (body, reason) => {
  await expect(aggregate(body)).rejects.toThrow(reason);
});

it("a damaged aggregation gets a result or an error for the client", async () => {
  const { pick, below } = diceOf(1);
  const odd = [null, -1, 0, 1e300, "", "x", "large", "address", true, [], [null], {}, { a: {} }];
  const damaged = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null || below(8) === 0) return pick(odd);
    const [key, member] =
      pick<[string, unknown] | undefined>([...Object.entries(value), undefined]) ?? [];
    if (key === undefined) return value;
    if (Array.isArray(value)) return value.with(Number(key), damaged(member));
    return { ...value, [key]: damaged(member) };
  };
  const isExpected = (error: unknown): boolean =>
    error instanceof RestError || error instanceof RequestError;
  for (let step = 0; step < 600; step++) {
    const body = damaged((pick(searches)["aggs"] as { a: unknown }).a);
    const bug = await aggregate(body).then(
      () => undefined,
      (error: unknown) => (isExpected(error) ? undefined : error),
    );
    expect(bug, JSON.stringify(body)).toBeUndefined();
  }
});
