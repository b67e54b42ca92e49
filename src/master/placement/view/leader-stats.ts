/**
 * Statistics that the leader collects from data nodes, such as disk usage and workloads. Placement
 * uses them, but they are not part of the replicated state.
 */
import type { ShardRef } from "../../../common/model/model.js";

export interface DiskStats {
  readonly totalBytes: number;
  readonly usedBytes: number;
}

export interface NodeCpuLoad {
  readonly cpuPercent: number;
  readonly searchPerSec: number;
  readonly indexingPerSec: number;
}

/** A workload is the time spent on searches and writes, in milliseconds per second. */
export interface CopyWorkload {
  readonly indexName: string;
  readonly shard: number;
  readonly searchMsPerSec: number;
  readonly writeMsPerSec: number;
}

/** Workload of the primary, and of one replica, in milliseconds per second. */
export interface ShardWorkload {
  readonly primary: number;
  readonly replica: number;
}

export interface NodeWorkload {
  readonly msPerSec: number;
  /** Returns the copies that are not idle, busiest first. */
  busiest(): readonly CopyWorkload[];
}

/** Workload statistics of the whole cluster, as plain data that can be sent to another thread. */
export interface WorkloadSummary {
  /** Current wall-clock time, comparable with the times in the cluster state. */
  readonly timeMs: number;
  /** Workload of a typical busy copy: the mean of all copies, weighted by their workloads. */
  readonly typicalMsPerSec: number;
  /** False while the statistics are too new or incomplete to justify moving a copy. */
  readonly isSteady: boolean;
  /**
   * Uncertainty of the average workloads: 1 when the cluster becomes busy, falling to 0 once it has
   * been busy for their full time window.
   */
  readonly doubt: number;
  /** Nodes that report workloads. */
  readonly nodeIds: readonly string[];
}

export interface Workloads {
  readonly summary: WorkloadSummary;
  /** Workload of a node in milliseconds per second, or undefined if it reports none. */
  ofNode(nodeId: string): number | undefined;
  /** Workload of a shard, or undefined if all its copies are idle. */
  ofShard(key: string): ShardWorkload | undefined;
  /**
   * Returns the number of copies of new shards that the node got recently. A copy counts less as it
   * gets older.
   */
  newCopies(nodeId: string): number;
}

/** Size of a shard from the last report of its primary, for display. */
export interface ReportedShardStats {
  readonly indexName: string;
  readonly shard: number;
  readonly docsCount: number;
  readonly sizeBytes: number;
}

export interface RecoveringCopy {
  readonly key: string;
  readonly allocationId: string;
}

/** A copy as a data node reports it, whether or not the cluster state contains it. */
export interface NodeReportedCopy {
  /** `indexUuid` and `allocationId` are empty if the node does not know them. */
  readonly indexUuid: string;
  readonly allocationId: string;
  readonly primaryTerm: number;
  readonly isPrimary: boolean;
  readonly phase: "initializing" | "started" | "unknown";
  /** Term and position of the last write. Undefined if the node does not report them. */
  readonly logTerm?: number | undefined;
  readonly logPosition?: number | undefined;
  /**
   * Version of the record of the index that the copy stores, or 0 if it has none. Undefined if the
   * node stores no such records.
   */
  readonly indexVersion?: number | undefined;
  /** Reported by a restarted copy: it has acknowledged no write under a later shard version. */
  readonly storedShardVersion?: number | undefined;
  /** During a restore: the applied and the total bytes, as the repository stores them. */
  readonly restoredBytes?: number | undefined;
  readonly restoreTotalBytes?: number | undefined;
  readonly docsCount: number;
  /** Reason why the copy cannot be used, or empty if it can. */
  readonly failure: string;
}

/** Only a node with the capability `disk_format_2` reports these values. */
export interface ReportedFormat {
  readonly diskFormat?: number | undefined;
  /** Defined while the node converts the copy. */
  readonly convertedDocsCount?: number | undefined;
  /** Reason why the last conversion has failed. */
  readonly conversionProblem?: string | undefined;
}

export interface UnconvertedCopy extends ReportedFormat {
  readonly indexName: string;
  readonly shard: number;
  readonly docsCount: number;
}

/** A master or data node that a data node cannot call. */
export interface NodeConnectionProblem {
  /** host:port. */
  readonly address: string;
  /** Cause, as a sentence without a full stop. */
  readonly reason: string;
  /** Advice for the operator, which is empty or starts with a lower-case letter. */
  readonly remedy: string;
  /** Time from the first to the latest failed call, counting only calls since the last success. */
  readonly lastsMs: number;
  readonly isMaster: boolean;
}

