/** The parts of an analyzer. An `id` names the rules of a part, with all of its options. */

/** `start` and `end` are UTF-16 offsets in the text. */
export type OnWord = (word: string, position: number, start: number, end: number) => void;

/** Returns the number of positions used. */
export type Split = (text: string, onWord: OnWord) => number;

export interface Tokenizer {
  readonly id: string;
  readonly split: Split;
  readonly makesGrams?: true;
}

export interface Filter {
  readonly id: string;
  /** Returns a receiver for the words of one text. */
  readonly before: (next: OnWord) => OnWord;
  /** Present if a normalizer can use the filter. */
  readonly normalize?: (text: string) => string;
  readonly makesGrams?: true;
}
