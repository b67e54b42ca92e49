/** Limits of the access to folders and buckets. */

/** Includes the time in the queue, and all attempts. */
export const folderCallMsMax = 120_000;
export const s3CallMsMax = 300_000;

/** Calls that the thread of a repository has at a time. Each one can hold an object in memory. */
export const folderCallsMax = 2;
export const s3CallsMax = 8;
export const waitingCallsMax = 10_000;

/** Longer than the time between two uploads of a log, so that these use one thread. */
export const threadIdleMs = 90_000;
/** From this number of threads, a new one replaces those that are idle. */
export const keptThreadsMax = 4;
/** A thread cannot be ended while its mount hangs. */
export const threadsMax = 64;

export const pageKeysMax = 1000;
/** Together, these two stay below the 1024 bytes that S3 allows. */
export const keyLengthMax = 500;
export const basePathBytesMax = 512;

/** Age from which a temporary file counts as left behind by a crash. */
export const temporaryFileMsMax = 3_600_000;
export const renameAttemptsMax = 5;

/** The storage classes for rare access bill this size for each smaller object. */
export const billedBytesMin: number = 128 * 1024;
export const s3AttemptsMax = 4;
export const s3ConnectMsMax = 10_000;
export const s3SilenceMsMax = 30_000;
export const clientFileBytesMax: number = 1024 * 1024;
