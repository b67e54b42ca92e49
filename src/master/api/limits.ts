/**
 * Limits and timeouts of the gRPC and HTTP APIs. In the names, "budget" means timeout.
 */
import { assert } from "../../common/base/assert.js";
import type { CacheOptions } from "../../common/base/cache.js";
import type { BucketSize } from "../../common/base/token-buckets.js";

/** Enough for any valid request, because commands above 1 MiB are rejected. */
export const requestBytesMax: number = 1.25 * 1024 * 1024;
/** Maximum size of a gRPC response, because existing clients reject larger messages. */
export const responseBytesMax: number = 4 * 1024 * 1024;
/** A metric counts the GetClusterState responses that reach this share of `responseBytesMax`. */
export const responseNearLimitPercent = 80;
/** A page of GetClusterState ends once it has reached this size. */
export const pageBytesTarget: number = 1024 * 1024;
/** Total size of the cached responses to GetClusterState. */
export const responseCacheBytesMax: number = 24 * 1024 * 1024;
export const indexNamesPerRequestMax = 10_000;
/**
 * Maximum number of protobuf fields that are decoded from a request with index names. Each name is
 * one field, and the extra 32 leave space for the other fields and for detecting too many names.
 */
export const fieldsOfNamesMax: number = indexNamesPerRequestMax + 32;
/**
 * Maximum number of items in all lists and maps of a gRPC request. The largest valid request is an
 * index with the maximum number of fields, aliases, settings and shards.
 */
export const itemsPerRequestCountMax = 24_000;
/** After a longer gRPC request is decoded, other work runs before its handler. */
export const longRequestBytes: number = 64 * 1024;
/** A page token contains a version and an index name in base64url. */
export const pageTokenLengthMax = 1024;
/**
 * Length of a slice: the time that all long tasks, such as the encoding of large responses, share
 * in one iteration of the event loop (see slicer.ts).
 */
export const encodeSliceMs: number = 2;
/** Length of a slice while a write to the cluster state is pending. */
export const sliceBesideWritesMs: number = 0.4;
/** Length of the first `slicesWithRestCount` slices after a write. */
export const sliceBetweenWritesMs = 1;
/** After a validation of this length, other work runs before the command is encoded. */
export const longValidationMs = 5;
/** Pause between two slices of long tasks during writes and for a while after them. */
export const restMs = 1;
/** Pause of long tasks during a major garbage collection, which takes some tenths of a second. */
export const restBesideCollectionMs = 20;
/** Maximum number of consecutive pauses of `restBesideCollectionMs`. */
export const restsBesideCollectionCountMax = 25;
/** Number of slices after a write during which long tasks still pause: about half a second. */
export const slicesWithRestCount = 200;
/** Minimum length of the first slice of a task, even if other tasks have used up the time. */
export const firstSliceMs: number = 0.3;
/** Time after the end of a slice in which new tasks still start without waiting for the next. */
export const taskStartGraceMs: number = 1;
/**
 * Precision of the `last_seen` time of nodes in GetClusterState. A cached response stays valid for
 * at most this time.
 */
export const lastSeenStepMs = 10_000;

/** Interval at which a long call checks that the caller's access token is still valid. */
export const tokenCheckIntervalMs = 500;
/** Timeout of a call for which the client has set no deadline. */
export const callBudgetDefaultMs: number = 8_000;
/**
 * Lower bound for the timeout of an HTTP request. Clients set a timeout of 0 to fail at once if
 * there is no leader, but even with a leader, a request takes some time.
 */
export const callBudgetMinMs = 1_000;
/** Maximum time for a call, even if its deadline is later. */
export const callBudgetMaxMs: number = 60_000;
/** Subtracted from the deadline of the client, so that the response arrives in time. */
export const callBudgetMarginMs = 50;
/**
 * Time without a leader after which reads with the default consistency return the last applied
 * state (see read-policy.ts).
 */
