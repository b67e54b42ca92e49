/**
 * Splits text into words. These rules are part of the disk format, because FTS5 removes a document
 * by its words. So they list code points: classes such as `\p{L}` change with the Node.js version.
 */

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

/** The words keep their case, which FTS5 folds. They contain no spaces and no quotes. */
export function wordsOf(text: string): string[] {
  return text.match(word) ?? [];
}

/**
 * Returns words as FTS5 stores them. Each begins with the number of its field, so that one column
 * holds any number of fields.
 */
export function tokensOf(fieldNumber: number, words: readonly string[]): string {
  const prefix = `${fieldNumber}x`;
  return words.length === 0 ? "" : prefix + words.join(` ${prefix}`);
}
