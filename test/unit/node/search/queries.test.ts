/** The limits, errors and special fields of queries. Other tests compare random hits and scores. */
import { expect, it } from "vitest";
import { declaring, openShard, withValues } from "./opened-shard.js";
import { describeRandomInput, logShard, many, queryString } from "./queries.suite.js";

describeRandomInput(400);

it.each<[string, object]>([
  ["expected a term, but found the end at position 7", queryString("red AND")],
  ["lacks its closing slash at position 2", queryString("a:/var")],
  ["expected a range", queryString(`[${'"a" '.repeat(20_000)}`)],
  ["at most 100 open groups", queryString("(".repeat(90_000))],
  ["more than 100000 characters", queryString(" ".repeat(100_001))],
  ["more than 1024 clauses", queryString("n:1 ".repeat(20_000))],
  ["[allow_leading_wildcard] is false", queryString("*ox", { allow_leading_wildcard: false })],
  ["does not support [rewrite]", queryString("f*", { rewrite: "top_terms_5" })],
  ["analyzer [unknown] not found", queryString("fox", { analyzer: "unknown" })],
  ["more than 100 levels", { simple_query_string: { query: "a+b|".repeat(200) } }],
  ["[index.max_regex_length]", { regexp: { a: "a".repeat(1001) } }],
  ["expected a closing bracket at position 3", { regexp: { a: "[ab" } }],
  ["too large an automaton", { wildcard: { a: `*a${"?".repeat(30)}` } }],
  ["use fewer or simpler patterns", queryString(many(999, (at) => `a:/.*a.{9}${at}/`).join(" "))],
  ["a lower [max_expansions]", queryString("fox~ ".repeat(30), { fuzzy_max_expansions: 10_000 })],
  ["[fuzziness] must be", { fuzzy: { a: { value: "fox", fuzziness: -1 } } }],
])("an invalid or oversized query gets the error '%s'", (reason, query) => {
  expect(logShard().find(query)).toContain(reason);
});

it("a query string finds values that do not fit their guessed field", () => {
  const shard = logShard();
  const texts = ['n:"n/a"', "n:n*", "n:>4", "5", "OWL", "a.keyword:Red*", "t:<now-1d"];
  expect(texts.map((text) => shard.find(queryString(text))).join()).toBe("1,1,0,0,1,0,0");
});

it("a search in all fields fails if one has an unsupported analyzer", () => {
  const shard = withValues(openShard(declaring({ type: "text", analyzer: "thai" })), ["roux"]);
  expect(shard.find(queryString("roux"))).toContain("the analyzer [thai]");
  expect(shard.find(queryString("*"))).toBe("0");
});

it("a pattern on a path in a flat_object finds only the values of that path", () => {
  const shard = withValues(openShard(declaring({ type: "flat_object" })), [
    { x: "fox" },
    { y: "fox" },
  ]);
  const found = ["a.x", "a.y", "a"].map((name) => shard.find({ wildcard: { [name]: "*x" } }));
  expect(found).toEqual(["0", "1", "0 1"]);
});

it.each<[object, number]>([
  [{ term: { _index: "logs-1" } }, 2],
  [{ terms: { _index: ["logs", "logs-2"] } }, 0],
  [{ prefix: { _index: "logs" } }, 2],
  [queryString("_index:l*-1 AND fox"), 1],
])("%j compares the name of the index", (query, total) => {
  expect(logShard().search({ query, indexName: "logs-1" })).toMatchObject({ total });
});

it("format 1 rejects the newer queries and options with advice, but accepts their defaults", () => {
  const shard = withValues(openShard({ format: 1, createdFormat: 1 }), ["fox"]);
  const match = (options: object): object => ({
    multi_match: { query: "fox", fields: ["a"], ...options },
  });
  const newer = [
    { fuzziness: 1 },
    { slop: 1 },
    { analyzer: "stop" },
    { lenient: true },
    { zero_terms_query: "all" },
    { tie_breaker: 0.5 },
    { type: "cross_fields" },
    { fields: ["*"] },
    { _name: "x" },
  ];
  for (const query of [queryString("fox"), { wildcard: { a: "f*" } }, ...newer.map(match)]) {
    expect(shard.find(query)).toContain("quidditch-admin upgrade finish");
  }
  expect(shard.find(match({ fuzziness: 0, slop: 0, lenient: false }))).toBe("0");
});

it("a search in all fields includes those that the mapping lacks", () => {
  const shard = openShard();
  shard.hasMasters = false;
  withValues(shard, ["fox", { b: "fox" }, "owl"]);
  expect(shard.find(queryString("fox"))).toBe("0 1");
});