export const staleAfterMs: number = 2_000;
/** Maximum time by which a timer can fire too early. */
export const timerEarlyMs = 50;
/** Time that a read waits for a leader if earlier reads have just found none. */
export const staleRetryMs: number = 100;
/** Maximum time that creating, opening or rolling over an index waits for active copies. */
export const activeShardsWaitMaxMs: number = 5_000;
/**
 * Maximum number of attempts of AllocateShard if the shard changes between the read and the write.
 */
export const allocateAttemptsMax = 3;
/** Pause before a node registration is repeated because its outcome is unknown. */
export const registerRetryMs = 200;

/** Maximum number of calls on one member that wait for the leader at the same time. */
export const leaderCallsMax = 256;
export const leaderRetryMs = 100;
export const rerouteCommandsMax = 1_000;
export const shardsPerRequestMax = 10_000;
export const retryShardsPerCommandMax = 1_000;
export const nodesPerRequestMax = 1_000;
/** Maximum length of a name, reason or owner that an operator gives. */
export const operatorTextLengthMax = 1_024;
/**
 * Maximum number of intents (operations requested for a node, such as a drain) whose progress one
 * response includes.
 */
export const intentsWithProgressMax = 64;
/** Computing the progress of one drain takes at most 5 % of the leader's time. */
export const drainProgressCaching: CacheOptions = {
  ttlMs: 0,
  loadPercentMax: 5,
  countMax: intentsWithProgressMax,
};
export const explainedNodesDefault = 100;
export const explainedNodesMax = 500;
/** Maximum number of node entries in a response of ExplainShard, summed over all copies. */
export const explainedRowsMax = 2_000;
/** Number of newest plans from PlanAllocation that are kept for ApplyPlan. */
export const plansKeptCountMax = 16;
export const planKeptMs = 1_800_000;
/** The response of ApplyPlan lists this many rejected commands, and only counts the others. */
export const rejectedCommandsListedMax = 20;
/** Maximum length of each list in a PlanAllocation request, such as the nodes to drain. */
export const planAssumptionsMax = 1_000;
export const entriesPerPageCountMax: number = 1_000;
export const movesPerPageCount: number = 200;
export const dataNodesPerPageCount: number = 500;
export const recoveriesListedCount: number = 200;
export const indicesPerPageCount: number = 500;
/**
 * Number of shards at which a page of ListShardFigures ends. An index is never split across pages.
 */
export const shardStatsPerPageCount = 2_000;
/** A request for the statistics of at most this many shards gets them from the primaries. */
export const freshShardsCountMax = 256;
export const statsTtlMs: number = 5_000;
/** Time that HTTP routes wait for the leader's statistics before they use the last known ones. */
export const statsWaitMs: number = 2_000;
/** Page size with which HTTP routes list data nodes. Larger pages take too long to decode. */
export const nodesPerStatsPageCount = 100;
/** Maximum number of backups being sent, each of which keeps a version of the state in memory. */
export const backupsMax = 4;
/** Maximum time for which a client that downloads a backup may read nothing. */
export const backupSilenceMs: number = 30_000;
export const backupMsMax: number = 900_000;
/**
 * A member counts as not responding if its last message is older than this. Raft members report to
 * the leader every second, and those in Kubernetes mode every 10 seconds.
 */
export const memberSilentMs = { raft: 3_000, kubernetes: 25_000 } as const;
/** Maximum number of events of each kind in the journal of a master. */
export const eventsPerKindMax = 1_000;
export const eventsPerPageMax = 250;
export const eventTextLengthMax = 500;
export const drainWatchesMax = 64;
export const drainWatchIntervalMs: number = 1_000;
/** Interval at which the progress of a watched drain is sent even if it is unchanged. */
export const drainWatchSilenceMs: number = 10_000;
export const drainWatchCallMs = 5_000;

/** Maximum length of a member's address: the longest host name, a colon and a port. */
export const peerAddressLengthMax = 259;

