/** Builds token filters from their definitions. */
import folder from "fold-to-ascii";
import { ownValue } from "../../../common/base/own-value.js";
import { categories, category, isAscii, lowerCase, wellFormed } from "./code-points.js";
import type { Filter } from "./components.js";
import { type Definition, listId } from "./definition.js";
import { Grams, gramSizesOf } from "./grams.js";
import { keywordRepeatFilter, uniqueFilter } from "./repeats.js";
import { shingleFilter } from "./shingles.js";
import { reversed, withoutArticle, withUsualWidth } from "./spellings.js";
import { porterStemmer, snowballStemmers, type Stemmer, stemmerOf } from "./stemmers.js";
import { stopWordsOf } from "./stop-words.js";

export const lowerCaseFilter: Filter = normalizing("lowercase", lowerCase);

const builders: Readonly<Record<string, (definition: Definition, type: string) => Filter>> = {
  asciifolding: (definition, type) =>
    definition.flag("preserve_original") ? preservingFolder : normalizing(type, folded),
  cjk_width: (_, type) => normalizing(type, withUsualWidth),
  edge_ngram: gramFilter,
  elision: (definition) =>
    elisionFilter(definition.requiredList("articles"), definition.flag("articles_case")),
  keyword_marker: keywordMarker,
  keyword_repeat: () => keywordRepeatFilter,
  length: lengthFilter,
  lowercase: () => lowerCaseFilter,
  ngram: gramFilter,
  porter_stem: () => stemFilter(porterStemmer),
  remove_duplicates: () => uniqueFilter(true),
  reverse: (_, type) => mapping(type, reversed),
  shingle: shingleFilter,
  snowball: languageFilter,
  stemmer: languageFilter,
  stop(definition) {
    definition.choice("remove_trailing", "true");
    return stopFilter(stopWordsOf(definition, "_english_"), definition.flag("ignore_case"));
  },
  trim: (_, type) => normalizing(type, trimmed),
  truncate: truncateFilter,
  unique: (definition) => uniqueFilter(definition.flag("only_on_same_position")),
};

/** @throws UnsupportedError */
export function filterOf(type: string, definition: Definition): Filter {
  const build = ownValue(builders, type);
  if (build === undefined) throw definition.unsupportedValue("type", type);
  return build(definition, type);
}

export function languageOf(definition: Definition): string {
  const name = definition.text("name");
  return definition.text("language") ?? name ?? "English";
}

function languageFilter(definition: Definition, type: string): Filter {
  const language = languageOf(definition);
  const name = lowerCase(language);
  const stemmer = type === "snowball" ? snowballStemmers.get(name) : stemmerOf(name);
  if (stemmer === undefined) throw definition.unsupportedValue("language", language);
  return stemFilter(stemmer);
}

export function stemFilter(stemmer: Stemmer, exclusions: readonly string[] = []): Filter {
  const { id, stem } = stemmer;
  if (stemmer.changesKeywords) return mapping(id, stem);
  if (exclusions.length === 0) return exceptKeywords(id, stem);
  const excluded = new Set(exclusions);
  return exceptKeywords(`${id} ${listId(excluded)}`, (word) =>
    excluded.has(word) ? word : stem(word),
  );
}

/** Returns the stop filter of a built-in analyzer, unless it has no stop words. */
export function stops(definition: Definition, fallback: string): readonly Filter[] {
  const words = stopWordsOf(definition, fallback);
  const ignoresCase = definition.flag("stopwords_case");
  return words.length === 0 ? [] : [stopFilter(words, ignoresCase)];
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

export function elisionFilter(given: readonly string[], ignoresCase: boolean): Filter {
  const articles = new Set(ignoresCase ? given.map(lowerCase) : given);
  const id = `elision ${ignoresCase} ${listId(articles)}`;
  return normalizing(id, (word) => withoutArticle(word, articles, ignoresCase));
}

function keywordMarker(definition: Definition): Filter {
  const ignoresCase = definition.flag("ignore_case");
  const given = definition.requiredList("keywords");
  const keywords = new Set(ignoresCase ? given.map(lowerCase) : given);
  return {
    id: `keyword_marker ${ignoresCase} ${listId(keywords)}`,
    before: (next, pass) => (word, position, start, end) => {
      const wasKeyword = pass.isKeyword;
      pass.isKeyword ||= keywords.has(ignoresCase ? lowerCase(word) : word);
      next(word, position, start, end);
      pass.isKeyword = wasKeyword;
    },
  };
}

/** Lengths are in UTF-16 units. */
function lengthFilter(definition: Definition): Filter {
  const min = definition.integer("min", 0, 0);
  const max = definition.integer("max", 2 ** 31 - 1, min);
  return {
    id: `length ${min} ${max}`,
    resizes: "down",
    before: (next) => (word, position, start, end) => {
      if (word.length >= min && word.length <= max) next(word, position, start, end);
    },
  };
}

function truncateFilter(definition: Definition): Filter {
  const length = definition.integer("length", 0, 1);
  const truncated = (word: string): string =>
    word.length > length ? wellFormed(word.slice(0, length)) : word;
  return { ...exceptKeywords(`truncate ${length}`, truncated), resizes: "down" };
}

function exceptKeywords(id: string, change: (word: string) => string): Filter {
  return {
    id,
    before: (next, pass) => (word, position, start, end) => {
      next(pass.isKeyword ? word : change(word), position, start, end);
    },
  };
}

function mapping(id: string, change: (word: string) => string): Filter {
  return {
    id,
    before: (next) => (word, position, start, end) => {
      next(change(word), position, start, end);
    },
  };
}

export function normalizing(id: string, normalize: (word: string) => string): Filter {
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

function gramFilter(definition: Definition, type: string): Filter {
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
