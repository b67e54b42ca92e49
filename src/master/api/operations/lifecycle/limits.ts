/** Limits of the requests for lifecycle policies. */

export const policyJsonBytesMax: number = 64 * 1024;
export const policyJsonLevelsMax = 32;
/** 100 years. */
export const ageMsMax: number = 36_500 * 86_400_000;
/** An error repeats this much of a name or a value. */
export const quotedLengthMax = 100;

export const pageIndicesCountMax = 1_000;
/** A page ends with the index that exceeds this size. */
export const pageBytesMax: number = 1024 * 1024;

/** Indices in one log entry. */
export const batchIndicesCountMax = 500;
/** Indices that a preview attaches without a pause. */
export const previewBatchCountMax = 50;
