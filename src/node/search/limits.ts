/** Limits of fields, searches and blocks. */

/** Maximum number of different fields in one document. */
export const documentFieldsMax = 10_000;
/** Maximum length of a field name, including the names of the objects around it. */
export const fieldNameLengthMax = 1000;
/** Lucene has the same limit. */
export const keywordBytesMax = 32_766;
/** The default of `index.max_result_window`. */
export const hitsMax = 10_000;
/** With a higher setting, this limits the memory for the hits of one shard. */
export const shardHitsMax = 100_000;
/** Maximum total size of the sources in the result of one shard. */
export const resultBytesMax: number = 15 * 2 ** 20;
export const queryLevelsMax = 20;
/** Maximum number of clauses and of words in a query. */
export const clausesMax = 1024;
/** Maximum length of the text of `multi_match`, times the number of its fields. */
export const matchedLengthMax: number = 8 * 2 ** 20;
/** Twice the default of `index.max_terms_count` in OpenSearch, which limits each list. */
export const queryValuesMax: number = 2 ** 17;
/** SQLite allows 32,766 parameters in a statement. */
export const format1ValuesMax = 30_000;
export const sortKeysMax = 16;
/** Maximum number of new fields that one batch or one copy reports. */
export const newFieldsMax = 10_000;
/** The default of `index.mapping.total_fields.limit`. */
export const defaultMappedFieldsCountMax = 1000;
/** Part of the disk format: a longer path in a `flat_object` is stored with a digest. */
export const flatPathLengthMax = 128;
/** Part of the disk format: maximum number of documents and markers in a segment. */
export const slotsMax: number = 2 ** 16;
/**
 * Part of the disk format: after this many words, a field omits its further values in a document.
 * Only n-grams reach it, in a document that was accepted under other rules.
 */
export const fieldWordsMax: number = 2 ** 21;
export const cachedPageBytesMax: number = 2 ** 18;
/** Per thread: memory that searches reuse for their lists of documents. */
export const scratchBytes: number = 4 * 2 ** 20;

/** Per thread: estimated memory for deriving columns. A larger column needs the rebuild. */
export const derivingBytesMax: number = 128 * 2 ** 20;
/** A search indexes recent rows in steps of this estimated memory, and can pause between them. */
export const recentStepBytesMax: number = 24 * 2 ** 20;

/** The disk format does not depend on these sizes, so tests can make them tiny. */
export interface BlockSizes {
  /** Size of the documents that are compressed together. */
  readonly pageBytesTarget: number;
  /** Size of the sources with which a segment compresses its pages. 0 for none. */
  readonly sampleBytes: number;
  /** The recent rows are sealed when they have this many documents or removals, or this size. */
  readonly blockChangesCount: number;
  readonly blockBytes: number;
  readonly segmentSlotsMax: number;
  /** Estimated memory for building one segment. */
  readonly segmentCostBytesMax: number;
  /** This many small segments are merged, even if they do not fill a large one. */
  readonly mergedSegmentsCount: number;
  /** Number of paths outside the mapping that get stored columns in one segment. */
  readonly outsidePathsMax: number;
  /** Number of values in the layouts that one segment or draft learns. 0 for none. */
  readonly layoutStepsMax: number;
  /** Fewer documents get no draft, and neither do those that need more estimated memory. */
  readonly draftDocumentsMin: number;
  readonly draftCostBytesMax: number;
}

export const defaultBlockSizes: BlockSizes = {
  pageBytesTarget: 16_384,
  sampleBytes: 65_536,
  blockChangesCount: 4096,
  blockBytes: 2 * 2 ** 20,
  segmentSlotsMax: slotsMax,
  segmentCostBytesMax: 112 * 2 ** 20,
  mergedSegmentsCount: 16,
  outsidePathsMax: 100,
  layoutStepsMax: 2000,
  draftDocumentsMin: 64,
  draftCostBytesMax: 12 * 2 ** 20,
};
