/** Limits and intervals of the replicated state, the Raft members and backups. */
import { limits } from "../../common/model/limits.js";
import { assert } from "../../common/base/assert.js";

/** While this many messages from peers are queued, new ones are dropped and counted. */
export const inboxMessagesMax = 16_384;
/** Maximum delay of a message that only reports a new commit position. */
export const commitNoticeDelayMs: number = 5;
/** A member rejects new proposals while this many are waiting. */
export const waitingProposalsMax: number = 20_000;
/** A member rejects new reads while this many are waiting. */
export const waitingReadsMax = 50_000;
/**
 * Number of proposal IDs that a leader remembers to detect retries; see `AppendedTags` in
 * proposals.ts.
 */
export const rememberedTagsMax: number = 100_000;
export const commandBytesMax: number = limits.commandBytesMax;
export const forwardTimeoutMs = 2000;
export const proposalRetryMs = 20;
/** Time after which a read index without a response is requested again. */
export const readRetryMs = 300;
/** Maximum number of read index requests (rounds) without a response. */
export const readRoundsMax = 8;
/**
 * Minimum delay before the next read index request while an earlier one has no response. A busy
 * member batches its reads this way, but does not wait for a whole round trip on a slow network.
 */
export const readRoundPauseMs = 5;
export const storeFlushDelayMs = 50;
/**
 * Number of log entries up to the position of a snapshot that stay in memory after compaction, so
 * that a slightly slower follower does not need the snapshot.
 */
export const compactionTrailingEntries = 2000;
/** These entries also take at most so many steps of this size. */
export const trailingStepsCount = 8;
export const trailingStepBytes: number = 1024 * 1024;
/**
 * Maximum number of pages (batches of stored records) that reading-worker.ts may send before the
 * main thread handles them.
 */
export const pagesAheadCountMax = 8;
/**
 * Size of V8's young generation in reading-worker.ts. The worker's strings live until the main
 * thread has received their page. With a smaller heap, each garbage collection would copy them
 * again.
 */
export const readingYoungMegabytesMax = 32;
/** Delay before the next attempt if a snapshot did not fit on the disk. */
export const snapshotRetryMs: number = 60_000;
/**
 * Interval at which followers become candidates, one after another, after they have lost the
 * connection to the leader.
 */
export const failoverTurnMs: number = 25;
/** Maximum number of `failoverTurnMs` delays that a member waits before its candidacy. */
export const failoverTurnsMax = 4;
/** Maximum random time added to the delay of a candidacy. */
export const failoverJitterMs: number = 10;
/** Maximum random time added to `failoverRetryMs`. */
export const failoverSpreadMs = 50;
/** Delay before the next candidacy after a split vote. */
export const failoverRetryMs = 150;
/**
 * Maximum number of early candidacies after the connection to the leader was lost. Then the normal
 * election timeout applies.
 */
export const failoverAttemptsMax = 4;
export const foundersCheckIntervalMs = 50;

/** Shortest silence after which a follower suspects its leader. */
export const silenceMsMin = 350;
/** The same in heartbeat intervals. It tolerates two lost heartbeats in a row. */
export const silenceHeartbeatsMin = 3.5;
/** The timeout grows by this share of the worst recent delay. */
export const toleratedLatenessPercent = 400;
/** Time after which a delay counts half. */
export const latenessHalfLifeMsMax = 60_000;
/** The same as a share of the member's run time, so that the delays of its start fade quickly. */
export const latenessHalfLifePercent = 40;
/** A follower observes a new leader for this time before it shortens its timeout. */
export const newLeaderGraceMs = 1500;
/** A follower keeps the full election timeout for this time after it suspected a slow leader. */
export const wrongSuspicionHoldMs = 600_000;
/** After elections that have timed out, the next one gets up to this many election timeouts. */
export const electionTimeoutsMax = 8;
/** That factor is halved for each such time since the last election. */
export const electionGrowthHalfLifeMs = 60_000;
/** A slow election delays the leader's first check for a quorum by up to this many timeouts. */
export const firstQuorumCheckTimeoutsMax = 2;
export const bootstrapProbeIntervalMs = 250;
export const bootstrapReminderMs = 30_000;
export const bootstrapProbeTimeoutMs = 1000;
/**
 * Time that the founders (initial members) wait before they create a cluster. If a cluster exists
 * already, its members probe each founder at least twice in this time.
 */
