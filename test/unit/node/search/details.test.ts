/** Fields and highlights, in the cases that the comparison with OpenSearch cannot cover. */
import { describe, expect, it } from "vitest";

import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { runToEnd } from "../../../../src/common/base/steps.js";
import { bodyOf } from "../../../../src/node/search/blocks/body.js";
import { analysisOf } from "../../../../src/node/search/details/analysis.js";
import { detailsFinderOf } from "../../../../src/node/search/details/hit-details.js";
import type { DetailsRequest } from "../../../../src/node/search/queries/messages.js";
import { emptyRules } from "../../../../src/node/search/fields/index-rules.js";
import { Mapping } from "../../../../src/node/search/fields/mapping.js";
import { none } from "../../../../src/node/search/queries/clause.js";

const properties = {
  text: { type: "text", copy_to: "all" },
  all: { type: "text" },
  grams: { type: "text", analyzer: "grams" },
  page: { type: "text", analyzer: "html" },
  code: { type: "long", meta: { guessed: "mixed" } },
  kind: { type: "constant_keyword", value: "bird" },
  time: { type: "date" },
  parts: { type: "nested" },
};
const settings = {
  "index.analysis.analyzer.grams.tokenizer": "ngram",
  "index.analysis.analyzer.html.tokenizer": "standard",
  "index.analysis.analyzer.html.char_filter": "html_strip,",
};
const mapping = new Mapping({ ...emptyRules, mapping: { properties }, settings });

function detailsOf(
  request: DetailsRequest,
  source: object,
  checkTime = (): void => undefined,
): JsonObject {
  const find = detailsFinderOf(
    request,
    none,
    { mapping, nowMs: 0, hasValues: () => false },
    checkTime,
  );
  return find({ id: "1", sequence: 0, body: bodyOf(Buffer.from(JSON.stringify(source))) });
}

function highlighting(query: object, options: object = {}): DetailsRequest {
  const tags = { pre_tags: ["["], post_tags: ["]"] };
  return { highlight: { fields: { "*": {} }, highlight_query: query, ...tags, ...options } };
}

describe("fields", () => {
  it("include unmapped fields, mixed values, copies and constants", () => {
    const source = { day: "2020-01-02", word: "a", code: ["7", "E17"], text: "b" };
    expect(detailsOf({ fields: ["*"] }, source)["fields"]).toEqual({
      day: ["2020-01-02T00:00:00.000Z"],
      word: ["a"],
      "word.keyword": ["a"],
      code: [7, "E17"],
      text: ["b"],
      all: ["b"],
      kind: ["bird"],
    });
  });

  it("have a limited number of values", () => {
    const code = new Array<number>(100_001).fill(1);
    expect(() => detailsOf({ fields: ["code"] }, { code })).toThrow("use [_source]");
  });

  it("omit mixed values in docvalue_fields", () => {
    const source = { code: [9, "E17", 7] };
    expect(detailsOf({ docvalueFields: ["code"] }, source)).toEqual({ fields: { code: [7, 9] } });
  });
});

describe("highlights", () => {
  it("mark exactly the words of each occurrence of a phrase, in all short texts", () => {
    const request = highlighting({ match_phrase: { text: "0 1 0" } }, { no_match_size: 99 });
    for (let bits = 1; bits < 256; bits++) {
      const digits = bits.toString(2);
      const words = digits.split("");
      const marked = words.map((word, at) =>
        digits.slice(Math.max(0, at - 2), at + 3).includes("010") ? `[${word}]` : word,
      );
      expect(detailsOf(request, { text: words.join(" ") })).toMatchObject({
        highlight: { text: [marked.join(" ")] },
      });
    }
  });

  it("join overlapping n-grams", () => {
    expect(detailsOf(highlighting({ match: { grams: "ite" } }), { grams: "kites" })).toEqual({
      highlight: { grams: ["k[ite]s"] },
    });
  });

  it("escape HTML inside a match, and in a text without a match", () => {
    const request = highlighting({ match: { grams: "<" } }, { encoder: "html", no_match_size: 9 });
    expect(detailsOf(request, { grams: "<b>", text: "<i>" })).toMatchObject({
      highlight: { grams: ["[&lt;]b&gt;"], text: ["&lt;i&gt;"] },
    });
  });

  it("stop at the limits of size and time", () => {
    const source = { text: "a ".repeat(20_000) };
    const options = { pre_tags: ["x".repeat(1000)], number_of_fragments: 0 };
    const request = highlighting({ match: { text: "a" } }, options);
    expect(() => detailsOf(request, source)).toThrow("request fewer hits");
    const checkTime = (): never => {
      throw new Error("too late");
    };
    expect(() => detailsOf(request, source, checkTime)).toThrow("too late");
  });
});

it.each<[DetailsRequest, string]>([
  [{ fields: "text" }, "[fields] must be an array"],
  [{ fields: [{}] }, "needs the name of a field"],
  [{ fields: ["parts.a"] }, "[nested]"],
  [{ fields: [{ field: "time", format: "bogus" }] }, "[bogus]"],
  [{ docvalueFields: [{ field: "code", format: "0.0E0" }] }, "[0.0E0]"],
  [{ highlight: { fields: ["text"] } }, "[highlight.fields]"],
  [{ highlight: { fields: { text: { matched_fields: ["all"] } } } }, "[matched_fields]"],
  [{ highlight: { fields: { text: { fragment_size: "x" } } } }, "fragment_size]"],
  [{ highlight: { fields: { text: {} }, encoder: "htm" } }, "[htm]"],
])("rejects %j", (request, words) => {
  expect(() => detailsOf(request, {})).toThrow(words);
});

it("_analyze limits the total length of n-grams", () => {
  const tokenizer = { type: "edge_ngram", max_gram: 9000 };
  const steps = analysisOf({ text: "a".repeat(9000), tokenizer }, mapping);
  expect(() => runToEnd(steps)).toThrow("use a shorter [text]");
});

it("_analyze explains character filters, and gives offsets in the original text", () => {
  const charFilters = ["html_strip", { type: "mapping", mappings: ["& => and"] }];
  const request = { text: "<p>a &amp; b", char_filter: charFilters, tokenizer: "standard" };
  expect(runToEnd(analysisOf({ ...request, explain: true }, mapping))).toMatchObject({
    detail: {
      charfilters: [
        { name: "html_strip", filtered_text: ["\na & b"] },
        { name: "__anonymous__mapping", filtered_text: ["\na and b"] },
      ],
      tokenizer: {
        tokens: [
          { start_offset: 3 },
          { token: "and", start_offset: 5, end_offset: 10 },
          { start_offset: 11 },
        ],
      },
    },
  });
});

it("highlights the original text of a field with a character filter", () => {
  const request = highlighting({ match_phrase: { page: "café noir" } });
  expect(detailsOf(request, { page: "<p>un caf&eacute; noir</p>" })["highlight"]).toEqual({
    page: ["<p>un [caf&eacute;] [noir]</p>"],
  });
});
