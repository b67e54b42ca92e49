/** Finds a phrase whose last word is incomplete. */
import type { QueryType } from "../query-type.js";
import { textParserOf } from "../text-options.js";

const keys = ["analyzer", "slop", "max_expansions", "zero_terms_query"];

export const matchPhrasePrefixQuery: QueryType = {
  name: "match_phrase_prefix",
  parse: textParserOf({ isPhrase: true, endsWithPrefix: true }, keys),
};
