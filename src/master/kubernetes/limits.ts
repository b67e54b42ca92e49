/**
 * Limits of the replicated log on the Kubernetes API, of moves of a cluster between Raft and this
 * log, and of all calls to the API. The log is a ring of Kubernetes objects, and each position of
 * the log is one object with a batch of entries (log/log-ring.ts). The limits protect etcd, which
 * all of Kubernetes shares. etcd keeps old versions of all objects for some minutes, and if it is
 * full, the whole Kubernetes cluster becomes read-only.
 */
import { assert } from "../../common/base/assert.js";

/** Number of objects in the log. It is part of the format, so it must never change. */
export const ringObjectsCount = 8192;
/** Maximum number of characters (base64) in one object. etcd rejects requests over 1.5 MiB. */
export const objectTextLengthMax = 1_000_000;
export const commandBytesMax: number = 1024 * 1024;
/**
 * Maximum size of a batch with several entries, so that the batch fits into an object even if it
 * cannot be compressed.
 */
export const batchBytesMax: number = 700 * 1024;
/** Maximum number of entries in a batch, so that applying it takes only a few milliseconds. */
export const batchEntriesMax = 500;
/** Maximum decompressed size of an object. Masters never write a larger one. */
export const unpackedBytesMax: number = 64 * 1024 * 1024;
/** Characters of a snapshot that are compressed in one step, which takes a few milliseconds. */
export const partTextChars: number = 64 * 1024;

/** Maximum rate of writes to the log, after a burst of `burstBatchesMax`. */
export const batchesPerSecond = 50;
export const burstBatchesMax = 25;
/** Maximum rate of written bytes, including snapshots, after a burst of `burstBytesMax`. */
export const bytesPerSecond = 1_000_000;
export const burstBytesMax: number = 64_000_000;
/**
 * Part of `burstBytesMax` that is reserved for log writes: a snapshot may use it only if the ring
 * is full, or during a move between Raft and this log.
 */
export const logReservedBytes: number = 8_000_000;

export const waitingProposalsMax = 20_000;
export const waitingReadsMax = 50_000;
export const requestTimeoutMs = 2000;
export const retryMs = 100;
/** Longest delay between retries, and the polling interval while there is no watch. */
export const slowRetryMs = 1000;
/** Time without a watch event after which the log is polled, because a watch can fail silently. */
export const idleReadMs = 5000;
/** Time for which requests to the API must keep failing before a master reports the problem. */
export const troubleMs = 3000;
/**
 * Time for which other masters wait for the first snapshot of a rewritten log: a new log that
 * `quidditch-admin cluster rewrite` starts after damage.
 */
export const rewriteSnapshotWaitMs = 120_000;
/** Maximum number of positions that a member reads in parallel while it catches up. */
export const positionsFetchedMax = 16;
/** Objects of the log in one page of a list. Even the largest ones fit into `responseBytesMax`. */
export const listedObjectsCount = 100;
export const listedNamesCount = 2000;
/** A longer batch is no claim or fence (log/log-fences.ts), so a survey need not decode it. */
export const markerTextLengthMax = 2048;
/**
 * Time that running masters get to record their position in the Lease after objects were deleted or
 * etcd was restored. A master waits this long at its start and after an outage.
 */
export const leaseWitnessMs = 2500;
/**
 * Shortest time in which etcd can be restored. A mere restart of etcd and the API server takes over
 * 2 s. A restore also breaks all connections.
 */
export const restoreMinMs = 1500;
/**
 * Time without a response that counts as an outage even if no connection has broken yet. It is
 * longer than the wait, so that the wait does not count as the next outage.
 */
export const outageMs: number = leaseWitnessMs + 500;

/** The log is busy if other masters write this many batches within `busyMs`. */
export const busyBatchesCount = 8;
export const busyMs = 500;
/**
 * Number of times that another master may take the position for which a proposal was sent. After
 * that, on a busy log, the proposal is rejected, so that the caller sends it to the leader.
 */
export const lossesMax = 2;
/**
 * Time after a rejection because of `lossesMax` during which new proposals are rejected
 * immediately, as long as the log stays busy.
 */
export const deferMs = 1000;
/**
 * Average pause after a successful write, if another master wrote within `yieldWindowMs`. Without
 * the pause, the master that has just written would also get the next position.
 */
export const yieldMs = 12;
export const yieldWindowMs = 250;

/** Interval at which the leader renews the Lease that elects it, and others read that Lease. */
export const leaseRetryMs = 1000;
/** Time after its last renewal at which the leader stops leading. */
export const leaseRenewMs = 7500;
/** Timeout of a request for the Lease, as `Lease` derives it. */
export const leaseTimeoutMs: number = leaseRenewMs / 4;
/** Number of failed checks of the Lease in a row after which a Raft master logs the reason. */
export const unguardedChecksCount = 60;
/** Time without a renewal after which other masters take the Lease. */
export const leaseDurationMs = 9000;
/** The `Retry-After` time that an API server sends while it shuts down. */
const shutdownRetryAfterMs = 5000;

/**
 * A snapshot is due if the log has grown by more than this since the last snapshot, and also by
 * more than the size of that snapshot.
 */
