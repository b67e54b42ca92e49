/** Changes to the spelling of single words. */
import { isAscii, lowerCase } from "./code-points.js";

/** Articles that lose their vowel before an apostrophe, by language. */
export const elidedArticles = {
  catalan: "d l m n s t",
  french: "c d j jusqu l lorsqu m n puisqu qu quoiqu s t",
  irish: "b d m",
  italian: "agl all c coll d dagl dall degl dell gl l m negl nell pell s sugl sull t un v",
} as const;

const apostrophe = /['\u2019]/;

/** @param articles In lower case if `ignoresCase` is true. */
export function withoutArticle(
  word: string,
  articles: ReadonlySet<string>,
  ignoresCase: boolean,
): string {
  const at = word.search(apostrophe);
  if (at < 0) return word;
  const article = word.slice(0, at);
  return articles.has(ignoresCase ? lowerCase(article) : article) ? word.slice(at + 1) : word;
}

/** Converts wide ASCII and narrow Katakana. Unicode never changes the normal forms of these. */
export function withUsualWidth(word: string): string {
  if (isAscii(word)) return word;
  return word
    .replace(/[\uff01-\uff5e\uff65-\uff9d]/g, (character) => character.normalize("NFKC"))
    .replace(/[\u30a6-\u30fd]?[\uff9e\uff9f]/g, (voiced) => voiced.normalize("NFKC"));
}

export function reversed(word: string): string {
  return Array.from(word).reverse().join("");
}

/** Removes the endings after an apostrophe, and keeps `ı` and `i` apart. */
export function turkishLowerCase(word: string): string {
  const [stem = ""] = word.split(apostrophe, 1);
  return lowerCase(stem.replaceAll("I\u0307", "i").replaceAll("I", "ı"));
}

/** Inserts the hyphen that lower case needs after a prefix: `nAthair` becomes `n-athair`. */
export function irishLowerCase(word: string): string {
  return lowerCase(word.replace(/^[nt](?=[AEIOU\xc1\xc9\xcd\xd3\xda])/, "$&-"));
}
