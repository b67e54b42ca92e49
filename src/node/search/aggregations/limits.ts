/** Limits of the aggregations of one search. docs/aggregations.md states them. */

export const aggregationsCountMax = 1000;
export const aggregationLevelsMax = 20;
/** Maximum number of all ranges, filters, percents, sort keys and listed terms. */
export const listedItemsCountMax = 30_000;
/** Maximum number of fields in the key of `multi_terms` or `composite`. */
export const keyFieldsCountMax = 32;
/** Combinations of array values that `multi_terms` counts in one segment. */
export const combinationsCountMax = 100_000;
/** Each document raises that limit by this number. */
export const combinationsPerDocumentCountMax = 100;
export const formatLengthMax = 256;
export const rangesCountMax = 2000;
/** The default of the cluster setting `search.max_buckets`. */
export const defaultBucketsCountMax = 65_535;
/** A shard can send this many more buckets than the response may have. */
export const extraShardBucketsCount = 65_536;
/** Up to this number of terms in a parent bucket, a shard sends all of them. */
export const exactTermsCountMax = 10_000;
/** Estimated size of the result of one shard. */
export const shardResultBytesMax: number = 12 * 2 ** 20;
/** The results of all shards of a search. */
export const summariesBytesMax: number = 32 * 2 ** 20;
/** Estimated size of the merged result. */
export const mergedBytesMax: number = 32 * 2 ** 20;
/** Memory for the lists of documents and values on one shard. */
export const workingBytesMax: number = 192 * 2 ** 20;
/** Decoded columns that a search keeps, even if the cache removes them. */
export const pinnedBytesMax: number = 128 * 2 ** 20;
/** Maximum of `from` plus `size` in `top_hits`. */
export const topHitsCountMax = 100;
export const exactCardinalityCountMax = 40_000;
/** Up to this number of different values, percentiles are exact. */
export const exactPercentilesCountMax = 1000;
