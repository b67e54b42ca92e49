/** Limits for connections with TLS and for certificate files. */
import type { BucketSize } from "../../base/token-buckets.js";

export const dayMs = 86_400_000;
export const tlsHandshakeMsMax = 10_000;
/** Maximum delay of a timer in Node. */
export const timerMsMax: number = 2 ** 31 - 1;
/** Maximum number of incomplete handshakes, beyond which the oldest connection is closed. */
export const halfOpenCountMax = 256;
/**
 * Maximum number of incomplete handshakes of one host, so that it cannot block the handshakes of
 * others.
 */
export const halfOpenPerHostCountMax = 64;
/** Rate limit for the handshakes of one host, each of which takes about 1 ms of processor time. */
export const handshakesPerHost: BucketSize = { burst: 5_000, perSecond: 500 };
/** Maximum number of open connections with the same certificate. */
export const connectionsPerHolderMax = 2_048;
/** Minimum interval between log lines about connections refused for the same reason. */
export const refusalLogMs = 60_000;
/**
 * A master whose certificate was rejected is reported as distrusted (distrust.ts) for this long
 * after the last failed attempt to connect to it.
 */
export const distrustKeptMs: number = 2 * 60_000;
export const distrustedCountMax = 64;
export const filesPollMs = 10_000;
export const fileBytesMax: number = 1024 * 1024;
/** Days before the expiry of a certificate on which a warning is logged. */
export const expiryWarningDays = [30, 7, 1] as const;
