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
