/**
 * Types of the responses for the dashboard page. The page is compiled for browsers and imports only
 * these types from the server. Times are in milliseconds since the Unix epoch. The page calculates
 * ages from `nowMs` in the same response, because the clock of the browser may be wrong.
 */
import type { Heading } from "../../base/finding.js";
import type { TimedFinding } from "../findings-report.js";

/**
 * Green: all copies are active. Yellow: a replica, or the primary of a new shard, is not active.
 * Red: a primary is lost, has failed, or is not allowed on any node.
 */
export type Health = "green" | "yellow" | "red" | "unknown";

/** A master, as the leader sees it. */
export interface Master {
  readonly nodeId: string;
  readonly memberId: number;
  readonly address: string;
  readonly role: "leader" | "voter" | "learner" | "spare";
  /** Last log position that the master has applied, as far as known. 0 if it is unknown. */
  readonly appliedPosition: number;
  readonly lagEntriesCount: number;
  /**
   * Whole seconds since the leader last received a message from this master. 0 if that message is
   * recent, and null if the current leader has never received one.
   */
  readonly silentSeconds: number | null;
  /** "room" means that there is enough free space. */
  readonly disk: "unknown" | "room" | "low" | "full";
}

/** A period with one leader, or without a leader if `nodeId` is empty. */
export interface Leadership {
  readonly nodeId: string;
  readonly sinceMs: number;
}

export interface NodeTotals {
  readonly count: number;
  readonly healthyCount: number;
  /** Null if no node reports it. */
  readonly diskTotalBytes: number | null;
  readonly diskUsedBytes: number | null;
  readonly searchPerSec: number | null;
  readonly indexingPerSec: number | null;
}

export interface Overview {
  /** Identifies this content. A request with `?after=TAG` waits until the content changes. */
  readonly tag: string;
  readonly nowMs: number;
  readonly clusterName: string;
  readonly clusterUuid: string;
  readonly version: number;
  readonly answeredBy: string;
  readonly health: Health;
  readonly heading: Heading;
  /** Problems of the cluster, most important first. */
  readonly findings: readonly TimedFinding[];
  readonly leader: Leadership;
  /** Earlier leaders that this master has seen, newest first. */
  readonly earlierLeaders: readonly Leadership[];
  /**
   * Time at which this master last received statistics of the data nodes, to show their age while
   * there is no leader. Null while there is a leader, or if no statistics were received.
   */
  readonly figuresAtMs: number | null;
  readonly masters: readonly Master[];
  /** Numbers of indices and of shard copies. `wantedCount` is the configured total of copies. */
  readonly shards: {
    readonly indicesCount: number;
    readonly wantedCount: number;
    readonly activeCount: number;
    readonly relocatingCount: number;
    readonly initializingCount: number;
    readonly unassignedCount: number;
  };
  readonly nodes: NodeTotals;
}

export interface Page<Row> {
  readonly nowMs: number;
  /** Position of this page's first row in the whole list, from 0. */
  readonly from: number;
  readonly size: number;
  /** Number of matching rows on all pages. */
  readonly count: number;
  readonly rows: readonly Row[];
}

/** An operator's declared plan for a data node. */
export interface Intent {
  readonly kind: "drain" | "exclude" | "restart" | "replace";
  readonly owner: string;
  readonly reason: string;
  readonly sinceMs: number;
  /** 0 if it does not expire. */
  readonly expiresAtMs: number;
  /** Progress from 0 to 1, for intents that move all copies off a node. Null if unknown. */
  readonly fractionDone: number | null;
  readonly copiesLeftCount: number | null;
  readonly etaSeconds: number | null;
}

/** Disk usage compared with the watermarks. */
export type DiskStage = "unknown" | "ok" | "low" | "high" | "flood";

export type NodeOrder = "trouble" | "disk" | "shards" | "name";

export interface DataNodeRow {
  readonly nodeId: string;
  readonly address: string;
  readonly version: string;
  readonly tier: string;
  readonly status: "healthy" | "degraded" | "unhealthy" | "offline" | "stopped";
  readonly statusReason: string;
  readonly diskStage: DiskStage;
  /** The disk sizes, the CPU usage and the numbers of copies are null if they are unknown. */
  readonly diskTotalBytes: number | null;
  readonly diskUsedBytes: number | null;
  readonly cpuPercent: number | null;
  readonly primariesCount: number | null;
  readonly replicasCount: number | null;
  readonly intents: readonly Intent[];
}

/** Indices are sorted by health, worst first, then by name. */
export interface IndexRow {
  readonly name: string;
  readonly health: Health;
  readonly isOpen: boolean;
  readonly shardsCount: number;
  readonly activeCount: number;
  readonly wantedCount: number;
  /**
   * Health of each of the first `listedShardsMax` shards, as one letter: g (green), y (yellow) or r
   * (red).
   */
  readonly shards: string;
}

/** A copy in the grid of an index, which has one column for each shard. */
export interface CopyCell {
  readonly role: "primary" | "replica";
  readonly state: "started" | "recovering" | "moving" | "unassigned";
  /** For an unassigned copy, the node that last had it, or empty if it never had a node. */
  readonly nodeId: string;
  /**
   * The other node of a move: the target if this copy is "moving", and the source if it is
   * "recovering". Empty if the copy is not part of a move.
   */
  readonly otherNodeId: string;
}

export interface ShardColumn {
  readonly number: number;
  readonly health: Health;
  readonly copies: readonly CopyCell[];
}

export interface ShardGrid extends Page<ShardColumn> {
  /** Empty if the cluster has no indices. */
  readonly indexName: string;
}

export interface MoveRow {
  readonly indexName: string;
  readonly shard: number;
  readonly role: "primary" | "replica";
  /** Node that the copy moves away from. Empty if the recovery is not part of a move. */
  readonly fromNode: string;
  readonly toNode: string;
  /** Node of the primary, which sends the documents. */
  readonly sourceNode: string;
  readonly sinceMs: number;
  readonly doneBytes: number | null;
  readonly totalBytes: number | null;
}

/** Unassigned copies with the same reason. */
export interface UnassignedGroup {
  readonly role: "primary" | "replica";
  readonly reason: string;
  /** Explanation for the first copy in the group, such as its last failure, or empty. */
  readonly detail: string;
  readonly copiesCount: number;
  readonly sinceMs: number;
  readonly examples: readonly { readonly indexName: string; readonly shard: number }[];
  /**
   * Advice of the leader for the first shard in `examples`. Null if the leader gave none, or if the
   * dashboard did not request it because only the first groups get advice.
   */
  readonly advice: { readonly text: string; readonly commands: readonly string[] } | null;
}

export interface HistoryRow {
  readonly seq: number;
  readonly atMs: number;
  readonly indexName: string;
  readonly shard: number;
  readonly event: string;
  readonly fromNode: string;
  readonly toNode: string;
  readonly reason: string;
  /** Author of the decision, such as `planner` or `operator ann`. */
  readonly origin: string;
}

/**
 * Rates and latencies of this master since the previous sample. A latency is null if there was no
 * request to measure.
 */
export interface LatencySample {
  readonly atMs: number;
  readonly callsPerSec: number;
  readonly changesPerSec: number;
  /**
   * Duration of a linearizable read. It is only measured while the dashboard is open in a browser.
   */
  readonly readMs: number | null;
  readonly callP99Ms: number | null;
  readonly commitMedianMs: number | null;
  readonly commitP99Ms: number | null;
}

/** Oldest sample first. */
export interface LatencyHistory {
  readonly nowMs: number;
  readonly measuredBy: string;
  readonly samples: readonly LatencySample[];
}
