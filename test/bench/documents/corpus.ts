/** Generates documents of 66 words. A number always gives the same document. */

export const mappings: object = {
  properties: {
    title: { type: "text" },
    body: { type: "text" },
    tag: { type: "keyword" },
    size: { type: "long" },
  },
};

/** Each document has one word of each kind, so a word is in one of so many documents. */
export const wordCounts = { rare: 2000, medium: 100, frequent: 4 } as const;
export type WordKind = keyof typeof wordCounts;

const vocabularyCount = 50_000;
const syllables = Array.from("bdfghklmnprstvwz").flatMap((first) =>
  Array.from("aeiou", (second) => first + second),
);
/** Frequent words are shorter. */
const vocabulary = Array.from({ length: vocabularyCount }, (_, rank) => {
  let word = "";
  for (let rest = rank * 7 + 80; rest > 0; rest = Math.floor(rest / syllables.length)) {
    word += syllables[rest % syllables.length] ?? "";
  }
  return word;
});

export function searchedWord(kind: WordKind, number: number): string {
  return `${kind}${number % wordCounts[kind]}`;
}

/** Returns how many of the first documents contain {@link searchedWord}. */
export function matchesCount(kind: WordKind, number: number, documentsCount: number): number {
  return Math.ceil((documentsCount - (number % wordCounts[kind])) / wordCounts[kind]);
}

/** The frequencies of the other words follow Zipf's law, as in natural text. */
export function documentText(number: number): string {
  let state = number;
  const word = (): string => {
    state = (state + 0x9e3779b9) | 0;
    let bits = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97);
    return vocabulary[Math.floor(vocabularyCount ** ((bits >>> 0) / 2 ** 32)) - 1] ?? "";
  };
  const words = (length: number): string => Array.from({ length }, word).join(" ");
  const kinds = ["rare", "medium", "frequent"] as const;
  const body = `${words(57)} ${kinds.map((kind) => searchedWord(kind, number)).join(" ")}`;
  return JSON.stringify({ title: words(6), body, tag: `tag${number % 50}`, size: number });
}
