/** N-grams: the parts of a word that have a given number of code points. */
import { unitsOf } from "./code-points.js";
import type { Definition } from "./definition.js";
import { OutputLimit } from "./output-limit.js";

export interface GramSizes {
  readonly min: number;
  readonly max: number;
  /** True if all n-grams begin at the start of the word. */
  readonly isEdge: boolean;
}

export function gramSizesOf(type: string, definition: Definition): GramSizes {
  const min = definition.integer("min_gram", 1, 1);
  definition.choice("side", "front");
  return { min, max: definition.integer("max_gram", 2, min), isEdge: type === "edge_ngram" };
}

/** Splits the words of one text, within the limits for a text. */
export class Grams {
  readonly #sizes: GramSizes;
  readonly #limit = new OutputLimit();

  constructor(sizes: GramSizes) {
    this.#sizes = sizes;
  }

  /** Reports the n-grams by start, and then by length. */
  split(word: string, onGram: (gram: string, offset: number) => void): void {
    const { min, max, isEdge } = this.#sizes;
    for (let start = 0; start < word.length; start += unitsOf(word.codePointAt(start) ?? 0)) {
      let size = 0;
      for (let end = start; size < max && end < word.length;) {
        end += unitsOf(word.codePointAt(end) ?? 0);
        size += 1;
        if (size < min) continue;
        if (!this.#limit.admits(end - start)) return;
        onGram(word.slice(start, end), start);
      }
      if (isEdge || size < min) return;
    }
  }

  /** True if the whole word has the size of an n-gram. */
  fits(word: string): boolean {
    let size = 0;
    for (let at = 0; at < word.length; at += unitsOf(word.codePointAt(at) ?? 0)) size += 1;
    return size >= this.#sizes.min && size <= this.#sizes.max;
  }
}
