/**
 * Everything that the gRPC and HTTP servers need from the rest of the process. In this file,
 * "Kubernetes mode" means that the masters (also called members) store their log in the Kubernetes
 * API instead of using Raft.
 */
import type { CancelSignal } from "../../common/base/cancel-signal.js";
import type { LeaderStats } from "../placement/view/leader-stats.js";
import type { PlannedRelocation } from "../placement/explain/what-if.js";
import type { UsageSample } from "../placement/explain/growth.js";
import type { LossReport } from "../placement/explain/loss-check.js";
import type { Hypothetical, WhatIfResponse } from "../placement/explain/what-if-types.js";
import type { Audit } from "../../common/security/audit/audit-log.js";
import type { Clock } from "../../common/base/clock.js";
import type { Finding } from "../../common/base/finding.js";
import type { Logger } from "../../common/base/log.js";
import type {
  BackupAdmin,
  SelfCheckStats,
  LogAdmin,
  MemberAdmin,
  MoveAdmin,
  UpgradeAdmin,
  WriteStats,
} from "../cluster/member.js";
import type { ControlPlane } from "../cluster/control-plane.js";
import type { Controller, LeaderQueries } from "../leader/controller.js";
import type { NodeRegister } from "../state/commands/nodes.js";
import type { ClusterState } from "../../common/model/model.js";
import type { EventJournal } from "./event-journal.js";
import type { FindingsReport } from "./findings-report.js";
import type { RefusedNodes } from "./refused-nodes.js";
import type { ClusterMetrics } from "./metrics.js";

/** Liveness and reports of data nodes. Only the leader knows them. */
export type NodeReports = Pick<
  Controller,
  "heartbeat" | "lastSeenMs" | "shardStats" | "refreshShardStats" | "mayRegister" | "responds"
>;

/**
 * Computes placement plans that can take seconds, without blocking the event loop. Rejects with
 * `overloaded` if too many computations are running, and with `cancelled` if the signal is aborted.
 */
export interface WhatIfRunner {
  plan(
    question: {
      readonly state: ClusterState;
      readonly leaderStats: LeaderStats;
      readonly hypothetical: Hypothetical;
    },
    signal: CancelSignal,
  ): Promise<WhatIfResponse>;
  /**
   * Returns the moves that would balance the indices in `indexNames`, or all indices if that list
   * is empty.
   */
  rebalance(
    question: { readonly state: ClusterState; readonly indexNames: readonly string[] },
    signal: CancelSignal,
  ): Promise<readonly PlannedRelocation[]>;
  /**
   * Simulates the loss of each node and zone. This has the lowest priority: the promise rejects if
   * any other computation is running or starts.
   */
  losses(
    question: {
      readonly state: ClusterState;
      readonly leaderStats: LeaderStats;
      readonly history: readonly UsageSample[];
    },
    signal: CancelSignal,
  ): Promise<LossReport>;
}

export interface MemberStatus {
  readonly isLeader: boolean;
  readonly appliedIndex: number;
  /** Number of voting masters, or 0 if unknown. */
  readonly votersCount: number;
  /**
   * Hash of the applied state, or empty if there is none yet. Members with the same `appliedIndex`
   * have the same hash.
   */
  readonly stateHash: string;
  /** Resolves when `stateHash` can be read without a long pause. */
  readonly hashed?: (() => Promise<void>) | undefined;
  /** True if the data of this member is damaged or outdated. It then serves no requests. */
  readonly isSuspect: boolean;
  /** Reason why this member cannot serve a cluster. Undefined if it can, or is starting. */
  readonly waitsBecause: string | undefined;
  /**
   * Node ID of the leader of the cluster that this member waits to join, if that leader responds.
   */
  readonly reachedLeaderId?: string | undefined;
  /**
   * Results of a Raft member's checks of its disk, its state and the lag of its followers.
   * Undefined in Kubernetes mode, and before the member has joined.
   */
  readonly selfCheck: SelfCheckStats | undefined;
  /** Time for which the log has waited for its disk, if that was long and is recent. */
  readonly slowSyncMs?: number | undefined;
}

