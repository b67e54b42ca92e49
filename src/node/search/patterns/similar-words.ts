/** Finds the words that differ from a given one by a few edits. */

export interface EditOptions {
  /** At most 2. */
  readonly editsMax: number;
  /** Number of characters at the start that must be equal. */
  readonly prefixLength: number;
  /** True if swapping two neighbours is one edit. */
  readonly allowsSwaps: boolean;
}

export interface SimilarWords {
  /** Each similar word begins with it. */
  readonly start: string;
  /** Returns 1 for the word itself, less for a similar one, and undefined for others. */
  readonly similarityOf: (text: string) => number | undefined;
  /** Returns a start of the text that no similar word has, if one is easy to find. */
  readonly excludedStartOf: (text: string) => string | undefined;
}

export function similarWordsOf(word: string, options: EditOptions): SimilarWords {
  const { editsMax, prefixLength, allowsSwaps } = options;
  const wanted = Array.from(word);
  const prefix = wanted.slice(0, prefixLength);
  const start = prefix.join("");

  /** Two edits leave at most 16 ways to continue, so the time is linear in the length. */
  function isWithin(found: ArrayLike<string>, from: number, shift: number, edits: number): boolean {
    if (Math.abs(found.length - shift - wanted.length) > edits) return false;
    let at = from;
    while (at < wanted.length && wanted[at] === found[at + shift]) at++;
    if (at >= wanted.length || at + shift >= found.length) return true;
    if (edits === 0) return false;
    const isSwap = wanted[at] === found[at + shift + 1] && wanted[at + 1] === found[at + shift];
    return (
      isWithin(found, at + 1, shift, edits - 1) ||
      isWithin(found, at, shift + 1, edits - 1) ||
      isWithin(found, at + 1, shift - 1, edits - 1) ||
      (allowsSwaps && isSwap && isWithin(found, at + 2, shift, edits - 1))
    );
  }

  function similarityOf(text: string): number | undefined {
    if (text === word) return 1;
    if (!text.startsWith(start)) return undefined;
    const found = /[\ud800-\udbff]/.test(text) ? Array.from(text) : text;
    if (!isWithin(found, prefix.length, 0, editsMax)) return undefined;
    const editsCount = isWithin(found, prefix.length, 0, 1) ? 1 : 2;
    return 1 - editsCount / Math.min(found.length, wanted.length);
  }

  /** A character needs an edit if the word lacks it near its position. */
  function excludedStartOf(text: string): string | undefined {
    let [at, length, editsCount] = [0, 0, 0];
    for (const character of text) {
      const near = wanted.slice(Math.max(0, at - editsMax), ++at + editsMax);
      length += character.length;
      if (!near.includes(character) && ++editsCount > editsMax) return text.slice(0, length);
    }
    return undefined;
  }

  return { start, similarityOf, excludedStartOf };
}