export const foundingDelayMs: number = 1000;
/** Time for which a member without a cluster remembers a probe from an existing cluster. */
export const clusterProbeFreshMs = 5000;
/** Maximum time that a stopping leader waits for its successor. */
export const handOverWaitMs = 700;
export const stepDownCheckMs = 20;
/** A log sync that takes longer causes a warning. */
export const syncSlowMs: number = 1000;
/** A log sync that takes longer ends the process. */
export const syncStalledMs: number = 10_000;
/** `status` names a disk for this time after its last slow sync. */
export const slowSyncShownMs = 120_000;
/**
 * A leader with a slow disk hands over to a member that stores entries this many times as fast. An
 * entry can wait for two syncs, so equal disks seem to differ by a factor of up to two.
 */
export const fasterDiskTimesMin: number = 3;
/**
 * A slower member would get no votes: after one election timeout, the leader gives up the transfer,
 * and appends entries that this member lacks.
 */
export const successorDelayMsMax = 600;
export const syncWatchIntervalMs = 250;
/** If two checks for a slow log sync are further apart than this, the process counts as paused. */
export const syncWatchGapMs: number = 4 * syncWatchIntervalMs;
/**
 * Number of peers whose last process start a member remembers (boot-ledger.ts). Larger than any
 * cluster.
 */
export const bootPeersMax = 64;
/**
 * Number of recent process starts whose nonces (random IDs) a member sends to its peers
 * (boot-ledger.ts). A peer that missed fewer starts can still detect that the member runs on an old
 * copy of its disk.
 */
export const bootNoncesMax = 64;
export const selfCheckIntervalMs = 1000;
/**
 * Number of self-checks (self-check.ts) after which a member drops the state hash of a log
 * position. Members compare their hashes at a position that the leader selects at each check, so
 * only a slow member reports an older position. The hash of that member is compared once it has
 * caught up.
 */
export const comparedChecksCount = 20;
/**
 * Number of recent log positions for which a member can compute its state hash (self-check.ts). It
 * must exceed the number of entries that are applied between two self-checks.
 */
export const comparedPositionsCount: number = 16_384;
/**
 * Number of changed records that stay in memory so that the state hashes of recent log positions
 * can be computed. The oldest are dropped first.
 */
export const comparedChangesMax = 131_072;
/** From this length on, a change also counts as one record for each `comparedRecordLength`. */
export const longChangeLength = 32_768;
export const comparedRecordLength = 256;
export const rememberedReportsCount = 8;
/**
 * An error is logged after this many consecutive self-checks in which members have different state
 * hashes and no hash has a majority.
 */
export const undecidedChecksCount = 3;
/** Time for which the disk status in a peer's report is valid. */
export const reportFreshMs: number = 5 * selfCheckIntervalMs;
/** A disk has enough space again at this percentage of `disk_low_bytes`. */
export const diskEnoughPercent: number = 150;
/** Below this percentage of `disk_low_bytes`, a follower always rejects log entries. */
export const diskCriticalPercent: number = 50;
/**
 * Maximum number of entries that a member may lack to be a preferred target of a leadership
 * transfer.
 */
export const successorLagEntriesMax = 1000;
/**
 * Number of past log positions that a leader remembers, to report the lag of members in seconds.
 */
export const lagSamplesCount = 600;
/**
 * Interval at which a member probes its peers while it waits to join or restart the cluster, for
 * example to replace its damaged data (healing).
 */
export const healingProbeIntervalMs = 1000;
export const healingReminderMs = 10_000;
/**
 * Time that a member waits for other members after `cluster revive`, before it restarts the cluster
 * alone.
 */
export const revivalPatienceMs = 10_000;
/** Number of addresses of earlier incarnations that the members keep probing. */
export const formerAddressesMax = 18;
/** Time after the last contact for which `status` reports a master of an older incarnation. */
export const oldMasterRememberedMs: number = 10 * 60_000;
export const oldMastersCountMax = 32;
/** Maximum time until a member writes the newest positions of its peers to disk. */
export const positionsSaveDelayMs = 500;
export const rejoinBudgetMs = 5000;
/** Maximum number of members, including learners. One more is allowed during a replacement. */
export const clusterMembersMax = 9;
/** Maximum lag of a learner that becomes a voter. */
export const promoteLagEntriesMax: number = 1000;
/**
 * Number of consecutive checks (one per `memberCheckIntervalMs`) for which a learner must keep up
 * before it becomes a voter.
 */
