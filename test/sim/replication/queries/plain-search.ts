/** A random search with aggregations and highlighting, and its response by a plain scan. */
import { isJsonObject, type JsonObject } from "../../../../src/common/base/canonical-json.js";
import type { CopyState } from "../../../support/node-library/memory-segments.js";
import { jsonSourceOf, titleWords } from "../../../support/node-library/memory-segments.js";
import { diceOf } from "../../../support/node/dice.js";
import { aggregationOf } from "../../../unit/node/search/aggregations/plain-aggregations.js";
import { randomQuery } from "../../../unit/node/search/model/inputs.js";
import { type PlainDocument, testOf } from "../../../unit/node/search/model/plain-scan.js";
import { valuesOf, withTypedDigits } from "../../../unit/node/search/model/plain-values.js";
import { documentIds } from "../clients.js";

type Document = PlainDocument & { readonly json: ReturnType<typeof jsonSourceOf> };

interface PlainSearch {
  /** Depends only on the seed. */
  readonly body: JsonObject;
  readonly response: JsonObject;
  /** Set if shards can be skipped. It identifies the search in the check of their bounds. */
  readonly rangeText: string | undefined;
}

/** The name of an aggregation, which identifies a search in the requests to the shards. */
export function nameOf(seed: number): string {
  return `search-${seed}-all`;
}

export function plainSearchOf(seed: number, shards: readonly CopyState[] = []): PlainSearch {
  const dice = diceOf(seed);
  const all = shards.flatMap(documentsOf).sort((one, other) => one.json.id - other.json.id);
  const query = randomQuery(dice, 0, () => dice.pick(documentIds));
  // Like a time, the sequence number rises. The upper end makes the text of the range unique.
  const range = dice.pick([undefined, { gte: dice.below(300), lt: 2 ** 31 + seed }]);
  const filter = range === undefined ? query : [query, { range: { sequence: range } }];
  const matches = all
    .filter(testOf({}, query))
    .filter(({ sequence }) => sequence >= (range?.gte ?? 0));
  const isGlobal = range === undefined || dice.below(4) === 0;
  const tokens = { terms: { field: "tokens", size: 1 }, aggs: { id: { max: { field: "id" } } } };
  const sources = all.map(({ json }) => json);
  const aggregation = aggregationOf(dice, sources);
  const [word, from, size] = [dice.pick(titleWords), dice.below(2), dice.pick([0, 1, 3, 100])];
  const hits = matches.slice(from, from + size).map(({ id, json }) => {
    const marked = json.title.replaceAll(word, "<em>$&</em>");
    const highlight = marked === json.title ? undefined : { title: [marked] };
    return { _id: id, _source: json, highlight };
  });
  return {
    rangeText: range && JSON.stringify(range),
    body: {
      query: { bool: { filter, should: { match: { title: word } } } },
      aggs: {
        random: aggregation.json,
        tokens,
        [nameOf(seed)]: isGlobal ? { global: {} } : { filter: { match_all: {} } },
      },
      highlight: { fields: { title: {} } },
      sort: "id",
      from,
      size,
    },
    response: {
      hits: { total: { value: matches.length }, hits },
      aggregations: {
        random: aggregation.scan(matches.map(({ json }) => json)),
        tokens: { buckets: topTokenOf(matches) },
        [nameOf(seed)]: { doc_count: (isGlobal ? all : matches).length },
      },
    },
  };
}

function topTokenOf(matches: readonly Document[]): object[] {
  const buckets = [...new Set(matches.flatMap(({ json }) => json.tokens))].sort().map((key) => {
    const ids = matches.flatMap(({ json }) => (json.tokens.includes(key) ? json.id : []));
    return { key, doc_count: ids.length, id: { value: Math.max(...ids) } };
  });
  return buckets.sort((one, other) => other.doc_count - one.doc_count).slice(0, 1);
}

/** Each shard chooses the type of an unmapped path from its own documents. */
function documentsOf(state: CopyState): Document[] {
  const present = state.filter(({ source }) => source !== undefined);
  const documents = present.map((hit) => {
    const json = jsonSourceOf(hit);
    return { ...hit, json, values: valuesOf({}, json) };
  });
  return withTypedDigits({}, documents);
}

/** True if the values are equal, except for further members in the found objects. */
export function isMatch(found: unknown, expected: unknown): boolean {
  if (Array.isArray(expected)) {
    if (!Array.isArray(found) || found.length !== expected.length) return false;
    return expected.every((item, at) => isMatch(found[at], item));
  }
  if (!isJsonObject(expected) || !isJsonObject(found)) return found === expected;
  return Object.entries(expected).every(([key, value]) => isMatch(found[key], value));
}
