/** The supported queries. */
import type { QueryType } from "./query-type.js";
import { boolQuery } from "./types/bool.js";
import { constantScoreQuery } from "./types/constant-score.js";
import { disMaxQuery } from "./types/dis-max.js";
import { existsQuery } from "./types/exists.js";
import { fuzzyQuery } from "./types/fuzzy.js";
import { idsQuery } from "./types/ids.js";
import { matchAllQuery } from "./types/match-all.js";
import { matchBoolPrefixQuery } from "./types/match-bool-prefix.js";
import { matchNoneQuery } from "./types/match-none.js";
import { matchPhrasePrefixQuery } from "./types/match-phrase-prefix.js";
import { matchPhraseQuery } from "./types/match-phrase.js";
import { matchQuery } from "./types/match.js";
import { multiMatchQuery } from "./types/multi-match.js";
import { prefixQuery } from "./types/prefix.js";
import { queryStringQuery } from "./types/query-string.js";
import { rangeQuery } from "./types/range.js";
import { regexpQuery } from "./types/regexp.js";
import { simpleQueryStringQuery } from "./types/simple-query-string.js";
import { termQuery } from "./types/term.js";
import { termsQuery } from "./types/terms.js";
import { wildcardQuery } from "./types/wildcard.js";
import { wrapperQuery } from "./types/wrapper.js";

export const queryTypes: readonly QueryType[] = [
  boolQuery,
  constantScoreQuery,
  disMaxQuery,
  existsQuery,
  fuzzyQuery,
  idsQuery,
  matchAllQuery,
  matchBoolPrefixQuery,
  matchNoneQuery,
  matchPhrasePrefixQuery,
  matchPhraseQuery,
  matchQuery,
  multiMatchQuery,
  prefixQuery,
  queryStringQuery,
  rangeQuery,
  regexpQuery,
  simpleQueryStringQuery,
  termQuery,
  termsQuery,
  wildcardQuery,
  wrapperQuery,
];
