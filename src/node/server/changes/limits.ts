/** Limits of changes by query, and of their tasks. */
import { sourceBytesMax } from "../limits.js";

/** Per node, including the tasks whose clients wait for the response. */
export const runningTasksCountMax = 32;
/** Per node: the results of ended tasks, which exist only in memory. */
export const keptResultsCountMax = 1000;
export const keptResultsLengthMax: number = 4 * 2 ** 20;
export const descriptionLengthMax = 1000;
/** Deadline of a call for the tasks of another node. */
export const taskCallMs = 3000;
/** A request that waits for tasks checks them at this interval. */
export const taskPollMs = 200;
export const defaultTaskWaitMs = 30_000;

export const defaultBatchDocumentsCount = 1000;
/** Number of writes of a batch that occupy the threads of a node at once. */
export const partDocumentsCountMax = 250;
/** Size of the sources that a batch reads from one shard. The largest document must fit. */
export const shardPageBytesMax: number = 2 * sourceBytesMax;
/** Time in which a batch must be written, unless the request has `scroll`. */
export const defaultKeepAliveMs = 300_000;
export const reportedFailuresCountMax = 100;
/** Repetitions of work that an overloaded node has rejected. Each pause is twice the last one. */
export const retriesCountMax = 8;
export const firstRetryPauseMs = 250;

/** Number of copies that one `_forcemerge` rewrites at the same time, and its wait for each. */
export const expungedCopiesCountMax = 8;
export const expungeMsMax: number = 6 * 3_600_000;
