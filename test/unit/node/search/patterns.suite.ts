/** Compares automata and similar words with plain references, for random input. */
import { expect, it } from "vitest";
import { regexpPatternOf } from "../../../../src/node/search/patterns/regexp.js";
import { similarWordsOf } from "../../../../src/node/search/patterns/similar-words.js";
import { type Dice, diceOf } from "../../../support/node/dice.js";
import { editsCountOf } from "./model/plain-patterns.js";
import { letterBitOf } from "../../../../src/node/search/patterns/letters.js";

const textOf = ({ some, pick }: Dice): string =>
  some(0, 5, () => pick(["a", "a", "b", "1", "😀"])).join("");

const lettersOf = (text: string): number =>
  Buffer.from(text).reduce((all, byte) => all | letterBitOf(byte), 0);

/** Uses only the syntax that Lucene shares with JavaScript. */
function regexpOf(dice: Dice, levelsMax: number): string {
  const { some, pick, below } = dice;
  const atom = (): string =>
    levelsMax > 0 && below(3) === 0
      ? `(${some(1, 2, () => regexpOf(dice, levelsMax - 1)).join("|")})`
      : pick(["a", "b", "😀", ".", "[a-b]", "[^a]", "\\d", "\\W", "()"]);
  return some(1, 2, () => atom() + pick(["", "", "", "*", "+", "?", "{2}", "{0,2}", "{2,}"])).join(
    "",
  );
}

export function describeRandomPatterns(roundsCount: number): void {
  it("random regular expressions, intersections and complements match as in JavaScript", () => {
    const dice = diceOf(1);
    for (let round = 0; round < roundsCount; round++) {
      const [wanted, excluded] = [regexpOf(dice, 1), regexpOf(dice, 1)];
      const {
        start,
        matches,
        asciiTest,
        letters = 0,
      } = regexpPatternOf(`${wanted}&~(${excluded})`);
      const reference = new RegExp(`^(?!${excluded}$)${wanted}$`, "u");
      const texts = dice.some(30, 30, () => textOf(dice));
      const found = texts.filter(matches);
      expect(found, reference.source).toEqual(texts.filter((text) => reference.test(text)));
      expect(found.filter((text) => !text.startsWith(start))).toEqual([]);
      expect(found.filter((text) => (lettersOf(text) & letters) !== letters)).toEqual([]);
      const [test, sorted] = [
        asciiTest?.(),
        texts.map((text) => Buffer.from(text)).sort((one, other) => one.compare(other)),
      ];
      const scanned = sorted.filter((bytes, at) => {
        const sharedLength = bytes.findIndex((byte, offset) => byte !== sorted[at - 1]?.[offset]);
        return test?.(bytes, Math.max(0, sharedLength), bytes.length) ?? matches(String(bytes));
      });
      expect(scanned.map(String).sort(), reference.source).toEqual(found.sort());
    }
  });

  it("a word is similar if a table of edit distances says so", () => {
    const dice = diceOf(2);
    for (let round = 0; round < 10 * roundsCount; round++) {
      const [word, text, editsMax] = [textOf(dice), textOf(dice), dice.below(3)];
      const allowsSwaps = dice.pick([true, false]);
      const { similarityOf, excludedStartOf } = similarWordsOf(word, {
        editsMax,
        allowsSwaps,
        prefixLength: 0,
      });
      const isSimilar = editsCountOf(word, text, allowsSwaps) <= editsMax;
      expect(similarityOf(text) !== undefined, `${word} ${text}`).toBe(isSimilar);
      expect(isSimilar && excludedStartOf(text) !== undefined, `${word} ${text}`).toBe(false);
    }
  });
}