/** Each connection to the gRPC API uses a file descriptor. */
export const connectionsMax: number = 8_192;
/** High enough for a proxy, and low enough that a faulty client cannot use up all connections. */
export const connectionsPerHostMax = 4_096;
/**
 * Rate limit for the writes of one caller, near the 1,000 to 2,000 that a cluster can commit per
 * second.
 */
export const changesPerCaller: BucketSize = { burst: 20_000, perSecond: 2_000 };
export const streamsPerConnectionMax = 1_000;
/**
 * A connection fails if its unsent responses exceed this total, about 60 times `responseBytesMax`.
 * Large responses already wait at the lower limit `unsentPerConnectionBytesMax`.
 */
export const sessionMemoryMegabytesMax = 256;
/** Size from which a response is "large", and may have to wait until others were sent. */
export const largeResponseBytes: number = 64 * 1024;
/** Maximum total size of the partly received requests on a connection. */
export const requestsHeldBytesMax: number = 32 * 1024 * 1024;
/**
 * Maximum total size of the large responses that the client of a connection has not read yet.
 * Further large responses wait.
 */
export const unsentPerConnectionBytesMax: number = 8 * 1024 * 1024;
/** Like `unsentPerConnectionBytesMax`, but for all connections together. */
export const unsentBytesMax: number = 256 * 1024 * 1024;
/** Time after which a connection that does not read a large response is closed. */
export const responseUnreadMaxMs: number = 60_000;
/** Maximum size of the metadata of a call, names and values together. */
export const metadataBytesMax: number = 16 * 1024;
export const keepaliveIntervalMs = 10_000;
export const keepaliveTimeoutMs = 5_000;
export const connectionIdleMaxMs = 1_800_000;
/**
 * When a connection reaches this age, its watches end, and clients resume them on another one. The
 * limit is 12 hours instead of the usual one hour, so that coordination nodes, which route
 * searches, rarely have to reconnect during a search.
 */
export const connectionAgeMaxMs = 43_200_000;
/** Time that calls have to finish after `connectionAgeMaxMs`. */
export const connectionAgeGraceMs = 300_000;
/** Time for closing connections after the grace period of a shutdown. */
export const shutdownSlackMs = 100;
/** Maximum time for which a stopping master waits for calls that it forwarded to the leader. */
export const stopForwardingMsMax = 250;
/** Minimum interval between two log lines about the disconnected clients of one host. */
export const disconnectLogMs: number = 60_000;
/** Maximum number of hosts for which the time of that log line is remembered. */
export const disconnectHostsMax = 256;
/** Longer error details are omitted from the trailing metadata of a gRPC response. */
export const errorDetailsBytesMax = 2_048;

export const watchersCountMax: number = 256;
/** Lower than the total, so that a faulty client cannot use up all watches. */
export const watchersPerHostMax: number = 128;
/**
 * Maximum number of state versions that wait to be sent to a watcher, not counting the past
 * versions that it requested at the start of its watch.
 */
export const watcherEventsMax = 4_096;
/** A watch is ended if its waiting events exceed this size. */
export const watcherBytesMax: number = 8 * 1024 * 1024;
/** Estimated size of a change in an event, before it is encoded. */
export const watchChangeBytes = 256;
/** Estimated size of each copy of a new index in an event. */
export const watchCopyBytes = 64;
/** Maximum number of changed values that an event describes for one record. */
export const differencesCountMax = 20;
/** Maximum length of a name or value in an event's description of a changed value. */
export const differenceLengthMax = 100;
/** Maximum size of the events that a watch has passed to gRPC and that gRPC has not sent yet. */
export const watcherInFlightBytesMax: number = 512 * 1024;
/** Changes are split into several watch events if one event would exceed this size. */
export const eventBytesTarget: number = 128 * 1024;
export const eventBytesMax: number = 1024 * 1024;

export const heartbeatsForwardedMax = 256;
export const heartbeatForwardMs = 2_000;

/**
 * Maximum time for which an adoption waits until the data nodes have reported their shards, and the
 * state lists the dangling ones.
 */