export interface ReportedNodeStats {
  /** The copies that have disk format 1, if the node can convert them. */
  readonly unconverted?: readonly UnconvertedCopy[];
  /**
   * True if the node responds to the leader's probes, and so can receive requests to create,
   * update or delete a copy.
   */
  readonly isReachable: boolean;
  /** True if the node has reported its shards and may get copies. */
  readonly isReady: boolean;
  /** True until the state lists the dangling shards of the node's first report. */
  readonly awaitsDanglingList?: boolean;
  /**
   * Wall-clock time of the last heartbeat or response, or undefined if this leader has received
   * none.
   */
  readonly lastSeenMs: number | undefined;
  readonly silentMs: number;
  /** Values of `silentMs` at which the node counts as unhealthy, and as lost. */
  readonly suspectAfterMs: number;
  readonly lostAfterMs: number;
  readonly disk: DiskStats | undefined;
  readonly cpuLoad: NodeCpuLoad | undefined;
  /**
   * Time since the last heartbeat. Before the first heartbeat, time since this leader first saw the
   * node's process. Undefined for nodes that send no heartbeats.
   */
  readonly heartbeatAgeMs?: number | undefined;
  /** True if this leader has received a heartbeat from the node's current process. */
  readonly hasSentHeartbeat?: boolean;
  readonly connectionProblems?: readonly NodeConnectionProblem[];
  readonly workload?: NodeWorkload | undefined;
  /** Number of active copies that the node has been opening for a long time. */
  readonly unopenedCount?: number;
}

/** Finite numbers that a node reports about itself. Only `disk` and `cpuLoad` affect placement. */
export interface ReportedStats {
  readonly totalShards: number;
  readonly docsCount: number;
  readonly storeSizeBytes: number;
  readonly cpuUsagePercent: number;
  readonly memoryUsagePercent: number;
  readonly diskUsagePercent: number;
  readonly searchQueriesPerSec: number;
  readonly indexingRatePerSec: number;
  readonly disk: DiskStats | undefined;
  readonly cpuLoad: NodeCpuLoad | undefined;
}

/**
 * Input of placement decisions, in addition to the cluster state. Placement functions read only
 * their arguments, so a master that is not the leader can call them with the empty
 * {@link noLeaderStats}.
 */
export interface LeaderStats {
  /** Time on the leader's monotonic clock. */
  readonly nowMs: number;
  /**
   * Returns true if the node has reported its shards since it registered and can receive requests.
   */
  isReady(nodeId: string): boolean;
  /**
   * Returns true if the node has reported that it has this copy, and the report is newer than the
   * last change of the shard's record.
   */
  holds(nodeId: string, shard: ShardRef & { readonly allocationId: string }): boolean;
  /**
   * Returns true while the node reports that it is opening its copy of the shard (`index/shard`).
   */
  readonly isOpening?: (nodeId: string, key: string) => boolean;
  /** Returns true if the node is not offline, and its shards are not yet known or recorded. */
  readonly awaitsReport?: (nodeId: string) => boolean;
  /** Returns true if the node has not responded to a probe since this time. */
  readonly isSilentSince?: (nodeId: string, sinceMs: number) => boolean;
  /** Returns true if the node has reported its shards, and has no usable copy of this one. */
  readonly lacks?: (nodeId: string, shard: ShardRef) => boolean;
  /** Returns true if the node reports a copy, even a failed one. Undefined without a report. */
  readonly hasFiles?: (nodeId: string, shard: ShardRef) => boolean | undefined;
  /** Returns the node's copy, or none. Undefined without a report. */
  readonly copiesOn?: (nodeId: string, shard: ShardRef) => readonly NodeReportedCopy[] | undefined;
  /** Returns the time until Go coordination nodes reach the node, or 0 if they do or none exist. */
  readonly primaryWaitMs?: (nodeId: string) => number;
  /** Returns the time for which open scrolls delay a move of the copy for balance, or 0. */
  readonly pointsWaitMs?: (copy: { nodeId: string; allocationId: string }) => number;
  /** Returns the size of the node's files of deleted indices, which a purge would free. */
  readonly deletedBytes?: (nodeId: string) => number;
  /** Returns the size of the copies that the node has received since it reported its disk usage. */
  readonly unmeasuredBytes?: (nodeId: string) => number;
  /**
   * Returns true while the node must not get the shard, because it has rejected the shard or a copy
   * has failed on it. This ends after a while, or when the node restarts.
   */
  isRefused(nodeId: string, shard: ShardRef): boolean;
  /** Returns the keys (`index/shard`) of all shards for which {@link isRefused} returns true. */
  refusedBy(nodeId: string): Iterable<string>;
  /**
   * Returns the monotonic time until which an order of the previous leader may still affect this
   * copy or node, or 0 if none can. Only nodes without the capability `fencing` carry out such
   * requests, because the others reject outdated leaders.
   */
  unfencedUntilMs(place: {
    readonly nodeId: string;
    readonly indexName: string;
    readonly allocationId: string;
  }): number;
  disk(nodeId: string): DiskStats | undefined;
  /** Returns the bytes of the largest reported copy of a shard, or 0 if they are unknown. */
  shardBytes(key: string): number;
  /**
   * Returns the mean CPU usage and request rates of the last minutes, or undefined if they are
   * unknown.
   */
  cpuLoad(nodeId: string): NodeCpuLoad | undefined;
  /**
   * Undefined, so that placement ignores workloads, unless the workload of a node has recently
   * reached `limits.busyMsPerSecMin`.
   */
  readonly workloads?: Workloads | undefined;
}

export const noLeaderStats: LeaderStats = {
  nowMs: 0,
  isReady: () => true,
  holds: () => false,
  isRefused: () => false,
  refusedBy: () => [],
  unfencedUntilMs: () => 0,
  disk: () => undefined,
  shardBytes: () => 0,
  cpuLoad: () => undefined,
};
