/** The tokenizers and filters of the analyzer types other than `custom`. */
import { lowerCase } from "./code-points.js";
import type { Filter, Tokenizer } from "./components.js";
import type { Definition } from "./definition.js";
import { languageOf, lowerCaseFilter, stemFilter, stopFilter, stopWordsOf } from "./filters.js";
import { legacyTokenizer } from "./legacy-tokenizer.js";
import { wordLengthDefault } from "./limits.js";
import { standardTokenizer } from "./standard-tokenizer.js";
import { porterStemmer, possessiveStemmer, snowballStemmers } from "./stemmers.js";
import { tokenizerOf, whitespaceTokenizer } from "./tokenizers.js";

export type Chain = readonly [Tokenizer, ...Filter[]];

/** The analyzer that gives the words of release 0.6. */
export const legacyAnalyzerName = "quidditch_0_6";

/** @throws UnsupportedError */
export function builtInChain(type: string, definition: Definition): Chain {
  switch (type) {
    case "default":
    case "standard":
      return [tokenizerOf("standard", definition), lowerCaseFilter, ...stops(definition, "_none_")];
    case "simple":
      return [tokenizerOf("lowercase", definition)];
    case "stop":
      return [tokenizerOf("lowercase", definition), ...stops(definition, "_english_")];
    case "whitespace":
      return [whitespaceTokenizer(wordLengthDefault)];
    case "keyword":
      return [tokenizerOf("keyword", definition)];
    case "english":
      return englishChain(definition);
    case "snowball":
      return snowballChain(definition);
    case legacyAnalyzerName:
      return [legacyTokenizer];
    default:
      throw definition.unsupportedValue("type", type);
  }
}

function stops(definition: Definition, fallback: string): readonly Filter[] {
  const words = stopWordsOf(definition, fallback);
  const ignoresCase = definition.flag("stopwords_case");
  return words.length === 0 ? [] : [stopFilter(words, ignoresCase)];
}

function englishChain(definition: Definition): Chain {
  return [
    standardTokenizer(wordLengthDefault),
    lowerCaseFilter,
    stemFilter(possessiveStemmer),
    ...stops(definition, "_english_"),
    stemFilter(porterStemmer, definition.list("stem_exclusion")),
  ];
}

function snowballChain(definition: Definition): Chain {
  const language = languageOf(definition);
  const name = lowerCase(language);
  const stemmer = snowballStemmers.get(name);
  // Turkish needs its own rules for lower case.
  if (stemmer === undefined || name === "turkish") {
    throw definition.unsupportedValue("language", language);
  }
  const hasStopWords = ["dutch", "english", "french", "german"].includes(name);
  return [
    standardTokenizer(wordLengthDefault),
    lowerCaseFilter,
    ...(name === "english" || name === "porter" ? [stemFilter(possessiveStemmer)] : []),
    ...stops(definition, hasStopWords ? `_${name}_` : "_none_"),
    stemFilter(stemmer),
  ];
}
