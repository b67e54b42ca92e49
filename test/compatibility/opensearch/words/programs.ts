/** Analysis settings of real programs, with searches. record.ts checks the hits with OpenSearch. */
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import type { Definitions } from "./later-cases.js";

export interface Program {
  readonly analysis: Readonly<Record<string, Definitions>>;
  /** The mapping of the field `text`. */
  readonly field: JsonObject;
  readonly texts: readonly string[];
  /** Each query has the positions of the texts that it finds. */
  readonly searches: readonly (readonly [query: JsonObject, hits: string])[];
}

function all(field: string, query: string, analyzer?: string): JsonObject {
  return { match: { [field]: { query, operator: "and", ...(analyzer && { analyzer }) } } };
}

function phrase(field: string, query: string): JsonObject {
  return { match_phrase: { [field]: query } };
}

function fieldWith(analyzer: string, others: Readonly<Record<string, string>>): JsonObject {
  const fields = Object.entries(others).map(
    ([name, one]) => [name, { type: "text", analyzer: one }] as const,
  );
  return { type: "text", analyzer, fields: Object.fromEntries(fields) };
}

const gitea: Program = {
  analysis: {
    analyzer: {
      content: { tokenizer: "content", filter: ["lowercase"] },
      path: { tokenizer: "path" },
      reversed: { tokenizer: "reversed" },
    },
    tokenizer: {
      content: { type: "simple_pattern_split", pattern: "[^a-zA-Z0-9]" },
      path: { type: "path_hierarchy", delimiter: "/" },
      reversed: { type: "path_hierarchy", delimiter: "/", reverse: true },
    },
  },
  field: fieldWith("content", { path: "path", ends: "reversed" }),
  texts: ["console.Log(user_name)", "cmd/net/log.go", "docs/log.go"],
  searches: [
    [all("text", "name LOG"), "0"],
    [{ match_phrase_prefix: { text: "console.lo" } }, "0"],
    [all("text.path", "cmd/other"), "1"],
    [all("text.ends", "log.go"), "1 2"],
    [{ match_phrase_prefix: { "text.ends": "net/lo" } }, "1 2"],
  ],
};

const stemming = ["lowercase", "keyword_repeat", "asciifolding", "stems", "unique_stem"];
const magento: Program = {
  analysis: {
    analyzer: {
      default: { type: "custom", char_filter: ["html"], tokenizer: "words", filter: stemming },
      sku: { type: "custom", tokenizer: "keyword", filter: stemming },
    },
    char_filter: { html: { type: "html_strip" } },
    tokenizer: { words: { type: "standard" } },
    filter: {
      stems: { type: "stemmer", language: "english" },
      unique_stem: { type: "unique", only_on_same_position: true },
    },
  },
  field: fieldWith("default", { sku: "sku" }),
  texts: ["<p>Running <b>shoes</b></p>", "Shoe for runs &amp; caf&eacute;s", "MB-01"],
  searches: [
    [all("text", "shoes run"), "0 1"],
    [phrase("text", "runs shoe"), "0"],
    [{ term: { text: "running" } }, "0"],
    [all("text", "cafe"), "1"],
    [{ match: { text: "p b amp" } }, ""],
    [all("text.sku", "mb-01"), "2"],
  ],
};

const plain = ["lowercase", "asciifolding"];
const withAnd = { type: "custom", char_filter: ["ampersand"], tokenizer: "standard" };
const searchkick: Program = {
  analysis: {
    analyzer: {
      index: { ...withAnd, filter: [...plain, "index_shingle", "stems"] },
      search: { ...withAnd, filter: [...plain, "search_shingle", "stems"] },
      search2: { ...withAnd, filter: [...plain, "stems"] },
      suggest: { tokenizer: "standard", filter: [...plain, "suggest_shingle"] },
      word_end: { tokenizer: "standard", filter: [...plain, "reverse", "starts", "reverse"] },
    },
    char_filter: { ampersand: { type: "mapping", mappings: ["&=> and "] } },
    filter: {
      index_shingle: { type: "shingle", token_separator: "" },
      search_shingle: {
        type: "shingle",
        token_separator: "",
        output_unigrams: false,
        output_unigrams_if_no_shingles: true,
      },
      suggest_shingle: { type: "shingle", max_shingle_size: 5 },
      starts: { type: "edge_ngram", min_gram: 1, max_gram: 50 },
      stems: { type: "snowball", language: "English" },
    },
  },
  field: fieldWith("index", { suggest: "suggest", end: "word_end" }),
  texts: ["Dish Washer Soap", "Dishwasher", "Ben & Jerry's", "washer for a dish"],
  searches: [
    [all("text", "dishwashers", "search"), "0 1"],
    [all("text", "dish washer", "search"), "0 1"],
    [all("text", "dish washer", "search2"), "0 3"],
    [all("text", "ben and jerry", "search2"), "2"],
    [all("text", "dish washer"), "0 3"],
    [phrase("text", "dish washer"), "0"],
    [phrase("text.suggest", "dish washer soap"), "0"],
    [{ term: { "text.end": "hwasher" } }, "1"],
  ],
};

const mastodon: Program = {
  analysis: {
    analyzer: {
      verbatim: { tokenizer: "uax_url_email", filter: ["lowercase"] },
      content: {
        tokenizer: "standard",
        filter: [...plain, "cjk_width", "elision", "owners", "stops", "stems"],
      },
    },
    filter: {
      stops: { type: "stop", stopwords: "_english_" },
      stems: { type: "stemmer", language: "english" },
      owners: { type: "stemmer", language: "possessive_english" },
    },
  },
  field: fieldWith("verbatim", { stemmed: "content" }),
  texts: ["See https://example.com/a?b=1 by @ann@example.org", "L'avion of Ann's friends ｶﾞｲﾄﾞ"],
  searches: [
    [all("text", "https://example.com/a?b=1 Ann@example.org"), "0"],
    [all("text", "ann"), ""],
    [all("text.stemmed", "avion ann friend ガイド"), "1"],
  ],
};

export const programs: Readonly<Record<string, Program>> = { gitea, magento, searchkick, mastodon };
