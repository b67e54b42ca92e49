/** Limits of `index export` and `index import`. */

/** Size at which a page of hits stops growing, and at which a bulk request ends. */
export const batchBytes: number = 4 * 1024 * 1024;
export const batchDocumentsCountMax = 5_000;
/** The first page is small, because the size of the documents is not known yet. */
export const firstPageDocumentsCount = 100;
export const responseBytesMax: number = 256 * 1024 * 1024;
export const lineLengthMax: number = 100 * 1024 * 1024;
export const documentLevelsMax = 1_000;
export const silenceMsMax = 120_000;
/** Pauses before the repetitions of a request. Their sum outlasts a failover. */
export const retryDelaysMs: readonly number[] = [250, 500, 1_000, 2_000, 4_000, 8_000, 16_000];
/** Time in which an interrupted export can continue with the same point in time. */
export const pointInTimeMinutes = 10;
export const listedRejectionsCountMax = 20;
export const reasonLengthMax = 600;
