import { describe, expect, it } from "vitest";
import { createRandom } from "../../../../../src/common/base/random.js";
import { javaFinderOf } from "../../../../../src/node/search/patterns/java-finder.js";
import {
  type MatchFinder,
  regexpFinderOf,
} from "../../../../../src/node/search/patterns/match-finder.js";

const javaFinder = (source: string): MatchFinder =>
  javaFinderOf(source, { ignoresCase: false, dotMatchesAll: false, categoryOf: () => undefined });

function spansOf(find: MatchFinder, text: string): number[][] {
  const spans: number[][] = [];
  find(text, (start, end) => spans.push([start, end]));
  return spans;
}

describe("the pattern of a tokenizer", () => {
  it("finds the matches of a backtracking engine in Java's syntax", () => {
    const random = createRandom(1);
    const pick = (from: readonly string[]): string => from[random.below(from.length)] ?? "";
    const atom = (): string => pick(["a", "b", ".", "[ab]", "[^a]", "𐐀"]);
    const counts = ["", "", "*", "+", "?", "{1,2}", "*?", "+?", "??"];
    const part = (): string =>
      pick([atom(), `(${atom()}|${atom()}${atom()}${pick(counts)})`]) + pick(counts);
    for (let round = 0; round < 300; round++) {
      const source = `${part()}${part()}|${part()}`;
      const text = Array.from({ length: 12 }, () => pick(["a", "b", "c", "𐐀"])).join("");
      const expected = [...text.matchAll(new RegExp(source, "gu"))]
        .filter(({ index }) => index < text.length)
        .map((match) => [match.index, match.index + match[0].length]);
      expect(spansOf(javaFinder(source), text), `${source} in ${text}`).toEqual(expected);
    }
  });

  it("finds the longest match in Lucene's syntax", () => {
    expect(spansOf(regexpFinderOf("a|ab|abcd"), "abca").join(" ")).toBe("0,2 3,4");
  });

  // With quadratic time, each case would take minutes.
  it.each([
    ["a*b", 0],
    ["(a+)+b", 0],
    ["a*b|a", 300_000],
  ])("%s needs linear time", (source, count) => {
    for (const find of [javaFinder(source), regexpFinderOf(source)]) {
      expect(spansOf(find, "a".repeat(300_000))).toHaveLength(count);
    }
  });

  it.each([".{30}a", "(a{999}){999}"])("%s is rejected as too complex", (source) => {
    expect(() => javaFinder(source)).toThrow("too large an automaton");
    expect(() => regexpFinderOf(source)).toThrow("too large an automaton");
  });

  it.each([
    ["a(?=b)", "the lookaround [(?=]"],
    ["(?<!b)", "the lookaround [(?<!]"],
    [String.raw`(a)\1`, String.raw`the back reference [\1]`],
    ["^a", "the anchor [^]"],
    ["a++", "the possessive quantifier"],
    ["(a?)*", "the repeated optional part"],
    ["[a[b]]", "the nested class"],
    [String.raw`\p{Lu}`, String.raw`the class [\p{Lu}]`],
    ["[a", "the incomplete end"],
    ["(a", "the unclosed group"],
    ["a)", "the unmatched parenthesis"],
  ])("%s is rejected by name", (source, message) => {
    expect(() => javaFinder(source)).toThrow(message);
  });
});
