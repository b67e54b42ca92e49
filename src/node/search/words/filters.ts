/** Builds token filters from their definitions. */
import folder from "fold-to-ascii";
import { categories, category, isAscii, lowerCase } from "./code-points.js";
import type { Filter } from "./components.js";
import type { Definition } from "./definition.js";
import { Grams, gramSizesOf } from "./grams.js";
import { porterStemmer, snowballStemmers, type Stemmer, stemmerOf } from "./stemmers.js";

const englishStopWords = `a an and are as at be but by for if in into is it no not of on or such
  that the their then there these they this to was will with`.split(/\s+/);

export const lowerCaseFilter: Filter = normalizing("lowercase", lowerCase);

/** @throws UnsupportedError */
export function filterOf(type: string, definition: Definition): Filter {
  switch (type) {
    case "lowercase":
      return lowerCaseFilter;
    case "asciifolding":
      return definition.flag("preserve_original") ? preservingFolder : normalizing(type, folded);
    case "trim":
      return normalizing(type, trimmed);
    case "stop":
      definition.choice("remove_trailing", "true");
      return stopFilter(stopWordsOf(definition, "_english_"), definition.flag("ignore_case"));
    case "ngram":
    case "edge_ngram":
      return gramFilter(type, definition);
    case "porter_stem":
      return stemFilter(porterStemmer);
    case "snowball":
    case "stemmer":
      return languageFilter(type, definition);
    default:
      throw definition.unsupportedValue("type", type);
  }
}

export function languageOf(definition: Definition): string {
  const name = definition.text("name");
  return definition.text("language") ?? name ?? "English";
}

function languageFilter(type: string, definition: Definition): Filter {
  const language = languageOf(definition);
  const name = lowerCase(language);
  const stemmer = type === "snowball" ? snowballStemmers.get(name) : stemmerOf(name);
  if (stemmer === undefined) throw definition.unsupportedValue("language", language);
  return stemFilter(stemmer);
}

export function stemFilter({ id, stem }: Stemmer, exclusions: readonly string[] = []): Filter {
  if (exclusions.length === 0) return mapping(id, stem);
  const excluded = new Set(exclusions);
  return mapping(`${id} ${listId(excluded)}`, (word) => (excluded.has(word) ? word : stem(word)));
}

/** @param fallback The name of a predefined list, such as `_english_`. */
export function stopWordsOf(definition: Definition, fallback: string): readonly string[] {
  return (definition.list("stopwords") ?? [fallback]).flatMap((word) => {
    if (word === "_english_") return englishStopWords;
    if (word === "_none_") return [];
    if (/^_[a-z]+_$/.test(word)) throw definition.unsupportedValue("stopwords", word);
    return [word];
  });
}

export function stopFilter(words: readonly string[], ignoresCase: boolean): Filter {
  const removed = new Set(ignoresCase ? words.map(lowerCase) : words);
  return {
    id: `stop ${ignoresCase} ${listId(removed)}`,
    before: (next) => (word, position, start, end) => {
      if (!removed.has(ignoresCase ? lowerCase(word) : word)) next(word, position, start, end);
    },
  };
}

function listId(words: ReadonlySet<string>): string {
  return JSON.stringify([...words].sort());
}

function mapping(id: string, change: (word: string) => string): Filter {
  return {
    id,
    before: (next) => (word, position, start, end) => {
      next(change(word), position, start, end);
    },
  };
}

function normalizing(id: string, normalize: (word: string) => string): Filter {
  return { ...mapping(id, normalize), normalize };
}

function folded(word: string): string {
  return isAscii(word) ? word : folder.foldMaintaining(word);
}

const preservingFolder: Filter = {
  id: "asciifolding preserve",
  before: (next) => (word, position, start, end) => {
    const plain = folded(word);
    next(plain, position, start, end);
    if (plain !== word) next(word, position, start, end);
  },
};

function trimmed(word: string): string {
  const table = categories();
  let [start, end] = [0, word.length];
  while (start < end && table[word.charCodeAt(start)] === category.whitespace) start += 1;
  while (start < end && table[word.charCodeAt(end - 1)] === category.whitespace) end -= 1;
  return word.slice(start, end);
}

function gramFilter(type: string, definition: Definition): Filter {
  const sizes = gramSizesOf(type, definition);
  const preserves = definition.flag("preserve_original");
  // Many mappings repeat this option of the tokenizer here, where OpenSearch ignores it.
  definition.text("token_chars");
  return {
    id: [type, sizes.min, sizes.max, preserves].join(" "),
    makesGrams: true,
    before(next) {
      const grams = new Grams(sizes);
      return (word, position, start, end) => {
        grams.split(word, (gram) => {
          next(gram, position, start, end);
        });
        if (preserves && !grams.fits(word)) next(word, position, start, end);
      };
    },
  };
}
