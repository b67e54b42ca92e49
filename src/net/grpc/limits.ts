/** Limits of the gRPC client and server in this folder. */

/** Maximum difference between the deadlines of calls that are coalesced (see equal-calls.ts). */
export const sharedDeadlineMs = 10;
/** Larger requests are not coalesced, because comparing them takes too long. */
export const sharedRequestBytesMax = 1024;

/** Time after which a connection attempt can be replaced. TCP retransmits only after a second. */
export const connectMsMax = 1_000;
/** Maximum time for which a new connection may be silent before it is replaced. */
export const firstResponseMsMax = 5_000;
