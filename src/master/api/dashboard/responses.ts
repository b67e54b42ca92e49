/**
 * Types of the responses for the dashboard page. The page is compiled for browsers and imports only
 * this file from the server, so this file may import only types. Times are in milliseconds since
 * the Unix epoch. The page calculates ages from `nowMs` in the same response, because the clock of
 * the browser may be wrong.
 */
import type { Heading } from "../../../common/base/finding.js";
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

/** An operation that has begun and not ended, such as a drain or a rollout. */
export interface Pending {
  readonly kind: string;
  readonly subject: string;
  readonly text: string;
  readonly owner: string;
  /** Both times are 0 if they are unknown. */
  readonly sinceMs: number;
  readonly endsAtMs: number;
  /** Arguments of `quidditch-admin`, or empty. */
  readonly cancelCommand: string;
}

export interface Summary {
  /** The first of `pendingCount` operations, oldest first. */
  readonly pending: readonly Pending[];
  readonly pendingCount: number;
  readonly changedSettingsCount: number;
  /** Number of deleted indices that can be restored. */
  readonly deletedIndicesCount: number;
  readonly lastBackup: { readonly atMs: number; readonly version: number } | null;
  readonly restorePoints: readonly RestorePoint[];
  /** True if this master cannot store new versions of the state, because its disk is full. */
  readonly isBehind: boolean;
}

/** Has the fields of the message with this name in proto/admin.proto. */
export interface RestorePoint {
  readonly repository: string;
  readonly policy: string;
  readonly isKnown: boolean;
  readonly restorableAtMs: number;
  readonly testedAtMs: number;
  readonly missingIndicesCount: number;
}