export const logBytesMin: number = 8 * 1024 * 1024;
/**
 * Maximum average number of characters per object of the log. Above it, the leader empties the
 * largest objects whose entries are already in a snapshot.
 */
export const averageTextLengthMax = 8192;
export const emptiedTextLengthMin: number = 4096;
export const emptyingPauseMs = 50;
/** Interval at which the leader checks that the newest snapshot exists. */
export const snapshotCheckMs = 30_000;
/** Maximum number of attempts to write a chunk of a snapshot if the server responds with 429. */
export const chunkTriesMax = 10;
export const snapshotRetryMs = 5000;

/** Interval at which each master renews its entry in the list of masters. */
export const masterRenewMs = 10_000;
/** A master without a renewal for this long is not listed. */
export const masterSilentMs = 35_000;
/** Time without a renewal after which the leader deletes a master's entry from the list. */
export const masterForgottenMs: number = 10 * 60_000;

/** Time limit for the last requests of a stopping member. */
export const stopRequestsMs = 500;
/**
 * A rewritten log continues this far beyond the highest known position, entry index and state
 * version.
 */
export const rewriteGapCount = 1_000_000_000;
/**
 * A rewritten log skips this many epochs, because data nodes reject an epoch below that of a lost
 * leader. Raft masters would take a jump of a million for a revival (cluster/limits.ts).
 */
export const rewriteEpochGapCount = 1000;
/** Delay before a member repeats a failed start. */
export const joinRetryMs = 1000;

/**
 * Time limit for committing the entry that closes the old log for writes during a move, or reopens
 * it to cancel the move.
 */
export const moveProposeMs = 5000;
/** A move to Raft is cancelled if no Raft master takes over the cluster within this time. */
export const takeoverMs = 10_000;
/** Interval at which a Raft master that is ready to take over renews its notice. */
export const takeoverNoticeRenewMs = 1000;
/** Age at which that notice expires. */
export const takeoverNoticeMs = 5000;
/** Time for which a Raft master tries to record on the API that its takeover is durable. */
export const takeoverConfirmMs: number = 10 * 60_000;
/** Time after which a cancellation without a deadline responds that it has not finished yet. */
export const cancelWaitMs = 60_000;
/** Interval at which a waiting cancellation checks the state. */
export const cancelCheckMs = 20;

/** Time limit for reading the whole log on the Kubernetes API during a move. */
export const logReadTimeoutMs = 60_000;
/** Maximum number of attempts to reach the end of that log while another process appends to it. */
export const logReadTriesMax = 4;
/** Delay after a failed write to that log, doubled with each consecutive failure. */
export const logRetryMs = 50;
export const logRetryMaxMs = 1000;
/** Interval at which a master checks whether a move must be continued or has expired. */
export const moveCheckMs = 1000;
/**
 * Interval at which the Raft leader copies new entries to the log on the API, while its move waits
 * for masters in Kubernetes mode to start.
 */
export const copyIntervalMs = 250;
/** Interval at which the Raft leader checks whether a master in Kubernetes mode has taken over. */
export const startCheckMs = 100;
/** Interval at which the Raft leader reads the whole log again while it waits for other masters. */
export const logRereadMs = 30_000;
/**
 * A move closes the Raft log for writes only after a round of copying with at most this many
 * entries. This keeps the remainder small: clients cannot write until it is copied.
 */
export const tailEntriesMax = 200;

/** Interval at which token and certificate files are read again, because they rotate. */
export const credentialsRereadMs = 60_000;
/** Connections for single requests. Each watch has a separate one. */
export const connectionsMax = 8;
/** Connections that only urgent requests use, so that these never wait for a free one. */
export const urgentConnectionsMax = 2;
/** Wait after a 429 response without a valid `Retry-After`. */
export const retryAfterDefaultMs = 1000;
/**
 * Upper limit for `Retry-After`: Kubernetes sends at most 32 s, but a faulty proxy may send days.
 */
export const retryAfterMaxMs = 60_000;
export const responseBytesMax: number = 128 * 1024 * 1024;
/** Maximum length of a watch event, well above etcd's limit of 1.5 MiB for an object. */
export const eventCharsMax: number = 8 * 1024 * 1024;
/** Time after which the server ends a watch. The caller then opens the next one. */
export const watchSeconds = 290;
/**
 * Time without data after which a watch counts as lost. Even an idle watch receives a bookmark
 * event about once per minute.
 */
export const watchIdleMs = 90_000;

assert(
  leaseTimeoutMs < leaseWitnessMs,
  "a master with a lost request still records its position in time",
);
assert(
  leaseRenewMs + leaseRetryMs < leaseDurationMs,
  "a leader stops before others take the Lease",
);
assert(
  leaseRetryMs + shutdownRetryAfterMs < leaseRenewMs,
  "a leader keeps the Lease after one rejected renewal",
);
assert(
  batchBytesMax * (4 / 3) < objectTextLengthMax,
  "an incompressible batch fits into an object",
);
assert(masterSilentMs > 3 * masterRenewMs, "a master stays listed after one missed renewal");