export const firstReportWaitMs = 3_000;
export const firstReportRetryMs = 100;

/** Objects in nested settings: the most settings, each with a name of 20 parts. */
export const settingGroupsCountMax = 20_000;
/**
 * Index patterns of a template, and its components. The state machine parses them without a pause.
 */
export const templateListCountMax = 20_000;
/** A request to the health or reflection service contains only one name. */
export const standardRequestBytesMax: number = 16 * 1024;
export const bodyLevelsCountMax = 100;
/** Maximum characters of a number in a body. Converting a longer number to binary is slow. */
export const bodyNumberLengthMax = 1_000;
/** Lower than `httpBodyBytesMax`, because YAML takes much longer to parse than JSON. */
export const yamlBodyBytesMax: number = 64 * 1024;
/** Maximum number of indices that one request changes at the same time. */
export const indexChangesCountMax = 32;
/**
 * The HTTP route for voting exclusions counts a master as running if its last contact is at most
 * this old.
 */
export const exclusionContactAgeMaxMs = 2_000;
export const httpConnectionsMax = 1_024;
export const httpConnectionsPerHostMax = 512;
/** Time in which requests can still arrive on idle HTTP connections when the server stops. */
export const httpIdleNoticeMs = 100;
/** Maximum time to receive an HTTP request. */
export const httpRequestMs = 30_000;
export const healthWaitMaxMs = 60_000;
/** Default timeout of `/_cluster/health`, as in OpenSearch. */
export const healthWaitDefaultMs = 30_000;
export const healthWaitersMax = 256;
/** With `wait_for_completion`: the duration of a poll at the leader, and the pause after it. */
export const completionPollMs = 2_000;
export const completionPauseMs = 100;
/** That wait ends if all polls fail for this time. */
export const completionOutageMsMax = 300_000;
/** An HTTP response holds all its pages of ListSnapshots in memory. Each has about 1 MiB. */
export const snapshotPagesCountMax = 32;
export const snapshotMetadataLengthMax = 1_024;
/** Maximum number of rows of a sorted HTTP table, because sorting needs all rows in memory. */
export const sortedRowsMax = 10_000;
/** Number of rows of a JSON table that are written without a pause. */
export const rowsPerRunCount = 16;
/** Compressing a shorter response takes longer than sending it. */
export const compressedLengthMin = 8_192;
/** Length of a portion: a chunk of a long HTTP response that is sent in one write. */
export const responsePortionLength: number = 64 * 1024;
/**
 * Extra space in the buffer of a portion, because the last text added usually exceeds
 * `responsePortionLength`. If the text does not fit, a larger buffer is allocated.
 */
export const portionSpareLength: number = 16 * 1024;
/** Number of characters that are collected before they are written to the buffer of a portion. */
export const portionTextLength = 4096;
/** Maximum number of long HTTP responses that are sent at the same time. */
export const longResponsesMax = 4;
export const longResponsesWaitingCountMax: number = 64;
export const longResponseMs: number = 60_000;
/** Total size, in bytes, of the cached parts of long HTTP responses. */
export const keptTextsLengthMax: number = 64 * 1024 * 1024;
/** Number of encoded mappings that are kept for further indices with the same mapping. */
export const keptMappingsCount = 8;
/** Watch events with a larger mapping are encoded for each watcher, and are not kept. */
export const watchedMappingBytesMax = 2048;
/** Total size of the cached responses of GetIndexMetadata, at which all are dropped. */
export const keptMetadataBytesMax: number = 16 * 1024 * 1024;
/**
 * Minimum time for which an unused part of a long HTTP response stays cached. The maximum is twice
 * as long.
 */
export const textsKeptMs: number = 30_000;
/** Maximum number of shard copies in one cached part, which is built without a pause. */
export const keptTextCopiesMax = 128;
/** Indices beyond this number share one series of the metric `quidditch_master_cluster_shards`. */
export const metricIndicesMax = 1_000;
/** Shards beyond this number share one series of each per-shard metric. */
export const metricShardsMax = 2_000;

