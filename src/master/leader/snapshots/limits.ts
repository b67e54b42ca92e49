/** Limits of the leader's work for snapshots. */

const minuteMs = 60_000;
const dayMs = 1_440 * minuteMs;

/** The limits that simulations shorten. */
export interface SnapshotTuning {
  readonly manifestPartBytes: number;
  /** Deadline of a call to a data node. */
  readonly callMs: number;
  /** Maximum pause after a failure. */
  readonly retryMsMax: number;
  /** A shard, a manifest or a test fails after this time without progress. */
  readonly stallMs: number;
  /** Interval of the reports of a node that only follows chains. */
  readonly reportIntervalMs: number;
  /** Interval at which an idle repository is listed. */
  readonly refreshIntervalMs: number;
  /** Maximum time between sweeps. */
  readonly sweepIntervalMs: number;
  /** Minimum age of a marker that is deleted. No request may be this late. */
  readonly markerLifeMs: number;
  /** Minimum time between the extra snapshots of a policy, which only format 1 needs. */
  readonly extraGapMs: number;
  /** Time between the uploads of records while the metadata keeps changing, by default. */
  readonly recordIntervalMs: number;
  /** Uploads of a journal, after which the next one begins. */
  readonly journalUploadsCountMax: number;
}

export const defaultTuning: SnapshotTuning = {
  manifestPartBytes: 1024 * 1024,
  callMs: 20_000,
  retryMsMax: 15_000,
  stallMs: 30 * minuteMs,
  reportIntervalMs: 5_000,
  refreshIntervalMs: 10 * minuteMs,
  sweepIntervalMs: dayMs,
  markerLifeMs: 30 * dayMs,
  extraGapMs: 15 * minuteMs,
  recordIntervalMs: minuteMs,
  journalUploadsCountMax: 500,
};

export const limits = {
  /** Interval of the steps while nothing changes. */
  idleStepMs: 500,
  /** A step reads all orders. After a slow one, the pause is a multiple of its duration. */
  slowStepMs: 5,
  busyPauseFactor: 10,
  idlePauseFactor: 100,
  stepPauseMsMax: 3_000,
  retryMsMin: 250,
  /** A call that takes longer is shown as a problem. */
  slowCallMs: 10_000,
  /** Nodes that get a failed request or test, including the first one. */
  triedNodesCountMax: 3,
  /** Time for which a call waits for a usable node, or a cleanup for pending markers. */
  readyWaitMs: 5_000,
  /** Time that a new leader gets to list the repositories and to collect reports. */
  warmUpMs: 10_000,
  /** Time for which a node can delay its response while it works. */
  syncWaitMs: 500,
  /** Minimum time between equal requests to a node. */
  syncGapMs: 50,
  flushWaitMs: 10_000,
  /** A snapshot waits this long for the records. That covers a pause after a failure, and a flush. */
  recordsWaitMs: 30_000,
  /** Time for which a snapshot waits for a primary that was unassigned at its start. */
  unassignedWaitMs: 5_000,
  /** Time for which an extra snapshot or the restorable time waits for a new index to start. */
  successorWaitMs: 30_000,
  /** Time for which the listings of a network file system can lack a new object. */
  staleListingMs: 120_000,
  /** Interval at which each node of a policy checks the ID. For a bucket, it uses its last check. */
  idCheckMs: 10_000,
  /** Uploads of records that can follow a quiet time at once, and the minimum time between two. */
  recordBurstCount: 10,
  recordGapMs: 1_000,
  /** While more lines wait for their upload, the record loses the times of their changes. */
  pendingLinesCountMax: 100_000,
  /** A smaller step of the wall clock does not begin a new upload of the record. */
  clockStepMsMin: 1_000,
  /** A restore to a moment needs a margin for this difference between two clocks. */
  clockMarginMs: 5_000,
  /** A leader that begins within this time confirms an earlier clock of its predecessor. */
  handoverMsMax: 600_000,
  /** A time that is further in the future is from a wrong clock. */
  clockLeadMsMax: 600_000,
  /** Minimum time between two anchors for new indices. */
  anchorGapMs: 1_000,
  /** Time for which the finished indices of an anchor wait for the next one. */
  anchorWaitMs: 10_000,
  /** Running anchors of each kind: for several indices, and for one that was too slow. */
  anchorsCountMax: 4,
  /** Past times without a complete upload that the leader remembers for a policy. */
  holesCountMax: 100,
  parallelCallsCount: 8,
  listedKeysCountMax: 1_000_000,
  clustersCountMax: 1_000,
  /** Size of the table through which cached manifests share their indices. */
  sharedIndicesCountMax: 200_000,
  listedFailuresCountMax: 100,
  /** Snapshots in one entry. */
  deletionsCountMax: 1_000,
  markersCountMax: 64,
  /** Restore tests that wait or run, and results that the leader keeps. */
  testsCountMax: 128,
  /** Per repository. Archives leave most of the queue to other snapshots. */
  archiveJobsCountMax: 4,
  archiveChecksCountMax: 4,
  /** Time for which a step that begins an archive reserves a place in that queue. */
  archiveReservationMs: 2_000,
  /** Time for which a proof counts, in addition to the delay of a late deletion. */
  proofLifeMs: 1_200_000,
  /** The name of an archive has 29 more bytes, and at most 255. */
  nameBaseBytesMax: 226,
  reasonLengthMax: 1_024,
} as const;