export interface Overview extends Summary {
  /** Identifies this content. A request with `?after=TAG` waits until the content changes. */
  readonly tag: string;
  readonly nowMs: number;
  readonly clusterName: string;
  readonly clusterUuid: string;
  readonly version: number;
  readonly answeredBy: string;
  readonly health: Health;
  readonly heading: Heading;
  /** Problems of the cluster, most important first. Only the first few of each kind are listed. */
  readonly findings: readonly TimedFinding[];
  readonly omittedFindingsCount: number;
  /** Names of the first zones in which no data node runs. */
  readonly lostZones: readonly string[];
  readonly leader: Leadership;
  /** Earlier leaders that this master has seen, newest first. */
  readonly earlierLeaders: readonly Leadership[];
  /**
   * Time at which this master last received statistics of the data nodes, if they are old: there
   * is no leader, or it has sent none for `figuresAgeMsMax`. Null if they are current or absent.
   */
  readonly figuresAtMs: number | null;
  readonly masters: readonly Master[];
  /** False without a current list from the leader. `silentSeconds` of `masters` is then unknown. */
  readonly isContactKnown: boolean;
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
  /** Empty if the node lacks the label that names zones. */
  readonly zone: string;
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

export function isDown({ status }: DataNodeRow): boolean {
  return status === "offline" || status === "stopped";
}

/** Indices are sorted by health, worst first, then by name. */
export interface IndexRow {
  readonly name: string;
  readonly health: Health;
  readonly isOpen: boolean;
  readonly shardsCount: number;
  readonly activeCount: number;
  readonly wantedCount: number;
  /** The documents and both sizes are null if no node has reported them. */
  readonly docsCount: number | null;
  readonly primaryBytes: number | null;
  readonly totalBytes: number | null;
  /**
   * Health of each of the first `listedShardsMax` shards, as one letter: g (green), y (yellow) or r
   * (red).
   */
  readonly shards: string;
}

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
  /** Figures of the primary. Null if no node has reported them. */
  readonly docsCount: number | null;
  readonly bytes: number | null;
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
  /** Set for a restore, as `repository:name`. */
  readonly snapshot?: string;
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

/** Numbers of copies on one node, or in one zone. */
export interface CopyCounts {
  /** Started copies, including those that are moving away. */
  readonly activeCount: number;
  readonly incomingCount: number;
  readonly leavingCount: number;
  /** Unassigned copies that were there last. */
  readonly missingCount: number;
}

export interface MapNode
  extends CopyCounts, Pick<DataNodeRow, "nodeId" | "status" | "diskStage" | "cpuPercent"> {
  /** Used share of the disk, from 0 to 1. Null if it is unknown. */
  readonly diskShare: number | null;
  readonly intents: readonly Intent["kind"][];
}

export interface Zone extends CopyCounts {
  /** Empty for the nodes without a zone. */
  readonly name: string;
  readonly nodesCount: number;
  /** Number of nodes that are offline or stopped. */
  readonly downCount: number;
  /** By name. A very large zone omits some nodes, preferably those without problems. */
  readonly nodes: readonly MapNode[];
}

export interface ZoneMap {
  readonly nowMs: number;
  /** The node label whose values are the zones. */
  readonly label: string;
  readonly zonesCount: number;
  readonly zones: readonly Zone[];
}

export interface NamedValue {
  readonly name: string;
  readonly value: string;
}

export interface NodeCopy extends CopyCell, Pick<ShardColumn, "docsCount" | "bytes"> {
  readonly indexName: string;
  readonly shard: number;
}

/** A data node, and a page of its copies, with the started ones last. */
export interface NodeDetails extends Page<NodeCopy>, Pick<Overview, "findings"> {
  readonly node: DataNodeRow;
  /** False for a removed node, and for one that is not a data node. */
  readonly canHoldCopies: boolean;
  /** Labels, and other values with which the node has registered. */
  readonly attributes: readonly NamedValue[];
  /** Time at which the node joined or, if it is offline or stopped, left. Null if unknown. */
  readonly sinceMs: number | null;
  /** Sums of the active copies. These and the rates are null if they are unknown. */
  readonly docsCount: number | null;
  readonly bytes: number | null;
  readonly searchPerSec: number | null;
  readonly indexingPerSec: number | null;
}

export interface IndexDetails extends IndexRow, Pick<Overview, "findings"> {
  /** URL of the search page of a data node, or an empty text. */
  readonly searchPage: string;
  readonly nowMs: number;
  readonly createdAtMs: number;
  readonly replicasCount: number;
  readonly settings: readonly NamedValue[];
  /** The first of `aliasesCount` aliases. The value describes the options and the filter. */
  readonly aliases: readonly NamedValue[];
  readonly aliasesCount: number;
  readonly stream?: string;
  readonly lifecycle?: { readonly policy: string; readonly state: string };
}

/** A field of a mapping. The name is its path, and the value lists its other parameters. */
export interface FieldRow extends NamedValue {
  readonly type: string;
  /** Absent for a declared field. `mixed` means that a value does not fit the guessed type. */
  readonly guess?: "fits" | "mixed";
}

export interface WaitingCopy extends Pick<
  UnassignedGroup,
  "role" | "reason" | "detail" | "sinceMs"
> {
  /** The leader's next step for the copy, or empty. */
  readonly next: string;
  /** The decision of the placement rules for the best nodes. */
  readonly nodes: readonly NamedValue[];
  readonly omittedNodesCount: number;
}

/** Reasons why the copies of one shard are unassigned. */
export interface Explanation {
  readonly nowMs: number;
  readonly copies: readonly CopyCell[];
  readonly unassigned: readonly WaitingCopy[];
  readonly advice: UnassignedGroup["advice"];
  /** Reason why the leader gave no explanation, or empty. */
  readonly problem: string;
}

export const timelineKinds = ["leader", "master", "node", "setting", "index", "copy"] as const;
export type TimelineKind = (typeof timelineKinds)[number];

export interface TimelineRow {
  readonly atMs: number;
  readonly kind: TimelineKind;
  /** Name of the master, node, setting or index. Empty if there are several, or none. */
  readonly subject: string;
  readonly text: string;
  /** Author of the change, or empty. */
  readonly origin: string;
}

export interface Timeline extends Page<TimelineRow> {
  /** Time of the oldest event that the masters have in memory. Null if there is none. */
  readonly journalSinceMs: number | null;
}

/** A cluster setting that is set, or that will be set again at an expiry. */
export interface SettingRow extends NamedValue {
  /** Empty if the setting has no default. */
  readonly defaultValue: string;
  /** Null if the change is older than the history of settings. */
  readonly change: { readonly atMs: number; readonly owner: string } | null;
  readonly expiry: { readonly atMs: number; readonly value: string } | null;
}

export interface DeletedIndexRow {
  readonly name: string;
  readonly uuid: string;
  readonly shardsCount: number;
  readonly deletedAtMs: number;
  readonly keptUntilMs: number;
  /** Number of shards without a complete copy on a running node. */
  readonly unavailableCount: number;
  /** Arguments of `quidditch-admin`. */
  readonly restoreCommand: string;
}

/** See `LifecycleStepInfo` in lifecycle.proto. */
export interface PlannedStep {
  readonly text: string;
  readonly atMs: number | null;
  readonly afterMs: number;
  readonly condition: string;
  readonly earlierIf: string;
  readonly problem: string;
}

/** See `IndexLifecycleInfo` in lifecycle.proto. */
export interface IndexPlan {
  readonly indexName: string;
  readonly status: string;
  readonly message: string;
  readonly remedy: string;
  readonly steps: readonly PlannedStep[];
  readonly finalWait: string;
}

export interface IndexPlans {
  readonly nowMs: number;
  readonly plans: readonly IndexPlan[];
  /** The reason why the leader sent no plans, or empty. */
  readonly problem: string;
}

/** An index of a data stream, with the period in which it received the writes. */
export interface StreamBar {
  readonly name: string;
  readonly state: string;
  readonly fromMs: number;
  /** Null for the write index. */
  readonly untilMs: number | null;
}

export interface StreamRow extends Pick<IndexRow, "name" | "health" | "docsCount" | "totalBytes"> {
  /** The policy of the write index, or empty. */
  readonly policy: string;
  readonly indicesCount: number;
  /** The newest indices, oldest first. */
  readonly bars: readonly StreamBar[];
  /** The plans of the write index, and of the oldest index in each state. */
  readonly plans: readonly IndexPlan[];
}

export type StreamList = Page<StreamRow> &
  Pick<IndexPlans, "problem"> &
  Pick<IndexDetails, "searchPage">;
