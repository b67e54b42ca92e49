/** Limits of the calls for snapshots. */

export const nameBytesMax = 255;
export const settingLengthMax = 1_024;
export const metadataBytesMax = 1_024;
/** Patterns in one list of names. */
export const patternsCountMax = 100;
/** Names and patterns in an index expression. */
export const expressionPartsCountMax = 20_000;
export const pollWaitMsMax = 5_000;
export const testPollIntervalMs = 50;
/** A call stops waiting this long before its deadline, so that it can still respond. */
export const responseMarginMs = 500;
export const failuresListedCountMax = 100;
export const warningsCountMax = 20;
/** A page of ListSnapshots has at least one snapshot, and otherwise about this size. */
export const listPageBytesTarget: number = 1024 * 1024;
/** Estimated size of a shard in that page. */
export const listRowBytes = 100;
/** A log that ends this shortly before a restore to `latest` needs no warning. */
export const clockSkewMs = 2_000;

/** It covers stale listings, and most restores by other clusters. */
export const keepDeletedMsMin: number = 10 * 60_000;
/** The finding and the alert about old uploads begin at 20 minutes. */
export const uploadIntervalMsMax: number = 15 * 60_000;
export const uploadIntervalMsMin = 1_000;
/** Time for which a restore waits for the checks of the repositories that it registers. */
export const registrationWaitMs = 8_000;
export const durationMsMax: number = 36_500 * 86_400_000;

export const renameLengthMax = 1_000;
/** Time for which a regular expression may block the main thread. */
export const renameMsMax = 10;
/** Processor time of all attempts. On a busy machine, even a fast expression can time out. */
export const renameCpuMsMax = 100;
/** Indices whose entries a restore proposes together. */
export const restoreBatchCount = 32;
