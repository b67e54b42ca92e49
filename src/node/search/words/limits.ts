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
