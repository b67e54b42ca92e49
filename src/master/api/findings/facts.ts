/**
 * Input for the findings (problems that `status` shows). monitor.ts collects these facts, and
 * cluster-findings.ts evaluates them.
 */
import type { Finding } from "../../../common/base/finding.js";
import type { WaitingMaster } from "../../cluster/member.js";
import type { LifecycleHealth, SnapshotHealth } from "../../leader/controller.js";
import type {
  DiskStats,
  NodeConnectionProblem,
  UnconvertedCopy,
} from "../../placement/view/leader-stats.js";
import type { ClusterState, Backend } from "../../../common/model/model.js";
import type { FeatureNeed } from "./feature-findings.js";
import type { LossResult } from "./loss-risks.js";
import type { CauseGroup } from "./missing-copies.js";
import type { ShardAdvice } from "./shard-advice.js";

export interface MasterFacts {
  readonly nodeId: string;
  readonly peerAddress?: string;
  readonly isVoter: boolean;
  /**
   * True for a spare: a learner that is kept to replace a lost voter automatically. False for a
   * former voter that gets its vote back when it returns.
   */
  readonly isSpare: boolean;
  /**
   * True if the leader has received a recent message from this master. Without a leader, true if
   * this master responds to the member that collects the facts.
   */
  readonly isResponding: boolean;
  /**
   * Reason why the API of this master does not respond, such as "its certificate has expired", or
   * empty if the API responds or the reason is unknown.
   */
  readonly silence: string;
  /** True if a master runs at the address of this member, but has no data of a cluster. */
  readonly hasEmptyDisk?: boolean;
  /** True if the master is in contact with the other masters, but its gRPC API does not respond. */
  readonly hasSilentApi: boolean;
  /** True if the member comes from a restored backup, and has not joined since the restore. */
  readonly isPlaceholder: boolean;
  readonly lagEntriesCount: number;
  readonly disk: "unknown" | "ok" | "low" | "full";
  /** Findings that the master reports about itself. Undefined if it does not respond. */
  readonly own: readonly Finding[] | undefined;
}

export interface NodeAccess {
  /** True if the data node responds to calls from the leader. */
  readonly isReachable: boolean;
  /**
   * Time since the last heartbeat or, before the first one, since this leader first saw the node's
   * process. Undefined for older data nodes, which send no heartbeats.
   */
  readonly heartbeatAgeMs: number | undefined;
  /** True if the leader has received a heartbeat from the current process of the node. */
  readonly hasSentHeartbeat: boolean;
  /** Failed connections to masters and other data nodes, as this node reports them. */
  readonly connectionProblems: readonly NodeConnectionProblem[];
}

export interface DataNodeFacts {
  /** Wall clock time of the last message from the node, or undefined if this leader has none. */
  readonly lastSeenMs: number | undefined;
  readonly disk: DiskStats | undefined;
  /** Includes the copies that are moving away. */
  readonly copiesCount: number;
  /** Number of copies that the node has been opening for a long time. */
  readonly unopenedCount?: number;
  readonly unconverted?: readonly UnconvertedCopy[] | undefined;
  /** Known to the leader only. */
  readonly access?: NodeAccess;
}

/** The node has the last copy of a shard that cannot move, or has not reported its shards. */
export type DrainObstacle = "last_copy" | "no_report";

export interface UnusedCopy {
  readonly indexName: string;
  readonly shard: number;
  readonly nodeId: string;
}

/** Shards on the disks of data nodes that the cluster neither uses nor deletes. */
export interface DanglingShards {
  /** Names of indices that the cluster does not know; at most 100. */
  readonly indexNames: readonly string[];
  /** UUIDs of the dangling indices with the first name. Go data nodes report an empty one. */
  readonly firstUuids?: readonly string[];
  readonly indicesCount: number;
  /** Copies of known indices that were replaced while their node was away. */
  readonly unusedCount: number;
  readonly unusedExample: UnusedCopy | undefined;
}

export interface ClusterFacts {
  readonly state: ClusterState;
  /** Current wall-clock time, comparable to the timestamps in the cluster state. */
  readonly nowMs: number;
  /** Node ID, or empty if there is no leader. */
  readonly leaderId: string;
  /**
   * Wall clock time at which this member lost the leader, or undefined if it has one or never had
   * one.
   */
  readonly leaderLostMs: number | undefined;
  /** Backend that stores the replicated log: Raft or the Kubernetes API. */
  readonly backend: Backend;
  /**
   * Message that names the new location of the cluster. Undefined unless the cluster has moved
   * between Raft and Kubernetes.
   */
  readonly movedTo: string | undefined;
  /** Set until a move has ended. `blockedBecause` is the reason why it needs an operator. */
  readonly pendingMove?: { readonly blockedBecause: string | undefined };
  /** Reason why this member is not serving a cluster yet. */
  readonly waitsBecause: string | undefined;
  /** Leader of the cluster that this member waits to join, if that leader responds. */
  readonly reachedLeaderId?: string | undefined;
  readonly masters: readonly MasterFacts[];
  /** Known to the leader only. */
  readonly dataNodes: ReadonlyMap<string, DataNodeFacts>;
  /**
   * Drained nodes that are not empty even without their assigned copies. Known to the leader only.
   */
  readonly unfinishedDrains?: ReadonlyMap<string, DrainObstacle>;
  /** Shard copies that are not active, grouped by cause. */
  readonly missing: readonly CauseGroup[];
  /**
   * For some groups in `missing`, the reason and remedy for the example shard of the group. Known
   * to the leader only.
   */
  readonly advice: ReadonlyMap<CauseGroup, ShardAdvice>;
  /**
   * If many data nodes were lost at once (see state/nodes/mass-loss.ts), the time until which the
   * copies of each node wait for its return, on the clock of `nowMs`. Known to the leader only.
   */
  readonly massLossEndsMs?: ReadonlyMap<string, number>;
  /** Result of the leader's last simulation of losing each node and zone (see loss-risks.ts). */
  readonly losses?: LossResult | undefined;
  readonly dangling: DanglingShards;
  /** The guessed fields with values of several types, by the name of their index. */
  readonly mixedFields?: ReadonlyMap<string, readonly string[]>;
  readonly featureNeeds?: readonly FeatureNeed[];
  /** Known to the leader only. */
  readonly snapshots?: SnapshotHealth | undefined;
  /** Known to the leader only. */
  readonly lifecycle?: LifecycleHealth | undefined;
  readonly canFinishUpgrade: boolean;
  /** The last and the next automatic membership change, as sentences. */
  readonly automaticChanges?: readonly string[];
  /** True if a lost master is not replaced because the masters run different releases. */
  readonly waitsForUpgrade?: boolean;
  readonly waitingMasters?: readonly WaitingMaster[];
}
