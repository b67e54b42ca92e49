/** Limits of the reference data node (quidditch-devnode). */

/** Maximum number of nodes in one process, and of nodes that start at the same time. */
export const fleetCountMax = 1000;
export const fleetStartsCountMax = 8;

/**
 * Maximum time for which a write to a new primary waits for the UpdateShard call that names its
 * replicas.
 */
export const earlyWriteMs = 500;
/** A recovery starts again if its stream is silent for this time. */
export const recoverySilenceMs = 10_000;
/** Maximum size of a message in a recovery stream. A larger document has its own message. */
export const recoveryChunkBytes: number = 256 * 1024;

/** Documents are small, because all of them are kept in memory. */
export const documentBytesMax: number = 1024 * 1024;
export const documentIdBytesMax = 512;
/** Approximate maximum size of one write to a document file, and so of one sync. */
export const documentBatchBytes: number = 1024 * 1024;
/** Unit in which a disk writes: a sector is written completely or not at all. */
export const diskSectorBytes = 512;
/** A document file with a larger batch is damaged. */
export const documentBatchBytesMax: number = 16 * 1024 * 1024;

/**
 * Maximum delay before a copy without documents gets its own folder (see new-copies.ts), because
 * many such copies are deleted within this time.
 */
export const folderDelayMs = 15_000;
export const foldersAtOnceCount = 8;

/** Maximum number of obsolete lines in the file of new-copies.ts before it is rewritten. */
export const obsoleteLinesMax = 1000;

/**
 * Number of sequence numbers that a copy skips after a restart, so that it reuses none that its
 * replicas may have. It exceeds the number of writes that can be in progress.
 */
export const sequenceGapCount = 1_000_000;

/**
 * The older data node that is written in Go (imitated by `--mode go`) waits this long for a
 * connection, and pauses after each failed attempt.
 */
export const goDialDeadlineMs = 10_000;
export const goDialPausesMs: readonly number[] = [2000, 4000, 6000, 8000, 10_000];
/**
 * Maximum number of registrations that the Go data node attempts while the response is
 * FAILED_PRECONDITION (no leader), and the pause between them.
 */
export const goRegisterTries = 3;
export const goRegisterPauseMs = 1000;
