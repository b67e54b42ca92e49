/** The tokenizers and filters of the analyzers for languages other than English. */
import { ownValue } from "../../../common/base/own-value.js";
import type { Chain, Filter } from "./components.js";
import type { Definition } from "./definition.js";
import { elisionFilter, lowerCaseFilter, normalizing } from "./filters.js";
import { stemFilter, stopFilter, stops } from "./filters.js";
import { wordLengthDefault } from "./limits.js";
import { elidedArticles, irishLowerCase, turkishLowerCase } from "./spellings.js";
import { standardTokenizer } from "./standard-tokenizer.js";
import { languageStemmerOf } from "./stemmers.js";

/** Returns undefined if the type is not such a language. @throws UnsupportedError */
export function languageChain(language: string, definition: Definition): Chain | undefined {
  const stemmer = languageStemmerOf(language);
  if (stemmer === undefined) return undefined;
  return [
    standardTokenizer(wordLengthDefault),
    ...spellingFilters(language),
    ...stops(definition, `_${language}_`),
    stemFilter(stemmer, definition.list("stem_exclusion")),
  ];
}

function spellingFilters(language: string): readonly Filter[] {
  if (language === "turkish") return [normalizing("turkish lowercase", turkishLowerCase)];
  const articles = ownValue<string>(elidedArticles, language)?.split(" ");
  if (articles === undefined) return [lowerCaseFilter];
  const elision = elisionFilter(articles, true);
  if (language !== "irish") return [lowerCaseFilter, elision];
  // The tokenizer splits these prefixes off at their hyphen.
  const prefixes = stopFilter(["h", "n", "t"], true);
  return [prefixes, elision, normalizing("irish lowercase", irishLowerCase)];
}