/** Versions beyond this number share one series of the metric `quidditch_node_version_count`. */
export const metricVersionsMax = 20;

/** Interval at which a waiting health request reads the plans of the leader. */
export const upcomingMovesPollMs = 100;

/** A change of an allocation filter responds after this time, even if no move has started yet. */
export const firstMovesWaitMs = 3000;

/** Every master can hold a state of this size, so its growth needs no check (memory-guard.ts). */
export const smallStateBytes: number = 16 * 1024 * 1024;
/** Time for which a master remembers how large a state the other masters can hold. */
export const capacitiesKeptMs = 30_000;
/** Routine changes (state/encoding/state-growth.ts) may fill the capacity up to this percentage. */
export const routineMemoryPercent = 125;
export const capacityTimeoutMs = 500;
/** Share of a master's capacity from which `status` warns. */
export const memoryWarningPercent = 80;
export const memoryPurgesCountMax = 100;

export const barredNodesShownCount = 10;
/** A master's certificate that expires within this time must be renewed before masters restart. */
export const certificateLeftMsMin: number = 86_400_000;
export const logLevelMsMax = 86_400_000;

assert(firstSliceMs < sliceBesideWritesMs, "a task's first slice must be the shortest");
assert(sliceBesideWritesMs < encodeSliceMs, "time slices must be shorter during writes");
assert(pageBytesTarget < responseBytesMax, "a page must fit into a response");
assert(responseBytesMax <= responseCacheBytesMax, "the cache must hold at least one response");
assert(requestBytesMax <= requestsHeldBytesMax, "the request buffer must hold any request");
assert(responseBytesMax <= unsentPerConnectionBytesMax, "the send buffer must hold any response");
assert(
  unsentPerConnectionBytesMax < unsentBytesMax,
  "one connection must not fill the send buffer",
);
assert(eventBytesTarget < eventBytesMax, "the target event size must be below the maximum");
assert(eventBytesMax < watcherBytesMax, "a watcher's queue must hold at least one event");
assert(staleRetryMs < staleAfterMs, "later reads must wait less for a leader than the first");
assert(staleAfterMs < callBudgetDefaultMs, "a stale read must return before the call times out");
assert(activeShardsWaitMaxMs < callBudgetDefaultMs, "the shard wait must leave time to commit");
assert(watchersPerHostMax < watchersCountMax, "one host must not take all watches");
assert(connectionsPerHostMax < connectionsMax, "one host must not take all connections");
assert(leaderRetryMs < callBudgetDefaultMs, "a call must have time to retry before it times out");
assert(
  drainWatchIntervalMs < drainWatchSilenceMs,
  "drain checks must be more frequent than repeats of unchanged progress",
);
assert(callBudgetDefaultMs < callBudgetMaxMs, "the default timeout must be below the maximum");

/** Interval of the checks for the end of a move, once the log of this master is closed. */
export const retirementCheckMs = 100;
/** The same while the log is open. */
export const retirementIdleCheckMs = 1000;
/**
 * Age at which a retired master closes a connection. A client that receives GOAWAY before it has
 * sent its call would connect again at once, in a loop.
 */
export const retiredConnectionMs = 200;
/** Delay of the warning, because a master that replays its log passes through earlier moves. */
export const retirementWarningMs = 2000;

/** Time for which a handler waits for a data node. */
export const nodeCallMs = 5_000;
/** Calls to data nodes, or proposals, that one handler runs at the same time. */
export const parallelCallsCountMax = 16;
export const adoptedIndicesPerPageCount = 500;
/** Number of the copies that one request compares on their nodes. */
export const comparedCopiesCountMax = 64;

/** Before a write creates an index, a master waits this long for the aliases of dangling indices. */
export const danglingAliasesWaitMs = 2000;
export const danglingAliasesKeptMs = 5000;
