/** The words of release 0.6, with the case folding of the `unicode61` tokenizer of SQLite. */
import { isAscii, lazy, mapCodePoints, mappingOf, type Range } from "./code-points.js";
import type { Tokenizer } from "./components.js";
import { caseFoldings } from "./unicode-tables.js";

/** Control characters, spaces, punctuation, symbols and unpaired surrogates. `_` joins words. */
const separators = [
  String.raw`\0-\x2f\x3a-\x40\x5b-\x5e\x60\x7b-\xa9\xab-\xb4\xb6-\xb9\xbb-\xbf\xd7\xf7`,
  String.raw`\u060c\u061b\u061f\u06d4\u0964\u0965\u1680\u180e\u2000-\u2bff\u2e00-\u2e7f`,
  String.raw`\u3000-\u3004\u3008-\u303f\u30fb\ud800-\udfff\ufe00-\ufe6f\ufeff-\uff0f`,
  String.raw`\uff1a-\uff20\uff3b-\uff40\uff5b-\uff65\ufff0-\uffff`,
].join("");

/** Hiragana, ideographs and emoji. Each of them is a word, as in OpenSearch. */
const singles = String.raw`\u3040-\u309f\u3400-\u9fff\uf900-\ufaff\u{1f000}-\u{3ffff}`;

const word = new RegExp(`[${singles}]|[^${separators}${singles}]{1,255}`, "gu");

/** Letters whose folding is newer than Unicode 6.1, on which SQLite is based. */
const unfolded: readonly Range[] = [
  [0x37f, 0x380],
  [0x528, 0x52f],
  [0x13f8, 0x13fe],
  [0x1c80, 0x1cc0],
  [0xa698, 0xa69b],
  [0xa796, 0xa79f],
  [0xa7ab, 0xabc0],
  [0x104b0, 0x1e922],
];

const foldings = lazy(() => {
  const isFolded = (code: number): boolean =>
    unfolded.every(([start, end]) => code < start || code >= end);
  return new Map([...mappingOf(caseFoldings)].filter(([code]) => isFolded(code)));
});

export const legacyTokenizer: Tokenizer = {
  id: "legacy",
  split(text, onWord) {
    const isPlain = isAscii(text);
    const source = isPlain ? text.toLowerCase() : text;
    for (let position = 0, end = 0; ; position++) {
      word.lastIndex = end;
      const match = word.exec(source);
      if (match === null) return position;
      end = word.lastIndex;
      onWord(isPlain ? match[0] : mapCodePoints(match[0], foldings()), position, match.index, end);
    }
  },
};
