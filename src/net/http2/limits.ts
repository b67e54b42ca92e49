/**
 * Limits for HTTP/2 connections. They bound the memory and the work that the other side can cause.
 */
import { assert } from "../../base/assert.js";

/** Maximum size of a received frame: the default, and the minimum that the protocol allows. */
export const frameBytesMax: number = 16 * 1024;
/** Receive window of a connection. It is replenished when half of it is used. */
export const connectionWindowBytes: number = 4 * 1024 * 1024;
/** Window of the other side before its first update. */
export const windowBytesDefault = 65_535;
export const windowBytesMax: number = 2 ** 31 - 1;

/** Maximum encoded size of a header block, with its CONTINUATION frames. */
export const headerBlockBytesMax: number = 64 * 1024;
export const continuationsCountMax = 16;
/** Maximum decoded size of a header, with 32 bytes for each field. */
export const headerListBytesMax: number = 64 * 1024;
export const headersCountMax = 128;
/** Maximum, and default, size of the table for decoding headers. */
export const headerTableBytesMax = 4096;
/** Number of decoded header blocks that each connection caches. */
export const repeatedBlocksCount = 4;
export const repeatedBlockBytesMax = 1024;

/** Maximum number of concurrent requests of a client until the server has sent its limit. */
export const requestsAssumedMax = 100;
export const answerWindowBytes: number = 1024 * 1024;
export const readBytesMax: number = 64 * 1024;
/** Maximum size of all requests that wait for a window of the server. */
export const requestsUnsentBytesMax: number = 128 * 1024 * 1024;
export const streamIdMax: number = 2 ** 31 - 1;

/**
 * Number of reset streams whose late frames are ignored. It equals the maximum number of open
 * streams.
 */
export const resetStreamsMax = 1024;
/** Number of recently ended streams that are remembered, to choose the error for a late frame. */
export const endedStreamsMax = 64;

/** Number of bytes after which the sender checks whether the socket accepts more. */
export const writeRoundBytesMax: number = 128 * 1024;
export const writeJoinedBytesMax: number = 64 * 1024;
/** Data up to this size is copied into its frame. */
export const dataCopiedBytesMax = 2048;
/**
 * Maximum size of a sent frame, even if the client accepts more. A larger frame would delay the
 * frames of other streams.
 */
export const sentFrameBytesMax: number = 64 * 1024;
/** Limits unread responses to PING and similar frames, for clients that do not read. */
export const controlUnsentBytesMax: number = 1024 * 1024;

/**
 * Interval at which connections are checked. All time limits except deadlines of calls have this
 * precision.
 */
export const sweepMs = 1000;
/** Maximum time for the preface and the first settings of a client. */
export const greetingMsMax = 10_000;
export const headerBlockMsMax = 10_000;
/** Maximum time for the body of a unary request. */
export const requestMsMax = 60_000;
/** Maximum time for which a complete response waits for a window of the client. */
export const answerUnreadMsMax = 60_000;
/** Time for the client to close a connection after the server has sent its last frame. */
export const closeMsMax = 2000;
/** Variation of the maximum age, so that connections do not end at the same time. */
export const ageSpreadPercent = 10;

/**
 * `burst` is the number of frames that a client may send at once. The allowance refills by
 * `perSecond` frames each second.
 */
export interface FrameAllowance {
  readonly name: string;
  readonly burst: number;
  readonly perSecond: number;
}

export type LimitedFrame =
  "ping" | "settings" | "reset" | "refused" | "windowUpdate" | "emptyData" | "other";

/**
 * Each value is several times that of a busy client. Some clients send a PING for received data to
 * measure latency, and window updates follow received data, too. So sent data increases these two
 * limits; see FrameCounts.
 */
export const frameAllowances: Readonly<Record<LimitedFrame, FrameAllowance>> = {
  ping: { name: "PING", burst: 1000, perSecond: 100 },
  // Clients that measure bandwidth change their window up to ten times a second.
  settings: { name: "SETTINGS", burst: 100, perSecond: 50 },
  // When a client is cancelled or reaches a deadline, it resets all its streams and may start them
  // again. So it resets at most as many as the server could have answered. An attack is many times
  // faster.
  reset: { name: "RST_STREAM", burst: 10_000, perSecond: 2000 },
  refused: { name: "refused HEADERS", burst: 2000, perSecond: 1000 },
  windowUpdate: { name: "WINDOW_UPDATE", burst: 10_000, perSecond: 1000 },
  emptyData: { name: "empty DATA", burst: 1000, perSecond: 100 },
  other: { name: "PRIORITY or unknown", burst: 1000, perSecond: 100 },
};
/**
 * Maximum number of window updates after one DATA frame: for the stream, for the connection, and
 * early ones.
 */
export const windowUpdatesPerDataFrame = 4;

assert(frameBytesMax * continuationsCountMax >= headerBlockBytesMax, "a full block fits");
assert(writeJoinedBytesMax <= writeRoundBytesMax, "what is joined leaves in one round");
assert(sentFrameBytesMax <= writeRoundBytesMax, "no frame is more than a round");
