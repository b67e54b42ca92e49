/** Limits that all data nodes share. */

/** When a node stops: maximum time for its unregistration, and then for calls in progress. */
export const stopGraceMs = 700;

export const heartbeatIntervalMs = 2000;
export const heartbeatDeadlineMs = 2000;
/** A snapshot from a master that the node has left continues, unless it pauses for this time. */
export const snapshotPauseMsMax = 2000;

/** Timeout of a registration, during which a master keeps the call open if there is no leader. */
export const registerDeadlineMs = 10_000;
export const registerRetryMs = 500;

/**
 * Time for which a primary retries a write to a replica before it requests the replica's removal
 * from the in-sync set.
 */
export const replicateBudgetMs = 2000;
export const replicateRetryMs = 100;
/** Maximum time for which a write waits for the removal of a replica. */
export const failReplicaBudgetMs = 10_000;

/** Timeout of one report to a master (a copy has started or failed), and pause before a retry. */
export const reportDeadlineMs = 5000;
export const reportRetryMs = 200;

/** Bounds of the exponential backoff between the attempts of a recovery. */
export const recoveryRetryMinMs = 5;
export const recoveryRetryMaxMs = 2000;
/** A recovery retries within this time from its start or last progress. A later error fails it. */
export const recoveryBudgetMs = 60_000;
/** Bounds of the exponential backoff after the masters have rejected a report. */
export const refusedMinMs = 2000;
export const refusedMaxMs = 60_000;

/**
 * Decay time of the search and write rates: after this time, a request has 1/e of its initial
 * weight.
 */
export const rateFadeMs = 10_000;

/**
 * Decay time for the load of a copy (its busy time per second), and minimum time over which that
 * load is averaged.
 */
export const loadFadeMs = 60_000;
export const loadSpanMinMs = 10_000;
export const reportedLoadsCountMax = 1_000;

export const reconnectBackoffMinMs = 100;
export const reconnectBackoffMaxMs = 1000;

export const requestBytesMax: number = 16 * 1024 * 1024;
export const connectionsMax = 4_096;
export const callsPerConnectionMax = 10_000;
/**
 * Per connection: maximum size of all unfinished requests and, separately, of all responses that
 * the client has not read.
 */
export const connectionHeldBytesMax: number = 64 * 1024 * 1024;
/** Of these responses: the results of reads and searches, unless they are small. */
export const unreadResultsBytesMax: number = 48 * 1024 * 1024;
export const smallResponseBytesMax = 16_384;
/** Maximum size of the unfinished requests and unread responses of all connections together. */
export const serverHeldBytesMax: number = 128 * 1024 * 1024;
/**
 * A node sends a PING on a connection that is silent for this time. Without a response, it closes
 * the connection.
 */
export const keepaliveIntervalMs = 60_000;
export const keepaliveTimeoutMs = 20_000;
/**
 * Connections are closed after this time without calls, or at this age. Masters have the same
 * limits.
 */
export const connectionIdleMaxMs = 1_800_000;
export const connectionAgeMaxMs = 43_200_000;
/** Time for which calls can continue on a connection that has reached its maximum age. */
export const connectionAgeGraceMs = 300_000;

export const problemsCountMax = 64;
/**
 * Time after the last failed call for which a node reports the connection problem to the leader.
 */
export const problemKeptMs = 120_000;
/** Interval at which a node sends a heartbeat to a master that it does not currently use. */
export const otherMasterIntervalMs = 10_000;
/** Number of deleted copies for which a node rejects a late request to create them. */
export const deletedIdsCountMax = 4096;

/** Interval at which a node checks the progress of its running calls to the disk. */
export const diskCheckMs = 1000;
/** Pause between two writes that test if the disk responds. */
export const diskProbeIntervalMs = 5000;
/** The statistics of a node wait this long for the size of its disk, and then use the last one. */
export const diskSizeWaitMs = 200;

/** File descriptors for the runtime, its threads, and files that are open only for a moment. */
export const reservedFilesCount = 128;
export const openFilesCheckMs = 1000;
/** With less free space, a primary does not trim its log. */
export const freeDiskBytesMin: number = 8 * 2 ** 20;

/** Size of the file whose space a full disk lends to records, and the part that one record gets. */
export const reserveBytes: number = 2 ** 19;
export const reserveStepBytes: number = 2 ** 13;

/** Interval at which a node checks if it can record its ID in a directory with older copies. */
export const ownerCheckMs = 1000;
