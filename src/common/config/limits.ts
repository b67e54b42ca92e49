/** Valid ranges of the settings in the configuration of a master. */
import { assert } from "../base/assert.js";

/** Maximum length of a node ID, cluster name or zone. */
export const nameLengthMax = 128;
/** The cluster state does not accept a longer UUID. */
export const clusterUuidLengthMax = 64;
/** Maximum length of `peers`, because more voters would not make the cluster more reliable. */
export const peersCountMax = 9;
export const fileSizeBytesMax: number = 1024 * 1024;
/** Later errors mostly follow from the first ones, and the hint for each reads its whole line. */
export const syntaxErrorsCountMax = 10;

export const portMin = 1;
export const portMax = 65_535;

export const heartbeatIntervalMsMin = 10;
export const heartbeatIntervalMsMax = 10_000;
export const electionTimeoutMsMin = 50;
export const electionTimeoutMsMax = 60_000;
/** One lost and one late heartbeat must not start an election. */
export const electionHeartbeatsCountMin = 3;

export const appendEntriesCountMin = 1;
export const appendEntriesCountMax = 4096;
export const snapshotEntriesCountMin = 100;
export const snapshotEntriesCountMax = 10_000_000;
export const snapshotSizeBytesMin: number = 1024 * 1024;
export const snapshotSizeBytesMax: number = 4 * 1024 ** 3;
export const diskLowBytesMin: number = 32 * 1024 * 1024;
export const diskLowBytesMax: number = 1024 ** 4;
/**
 * `disk_low_bytes` must be at least the size of this many log segments, because the log needs space
 * for new segments until it has removed old ones.
 */
export const diskLowSegmentsCountMin = 2;
/** A segment of the write-ahead log must have space for the largest batch of entries. */
export const walSegmentSizeBytesMin: number = 16 * 1024 * 1024;
export const walSegmentSizeBytesMax: number = 1024 ** 3;

export const auditFileBytesMin: number = 64 * 1024;
export const auditFileBytesMax: number = 1024 ** 4;
export const auditFilesCountMin = 1;
export const auditFilesCountMax = 1_000;
export const httpCorsOriginsMax = 64;

export const healthTimeoutMsMin = 10;
export const healthTimeoutMsMax = 60_000;

assert(
  walSegmentSizeBytesMin * diskLowSegmentsCountMin <= diskLowBytesMin,
  "the minimum disk_low_bytes covers the required number of log segments of the minimum size",
);
assert(
  heartbeatIntervalMsMin * electionHeartbeatsCountMin <= electionTimeoutMsMin,
  "the minimum election timeout covers the required number of minimum heartbeat intervals",
);
