import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import type { SqliteEngineOptions } from "../../../../src/node/server/sqlite/engine.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";

const engine = testEngine();
afterAll(() => engine.stop());

describe.each([1, 2])("a search in format %i", (format) => {
  it("ranks its hits by BM25 score and query boosts", async () => {
    const shard = await TestShard.open(engine, undefined, format);
    const others = Object.fromEntries(["x", "y", "z"].map((id) => [id, { text: "other" }]));
    await shard.put({ long: { text: "a fox in a long text" }, short: { text: "fox" }, ...others });
    const query = { match: { text: "FOX" } };
    expect(await shard.search({ query, size: 1, includesSources: true })).toMatchObject({
      total: 2,
      hits: [{ id: "short", sequence: 1, term: 1, version: 1, sort: [], source: '{"text":"fox"}' }],
    });
    expect(await shard.search({ query, size: 0 })).toEqual({ kind: "hits", total: 2, hits: [] });
    expect(await shard.find(query, { _score: "asc" })).toEqual(["long", "short"]);
    expect(await shard.find(query, { _doc: "desc" })).toEqual(["short", "long"]);
    const should = [query, { ids: { values: ["long"], boost: 9 } }];
    expect(await shard.find({ bool: { should } })).toEqual(["long", "short"]);
  });

  it("finds numbers, strings and booleans in an unmapped field", async () => {
    const shard = await TestShard.open(engine, undefined, format);
    await shard.put({
      number: { a: 5 },
      text: { a: "5" },
      flag: { a: true },
      inner: { a: { b: 5 } },
    });
    expect(await shard.find({ term: { a: 5 } }, "_id")).toEqual(["number", "text"]);
    expect(await shard.find({ term: { a: true } })).toEqual(["flag"]);
    expect(await shard.find({ range: { a: { gte: 5 } } }, "_id")).toEqual(
      format === 1 ? ["number"] : ["number", "text"],
    );
    expect(await shard.find({ exists: { field: "a" } })).toHaveLength(4);
    shard.mapping = { properties: { a: { type: "long" } } };
    await shard.put({ later: { a: "5" } });
    expect(await shard.find({ term: { a: 5 } }, "_id")).toEqual(
      format === 1 ? ["later", "number"] : ["later", "number", "text"],
    );
  });

  it("treats SQL and SQLite full-text syntax in field names and values as plain text", async () => {
    const shard = await TestShard.open(engine, undefined, format);
    const texts = [
      ...[
        "'; DROP TABLE documents; --",
        'a" OR "secret',
        "NEAR(b secret, 9)",
        "tokens:c*",
        "^d + e",
      ],
      ...["f\0g", "?1 :h $i", "{j} NOT k", "l%_\\", "__proto__", "constructor", "m\u00a01xsecret"],
    ];
    await shard.put({ other: { first: "secret" } });
    await shard.put(
      Object.fromEntries(texts.map((text) => [text, { [text]: text, shared: text }])),
    );
    for (const text of texts) {
      const queries = [
        ...[{ match: { [text]: text } }, { match_phrase: { shared: text } }],
        ...[{ term: { [`${text}.keyword`]: text } }, { prefix: { "shared.keyword": text } }],
        ...[
          { exists: { field: text.includes("*") ? "absent" : text } },
          { ids: { values: [text] } },
        ],
      ];
      for (const query of queries) {
        const expected = JSON.stringify(query).includes("absent") ? [] : [text];
        expect(await shard.find(query, `${text}.keyword`), JSON.stringify(query)).toEqual(expected);
      }
      expect(await shard.find({ prefix: { first: text } })).toEqual([]);
      expect(await shard.find({ term: { first: text } })).toEqual([]);
    }
    await shard.store.check();
  });

  it("is not tricked by special characters into matching another field", async () => {
    const shard = await TestShard.open(engine, undefined, format);
    const points = Array.from({ length: 0x10000 }, (_, point) => point).concat(0x1f600, 0xe0001);
    await shard.put({ a: { first: "x" } });
    await shard.put({
      b: { second: points.map((at) => `a${String.fromCodePoint(at)}1xleak`).join(" ") },
    });
    expect(await shard.find({ prefix: { first: "leak" } })).toEqual([]);
  });

  const nested = (levels: number): object =>
    levels === 0 ? { term: { tag: "a" } } : { bool: { must: nested(levels - 1), boost: 2 } };
  const wide = (count: number): object[] => Array.from({ length: count }, () => nested(0));
  const properties = {
    tag: { type: "keyword" },
    place: { type: "geo_point" },
    thai: { type: "text", analyzer: "thai" },
    part: { type: "text", copy_to: "all" },
    day: { type: "date" },
  };

  it("accepts queries with the maximum nesting depth or number of clauses", async () => {
    const shard = await TestShard.open(engine, undefined, format);
    shard.mapping = { properties };
    await shard.put({ a: { tag: "a" } });
    const values = Array.from({ length: 29_000 }, (_, at) => String(at)).concat("a");
    for (const query of [
      nested(20),
      { bool: { should: wide(500) } },
      { bool: { filter: wide(500) } },
      { terms: { tag: values } },
    ]) {
      expect(await shard.find(query, "tag")).toEqual(["a"]);
    }
  });

  it("rejects each unsupported query with a specific reason", async () => {
    const shard = await TestShard.open(engine, undefined, format);
    shard.mapping = { properties };
    const cases: [unknown, string][] = [
      [{ span_term: { tag: "a" } }, "query [span_term] is not supported"],
      [{ term: { place: "a" } }, "the type [geo_point]"],
      [{ match: { thai: "a" } }, format === 1 ? "a custom [analyzer]" : "the analyzer [thai]"],
      [nested(21), "more than 20 levels"],
      [{ bool: { should: wide(format === 1 ? 501 : 1024) } }, "too_many_clauses"],
      [{ match: { other: "a ".repeat(1025) } }, "too_many_clauses"],
      [
        { ids: { values: Array.from({ length: 200_000 }, () => "a") } },
        `more than ${format === 1 ? 30_000 : 2 ** 17} values`,
      ],
    ];
    if (format === 1)
      cases.push(
        [{ wildcard: { tag: "a*" } }, "query [wildcard] is not supported"],
        [{ match: { tag: { query: "a", fuzziness: 1 } } }, "does not support [fuzziness]"],
        [{ multi_match: { query: "a" } }, "quidditch-admin upgrade finish"],
        [{ match: { all: "a" } }, "[copy_to]"],
        [{ range: { day: { gt: "now-1d" } } }, "date math is not supported"],
      );
    else await shard.put({ a: { other: "a" } });
    for (const [query, reason] of cases) expect(await shard.find(query)).toContain(reason);
    expect(await shard.search({ size: -1 })).toMatchObject({ kind: "rejected" });
  });

  /** Opens a shard in its own engine, with a query that needs many seconds. */
  async function openWithSlowQuery(
    options: Partial<SqliteEngineOptions> = {},
  ): Promise<{ shard: TestShard; query: unknown }> {
    const ownEngine = testEngine({ searchThreadsCount: 1, ...options });
    onTestFinished(() => ownEngine.stop());
    const shard = await TestShard.open(ownEngine, undefined, format);
    if (format === 1) {
      await shard.put(Object.fromEntries(Array.from({ length: 10_000 }, (_, at) => [at, {}])));
    } else await shard.put({ long: { text: "a ".repeat(300_000) } });
    await shard.search({ size: 0 });
    const should = Array.from({ length: 400 }, () => ({ bool: { must: { match_all: {} } } }));
    const phrase = { match_phrase: { text: "a ".repeat(1000) } };
    return { shard, query: format === 1 ? { bool: { should } } : phrase };
  }

  it("ends at the time limit of the engine", async () => {
    const { shard, query } = await openWithSlowQuery({ searchMsMax: 300 });
    expect(await shard.find(query)).toContain("timeout_exception");
  });

  it("does not delay a concurrent write, even if the search is slow enough to time out", async () => {
    const { shard, query } = await openWithSlowQuery();
    // Only this request gets a short limit, because a busy machine can exceed it in any search.
    const slow = shard.search({ query, timeoutMs: 2000 });
    expect(await Promise.race([slow, shard.put({ a: {} })])).toBeUndefined();
    expect(await slow).toMatchObject({ kind: "rejected", type: "timeout_exception" });
    expect(await shard.find({ ids: { values: ["a"] } })).toEqual(["a"]);
  });
});

// Format 2 counts replaced documents until it rewrites their segment, like OpenSearch.
it("format 1 gives the same score after the documents are rewritten with the same content", async () => {
  const shard = await TestShard.open(engine, undefined, 1);
  const scores = new Set<unknown>();
  for (let round = 0; round < 3; round++) {
    await shard.put({ a: { text: "fox" }, b: { text: "red hen" }, c: { text: "owl" } });
    const result = await shard.search({ query: { match: { text: "fox" } } });
    scores.add(result.kind === "hits" && result.hits[0]?.score);
  }
  expect([...scores]).toEqual([expect.any(Number)]);
});
