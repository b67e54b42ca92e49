/** Indices whose ordinary requests are expensive for their node. */
import { createRandom } from "../../../src/common/base/random.js";
import { documentText, mappings } from "../documents/corpus.js";
import { callHttp } from "../ready/http-calls.js";
import { listOf } from "../stalls/shapes.js";
import { keyedText, keysPerDocumentCount } from "./key-cost.js";
import { bulkBodyOf, type LoneNode } from "./lone-node.js";

/** Sends the request with this number. A client sends its next one after the response. */
export type Client = (number: number) => Promise<unknown>;

/** Prepares the index, and returns its clients. */
type Neighbour = (node: LoneNode, seconds: number) => Promise<readonly Client[]>;

const index = "bad";
const booksCount = 20_000;
/** More than the node has threads for searches. */
const searchersCount = 4;

export const badNeighbours: Readonly<Record<string, Neighbour>> = {
  keys: manyKeys,
  "n-grams": newNgrams,
  patterns: slowPatterns,
  "large-documents": largeDocuments,
  reindex: largeReindex,
};

/** Each document brings ten new keys. The searches name a mapped field, such a key, or no field. */
async function manyKeys(node: LoneNode): Promise<Client[]> {
  await node.create(index);
  const count = 5000;
  const bodyOf = (first: number): Buffer =>
    bulkBodyOf(listOf(count, (at) => keyedText(first + at)));
  return [
    (number) => node.bulk(index, bodyOf(number * count)),
    searcher(node, (number) => ({ term: { n: number } })),
    searcher(node, (number) => {
      const key = `seen.user${(count - 1 - (number % count)) * keysPerDocumentCount}`;
      return { match: { [key]: "yes" } };
    }),
    searcher(node, (number) => ({ query_string: { query: `hello word${number}` } })),
  ];
}

/** The mapping gains a field with n-grams, which the existing documents lack. */
async function newNgrams(node: LoneNode): Promise<Client[]> {
  const analysis = {
    filter: { parts: { type: "ngram", min_gram: 2, max_gram: 10 } },
    analyzer: { parts: { tokenizer: "standard", filter: ["lowercase", "parts"] } },
  };
  await node.create(
    index,
    { properties: { text: { type: "text" } } },
    { max_ngram_diff: 8, analysis },
  );
  const prose = new Prose(30_000);
  await node.load(index, booksCount, () => JSON.stringify({ text: prose.words(100) }));
  const text = { type: "text", fields: { parts: { type: "text", analyzer: "parts" } } };
  let change: Promise<unknown> | undefined;
  const search = searcher(node, () => ({ match: { "text.parts": prose.letters(3) } }));
  return listOf(searchersCount, () => async (number) => {
    await (change ??= callHttp("PUT", `${node.url}/${index}/_mapping`, { properties: { text } }));
    return search(number);
  });
}

/** No pattern has a fixed beginning, so each one reads all different words or values. */
async function slowPatterns(node: LoneNode): Promise<Client[]> {
  await node.create(index, { properties: { text: { type: "text" }, line: { type: "keyword" } } });
  const prose = new Prose(300_000);
  await node.load(index, booksCount, () =>
    JSON.stringify({ text: prose.words(50), line: prose.words(50) }),
  );
  const letters = (separator: string): string => listOf(4, () => prose.letters(1)).join(separator);
  const anyOf = (clause: () => object): Client =>
    searcher(node, () => ({ bool: { should: listOf(20, clause) } }));
  return ["text", "line"].flatMap((field) => [
    anyOf(() => ({ wildcard: { [field]: `*${letters("*")}?` } })),
    anyOf(() => ({ regexp: { [field]: `.*${letters(".*")}[a-m]{2,4}` } })),
  ]);
}

/** Two clients write texts of about 3 MiB, and one searches them for phrases. */
async function largeDocuments(node: LoneNode): Promise<Client[]> {
  await node.create(index, { properties: { text: { type: "text" } } });
  const prose = new Prose(300_000);
  const bodies = listOf(4, () => bulkBodyOf([JSON.stringify({ text: prose.words(370_000) })]));
  const write: Client = (number) => node.bulk(index, bodies[number % bodies.length] as Buffer);
  return [write, write, searcher(node, () => ({ match_phrase: { text: prose.words(2) } }))];
}

/** The source grows with the length of the case. If a reindex ends early, the next one starts. */
async function largeReindex(node: LoneNode, seconds: number): Promise<Client[]> {
  await node.create(index, mappings);
  await node.load(index, 5000 * seconds, documentText);
  return [
    async (number) => {
      const dest = { index: `copy-${number}` };
      await node.create(dest.index, mappings);
      return callHttp("POST", `${node.url}/_reindex`, { source: { index }, dest });
    },
  ];
}

/** Omits the sources, because reading them would delay the requests of the quiet index here. */
function searcher(node: LoneNode, queryOf: (number: number) => object): Client {
  return (number) =>
    callHttp("POST", `${node.url}/${index}/_search`, { query: queryOf(number), _source: false });
}

/** Random words, of which some are much more frequent than the others. */
class Prose {
  readonly #random = createRandom(1);
  readonly #vocabulary: readonly string[];

  constructor(wordsCount: number) {
    this.#vocabulary = listOf(wordsCount, () => this.letters(4 + this.#random.below(8)));
  }

  letters(count: number): string {
    return String.fromCodePoint(...listOf(count, () => 97 + this.#random.below(26)));
  }

  words(count: number): string {
    const { length } = this.#vocabulary;
    const rank = (): number => Math.floor(this.#random.below(length) ** 3 / length ** 2);
    return listOf(count, () => this.#vocabulary[rank()]).join(" ");
  }
}