export const steadyChecksMin: number = 5;
/**
 * Maximum number of consecutive checks for which a spare (a standby learner) must keep up, if
 * automatic replacement of lost members is off. The required number starts at `steadyChecksMin` and
 * doubles each time the spare falls behind.
 */
export const steadyChecksMax: number = 600;
export const memberCheckIntervalMs: number = 1000;
/** Automatic membership changes never reduce the number of voters below this. */
export const automaticVotersMin = 3;
export const newcomerProbeTimeoutMs = 2000;
/** Interval between probes of known addresses without a connection. */
export const memberSearchIntervalMs: number = 500;
export const memberProbeTimeoutMs = 1000;
/** Time after which the last known addresses are used if the name server does not respond. */
export const nameLookupPatienceMs = 1000;
export const addressCheckIntervalMs = 1000;
/** Time limit of an operation on members if the caller sets none. */
export const administerBudgetMs: number = 30_000;
export const administerRetryMs = 50;
/**
 * A leader logs a warning if the time that it stamps on entries (`ClusterTime`) is this far ahead
 * of its clock.
 */
export const timeAheadMs = 60_000;
/**
 * Maximum time that a leader waits for its successor during an operation on members, or for an
 * automatic membership change to take effect.
 */
export const successorWaitMs = 3000;

/** Number of versions kept for watchers that resume. */
export const historyVersionsMax = 20_000;
/** Maximum estimated size of the history kept for watchers that resume. */
export const historyBytesMax: number = 64 * 1024 * 1024;
/**
 * Number of changes at which the state machine updates the hash of the state, even if nothing reads
 * it, and passes the changed records to the state store. Such an update takes a few ms.
 */
export const unhashedChangesMax = 500;
/** Characters of items that are hashed in one iteration of the event loop, in a few ms. */
export const hashSliceLength: number = 512 * 1024;
/** The fixed cost of hashing an item, in the units of `hashSliceLength`. */
export const hashedItemLength = 256;
/** A longer item is encoded again for the state store, and does not wait for it in memory. */
export const keptItemLengthMax = 4096;
/** A stored item counts once for each of this many characters. */
export const collectedItemLength = 2048;
/**
 * The log in memory may exceed the estimated size of the state by this much before a snapshot is
 * due. The file of a snapshot can be far larger than the state, because it repeats shared mappings.
 */
export const logBeyondStateBytes: number = 8 * 1024 * 1024;
/** Number of stored items that are decoded before other work continues. */
export const collectedItemsPerIterationCount = 500;
/** Target size of a snapshot chunk. Encoding one takes about 2 ms. */
export const snapshotChunkBytes: number = 32 * 1024;
/**
 * Speed of the time that is stamped on entries (`ClusterTime`) while it is ahead of the wall clock.
 * The difference shrinks by about an hour per day.
 */
export const paceAheadPercent = 96;
/** Maximum size of an entry whose result `Machine.prepare` computes before the commit. */
export const preparedBytesMax: number = 64 * 1024;

/** A backup file is synced after this many bytes, so that the last sync is short. */
export const backupSyncEveryBytes: number = 8 * 1024 * 1024;
/** Size of the buffer with which `backup restore` copies a backup file. */
export const copiedBytesMax: number = 1024 * 1024;

assert(failoverJitterMs < failoverTurnMs, "jitter does not reorder the candidates");
assert(failoverTurnMs < failoverRetryMs, "the next candidacy starts before a retry");
assert(fasterDiskTimesMin > 2, "equal disks cause no transfer of leadership");
assert(syncSlowMs < syncStalledMs, "a slow sync causes a warning before it ends the process");
assert(syncWatchGapMs < syncStalledMs, "a paused process is not reported as a slow disk");
assert(diskCriticalPercent < 100, "the critical disk threshold is below disk_low_bytes");
assert(diskEnoughPercent > 100, "the threshold for enough space is above disk_low_bytes");
assert(steadyChecksMin < steadyChecksMax, "the wait before a promotion can increase");
assert(2 * memberSearchIntervalMs <= foundingDelayMs, "founders notice an existing cluster");

/** Age from which no check counts the last message of a member as contact. */
export const staleContactMs = 3000;
