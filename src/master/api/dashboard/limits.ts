/** Limits for requests of the dashboard, and intervals of its measurements. */
import { assert } from "../../../common/base/assert.js";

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
export const eventsListedCount = 40;
export const pendingListedCountMax = 20;
export const findingsPerKindMax = 5;
export const aliasesListedMax = 50;
/** The row of a data stream draws its newest indices, and has the next steps of a few. */
export const streamBarsMax = 120;
export const streamIndicesExplainedMax = 6;
/** Longer values of settings, filters of aliases and parameters of fields are shortened. */
export const valueLengthMax = 300;
/** Maximum number of nodes whose decisions the explanation of a copy lists. */
export const nodesExplainedMax = 10;
/** Maximum numbers of zones and of nodes on the map. It prefers those with problems. */
export const mapZonesMax = 24;
export const mapNodesMax = 1_200;

/** Identical requests within this time get the same response. */
export const responseTtlMs: number = 1_000;
export const cachedResponsesCountMax = 128;
/**
 * Maximum time that a long poll for the overview (the summary of the cluster) waits for a change.
 */
export const overviewWaitMs: number = 15_000;
/** Maximum time that a page waits for the leader's data before it uses the last values. */
export const overviewLeaderWaitMs: number = 300;
export const overviewWaitersMax = 256;

/** Time after which data from the leader is requested again. */
export const statsTtlMs: number = 2_000;
/** Older data from the leader is marked as old, even while there is a leader. */
export const figuresAgeMsMax: number = 60_000;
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

assert(leaderBudgetMs < overviewWaitMs, "a leader call must time out before the overview does");
assert(reasonsExplainedMax <= reasonsListedMax, "every explained reason must be listed");
