/** The parts of an analyzer. An `id` names the rules of a part, with all of its options. */

/** `start` and `end` are UTF-16 offsets in the text. */
export type OnWord = (word: string, position: number, start: number, end: number) => void;

/** Returns the number of positions used. */
export type Split = (text: string, onWord: OnWord) => number;

interface Part {
  readonly id: string;
  readonly makesGrams?: true;
  /** Set if the output can be much larger or much smaller than the input, other than by n-grams. */
  readonly resizes?: "up" | "down";
}

export interface Tokenizer extends Part {
  readonly split: Split;
  /** True if the boundaries of words can depend on the case of letters. */
  readonly dependsOnCase?: true;
}

/** State that the filters share during the analysis of one text. */
export interface Pass {
  readonly textLength: number;
  /** True while the filters pass on a word that stemmers must not change. */
  isKeyword: boolean;
  /**
   * Called in order after the last word. Each returns the new number of positions used.
   * Receivers are created from the last filter to the first, so a filter adds at the front.
   */
  readonly endings: ((positionsCount: number) => number)[];
}

export interface Filter extends Part {
  /** Returns a receiver for the words of one text. */
  readonly before: (next: OnWord, pass: Pass) => OnWord;
  /** Present if a normalizer can use the filter. */
  readonly normalize?: (text: string) => string;
}

export type Chain = readonly [Tokenizer, ...Filter[]];

export interface FilteredText {
  readonly text: string;
  /** Converts an offset in `text` to one in the input. */
  readonly originOf: (offset: number) => number;
}

export interface CharFilter {
  readonly id: string;
  readonly apply: (text: string) => FilteredText;
  /** Maximum factor by which a text becomes longer. At least 1. */
  readonly growth: number;
  /** True if a normalizer can use the filter. */
  readonly normalizes: boolean;
}
