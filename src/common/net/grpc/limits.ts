/** Limits of the gRPC client and server in this folder. */

/** Maximum difference between the deadlines of calls that are coalesced (see equal-calls.ts). */
export const sharedDeadlineMs = 10;
/** Larger requests are not coalesced, because comparing them takes too long. */
export const sharedRequestBytesMax = 1024;

/**
 * Age from which the client may replace a pending connection attempt with a new one. TCP itself
 * repeats the attempt only after a second.
 */
export const connectMsMax = 1_000;
/**
 * Age from which the client replaces a connection that has never received data, if a call on it
 * times out.
 */
export const firstResponseMsMax = 5_000;
