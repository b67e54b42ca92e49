/** Limits for requests of the dashboard, and intervals of its measurements. */
import { assert } from "../../base/assert.js";

export const rowsPerPageCount = 15;
/** Maximum position of the first row on a page. To see further rows, users filter the list. */
export const rowsSkippedMax = 10_000;
export const gridShardsCount = 20;
/** Maximum number of shards whose health is shown for each index in the list. */
export const listedShardsMax = 128;
export const movesListedMax = 50;
/**
 * Maximum number of groups in the list of unassigned copies, which has one group per reason. Only
 * the first `reasonsExplainedMax` groups have advice on how to fix the problem.
 */
export const reasonsListedMax: number = 12;
export const reasonsExplainedMax: number = 4;
/** Maximum number of example shards for one reason in the list of unassigned copies. */
export const exampleShardsMax = 5;
export const filterTextLengthMax = 256;

/** Identical requests within this time get the same response. */
export const responseTtlMs: number = 1_000;
export const cachedResponsesCountMax = 128;
/**
 * Maximum time that a long poll for the overview (the summary of the cluster) waits for a change.
 */
export const overviewWaitMs: number = 15_000;
/** Maximum time that the overview waits for the leader's data before it uses the last values. */
export const overviewLeaderWaitMs: number = 300;
export const overviewWaitersMax = 256;

/** Time after which data from the leader is requested again. */
export const statsTtlMs: number = 2_000;
/** Timeout of one call to the leader. */
export const leaderBudgetMs: number = 1_500;
/**
 * Maximum share of time spent on reloading one value from the leader: a slow value is cached for
 * longer than `statsTtlMs`.
 */
export const leaderLoadPercentMax = 5;

/** Interval at which latencies are sampled, so that `samplesKeptCount` samples cover 30 minutes. */
export const sampleIntervalMs: number = 5_000;
export const samplesKeptCount = 360;
/**
 * A master makes and times linearizable reads for this long after the dashboard last requested the
 * latencies.
 */
export const watchedMs: number = 15_000;
/** Maximum number of earlier leaders that the overview lists. */
export const leadersKeptCount = 5;

/**
 * A master is shown as silent if the leader has received nothing from it for this long. Masters
 * report to the leader every second.
 */
export const masterSilentMs: number = 3_000;
/** Replaces `masterSilentMs` in Kubernetes mode, where masters report only every 10 seconds. */
export const kubernetesMasterSilentMs: number = 25_000;

assert(leaderBudgetMs < overviewWaitMs, "a leader call must time out before the overview does");
assert(reasonsExplainedMax <= reasonsListedMax, "every explained reason must be listed");
