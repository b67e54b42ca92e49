/** Limits of query strings, and of queries that stand for many fields or words. */

/** Maximum total length of the query strings in one query. */
export const queryStringsLengthMax = 100_000;
/** Maximum nesting of groups in a query string. */
export const stringLevelsMax = 100;
/** Maximum of `max_expansions`. */
export const wordExpansionsMax = 10_000;
/** Maximum sum of `max_expansions` over all words and fields of one query. */
export const queryExpansionsMax = 200_000;
/** Maximum number of times that one query searches a field from a list or a pattern. */
export const fieldUsesMax = 30_000;
/** The default of `index.max_regex_length`. */
export const regexpLengthDefault = 1000;
export const flagsLengthMax = 200;
/** Maximum total length of the Base64 texts in one query, and the nesting of their JSON. */
export const wrappedLengthMax: number = 2 ** 20;
export const wrappedLevelsMax = 100;
/** Maximum number of n-grams, and of words in the fields that patterns find, in one query. */
export const addedWordsMax = 30_000;
