/** Runs a text through the parts of an analyzer. */
import { isAscii, wellFormed } from "./code-points.js";
import type { Chain, CharFilter, Filter, FilteredText, Pass, Split } from "./components.js";
import { lowerCaseFilter } from "./filters.js";

export interface OutputSize {
  count: number;
  /** Total length of the words, in UTF-16 units. */
  length: number;
}

export function filtered(charFilters: readonly CharFilter[], given: string): FilteredText {
  let result: FilteredText = { text: given, originOf: (offset) => offset };
  for (const { apply } of charFilters) {
    const outer = result.originOf;
    const { text, originOf } = apply(result.text);
    result = { text, originOf: (offset) => outer(originOf(offset)) };
  }
  return result;
}

export function splitOf(charFilters: readonly CharFilter[], chain: Chain): Split {
  const split = chainSplitOf(chain);
  if (charFilters.length === 0) return split;
  return (given, onWord) => {
    const { text, originOf } = filtered(charFilters, given);
    return split(text, (word, position, start, end) => {
      onWord(word, position, originOf(start), originOf(end));
    });
  };
}

function chainSplitOf([tokenizer, ...filters]: Chain): Split {
  const { split } = tokenizer;
  const through = (used: readonly Filter[]): Split => {
    if (used.length === 0) return split;
    return (text, onWord) => {
      const pass: Pass = { textLength: text.length, isKeyword: false, endings: [] };
      const receiver = used.reduceRight((next, filter) => filter.before(next, pass), onWord);
      let positionsCount = split(text, receiver);
      for (const end of pass.endings) positionsCount = end(positionsCount);
      return positionsCount;
    };
  };
  const general = through(filters);
  if (filters[0] !== lowerCaseFilter || tokenizer.dependsOnCase) return general;
  // Converting an ASCII text at once is much faster than converting each word.
  const lowered = through(filters.slice(1));
  return (text, onWord) =>
    isAscii(text) ? lowered(text.toLowerCase(), onWord) : general(text, onWord);
}

export function normalizationOf(
  charFilters: readonly CharFilter[],
  filters: readonly Filter[],
): (text: string) => string {
  const first = charFilters.filter(({ normalizes }) => normalizes);
  const steps = filters.flatMap(({ normalize }) => normalize ?? []);
  if (first.length > 0) steps.unshift((text) => wellFormed(filtered(first, text).text));
  return (text) => steps.reduce((result, step) => step(result), text);
}

/**
 * Returns the size of the largest output of any part, so that a filter which removes words cannot
 * hide the work before it. If no part resizes, only the last output counts: the words that guessed
 * fields store depend on this.
 */
export function outputSizeOf(
  charFilters: readonly CharFilter[],
  chain: Chain,
  given: string,
): OutputSize {
  const [tokenizer, ...filters] = chain;
  const size = { count: 0, length: 0 };
  let text = given;
  for (const { apply } of charFilters) {
    text = apply(text).text;
    size.length = Math.max(size.length, text.length);
  }
  const meter: Filter = {
    id: "meter",
    before(next) {
      let [count, length] = [0, 0];
      return (word, position, start, end) => {
        size.count = Math.max(size.count, ++count);
        size.length = Math.max(size.length, (length += word.length));
        next(word, position, start, end);
      };
    },
  };
  const hasResizing = chain.some(({ resizes }) => resizes !== undefined);
  const metered = hasResizing ? filters.flatMap((filter) => [meter, filter]) : filters;
  chainSplitOf([tokenizer, ...metered, meter])(text, () => undefined);
  return size;
}
