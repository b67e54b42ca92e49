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
}

/** The name of an aggregation, which identifies a search in the requests to the shards. */
export function nameOf(seed: number): string {
  return `search-${seed}-all`;
}

export function plainSearchOf(seed: number, shards: readonly CopyState[] = []): PlainSearch {
  const dice = diceOf(seed);
  const all = shards.flatMap(documentsOf).sort((one, other) => one.json.id - other.json.id);
  const filter = randomQuery(dice, 0, () => dice.pick(documentIds));
  const matches = all.filter(testOf({}, filter));
  const sources = all.map(({ json }) => json);
  const aggregation = aggregationOf(dice, sources);
  const [word, from, size] = [dice.pick(titleWords), dice.below(2), dice.pick([0, 3, 100])];
  const hits = matches.slice(from, from + size).map(({ id, json }) => {
    const marked = json.title.replaceAll(word, "<em>$&</em>");
    const highlight = marked === json.title ? undefined : { title: [marked] };
    return { _id: id, _source: json, highlight };
  });
  return {
    body: {
      query: { bool: { filter, should: { match: { title: word } } } },
      aggs: { random: aggregation.json, [nameOf(seed)]: { global: {} } },
      highlight: { fields: { title: {} } },
      sort: "id",
      from,
      size,
    },
    response: {
      hits: { total: { value: matches.length }, hits },
      aggregations: {
        random: aggregation.scan(matches.map(({ json }) => json)),
        [nameOf(seed)]: { doc_count: all.length },
      },
    },
  };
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
