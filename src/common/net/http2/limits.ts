/**
 * Limits for HTTP/2 connections. They bound the memory and the work that the other side can cause.
 */
import { assert } from "../../base/assert.js";

/**
 * Maximum size of a received frame, which is the default of HTTP/2 and its lowest allowed limit.
 */
export const frameBytesMax: number = 16 * 1024;
/** Receive window of a connection. It is replenished when half of it is used. */
export const connectionWindowBytes: number = 4 * 1024 * 1024;
/** Initial size of each flow-control window in HTTP/2, until a frame changes it. */
export const windowBytesDefault = 65_535;
export const windowBytesMax: number = 2 ** 31 - 1;

/** Maximum encoded size of a header block, with its CONTINUATION frames. */
export const headerBlockBytesMax: number = 64 * 1024;
export const continuationsCountMax = 16;
/**
 * Maximum decoded size of a header block. Each field counts as the length of its name and value,
 * plus 32 bytes.
 */
export const headerListBytesMax: number = 64 * 1024;
export const headersCountMax = 128;
/** Initial and maximum size of the dynamic HPACK table for decoding headers. */
export const headerTableBytesMax = 4096;
/** Number of decoded header blocks that each connection caches. */
export const repeatedBlocksCount = 4;
export const repeatedBlockBytesMax = 1024;

/** Limit of concurrent requests that a client assumes until it receives the limit of the server. */
export const requestsAssumedMax = 100;
/** Receive window of a client for each response. */
export const responseWindowBytes: number = 1024 * 1024;
export const readBytesMax: number = 64 * 1024;
/** Maximum total size of the requests that wait for the server to open its flow-control window. */
export const requestsUnsentBytesMax: number = 128 * 1024 * 1024;
export const streamIdMax: number = 2 ** 31 - 1;

/**
 * Number of reset streams whose late frames are ignored. It roughly equals the maximum number of
 * open streams on a connection.
 */
export const resetStreamsMax = 1024;
/** Number of recently ended streams that are remembered, to choose the error for a late frame. */
export const endedStreamsMax = 64;

/**
 * Size of a write round: the number of bytes after which the sender checks whether the socket
 * accepts more.
 */
export const writeRoundBytesMax: number = 128 * 1024;
/** Buffers up to this total size are copied into one buffer for a single write. */
export const writeJoinedBytesMax: number = 64 * 1024;
/**
 * Data up to this size is copied into the buffer of its frame header instead of being written
 * separately.
 */
export const dataCopiedBytesMax = 2048;
/**
 * Maximum size of a sent frame, even if the client accepts more. A larger frame would delay the
 * frames of other streams.
 */
export const sentFrameBytesMax: number = 64 * 1024;
/**
 * Maximum size of the unsent responses to PING and similar frames, which accumulate if a client
 * does not read.
 */
export const controlUnsentBytesMax: number = 1024 * 1024;

/**
 * Interval at which a server checks the time limits of its connections. All time limits except
 * deadlines of calls have this precision.
 */
export const sweepMs = 1000;
/** Interval at which a server with `serverBytesMax` adds up the buffers of its connections. */
export const buffersCheckMs = 50;
/** Maximum time for a client to send the preface and its first SETTINGS frame. */
export const greetingMsMax = 10_000;
export const headerBlockMsMax = 10_000;
/** Maximum time for a client to send the body of a unary request. */
export const requestMsMax = 60_000;
/** Maximum time that a complete response waits for the client to open its flow-control window. */
export const responseUnreadMsMax = 60_000;
/** Time for the client to close a connection after the server has sent its last frame. */
export const closeMsMax = 2000;
/** Jitter of the maximum age of a connection, so that connections do not end at the same time. */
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
 * Rate limits for received frames, each several times higher than a busy client needs. A client may
 * respond to each DATA frame with a PING, to measure latency, and with window updates. FrameCounts
 * (endpoint.ts) therefore allows more PING and WINDOW_UPDATE frames for each DATA frame that the
 * server sends.
 */
export const frameAllowances: Readonly<Record<LimitedFrame, FrameAllowance>> = {
  ping: { name: "PING", burst: 1000, perSecond: 100 },
  // Clients that measure bandwidth change their window up to ten times a second.
  settings: { name: "SETTINGS", burst: 100, perSecond: 50 },
  // After a cancellation or a deadline, a normal client may reset all its streams and start them
  // again. Such a client resets streams no faster than the server could respond to them. An
  // attacker resets streams many times faster.
  reset: { name: "RST_STREAM", burst: 10_000, perSecond: 2000 },
  refused: { name: "refused HEADERS", burst: 2000, perSecond: 1000 },
  windowUpdate: { name: "WINDOW_UPDATE", burst: 10_000, perSecond: 1000 },
  emptyData: { name: "empty DATA", burst: 1000, perSecond: 100 },
  other: { name: "PRIORITY or unknown", burst: 1000, perSecond: 100 },
};
/**
 * Number of window updates that a client may send for each DATA frame that it receives: one for the
 * stream, one for the connection, and two as a margin.
 */
export const windowUpdatesPerDataFrame = 4;

assert(
  frameBytesMax * continuationsCountMax >= headerBlockBytesMax,
  "the allowed CONTINUATION frames must hold the largest header block",
);
assert(writeJoinedBytesMax <= writeRoundBytesMax, "joined buffers must fit into one write round");
assert(sentFrameBytesMax <= writeRoundBytesMax, "a frame must fit into one write round");
