/** Finds any or all words of a text whose last word is incomplete. */
import type { QueryType } from "../query-type.js";
import { textParserOf, wordKeys } from "../text-options.js";

export const matchBoolPrefixQuery: QueryType = {
  name: "match_bool_prefix",
  parse: textParserOf({ endsWithPrefix: true }, wordKeys),
};
