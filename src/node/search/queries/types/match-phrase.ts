/** Finds the words of a text in their order. */
import type { QueryType } from "../query-type.js";
import { textParserOf } from "../text-options.js";

export const matchPhraseQuery: QueryType = {
  name: "match_phrase",
  isInFormat1: true,
  parse: textParserOf({ isPhrase: true }, ["analyzer", "slop", "zero_terms_query"]),
};
