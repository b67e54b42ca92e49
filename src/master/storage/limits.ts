/**
 * Limits of the write-ahead log (WAL), snapshots and the state store. The WAL consists of files
 * called segments, a segment of batches (one synced write each), and a batch of records that hold
 * log entries.
 */
import { assert } from "../../common/base/assert.js";

/**
 * The unit in which a disk can lose data that is not synced. Each batch of the log fills whole
 * sectors.
 */
export const sectorBytes = 512;

/** Smallest allowed segment size, which tests use to start new segments often. */
export const walSegmentBytesMin: number = 8 * sectorBytes;

export const walBatchBytesMax: number = 16 * 1024 * 1024;

export const walRecordBytesMax: number = 4 * 1024 * 1024;

/**
 * Maximum size of a record with several entries, and of a batch with several records. Encoding this
 * much blocks the main thread for about 3 ms. Larger appends are divided into several records.
 */
export const walMergedBytesMax: number = 1024 * 1024;

export const walEntryBytesMax: number = 3 * 1024 * 1024;

/** Part of the next segment that is filled with zeros and synced in one step. */
export const walPrepareStepBytes: number = 512 * 1024;

/** Number of `.torn` files to keep, each with an incomplete batch that recovery cut off the log. */
export const tornCopiesKeptCount = 8;

export const walReadWindowBytes: number = 1024 * 1024;

/** Maximum number of appends that are not durable yet. The Raft driver stays far below it. */
export const walQueuedAppendsCountMax = 65_536;

/**
 * Maximum number of unwritten records, which exceeds the limit for appends because a large append
 * has several records.
 */
export const walQueuedRecordsCountMax: number = 2 * walQueuedAppendsCountMax;

/** Upper bounds of the histogram buckets for sync durations. A last bucket counts longer syncs. */
export const walSyncBucketsMs: readonly number[] = [
  0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000,
];

/** Maximum size of a part of a snapshot, in the file and in a response to a peer. */
export const snapshotChunkBytesMax: number = 1024 * 1024;

export const snapshotMetaBytesMax: number = 1024 * 1024;

/** A snapshot is synced after this many bytes, so that the last sync is short. */
export const snapshotSyncEveryBytes: number = 8 * 1024 * 1024;

/**
 * Number of usable snapshots (created or checked by this member) to keep. The same limit applies to
 * snapshots that are not yet confirmed as usable.
 */
export const snapshotsKeptCount = 2;

export const smallFileBytesMax: number = 1024 * 1024;

/**
 * Limit for the puts and deletes in one write to the state store, because encoding them blocks the
 * main thread.
 */
export const stateBatchOperationsCountMax = 2000;

/** Characters in the values of one write to the state store. */
export const stateBatchLengthMax: number = 1024 * 1024;

export const statePagePairsCount = 2000;

/** A state store of at least this size is read in a separate thread. */
export const largeStateBytes: number = 8 * 1024 * 1024;

/**
 * Maximum number of previous identities whose data is kept in `set-aside/` (set-aside.ts). At this
 * number, an operator must delete some of this data before the member can get another identity.
 */
export const setAsideCountMax = 5;

assert(walEntryBytesMax < walRecordBytesMax, "an entry fits into a record");
assert(walRecordBytesMax < walBatchBytesMax, "a record fits into a batch");
assert(walMergedBytesMax <= walRecordBytesMax, "merged entries fit into a record");
