import { describe, expect, it } from "vitest";
import type { IndexRules } from "../../../../src/node/search/fields/index-rules.js";
import type { LocalShard } from "../../../support/node/local-shard.js";
import { declaring, openShard, withValues } from "./opened-shard.js";

const oldTimes = { range: { a: { lt: "now-30d/d" } } };

describe.each(["present", "absent", "back", "full"])(
  "a new field, with masters that are %s,",
  (masters) => {
    function shardWith(values: readonly unknown[], rules: Partial<IndexRules> = {}): LocalShard {
      const shard = openShard({
        ...rules,
        settings: masters === "full" ? { "index.mapping.total_fields.limit": "0" } : {},
      });
      shard.hasMasters = masters === "present" || masters === "full";
      withValues(shard, values).seal();
      if (masters === "back") shard.proposeFields();
      expect("properties" in shard.rules.mapping).toBe(masters === "present" || masters === "back");
      return shard;
    }

    it("obeys date math in queries and in the filters of aliases", () => {
      const shard = shardWith([
        "2001-01-01T00:00:00Z",
        new Date().toISOString(),
        "n/a",
        "2002/01/01",
      ]);
      expect(shard.find(oldTimes)).toBe("0 3");
      expect(shard.search({ filters: [oldTimes] })).toMatchObject({ total: 2 });
      expect(shard.find({ range: { a: { gte: "now-1d" } } })).toBe("1");
      expect(shard.find({ match: { a: "n/a" } })).toBe("2");
    });

    it.each(["now-30x", "now-", "now - 30d", "NOW-30d", " now-30d", "2024-01-01||-1x"])(
      "rejects the misspelt date math [%s]",
      (lt) => {
        for (const values of [["2001-01-01", "n/a"], ["01 Jan 2001"]]) {
          expect(shardWith(values).find({ range: { a: { lt } } })).toContain("_exception");
        }
      },
    );

    it("rejects date math on values that are not dates", () => {
      for (const value of ["01 Jan 2001", 1_000_000_000, true])
        expect(shardWith([value]).find(oldTimes)).toContain("not a date field");
      expect(shardWith(["2001-01-01"]).find({ range: { "a.keyword": { lt: "now" } } })).toContain(
        "not a date field",
      );
      expect(
        shardWith(["no", "now here", "nowhere"]).find({ range: { a: { gte: "now here" } } }),
      ).toBe("1 2");
    });

    it("compares and sorts times with offsets as times", () => {
      const shard = shardWith([
        "2024-05-01T12:30:00+05:00",
        "2024-05-01T10:00:00Z",
        "2024-05-01T23:00:00-02:00",
      ]);
      expect(shard.find({ range: { a: { gte: "2024-05-01T09:00:00Z", lte: "2024-05-01" } } })).toBe(
        "1",
      );
      expect(shard.find({ term: { a: "2024-05-01T07:30:00Z" } })).toBe("0");
      expect(shard.find({ prefix: { "a.keyword": "2024-05-01T2" } })).toBe("2");
      expect(shard.find(undefined, { a: "desc" })).toBe("2 1 0");
    });

    it("finds addresses, mixed scripts and emoji as words", () => {
      const shard = shardWith(["from 10.1.2.3", "10 of 2", "USBメモリ", "☕ 🇩🇪", "🇪🇸"]);
      const found = ["10.1.2.3", "usb", "メモリ", "☕", "🇪🇸"].map((a) =>
        shard.find({ match: { a } }),
      );
      expect(found).toEqual(["0", "2", "2", "3", "4"]);
    });

    it("does not round a number", () => {
      const shard = shardWith([1, 1.5, 0.1]);
      expect(shard.find({ term: { a: 1 } })).toBe("0");
      expect(shard.find({ range: { a: { gt: 0.1 } } }, { a: "desc" })).toBe("1 0");
    });

    it("follows a dynamic template", () => {
      const strings = { match_mapping_type: "string", mapping: { type: "keyword" } };
      const shard = shardWith(["Web 2", "Web 1"], {
        mapping: { dynamic_templates: [{ strings }] },
      });
      expect(shard.find({ term: { a: "Web 1" } })).toBe("1");
      expect(shard.find({ match: { a: "web" } })).toBe("");
      expect(shard.find(undefined, "a")).toBe("1 0");
    });

    it.each([
      ["float", 0.1],
      ["date", "2024-05-01T10:00:00Z"],
      ["ip", "10.1.2.3"],
    ])("keeps its old values after it is declared as %s", (type, a) => {
      const shard = shardWith([a, "n/a"]);
      shard.change(declaring({ type }));
      expect(shard.find({ term: { a } })).toBe("0");
      expect(shard.find({ term: { _ignored: "a" } })).toBe("1");
    });
  },
);

