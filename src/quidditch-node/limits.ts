/** Limits for documents and searches. */

export const sourceBytesMax: number = 4 * 2 ** 20;
/** Maximum nesting of objects and arrays in a source. */
export const sourceLevelsMax = 100;
/** Maximum number of different fields in one document. */
export const documentFieldsMax = 10_000;
/** Maximum length of a field name, including the names of the objects around it. */
export const fieldNameLengthMax = 1000;
/** Lucene has the same limit. */
export const keywordBytesMax = 32_766;

export const hitsMax = 10_000;
/** Maximum total size of the sources in the result of one shard. */
export const resultBytesMax: number = 15 * 2 ** 20;
export const queryLevelsMax = 20;
/** Maximum number of clauses and of words in a query. */
export const clausesMax = 1024;
/** SQLite allows 32,766 parameters in a statement. */
export const queryValuesMax = 30_000;
export const sortKeysMax = 16;
