/** Limits of the log, of the key-value store, and of the search for the address of this host. */

/**
 * Maximum number of characters that wait for the log thread. Further lines are dropped and counted.
 */
export const logQueueLengthMax: number = 1024 * 1024;
/** Maximum time to write the last lines before the process ends. */
export const logFlushMs = 200;
/** Maximum time that an exiting process waits for a log thread that has not started yet. */
export const logStartMs = 5000;
/** Pause before the next attempt to write, if standard error is full. */
export const logRetryMs = 20;
/** Timeout of the DNS lookup of the host name at startup. */
export const nameLookupMs = 3000;

/** Number of operations that are passed to LevelDB in one iteration of the event loop. */
export const stateOperationsPerTurnCount = 500;

export const stateReadAheadBytes: number = 1024 * 1024;

/** Each read is a search for a key that is about to be written, so a larger cache would not help. */
export const stateCacheBytes: number = 2 * 1024 * 1024;

/** Size of the changes that LevelDB keeps in memory before it writes a table. */
export const stateWriteBufferBytes: number = 8 * 1024 * 1024;
