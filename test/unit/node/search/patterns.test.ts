/** Compares automata and similar words with plain references, and checks their limits. */
import { expect, it } from "vitest";
import { regexpPatternOf } from "../../../../src/node/search/patterns/regexp.js";
import { wildcardPatternOf } from "../../../../src/node/search/patterns/wildcard.js";
import { describeRandomPatterns } from "./patterns.suite.js";

describeRandomPatterns(300);

it.each([
  ["<7-123>", "7 007 10 99 123"],
  ["<123-7>", "7 007 10 99 123"],
  ["<007-123>", "007 123"],
  ["<0-10>", "0 6 7 007 10"],
])("the interval %s matches %s", (source, expected) => {
  const texts = ["", "0", "6", "7", "007", "10", "99", "123", "124", "1000"];
  expect(texts.filter(regexpPatternOf(source).matches).join(" ")).toBe(expected);
});

it("patterns that make JavaScript backtrack can read a long text", () => {
  const text = "a".repeat(100_000);
  expect(regexpPatternOf("(a+)+b").matches(text)).toBe(false);
  expect(wildcardPatternOf(`${"*a".repeat(30)}*b`).matches(text)).toBe(false);
});

it.each([
  ["exponentially many states", "[ab]*a[ab]{30}"],
  ["nested counts", "((a{999}){999}){999}"],
  ["nested optional counts", "((a{0,999}){0,999}){0,999}"],
  ["a complement of many states", "~(.*a.{20})&.*b.{20}"],
  ["many optional parts", "a?b?".repeat(240)],
  ["many operators on one part", `a${"+".repeat(20_000)}`],
])("a regular expression with %s is rejected", (_, source) => {
  expect(() => regexpPatternOf(source)).toThrow("too large an automaton");
});
