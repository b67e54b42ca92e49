/** Random documents and searches for one shard. The words avoid differences in splitting text. */
import { assertDefined } from "../../../../src/common/base/assert.js";
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { ExactNumber } from "../../../../src/common/base/exact-number.js";
import { createRandom } from "../../../../src/common/base/random.js";

export const mapping: JsonObject = {
  properties: {
    title: { type: "text", fields: { raw: { type: "keyword", ignore_above: 12 } } },
    body: { type: "text" },
    tag: { type: "keyword" },
    state: { type: "keyword", null_value: "none" },
    long: { type: "long" },
    int: { type: "integer" },
    byte: { type: "byte", ignore_malformed: true },
    float: { type: "float" },
    double: { type: "double" },
    date: { type: "date" },
    day: { type: "date", format: "yyyy/MM/dd||epoch_second" },
    flag: { type: "boolean" },
    owner: { dynamic: "strict", properties: { name: { type: "keyword" }, age: { type: "short" } } },
    loose: { dynamic: "false", properties: { known: { type: "keyword" } } },
  },
};

const exact = (text: string): ExactNumber => new ExactNumber(text);
const words = ["red", "Red", "fox", "foxes", "AND", "or", "near", "café", "ÉTÉ", "a_b", "42", "東"];
const keywords = ["a", "A", "ab", "a b", "", "é", "\uff5e", "😀", "a'\"", "none", 7, true];
const dates = [
  ...["2024-02-29", "2024-02-29T10", "2024-02-29T10:30:15Z", "2024-02-29T23:59:59.999", "2024-02"],
  ...["2024-03-01T01:00:00+02:00", "1969-12-31T23:59:59.123456Z", "2024", 1709202615000],
];

/** Valid values. `note`, `count` and `seen` are not in the mapping. */
const pools: Readonly<Record<string, readonly unknown[]>> = {
  tag: keywords,
  state: ["open", "none", "closed"],
  long: [0, -1, 5, "5", 5.5, ...["9007199254740993", "9007199254740992"].map(exact)],
  int: [0, 1, 2, "3", -2.5, 2.5, 2147483646, exact("1e2")],
  byte: [1, 2, -128, 127],
  float: [0.1, 0.2, "0.1", 1, -1.5, 16777217, exact("1.0")],
  double: [0.1, 0.3, 1, -1e300, 2.5e-7, "2"],
  date: dates,
  day: ["2024/02/29", "2024/03/01", 1709164800, "1709200000"],
  flag: [true, false, "true", "false"],
  "owner.name": keywords,
  "owner.age": [1, 30, 31],
  "loose.known": keywords,
  "loose.other": keywords,
  count: [1, 2, 3, -4],
  seen: [true, false],
};
const textFields = ["title", "body", "note"];
const valueFields = Object.keys(pools);
const keywordFields = ["tag", "state", "owner.name", "title.raw", "note.keyword"];

/** Sources in which at most one thing is wrong. */
const oddSources = [
  ...["[]", "{", '{"tag":"a","tag":"b"}', '{"_id":"a"}', '{"":1}', '{"int":"x"}', '{"int":true}'],
  ...['{"int":2147483648}', '{"long":9223372036854775808}', '{"long":-9223372036854775809}'],
  ...['{"int":""}', '{"int":{"a":1}}', '{"byte":300}', '{"byte":"x"}', '{"float":1e39}'],
  ...['{"double":"NaN"}', '{"date":"2023-02-29"}', '{"date":"soon"}', '{"date":""}', '{"flag":1}'],
  ...['{"day":"2024-02-29"}', '{"flag":"yes"}', '{"flag":""}', '{"tag":{"a":1}}', '{"tag.a":1}'],
  ...['{"title":{"a":1}}', '{"owner":1}', '{"owner":{"x":1}}', '{"owner.x":1}', '{"owner":null}'],
  ...['{"owner":[{"age":1},{"age":30}]}', '{"tag":[["a"],[null,1.50]]}', '{"loose":{"x":[1,{}]}}'],
  `{"tag":"${"x".repeat(32767)}"}`,
];

const oddSearches: readonly JsonObject[] = [
  ...[
    ...[{ nonsense: {} }, { term: {} }, { term: { tag: "a", int: 1 } }, { term: { tag: ["a"] } }],
    ...[{ term: { int: "x" } }, { term: { int: 3e9 } }, { term: { flag: "yes" } }, { exists: {} }],
    ...[{ term: { date: "soon" } }, { range: { int: { gt: "x" } } }, { range: { int: { x: 1 } } }],
    ...[
      { prefix: { int: "1" } },
      { match: { title: { query: "a", x: 1 } } },
      { terms: { tag: 1 } },
    ],
    ...[{ match: { int: "x" } }, { bool: { x: [] } }, { bool: {} }, { term: { absent: "a" } }],
    ...[{ term: { _id: "1" } }, { exists: { field: "_id" } }, { match: { title: "..." } }],
    ...[{ terms: { tag: [] } }, { ids: { values: [] } }, { range: { int: { gt: null } } }],
    { range: { date: { gte: "01.03.2024", format: "dd.MM.yyyy" } } },
  ].map((query) => ({ query })),
  { sort: ["title"] },
  { sort: ["note"] },
  { sort: ["loose.other"] },
  { sort: ["int"], search_after: [1, 2] },
];

