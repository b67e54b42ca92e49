import { expect, it } from "vitest";
import type { IndexRules } from "../../../../src/node/search/fields/index-rules.js";
import { defaultBlockSizes } from "../../../../src/node/search/limits.js";
import type { LocalShard } from "../../../support/node/local-shard.js";
import { openShard } from "./opened-shard.js";

function shardWith(bodies: readonly string[], rules: Partial<IndexRules> = {}): LocalShard {
  const shard = openShard(rules);
  shard.sizes = defaultBlockSizes;
  for (const [at, body] of bodies.entries()) shard.write(String(at), { body });
  shard.seal();
  return shard;
}

const folding = {
  mapping: { properties: { body: { type: "text", analyzer: "folded" } } },
  settings: {
    "index.analysis.analyzer.folded.tokenizer": "standard",
    "index.analysis.analyzer.folded.filter": "both",
    "index.analysis.filter.both.type": "asciifolding",
    "index.analysis.filter.both.preserve_original": "true",
  },
};

it.each(["café bar", "bar café"])("gives the phrase '%s' one score in all segments", (body) => {
  const shard = shardWith([body, "bar"], folding);
  shard.write("2", { body });
  shard.write("3", { body: "café" });
  const result = shard.search({ query: { match_phrase: { body } } });
  const scores = result.kind === "hits" ? result.hits.map(({ score }) => score) : [];
  expect(scores).toEqual([scores[0], scores[0]]);
});

it("finds the best phrase if an analyzer puts two words at one position", () => {
  const shard = shardWith(["café bar x", "café bar", "bar x"], folding);
  const query = { match_phrase: { body: "café bar" } };
  expect(shard.search({ query })).toMatchObject({ hits: [{ id: "1" }, { id: "0" }] });
  expect(shard.search({ query, size: 1 })).toMatchObject({ hits: [{ id: "1" }] });
});

it("finds the hits of a weak clause next to one with a huge boost", () => {
  const shard = shardWith(["fox x x", "fox x", ...Array<string>(12).fill("x"), "fox", "owl"]);
  const should = [
    { match: { body: { query: "fox", boost: 1e-9 } } },
    { match: { body: { query: "owl", boost: 1e9 } } },
  ];
  expect(shard.search({ query: { bool: { should } }, size: 2, totalMax: 0 })).toMatchObject({
    hits: [{ id: "15" }, { id: "14" }],
  });
});

it.each([
  { filter: "all", word: "banana", gram: "an" },
  { filter: "both,starts", word: "café", gram: "ca" },
])("gives a phrase one score if $word has the n-gram $gram twice", ({ filter, word, gram }) => {
  const field = { type: "text", analyzer: "folded", search_analyzer: "standard" };
  const shard = shardWith([`${word} ox`, "ox"], {
    mapping: { properties: { body: field } },
    settings: {
      ...folding.settings,
      "index.analysis.analyzer.folded.filter": filter,
      "index.analysis.filter.all.type": "ngram",
      "index.analysis.filter.starts.type": "edge_ngram",
    },
  });
  shard.write("2", { body: `${word} ox` });
  shard.write("3", { body: word });
  const result = shard.search({ query: { match_phrase: { body: `${gram} ox` } } });
  const scores = result.kind === "hits" ? result.hits.map(({ score }) => score) : [];
  expect(scores).toEqual([scores[0], scores[0]]);
});