export interface RaftStatus extends MemberStatus {
  readonly term: number;
  readonly commitIndex: number;
  /** Undefined before the member takes part in the cluster. */
  readonly wal: WalUsageStats | undefined;
  readonly droppedMessages: number;
}

export interface KubernetesStats {
  readonly epoch: number;
  readonly writes: WriteStats;
}

/** Statistics of Raft's write-ahead log (WAL) since the process started. */
export interface WalUsageStats {
  readonly batchesCount: number;
  readonly writtenBytes: number;
  readonly queuedCount: number;
  readonly lastSyncMs: number;
  readonly maxSyncMs: number;
}

/** Identity of this master, which OpenSearch clients see as a node. */
export interface SelfView {
  readonly nodeId: string;
  readonly version: string;
  /** host:port at which other machines reach the gRPC API. */
  readonly grpcAddress: string;
  /** host:port at which other machines reach the HTTP API. */
  readonly httpAddress: string;
  readonly hasHttpTls?: boolean;
  /** Undefined in Kubernetes mode. */
  readonly dataDirectory: string | undefined;
}

export const loggedLevels = ["debug", "info", "warn", "error"] as const;

export interface LogLevels {
  readonly configured: (typeof loggedLevels)[number];
  setFor(level: (typeof loggedLevels)[number], forMs: number): void;
}

/** Size of the largest state that a master can hold. */
export interface Capacity {
  readonly nodeId: string;
  readonly bytes: number;
  /** At least `bytes`, because a short peak of the heap does not lower it. Default: `bytes`. */
  readonly lastingBytes?: number;
}

export interface ServerDeps {
  readonly self: SelfView;
  readonly controlPlane: ControlPlane;
  readonly nodeReports: NodeReports;
  readonly leaderQueries: LeaderQueries;
  readonly whatIf: WhatIfRunner;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: ClusterMetrics;
  readonly audit?: Audit | undefined;
  /** Problems of this member that are detected outside the API, such as expired certificates. */
  readonly ownFindings?: () => readonly Finding[];
  /**
   * Returns the problems of the cluster that `status` shows. `isForwarded` is true if the caller is
   * another member that assumes that this one is the leader.
   */
  readonly findings?: (isForwarded: boolean) => Promise<FindingsReport>;
  readonly journal?: EventJournal;
  /** Last simulation of node and zone losses. Undefined on followers, and before the first run. */
  readonly lossReport?: () => LossReport | undefined;
  /** Warnings about this member, in sentences. */
  readonly warnings?: () => readonly string[];
  /** The entries of `warnings` about other masters whose certificates prevent a connection. */
  readonly distrustedPeers?: () => readonly string[];
  readonly refusedNodes?: Pick<RefusedNodes, "add" | "resolve">;
  /**
   * True if the gRPC API accepts plain text. Data nodes that use TLS then accept plain text, too.
   */
  readonly acceptsPlainText?: boolean;
  /**
   * Time until the earliest expiry among the certificates of this member, negative once it has
   * passed.
   */
  readonly certificateLeftMs?: () => number;
  /** Size of the largest state that this master can hold. */
  readonly capacity?: Required<Omit<Capacity, "nodeId">>;
  /** The same for each master that responds. Empty if `neededBytes` fit into any master. */
  readonly capacities?: (neededBytes: number) => Promise<readonly Capacity[]>;
  readonly logLevels?: LogLevels;
  readonly newRequestId?: () => string;
  readonly newId: () => string;
  readonly memberStatus: () => MemberStatus;
  /** Omitted in Kubernetes mode. */
  readonly raftStatus?: () => RaftStatus;
  /** Omitted in a Raft cluster. Returns undefined before the member takes part in the cluster. */
  readonly kubernetesStats?: () => KubernetesStats | undefined;
  readonly memberAdmin?: MemberAdmin;
  readonly upgradeAdmin?: UpgradeAdmin;
  /** Present only in Kubernetes mode, where all masters share one log. */
  readonly logAdmin?: LogAdmin | undefined;
  /** Called when a data node tries to register, even if there is no leader. */
  readonly onRegistration?: (node: NodeRegister) => void;
  readonly backups?: BackupAdmin;
  readonly moveAdmin?: MoveAdmin;
}
