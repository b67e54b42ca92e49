/** Properties of characters in Unicode 12.1. The tables of Node.js change with its version. */
import * as tables from "./unicode-tables.js";

/** The first code point, and the one after the last. */
export type Range = readonly [start: number, end: number];

export const codePointCount = 0x110000;

/** Defers building a table until its first use. */
export function lazy<T>(create: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= create());
}

function numbersOf(table: string): number[] {
  return table
    .trim()
    .split(/\s+/)
    .map((text) => parseInt(text, 36));
}

/** Decodes a set. Its table alternates between the lengths of gaps and of ranges. */
export function rangesOf(table: string): Range[] {
  const ranges: Range[] = [];
  let start = 0;
  for (const [at, length] of numbersOf(table).entries()) {
    if (at % 2 === 1) ranges.push([start, start + length]);
    start += length;
  }
  return ranges;
}

/** Decodes a map. Each run has a count, the distance between keys, and the distance to values. */
export function mappingOf(table: string): Map<number, number> {
  const numbers = numbersOf(table);
  const mapping = new Map<number, number>();
  for (let at = 0, code = 0; at < numbers.length; at += 3) {
    const [count = 0, step = 0, shift = 0] = numbers.slice(at, at + 3);
    for (let done = 0; done < count; done++) {
      code += step;
      mapping.set(code, code + shift);
    }
  }
  return mapping;
}

/** Bits for the classes of characters, by their names in `token_chars`. */
export const category = { letter: 1, digit: 2, punctuation: 4, symbol: 8, whitespace: 16 } as const;

/** The `category` of each code point, or 0. */
export const categories: () => Uint8Array = lazy(() => {
  const all = new Uint8Array(codePointCount);
  const fill = (table: string, value: number): void => {
    for (const [start, end] of rangesOf(table)) all.fill(value, start, end);
  };
  fill(tables.letters, category.letter);
  fill(tables.digits, category.digit);
  fill(tables.punctuation, category.punctuation);
  fill(tables.symbols, category.symbol);
  fill(tables.separators, category.whitespace);
  // As in Java, some control characters are white space, and no-break spaces are not.
  all.fill(category.whitespace, 0x09, 0x0e).fill(category.whitespace, 0x1c, 0x20);
  for (const code of [0xa0, 0x2007, 0x202f]) all[code] = 0;
  return all;
});

/** Returns the number of UTF-16 units. */
export function unitsOf(codePoint: number): number {
  return codePoint > 0xffff ? 2 : 1;
}

const nonAscii = /[\x80-\uffff]/;

export function isAscii(text: string): boolean {
  return !nonAscii.test(text);
}

/** Replaces unpaired surrogates with U+FFFD, which keeps the length. */
export function wellFormed(text: string): string {
  return isAscii(text) ? text : text.replace(/[\ud800-\udfff]/gu, "\ufffd");
}

export function mapCodePoints(text: string, mapping: ReadonlyMap<number, number>): string {
  let result = "";
  let copied = 0;
  for (let at = 0; at < text.length;) {
    const code = text.codePointAt(at) ?? 0;
    const mapped = mapping.get(code);
    if (mapped !== undefined) {
      result += text.slice(copied, at) + String.fromCodePoint(mapped);
      copied = at + unitsOf(code);
    }
    at += unitsOf(code);
  }
  return result + text.slice(copied);
}

const lowerCases = lazy(() => mappingOf(tables.lowerCases));

/** Maps each code point separately, as Lucene does. So a final `Σ` becomes `σ`. */
export function lowerCase(text: string): string {
  return isAscii(text) ? text.toLowerCase() : mapCodePoints(text, lowerCases());
}
