/** Finds any or all words of a text. */
import type { QueryType } from "../query-type.js";
import { textParserOf, wordKeys } from "../text-options.js";

export const matchQuery: QueryType = {
  name: "match",
  isInFormat1: true,
  parse: textParserOf({}, [...wordKeys, "lenient", "zero_terms_query"]),
};
