/** Limits of the replication protocol. */

const mebibyte = 1024 * 1024;

/** Limits that the user of the library can change. */
export interface Tuning {
  /** Size of the documents in one batch of writes, one log entry, or one message of a recovery. */
  readonly batchBytesTarget: number;
  /** Maximum size of the documents and entries that repair a diverged copy. */
  readonly repairBytesMax: number;
  /** The log keeps entries up to this size and age, so that a returning copy needs only them. */
  readonly logBytesMax: number;
  readonly logAgeMsMax: number;
  /** Speed of all recoveries that this node receives. 0 means no limit. */
  readonly recoveryBytesPerSecMax: number;
  /** Time without progress after which a call to the engine or the disk fails its copy. */
  readonly stallMsMax: number;
  /** Multiplies the memory for the running writes and reads of the node, which suits 1 GiB. */
  readonly budgetsFactor: number;
  /** Per primary: reads, and searches, that are in the engine at the same time. */
  readonly runningReadsCountMax: number;
}

export const runningReadsCountMax = 3;

export const defaultTuning: Tuning = {
  batchBytesTarget: mebibyte,
  repairBytesMax: 4 * mebibyte,
  logBytesMax: 128 * mebibyte,
  logAgeMsMax: 12 * 3_600_000,
  recoveryBytesPerSecMax: 40 * mebibyte,
  stallMsMax: 10_000,
  budgetsFactor: 1,
  runningReadsCountMax,
};

export const sourceBytesMax: number = 4 * mebibyte;
/** An engine can add to the source, and an update can enlarge it. */
export const bodyBytesMax: number = 5 * mebibyte;
export const idBytesMax = 512;
/** Encoding or routing more operations at once would block the event loop for too long. */
export const partOperationsCountMax = 4000;
export const readIdsCountMax = 1000;
/** Estimate for the numbers of a document or an operation. */
export const overheadBytes = 64;
/** Estimate for the objects of an operation or a call in memory, relative to its bytes. */
export const objectBytes = 256;
/** Per node: size of the running writes of its primaries. Each needs about three times its size. */
export const primaryBytesMax: number = 32 * mebibyte;
/** Per primary: its share of these writes, so that a hanging copy does not block the others. */
export const queuedBytesMax: number = 12 * mebibyte;
/** A primary accepts only one write with a document of this size at a time. */
export const largeSourceBytesMin: number = 2 * mebibyte;
/** Pause before such a write is sent again to a busy primary, and the time that it keeps its turn. */
export const largeWritePauseMs = 200;
export const largeTurnReservedMs = 1000;
/** Per node: size of the entries that its replicas are storing. */
export const replicaBytesMax: number = 24 * mebibyte;
/** Per node: size of the running queries, and of the results that wait for the replicas. */
export const readBytesMax: number = 48 * mebibyte;
/** Per primary: the estimated results of the reads or searches that wait. */
export const queuedReadBytesMax: number = 16 * mebibyte;
export const smallWorkBytesMax = 16_384;
/** Per request: size of the writes that are under way to primaries. */
export const sentBytesMax: number = 8 * mebibyte;
/** Time for which primaries check documents before other work runs, and the pause relative to it. */
export const workSliceMs = 10;
export const workPausePercent = 5;
export const shortBatchMsMax = 5;

/** Time for which a request is repeated. */
export const requestMsMax = 30_000;
/** Time for which a request waits for a busy primary. A later start might not end in time. */
export const busyMsMax = 10_000;
/** A call that has reached a primary gets this time beyond the time limit of its request. */
export const callGraceMs = 3000;
/** A large write gets more time, as if its nodes were this slow. */
export const writeBytesPerSecMin = 100_000;
/** Time for which a node uses a committed position of a shard in its writes. */
export const positionAgeMsMax = 30_000;
/** The log keeps younger entries regardless of its size, so that it recognizes each repetition. */
export const logAgeMsMin: number = 2 * (requestMsMax + positionAgeMsMax);
export const trimIntervalMs = 10_000;

/** Time for which one call waits for the replicas of a primary. */
export const commitWaitMsMax = 15_000;
/** Slowest speed at which a replica may store entries, before it counts as unreachable. */
export const appendBytesPerSecMin: number = mebibyte / 2;
/** Bounds of the time after which a replica reports that it is busy. It doubles with each report. */
export const busyAfterMsMin = 1000;
export const busyAfterMsMax = 32_000;
/** A replica is removed if this many calls in a row reach their deadline. */
export const silentCallsCountMax = 2;
/** A search needs a confirmation of the primary's term that is at most this old. */
export const termAgeMsMax = 2000;
/** Includes the time for which the primary waits for its disk. */
export const fetchDeadlineMs = 10_000;
/** Writes wait this long for the next call of a recovering copy that falls behind. */
export const catchUpWaitMsMax = 5000;
export const catchUpCheckMs = 5;
/** Bounds of the exponential backoff between the attempts of a request. */
export const attemptPauseMsMin = 2;
export const attemptPauseMsMax = 50;
/** Time for which a request waits for an index, which the masters may just have created. */
export const unknownIndexWaitMs = 1000;
/** Time for which a write waits for a primary to learn that a block was removed. */
export const unblockWaitMs = 1000;
/** Deadline of the calls that bring the cluster state of nodes up to date. */
export const catchUpMsMax = 3000;
/** A node counts its cluster state as old if a leader's version has not arrived after this time. */
export const leaderLagMsMax = 2000;

/** Size of one read for a snapshot, if the node has had no write for this time. */
export const idlePageBytes: number = mebibyte / 4;
export const writesIdleMs = 1000;
/** Otherwise: its size for each millisecond that the last write took, and the pause before it. */
export const pageBytesPerWriteMs = 16_384;
export const pagePauseMs = 1;

/** Pause before a copy is opened again after an error such as a full disk. */
export const reopenPauseMs = 10_000;
/** Deadline of a restarted replica's call to its primary, and the pause after it. */
export const restartCheckMs = 5_000;
export const openingCopiesCountMax = 8;
export const watchRetryMs = 200;

/** Size of the log entries that a comparison of two copies reads. */
export const comparedBytesMax: number = 16 * 1024 * 1024;
/** Number of the documents that such a comparison names. */
export const namedIdsCountMax = 5;

/** Interval at which a node checks for copies to convert, and for primaries with new fields. */
export const backgroundCheckMs = 500;
/** Bounds of the exponential backoff after a failed conversion. */
export const conversionRetryMsMin = 5000;
export const conversionRetryMsMax = 60_000;

/** Time for which a write waits until its new fields are in the mapping. */
export const fieldsWaitMsMax = 2000;
/** After a call for new fields has failed, writes do not wait for this time, or until one succeeds. */
export const mastersAwayMs = 30_000;
/** Minimum pause between two scans of a store for new fields, also relative to the last scan. */
export const fieldScanPauseMs = 2000;
export const fieldScanPausePercent = 1000;
/** After this many calls without an effect, only scans send the fields of an index, with this pause. */
export const uselessCallsCountMax = 4;
export const quietScanPauseMs = 60_000;
/** Per index: the fields that wait for a call, and the characters of the remembered ones. */
export const queuedFieldsCountMax = 10_000;
export const answeredFieldsLengthMax = 131_072;

/** The limits of the masters for one call: its fields, and their characters. */
export const guessesCountMax = 1000;
export const guessesLengthMax = 131_072;
/** Time for which a primary keeps an image after the loss of its receiver, and their number. */
export const abandonedImageMs = 120_000;
export const abandonedImagesCountMax = 2;