it("a number in a guessed text field is also a keyword", () => {
  const shard = withValues(openShard(), ["E17", 404]);
  expect(shard.find({ term: { "a.keyword": "404" } })).toBe("1");
  expect(shard.find(undefined, "a.keyword")).toBe("1 0");
});

it.each([1, 2])("an index of format 1 rejects date math in a store of format %i", (storeFormat) => {
  for (const rules of [{}, declaring({ type: "keyword" }), declaring({ type: "date" })]) {
    const shard = withValues(openShard({ ...rules, format: 1, createdFormat: 1 }, storeFormat), [
      "2001-01-01",
    ]);
    expect(shard.find(oldTimes)).toMatch(/date math.*upgrade finish/);
  }
});

it.each([
  ["ip", "::1"],
  ["geo_point", { lat: 1, lon: 2 }],
  ["flat_object", { c: 1 }],
  ["binary", "AA=="],
])("an object exists if it only has a field of the type %s", (type, b) => {
  const shard = withValues(openShard(declaring({ properties: { b: { type } } })), [
    { b },
    { b: null },
  ]);
  expect(shard.find({ exists: { field: "a" } })).toBe("0");
});

it.each([
  [{ type: "ip" }, "10.1.2"],
  [{ type: "date", format: "basic_week_date" }, "soon"],
  [{ type: "date_nanos" }, "1960-01-01"],
  [{ type: "half_float" }, 70_000],
  [{ type: "scaled_float", scaling_factor: 10 }, "x"],
])("only a new index rejects a value that does not fit %j", (field, a) => {
  expect(openShard(declaring(field)).write("0", { a })).toContain("mapper_parsing_exception");
  const converted = withValues(openShard({ ...declaring(field), createdFormat: 1 }), [a]);
  expect(converted.search({})).toMatchObject({ hits: [{ ignored: ["a"] }] });
});

it.each([
  ["boolean", "yes"],
  ["long", { b: 1 }],
  ["keyword", { b: 1 }],
  ["flat_object", "b"],
])("index.mapping.ignore_malformed lets a %s field skip %j", (type, a) => {
  const shard = openShard({
    ...declaring({ type }),
    settings: { "index.mapping.ignore_malformed": "true" },
  });
  expect(withValues(shard, [a]).find({ term: { _ignored: "a" } })).toBe("0");
});

it("a scaled float is rounded to its factor", () => {
  const shard = withValues(
    openShard(declaring({ type: "scaled_float", scaling_factor: 10 })),
    [2.34, 2.36],
  );
  expect(shard.find({ term: { a: 2.3 } })).toBe("0");
  expect(shard.find({ range: { a: { gt: 2.37 } } })).toBe("1");
  expect(shard.search({ sort: "a", searchAfter: [2.3] })).toMatchObject({
    hits: [{ sort: [2.4] }],
  });
});

it.each([
  [{ type: "byte" }, 5, { range: { a: { lt: 1000 } } }],
  [{ type: "short" }, 5, { terms: { a: [5, 100_000] } }],
  [{ type: "integer" }, " 5", { term: { a: 5 } }],
  [{ type: "double" }, " 5 ", { term: { a: 5 } }],
])("%j with %j matches %j, as in OpenSearch", (field, value, query) => {
  expect(withValues(openShard(declaring(field)), [value]).find(query)).toBe("0");
});

it("a string in place of a guessed object keeps its keyword after dynamic=false", () => {
  const shard = withValues(openShard(), [{ b: 1 }, "Web 1"]);
  shard.change({ mapping: { ...shard.rules.mapping, dynamic: "false" } });
  expect(shard.find({ term: { "a.keyword": "Web 1" } })).toBe("1");
});
