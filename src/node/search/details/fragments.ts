/** Divides a text into the fragments around its marks. */
import { pooledZeros } from "../blocks/bytes.js";
import type { HighlightedField } from "./highlight-options.js";
import type { Mark, Span } from "./marks.js";

export interface Fragment extends Span {
  readonly marks: readonly Mark[];
}

/** A period before a lower-case letter or a digit probably ends an abbreviation. */
const sentenceEnd = /[!?。！？\u2029][.!?"')\]]*\s*|\.["')\]]*\s+(?=[^\s\p{Ll}\d])/gu;
const wordOrGap =
  /[\p{sc=Han}\p{sc=Hiragana}]|(?:[\p{L}\p{N}\p{M}]|\b['._-]\b){1,255}|\s{1,255}|./gsu;

/** The ends of the matches of an expression, and both ends of the text. */
class Boundaries {
  readonly #flags: Uint8Array;

  constructor(text: string, expression: RegExp) {
    this.#flags = pooledZeros(text.length);
    // No match is empty. Unlike `matchAll`, this creates no object for each one.
    for (expression.lastIndex = 0; expression.test(text);) this.#flags[expression.lastIndex] = 1;
  }

  atOrBefore(offset: number): number {
    return offset <= 0 ? 0 : Math.max(0, this.#flags.lastIndexOf(1, offset));
  }

  after(offset: number): number {
    const found = this.#flags.indexOf(1, offset + 1);
    return found < 0 ? this.#flags.length : found;
  }
}

/** The marks must be sorted, and must not overlap. */
export function fragmentsOf(
  text: string,
  marks: readonly Mark[],
  { boundary, fragmentLength }: HighlightedField,
): Fragment[] {
  const spanAround = boundary === "word" ? wordFinder(text) : sentenceFinder(text, fragmentLength);
  const fragments: { start: number; end: number; marks: Mark[] }[] = [];
  for (const mark of marks) {
    let last = fragments.at(-1);
    if (last === undefined || mark.start >= last.end) {
      last = { ...spanAround(mark.start, last?.end ?? 0), marks: [] };
      fragments.push(last);
    }
    last.marks.push(mark);
    last.end = Math.max(last.end, mark.end);
  }
  return fragments;
}

/** Returns at least `length` characters from the start of a text, up to the end of a word. */
export function beginningOf(text: string, length: number): Fragment {
  return { start: 0, end: new Boundaries(text, wordOrGap).after(length), marks: [] };
}

/** The offsets of successive calls must increase. */
type SpanFinder = (offset: number, startMin: number) => Span;

function wordFinder(text: string): SpanFinder {
  const words = new Boundaries(text, wordOrGap);
  return (offset, startMin) => ({
    start: Math.max(startMin, words.atOrBefore(offset)),
    end: words.after(offset),
  });
}

/** Joins the sentences that fit into `length`, and cuts a longer one between its words. */
function sentenceFinder(text: string, length: number): SpanFinder {
  const sentences = new Boundaries(text, sentenceEnd);
  let words: Boundaries | undefined;
  let end = 0;
  return (offset, startMin) => {
    let start = startMin;
    if (offset >= end) {
      start = Math.max(start, sentences.atOrBefore(offset));
      const limit = start + length;
      const fitting = limit >= text.length ? text.length : sentences.atOrBefore(limit);
      end = Math.max(sentences.after(offset), fitting);
    }
    if (length === 0 || end - start <= length) return { start, end };
    words ??= new Boundaries(text, wordOrGap);
    start = Math.max(start, words.atOrBefore(offset - length));
    return { start, end: Math.min(end, words.after(Math.max(offset + 1, start + length))) };
  };
}
