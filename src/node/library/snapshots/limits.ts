/** Limits of snapshots and restores on a data node. */

const mebibyte = 1024 * 1024;

export interface SnapshotTuning {
  /** Size of the documents or entries in one object, before compression. */
  readonly objectBytesTarget: number;
  /** A primary that follows a chain uploads its log at this interval, or at this size. */
  readonly uploadIntervalMs: number;
  readonly uploadBytesMin: number;
  /** Per shard: size of the entries that the log keeps because they are not uploaded. */
  readonly unsentBytesMax: number;
  /** Time for which a new primary trims nothing, so that its order can arrive. */
  readonly orderWaitMs: number;
  /** A snapshot replaces a chain with more log objects, or an older one with changes. */
  readonly logObjectsCountMax: number;
  readonly chainAgeMsMax: number;
  /** Bounds of the exponential backoff after a failed upload. */
  readonly retryMsMin: number;
  readonly retryMsMax: number;
}

export const defaultSnapshotTuning: SnapshotTuning = {
  objectBytesTarget: 4 * mebibyte,
  uploadIntervalMs: 60_000,
  uploadBytesMin: 16 * mebibyte,
  unsentBytesMax: 1024 * mebibyte,
  orderWaitMs: 300_000,
  logObjectsCountMax: 10_000,
  chainAgeMsMax: 30 * 86_400_000,
  retryMsMin: 200,
  retryMsMax: 10_000,
};

/** Per repository: the shards that copy a base, upload their log, or restore at once. */
export const basesCountMax = 2;
export const logUploadsCountMax = 4;
export const restoresCountMax = 3;
/** Objects of a base that a shard restores before it yields to the next one. */
export const partsPerTurnMax = 8;
/** A snapshot replaces a chain that has more operations for each document of the shard. */
export const operationsPerDocumentMax = 2;
/** Interval at which a node with orders checks for new primaries and due uploads. */
export const orderCheckMs = 500;
/** Time for which the orders of a leader stay in force after another one has called the node. */
export const formerOrdersMsMax = 300_000;
/** The leader waits 20 s for a call, and the error must reach it. */
export const leaderCallMsMax = 15_000;
/** Time for which a check of the ID of a bucket counts. */
export const bucketCheckMs = 60_000;
/** A smaller step back can be the difference between the clocks of two primaries. */
export const clockStepMsMin = 2000;
/** Per chain: the steps of the clock that a node can still correct or withdraw. */
export const correctionsCountMax = 16;
export const syncWaitMsMax = 5000;
/** Time after which a call stops deleting objects, and the number that it deletes at once. */
export const deletionMsMax = 3000;
export const deletionsCountMax = 8;
/** A restore test fails after this many attempts in a row without progress. */
export const testAttemptsCountMax = 5;
/** A restore test stops before the default flood stage, at which the masters would block writes. */
export const testDiskPercentMax = 94;
/** The default low watermark. Above it, the log keeps no entries for a repository. */
export const unsentDiskPercentMax = 85;
/** Size of the documents that a restore decodes and stores at once. */
export const restoreBatchBytesTarget: number = mebibyte;
