/** Limits of analyzers. The limits for a text affect stored words, so they must not change. */

export const wordLengthDefault = 255;
/** Maximum of `max_token_length`, as in OpenSearch. */
export const wordLengthMax = 1_048_576;
export const filtersPerAnalyzerMax = 16;
/** Longer words keep their endings, because some stemmers need quadratic time. */
export const stemmedLengthMax = 255;
/** Further n-grams of a text are omitted. */
export const gramsPerTextMax = 1_000_000;
/** Maximum total length of the n-grams of a text, in UTF-16 units. */
export const gramUnitsPerTextMax = 16_000_000;
export const shingleWordsMax = 32;
export const charFiltersPerAnalyzerMax = 8;
/** Maximum factor by which the character filters of an analyzer can lengthen a text. */
export const analyzerUnitsPerUnitMax = 128;
/** Lower than for analyzers, because no budget of a document counts keywords. */
export const normalizerUnitsPerUnitMax = 8;
/** After adding so many UTF-16 units to a text, `mapping` skips rules that add more. */
export const addedUnitsMax = 8_000_000;
/** Maximum length of the left side of a `mapping` rule. It bounds the work per character. */
export const mappedLengthMax = 64;
/** Longer URLs and email addresses are split, even if `max_token_length` is higher. */
export const addressLengthMax = 2_048;
/** Maximum number of different patterns in the tokenizers and analyzers of an index. */
export const patternsPerIndexMax = 32;