export type Write =
  | { readonly action: "index" | "update"; readonly id: string; readonly source: string }
  | { readonly action: "delete"; readonly id: string };

export function createCases(seed = 1): { writes: Write[]; searches: JsonObject[] } {
  const random = createRandom(seed);
  const pick = <T>(list: readonly T[]): T =>
    assertDefined(list[random.below(list.length)], "a value");
  const some = <T>(min: number, max: number, create: () => T): T[] =>
    Array.from({ length: min + random.below(max - min + 1) }, create);
  const maybe = (options: JsonObject): JsonObject => (random.below(3) === 0 ? options : {});
  const text = (max: number): string =>
    some(1, max, () => pick(words)).join(pick([" ", ", ", "-"]));
  const valueOf = (field: string): unknown => pick(pools[field] ?? [text(2)]);
  const anyId = (): string => String(random.below(40));

  const source = (fieldsCountMax: number): string => {
    const document: Record<string, unknown> = {};
    for (const field of some(1, fieldsCountMax, () => pick([...textFields, ...valueFields]))) {
      const one = (): unknown => (textFields.includes(field) ? text(5) : valueOf(field));
      const value = pick([one, one, one, one, () => some(0, 3, one), () => null])();
      const [outer = "", inner] = field.split(".");
      document[outer] =
        inner === undefined ? value : { ...(document[outer] as object), [inner]: value };
    }
    return JSON.stringify(document);
  };

  const shouldMatch = (): JsonObject => maybe({ minimum_should_match: pick([1, 2, -1, "50%", 4]) });
  const operator = (): JsonObject => (random.below(3) === 0 ? { operator: "and" } : shouldMatch());
  const on = (fields: readonly string[], body: (field: string) => unknown): JsonObject => {
    const field = pick(fields);
    return { [field]: body(field) };
  };
  const allFields = [...textFields, ...valueFields, ...keywordFields];
  const range = (field: string): JsonObject =>
    Object.fromEntries(some(1, 2, () => [pick(["gt", "gte", "lt", "lte"]), valueOf(field)]));
  const leaves: (() => JsonObject)[] = [
    () => ({ match: on(textFields, () => ({ query: text(3), ...operator() })) }),
    () => ({ match: on(allFields, valueOf) }),
    () => ({ match_phrase: on(textFields, () => text(2)) }),
    () => {
      const type = pick(["best_fields", "most_fields", "phrase"]);
      const fields = ["title^2", pick(["body", "note", "tag"])];
      return { multi_match: { query: text(2), fields, type, ...maybe({ operator: "and" }) } };
    },
    () => ({ term: on(allFields, valueOf) }),
    () => ({ terms: on(allFields, (field) => some(1, 3, () => valueOf(field))) }),
    () => ({ range: on([...valueFields, "date", "title.raw"], range) }),
    () => ({ range: on(valueFields, range) }),
    () => ({
      prefix: on([...textFields, ...keywordFields], () => pick(["a", "fox", "R", "é", ""])),
    }),
    () => ({ exists: { field: pick([...allFields, "owner", "loose"]) } }),
    () => pick([{ ids: { values: some(1, 9, anyId) } }, { match_all: {} }]),
  ];
  const query = (levelsCount: number): JsonObject => {
    if (levelsCount === 0 || random.below(2) === 0) return pick(leaves)();
    const list = (max: number): JsonObject[] => some(1, max, () => query(levelsCount - 1));
    const required = { ...maybe({ must: list(2) }), ...maybe({ filter: list(1) }) };
    const optional = random.below(3) === 0 ? {} : { should: list(3), ...shouldMatch() };
    return { bool: { ...required, ...optional, ...maybe({ must_not: list(2) }) } };
  };
  const sortFields = [...keywordFields, ...valueFields].filter((name) => name !== "loose.other");
  const sortKey = (): JsonObject =>
    on(sortFields, () => ({
      order: pick(["asc", "desc"]),
      ...maybe({ missing: "_first" }),
      ...maybe({ mode: pick(["min", "max"]) }),
    }));

  const write = (): Write =>
    pick<() => Write>([
      () => ({ action: "index", id: anyId(), source: source(25) }),
      () => ({ action: "index", id: anyId(), source: source(25) }),
      () => ({ action: "update", id: anyId(), source: source(1) }),
      () => ({ action: "update", id: anyId(), source: source(2) }),
    ])();
  const deletion = (): Write => ({ action: "delete", id: anyId() });
  const sorted = (): JsonObject => ({
    query: query(1),
    sort: [...some(1, 2, sortKey), "_id"],
    size: 3,
  });
  return {
    writes: [
      ...some(300, 300, () => (random.below(12) === 0 ? deletion() : write())),
      ...oddSources.map((odd, at): Write => ({ action: "index", id: `odd${at}`, source: odd })),
    ],
    searches: [
      ...some(700, 700, () => ({ query: query(2) })),
      ...some(300, 300, sorted),
      ...oddSearches,
    ],
  };
}
