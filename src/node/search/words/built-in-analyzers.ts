/** The tokenizers and filters of the analyzer types other than `custom`. */
import { lowerCase } from "./code-points.js";
import type { Chain } from "./components.js";
import type { Definition } from "./definition.js";
import { languageOf, lowerCaseFilter, stemFilter, stops } from "./filters.js";
import { languageChain } from "./language-analyzers.js";
import { legacyTokenizer } from "./legacy-tokenizer.js";
import { wordLengthDefault } from "./limits.js";
import { javaPatternTokenizer } from "./pattern-tokenizers.js";
import { standardTokenizer } from "./standard-tokenizer.js";
import { porterStemmer, possessiveStemmer, snowballStemmers } from "./stemmers.js";
import { tokenizerOf, whitespaceTokenizer } from "./tokenizers.js";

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
    case "pattern":
      return patternChain(definition);
    case legacyAnalyzerName:
      return [legacyTokenizer];
    default: {
      const chain = languageChain(type, definition);
      if (chain === undefined) throw definition.unsupportedValue("type", type);
      return chain;
    }
  }
}

function patternChain(definition: Definition): Chain {
  return [
    javaPatternTokenizer(definition, false),
    ...(definition.flag("lowercase", true) ? [lowerCaseFilter] : []),
    ...stops(definition, "_none_"),
  ];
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
