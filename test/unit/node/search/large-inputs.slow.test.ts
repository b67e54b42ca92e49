import { expect, it } from "vitest";
import { bodyOf } from "../../../../src/node/search/blocks/body.js";
import { Mapping } from "../../../../src/node/search/fields/mapping.js";
import { ignoredFieldsFinder } from "../../../../src/node/search/fields/source-walker.js";
import { defaultBlockSizes, slotsMax } from "../../../../src/node/search/limits.js";
import { declaring, openShard, withValues } from "./opened-shard.js";

const repeated = <T>(count: number, value: T): T[] => new Array<T>(count).fill(value);
const settings = {
  "index.analysis.analyzer.default.tokenizer": "whitespace",
  "index.analysis.analyzer.default.filter": "grams",
  "index.analysis.filter.grams.type": "ngram",
  "index.analysis.filter.grams.max_gram": "3",
};

/** Processor time does not depend on the load of the machine. */
function processorMsOf(work: () => unknown): number {
  const before = process.threadCpuUsage();
  work();
  return process.threadCpuUsage(before).user / 1000;
}

it("a full segment has its last slot, and more keys than slots", () => {
  const shard = openShard();
  shard.sizes = { ...defaultBlockSizes, segmentCostBytesMax: Infinity };
  const documents = Array.from({ length: slotsMax + 1 }, (_, at) => {
    const source = { n: at, pair: [at, at + 0.5], text: at % 65_535 === 0 ? "red fox" : "red" };
    return {
      id: String(at),
      sequence: at,
      term: 1,
      version: 1,
      body: bodyOf(Buffer.from(JSON.stringify(source))),
    };
  });
  shard.apply({ documents: documents.slice(0, slotsMax) });
  shard.apply({ documents: documents.slice(slotsMax) });
  shard.seal();
  const last = { range: { pair: { gt: 65_534 } } };
  expect(shard.search({ query: { match: { text: "red" } }, size: 1 })).toMatchObject({
    total: slotsMax + 1,
  });
  expect(shard.find({ match_phrase: { text: "red fox" } })).toBe("0 65535");
  for (const name of ["n", "pair", "_id"])
    expect(shard.find(last, { [name]: "desc" })).toBe("65536 65535 65534");
  shard.apply({ removedIds: ["65535"] });
  shard.seal();
  shard.restart();
  expect(shard.find(last)).toBe("65534 65536");
});

it.each(["match", "match_phrase"])("%s with a repeated word obeys its time limit", (type) => {
  const shard = withValues(openShard(), [
    "the ".repeat(500_000),
    ...repeated(50, "the ".repeat(5000)),
  ]);
  shard.seal();
  const request = { query: { [type]: { a: "the ".repeat(1000) } }, timeoutMs: 100 };
  expect(processorMsOf(() => shard.search(request))).toBeLessThan(1000);
});

it("match with a repeated word takes little time in format 1", () => {
  const shard = withValues(openShard({ format: 1, createdFormat: 1 }, 1), ["the ".repeat(5000)]);
  const query = { match: { a: "the ".repeat(1000) } };
  expect(processorMsOf(() => shard.search({ query }))).toBeLessThan(1000);
  expect(shard.find(query)).toBe("0");
});

it("30,000 terms that do not fit a guess take little time", () => {
  const shard = withValues(openShard(), ["2024-01-01", 5, true, "w7"]);
  const query = { terms: { a: Array.from({ length: 30_000 }, (_, at) => `w${at}`) } };
  expect(shard.find(query)).toBe("3");
  expect(processorMsOf(() => shard.find(query))).toBeLessThan(500);
});

it.each([1, null])("a long array of %s under a name with many parts takes little time", (value) => {
  const shard = openShard();
  shard.hasMasters = false;
  const source = { [`${"a.".repeat(499)}a`]: repeated(100_000, value) };
  expect(processorMsOf(() => shard.write("0", source))).toBeLessThan(1000);
  expect(shard.find(undefined)).toBe("0");
});

it("a document with too many n-grams is rejected", () => {
  const shard = openShard({
    mapping: {
      properties: {
        a: { type: "keyword", ignore_above: 9, fields: { b: { type: "text" } } },
        other: { type: "text" },
      },
    },
    settings,
  });
  const half = "abcdefghi ".repeat(25_000);
  for (const source of [{ a: half + half }, { a: [half, half] }, { a: half, other: half }]) {
    expect(shard.write("0", source)).toContain("the document exceeds 999999 n-grams");
  }
  expect(shard.write("0", { a: half })).toBe("written");
});

it.each([true, false])(
  "guessed fields ignore values with too many n-grams (masters: %s)",
  (hasMasters) => {
    const shard = openShard({ settings });
    shard.hasMasters = hasMasters;
    const half = "abcdefghi ".repeat(25_000);
    const sources = [
      { a: half + half },
      { a: [half, half, "z"] },
      { a: half, b: half, c: "z" },
      { a: half, c: "z" },
    ];
    for (const [at, source] of sources.entries())
      expect(shard.write(String(at), source)).toBe("written");
    const terms = [{ _ignored: "a" }, { _ignored: "b" }, { a: "abc" }, { a: "z" }, { c: "z" }];
    expect(terms.map((term) => shard.find({ term }))).toEqual(["0 1 2", "2", "3", "1", "2 3"]);
    const ignoredIn = ignoredFieldsFinder(
      new Mapping({ mapping: {}, settings, format: 2, createdFormat: 2 }),
    );
    expect(sources.map(ignoredIn)).toEqual([["a"], ["a"], ["a", "b"], []]);
  },
);

it("a later analyzer derives a limited number of n-grams from a stored document", () => {
  const shard = withValues(openShard(declaring({ type: "text" })), [
    [...repeated(4, "abcdefghi ".repeat(25_000)), "z"],
    "z",
  ]);
  shard.change({ settings });
  expect(shard.find({ term: { a: "z" } })).toBe("1");
});

it("the n-grams of a query count as values", () => {
  const should = repeated(100, { match: { a: "x".repeat(200) } });
  expect(withValues(openShard({ settings }), ["x"]).find({ bool: { should } })).toContain(
    "more than 30000 values",
  );
});
