/**
 * Limits and default options of the Raft core. All times are in ticks. The driver, which does the
 * I/O of the core, decides how long a tick is.
 */
import { assert } from "../../common/base/assert.js";
import type { Random } from "../../common/base/random.js";
import type { MemberId, RaftConfig } from "./types.js";

const kibibyteBytes = 1024;
const mebibyteBytes = 1024 * kibibyteBytes;

/**
 * Maximum number of diagnostic events in one `Ready` (a batch of effects for the driver). Further
 * ones are dropped.
 */
export const eventCountMax = 1024;

/** The leader rejects new reads while this many are waiting. */
export const readWaitingCountMax = 65_536;

/** Maximum number of `Ready` batches that are not durable yet. Exceeding it fails an assertion. */
export const batchOutstandingCountMax = 1_048_576;

/**
 * Payload bytes that may stay in the in-memory log after a compaction, for followers that are
 * slightly behind. Entries after the snapshot are kept even if they exceed this limit.
 */
export const compactedLogBytesMax: number = 16 * mebibyteBytes;

export const membershipStepCountMax = 64;

export const membershipContextBytesMax: number = 64 * kibibyteBytes;

/**
 * The leader offers its snapshot to a follower again after this many election timeouts without an
 * acknowledgement, because the offer or the transfer may have been lost.
 */
export const snapshotOfferElectionTimeoutCount = 3;

export function defaultRaftConfig(memberId: MemberId, random: Random): RaftConfig {
  const config: RaftConfig = {
    memberId,
    electionTimeoutTicks: 10,
    heartbeatTicks: 1,
    preVote: true,
    checkQuorum: true,
    appendEntriesCountMax: 100,
    appendBytesMax: mebibyteBytes,
    inflightCountMax: 256,
    inflightBytesMax: 16 * mebibyteBytes,
    uncommittedBytesMax: 64 * mebibyteBytes,
    committedBytesMax: mebibyteBytes / 16,
    random,
  };
  assertConfig(config);
  return config;
}

export function assertConfig(config: RaftConfig): void {
  assert(config.memberId > 0, "a member id is positive");
  assertCount(config.electionTimeoutTicks, "the election timeout is at least one tick");
  assertCount(config.heartbeatTicks, "the heartbeat interval is at least one tick");
  assert(
    config.heartbeatTicks < config.electionTimeoutTicks,
    "heartbeats are more frequent than elections",
  );
  assertCount(config.appendEntriesCountMax, "an append carries at least one entry");
  assertCount(config.appendBytesMax, "an append carries at least one byte");
  assertCount(config.inflightCountMax, "at least one append may be in flight");
  assertCount(config.inflightBytesMax, "at least one byte may be in flight");
  assert(
    config.inflightBytesMax >= config.appendBytesMax,
    "a full append fits into the in-flight window",
  );
  assert(
    config.uncommittedBytesMax === 0 || Number.isSafeInteger(config.uncommittedBytesMax),
    "the uncommitted limit is a whole number of bytes",
  );
  assert(config.uncommittedBytesMax >= 0, "the uncommitted limit is not negative");
  assertCount(config.committedBytesMax, "a Ready may contain at least one byte");
}

function assertCount(value: number, message: string): void {
  assert(Number.isSafeInteger(value), message);
  assert(value > 0, message);
}
