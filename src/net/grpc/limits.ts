/** Limits of gRPC calls. */

/** Maximum difference between the deadlines of equal calls. */
export const sharedDeadlineMs = 10;
/** Larger requests are not compared with others, because that takes too long. */
export const sharedRequestBytesMax = 1024;

/** TCP repeats a lost packet after a second. */
export const connectMsMax = 1_000;
/** Maximum time for which a new connection may be silent before it is replaced. */
export const firstSignMsMax = 5_000;
