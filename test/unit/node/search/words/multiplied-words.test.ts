/** Parts that multiply a text share the budget of a document with n-grams. */
import { expect, it } from "vitest";
import { emptyRules } from "../../../../../src/node/search/fields/index-rules.js";
import { GramsBudget } from "../../../../../src/node/search/fields/grams-budget.js";
import { Mapping } from "../../../../../src/node/search/fields/mapping.js";
import { settingsOf } from "../../../../compatibility/opensearch/words/cases.js";
import type { Options } from "../../../../compatibility/opensearch/words/later-cases.js";

it.each<[string, Options, string]>([
  ["paths", { tokenizer: "PathHierarchy" }, "/a".repeat(5_000)],
  [
    "paths that a filter removes",
    { tokenizer: "path_hierarchy", filter: ["short"] },
    "/a".repeat(5_000),
  ],
  ["shingles", { tokenizer: "whitespace", filter: ["shingle"] }, "a ".repeat(600_000)],
  [
    "repeated keywords",
    { tokenizer: "whitespace", filter: ["keyword_repeat"] },
    "a ".repeat(600_000),
  ],
  ["replacements", { tokenizer: "letter", char_filter: ["long"] }, "a".repeat(100_000)],
])("rejects a document with too many %s", (_, analyzer, text) => {
  const settings = settingsOf({
    analyzer: { default: analyzer },
    filter: { short: { type: "length", max: 1 } },
    char_filter:
      "char_filter" in analyzer
        ? { long: { type: "mapping", mappings: [`a=>${"1".repeat(100)}`] } }
        : {},
  });
  const mapping = new Mapping({ ...emptyRules, settings });
  const rule = mapping.guessedRule("text", { type: "text" });
  expect([mapping.mayHaveGrams, rule.makesGrams]).toEqual([true, true]);
  const budget = new GramsBudget();
  budget.spend(rule, text.slice(0, 100));
  expect(budget.problem).toBeUndefined();
  budget.spend(rule, text);
  expect(budget.problem?.message).toContain("with field [text], the document exceeds");
});
