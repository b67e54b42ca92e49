/** Limits of the fields and highlights of hits, and of `_analyze`. */

/** Maximum number of names and patterns in one option of a request. */
export const requestedFieldsMax = 1000;
/** Maximum number of values of one field in one hit. */
export const fieldValuesMax = 100_000;
export const tagLengthMax = 1000;
/** Maximum number of words in one value that match a word of the query. */
export const matchedWordsMax = 200_000;
/** Number of words or values between two checks of the time limit. */
export const stepsPerCheckCount = 256;

/** `_analyze` runs on the main thread, so its request and its result must be small. */
export const analyzedBytesMax = 131_072;
export const analyzedFiltersMax = 8;
export const analyzedWordsMax = 20_000;
export const analyzedWordsLengthMax = 262_144;

/** The limits that an index can change, with their defaults. */
export const indexLimits = {
  "index.analyze.max_token_count": 10_000,
  "index.highlight.max_analyzed_offset": 1_000_000,
  "index.max_docvalue_fields_search": 100,
} as const;

export function indexLimitOf(
  settings: Readonly<Record<string, string>>,
  name: keyof typeof indexLimits,
): number {
  return Number(settings[name] ?? indexLimits[name]);
}
