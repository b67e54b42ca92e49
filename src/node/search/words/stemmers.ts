/** Stemmers by their names in OpenSearch. */
import { newStemmer } from "snowball-stemmers";
import { ownValue } from "../../../common/base/own-value.js";
import { lazy, wellFormed } from "./code-points.js";
import { stemmedLengthMax } from "./limits.js";
import { porterStem } from "./porter-stemmer.js";

export interface Stemmer {
  readonly id: string;
  readonly stem: (word: string) => string;
  /** True if it also changes words that a filter has marked as keywords. */
  readonly changesKeywords?: true;
}

/**
 * The library is older than the Snowball release in OpenSearch. Their stems differ for French words
 * with `ë` or `ï`, and for Finnish words with digits or foreign letters.
 */
const languages = `armenian basque catalan danish dutch english finnish french german hungarian
  irish italian norwegian porter portuguese romanian russian spanish swedish tamil turkish`.split(
  /\s+/,
);

const cachedStemsMax = 10_000;
/** V8 stores a longer part of a text as a reference, so a cache would retain the whole text. */
const cachedLengthMax = 12;

function cached(id: string, stemOf: (word: string) => string): Stemmer {
  const stems = new Map<string, string>();
  return {
    id,
    stem(word) {
      if (word.length > stemmedLengthMax) return word;
      const known = stems.get(word);
      if (known !== undefined) return known;
      const stem = wellFormed(stemOf(word));
      if (stems.size >= cachedStemsMax) stems.clear();
      if (word.length <= cachedLengthMax) stems.set(word, stem);
      return stem;
    },
  };
}

export const porterStemmer: Stemmer = cached("porter", porterStem);

export const possessiveStemmer: Stemmer = {
  id: "possessive",
  changesKeywords: true,
  stem: (word) => (/['\u2019\uff07][sS]$/.test(word) ? word.slice(0, -2) : word),
};

function libraryStemmers(names: readonly string[]): ReadonlyMap<string, Stemmer> {
  return new Map(
    names.map((language) => {
      const library = lazy(() => newStemmer(language));
      return [
        language,
        cached(`snowball ${language}`, (word) => snowballStem(language, library(), word)),
      ];
    }),
  );
}

/** Stemmers of the `snowball` filter, by language in lower case. */
export const snowballStemmers: ReadonlyMap<string, Stemmer> = libraryStemmers(languages);

/** Only analyzers use these stemmers. The filters of OpenSearch have other rules for them. */
const analyzerStemmers = libraryStemmers(["arabic", "czech"]);

/** Returns the stemmer for the analyzer of a language other than English. */
export function languageStemmerOf(language: string): Stemmer | undefined {
  if (["english", "porter", "tamil"].includes(language)) return undefined;
  return snowballStemmers.get(language) ?? analyzerStemmers.get(language);
}

/** Adds two corrections of later Snowball releases. */
function snowballStem(language: string, library: Pick<Stemmer, "stem">, word: string): string {
  // This stemmer also removes punctuation, so that 1.5 would equal 15.
  if (language === "arabic" && !/[\u0621-\u064a]/.test(word)) return word;
  const stem = library.stem(language === "russian" ? word.replaceAll("ё", "е") : word);
  if (language !== "danish" && language !== "finnish") return stem;
  // The library shortens each doubled character like a consonant, so that 100 would equal 10.
  const last = stem.slice(-1);
  return word[stem.length] === last && /[^a-zäöæåø]/.test(last) ? stem + last : stem;
}

const englishStemmers = {
  english: porterStemmer,
  porter: porterStemmer,
  porter2: snowballStemmers.get("english"),
  possessive_english: possessiveStemmer,
};

/** Returns a stemmer of the `stemmer` filter. */
export function stemmerOf(language: string): Stemmer | undefined {
  // OpenSearch has this language only in the `snowball` filter.
  if (language === "tamil") return undefined;
  return ownValue(englishStemmers, language) ?? snowballStemmers.get(language);
}
