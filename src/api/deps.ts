/** Interfaces of the rest of the process that the gRPC and HTTP servers use. */
import type { CancelSignal } from "../base/cancel-signal.js";
import type { LeaderStats } from "../placement/view/leader-stats.js";
import type { PlannedRelocation } from "../placement/explain/what-if.js";
import type { UsageSample } from "../placement/explain/growth.js";
import type { LossReport } from "../placement/explain/loss-check.js";
import type { Hypothetical, WhatIfAnswer } from "../placement/explain/what-if-types.js";
import type { Audit } from "../security/audit/audit-log.js";
import type { Clock } from "../base/clock.js";
import type { Finding } from "../base/finding.js";
import type { Logger } from "../base/log.js";
import type {
  BackupAdmin,
  CareFigures,
  LogAdmin,
  MemberAdmin,
  MoveAdmin,
  UpgradeAdmin,
  WriteFigures,
} from "../cluster/member.js";
import type { ControlPlane } from "../cluster/control-plane.js";
import type { Controller, LeaderQueries } from "../data-nodes/controller.js";
import type { NodeRegister } from "../state/commands/nodes.js";
import type { ClusterState } from "../state/model.js";
import type { FindingsReport } from "./findings/report.js";
import type { RefusedNodes } from "./findings/refused-nodes.js";
import type { ClusterMetrics } from "./metrics.js";

/** Liveness and reports of data nodes. Only the leader knows them. */
export type NodeReports = Pick<
  Controller,
  "heartbeat" | "lastSeenMs" | "shardFigures" | "mayRegister" | "answers"
>;

/**
 * Computes placement plans that can take seconds, without blocking the event loop. Rejects with
 * `overloaded` if too many computations wait, and with `cancelled` if the signal is aborted.
 */
export interface WhatIfRunner {
  plan(
    question: {
      readonly state: ClusterState;
      readonly leaderStats: LeaderStats;
      readonly hypothetical: Hypothetical;
    },
    signal: CancelSignal,
  ): Promise<WhatIfAnswer>;
  /** Returns the moves that would balance the named indices, or all indices if there is no name. */
  rebalance(
    question: { readonly state: ClusterState; readonly indexNames: readonly string[] },
    signal: CancelSignal,
  ): Promise<readonly PlannedRelocation[]>;
  /** Simulates the loss of each node and zone. Any other computation prevents or cancels it. */
  losses(
    question: {
      readonly state: ClusterState;
      readonly leaderStats: LeaderStats;
      readonly history: readonly UsageSample[];
    },
    signal: CancelSignal,
  ): Promise<LossReport>;
}

/** The numbers are for display only. */
export interface MemberStatus {
  readonly isLeader: boolean;
  readonly appliedIndex: number;
  /** Number of voting masters. 0 if unknown. */
  readonly votersCount: number;
  /**
   * Hash of the applied state. Members with the same `appliedIndex` have the same hash. Empty at
   * first.
   */
  readonly stateHash: string;
  /** True if the data of this member is damaged or outdated. It then serves no requests. */
  readonly isSuspect: boolean;
  /** Reason why this member cannot serve a cluster. Undefined if it can, or is starting. */
  readonly waitsBecause: string | undefined;
  /** Undefined on Kubernetes, and before the member takes part in the cluster. */
  readonly care: CareFigures | undefined;
}

export interface RaftStatus extends MemberStatus {
  readonly term: number;
  readonly commitIndex: number;
  /** Undefined before the member takes part in the cluster. */
  readonly wal: WalFigures | undefined;
  /** Number of messages to and from other members that were dropped. */
  readonly droppedMessages: number;
}

export interface KubernetesFigures {
  readonly epoch: number;
  readonly writes: WriteFigures;
}

/** Performance of the log's disk since the process started. */
export interface WalFigures {
  readonly batchesCount: number;
  readonly writtenBytes: number;
  readonly queuedCount: number;
  readonly lastSyncMs: number;
  readonly maxSyncMs: number;
}

/** This process, as OpenSearch clients see a node. */
export interface SelfView {
  readonly nodeId: string;
  readonly version: string;
  /** host:port for other machines. */
  readonly grpcAddress: string;
  /** host:port for other machines. */
  readonly httpAddress: string;
  /** Undefined on Kubernetes. */
  readonly dataDirectory: string | undefined;
}

/** Levels of log lines, the least important first. */
export const loggedLevels = ["debug", "info", "warn", "error"] as const;

export interface LogLevels {
  readonly configured: (typeof loggedLevels)[number];
  setFor(level: (typeof loggedLevels)[number], forMs: number): void;
}

/** Shared by the gRPC and the HTTP server. */
export interface ServerDeps {
  readonly self: SelfView;
  readonly controlPlane: ControlPlane;
  readonly nodeReports: NodeReports;
  readonly leaderQueries: LeaderQueries;
  readonly whatIf: WhatIfRunner;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: ClusterMetrics;
  /** Undefined if the audit log is off. */
  readonly audit?: Audit | undefined;
  /**
   * Conditions of this member that only the rest of the process knows, such as its certificates.
   */
  readonly ownFindings?: () => readonly Finding[];
  /**
   * Findings about the cluster. `isForwarded` is true if another member asks, which
   * takes this one for the leader.
   */
  readonly findings?: (isForwarded: boolean) => Promise<FindingsReport>;
  /** Returns undefined on other members than the leader, and before its first check. */
  readonly lossReport?: () => LossReport | undefined;
  /** Warnings about this member, in sentences. */
  readonly warnings?: () => readonly string[];
  /** The warnings that explain why other masters cannot connect. */
  readonly distrustedPeers?: () => readonly string[];
  readonly refusedNodes?: Pick<RefusedNodes, "add" | "resolve">;
  /** True if the gRPC API accepts plain text. Data nodes with TLS then do the same. */
  readonly acceptsPlainText?: boolean;
  /** Time until the first certificate of this member expires. */
  readonly certificateLeftMs?: () => number;
  readonly logLevels?: LogLevels;
  readonly newRequestId?: () => string;
  /** Returns a new allocation ID. */
  readonly newId: () => string;
  readonly memberStatus: () => MemberStatus;
  /** Omitted on Kubernetes. */
  readonly raftStatus?: () => RaftStatus;
  /** Omitted in a Raft cluster. Returns undefined before the member takes part in the cluster. */
  readonly kubernetesFigures?: () => KubernetesFigures | undefined;
  readonly memberAdmin?: MemberAdmin;
  readonly upgradeAdmin?: UpgradeAdmin;
  /** Omitted in a Raft cluster, where each member has its own log. */
  readonly logAdmin?: LogAdmin | undefined;
  /** Called when a data node tries to register, even if there is no leader. */
  readonly onArrival?: (node: NodeRegister) => void;
  readonly backups?: BackupAdmin;
  readonly moveAdmin?: MoveAdmin;
}
