/** Searches on a small index whose buckets, combinations or automata grow without bounds. */
import type { HttpRequest } from "../../bench/stalls/input.js";

const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at);
const settings = { number_of_shards: 2, number_of_replicas: 0 };
const mappings = { properties: { time: { type: "date" }, word: { type: "keyword" } } };

export const explodingDocuments: readonly HttpRequest[] = [
  { method: "PUT", path: "/exploding", body: { settings, mappings } },
  { method: "PUT", path: "/exploding/_doc/1", body: { few: upTo(20), time: 0, word: "a" } },
  { method: "PUT", path: "/exploding/_doc/2", body: { many: upTo(5000), one: 1 } },
];

const tooMany = "too_many_buckets_exception";
const tooComplex = "too large an automaton";
const noBuckets = '"buckets":[]';
const few = { field: "few" };
const arrays = upTo(10).map(() => few);
const disjoint = [...arrays, { field: "many" }];
const sources = disjoint.map((terms, at) => ({ [`s${at}`]: { terms } }));
const months = {
  field: "time",
  calendar_interval: "month",
  time_zone: "Europe/Berlin",
  extended_bounds: { min: "0001", max: "9999" },
};
const byPercentile = {
  terms: { field: "many", size: 1, order: { "p.50": "asc" } },
  aggs: { p: { percentiles: { field: "one", percents: upTo(20_000).map((at) => at / 200) } } },
};
const longPattern = { terms: { field: "word", include: "#".repeat(32_000) } };

function searchOf(...all: readonly object[]): object {
  return { aggs: Object.fromEntries(all.map((one, at) => [`a${at}`, one])) };
}

function nested(outer: object): object {
  return upTo(6).reduce<object>((inner) => searchOf({ ...outer, ...inner }), {});
}

export const explodingSearches: readonly [name: string, expected: string, body: object][] = [
  ["a tiny interval", tooMany, searchOf({ histogram: { ...few, interval: 1e-6 } })],
  ["millennia in a time zone", tooMany, searchOf({ date_histogram: months })],
  ["nested terms", tooMany, nested({ terms: few })],
  ["multi_terms on arrays", tooMany, searchOf({ multi_terms: { terms: arrays } })],
  ["multi_terms without a whole key", noBuckets, searchOf({ multi_terms: { terms: disjoint } })],
  ["composite without a whole key", noBuckets, searchOf({ composite: { sources } })],
  ["an order by one of many percents", '"sum_other_doc_count":4999', searchOf(byPercentile)],
  ["a pattern with many states", tooComplex, { query: { regexp: { word: "[ab]*a[ab]{30}" } } }],
  ["many long patterns", tooComplex, searchOf(...upTo(50).map(() => longPattern))],
];
