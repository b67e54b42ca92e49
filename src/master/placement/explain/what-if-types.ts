/**
 * Input and result of `quidditch-admin plan` (what-if.ts): hypothetical changes of the cluster, and
 * the steps of shard copies that would follow.
 */
import type { CopyRole } from "../../../common/model/model.js";
import type { CopyRef, Decision } from "../rules/decision.js";

/** Empty lists and objects mean no change. */
export interface Hypothetical {
  readonly drain: readonly string[];
  readonly addNodes: readonly {
    readonly count: number;
    readonly tier: string;
    readonly labels: Readonly<Record<string, string>>;
    /** 0 if unknown. */
    readonly diskBytes: number;
  }[];
  /** Null removes a cluster setting. */
  readonly settings: Readonly<Record<string, string | null>>;
  readonly indexSettings: Readonly<Record<string, Readonly<Record<string, string | null>>>>;
  /** Removes all nodes with this label. */
  readonly removeZone?: { readonly attribute: string; readonly value: string };
  readonly removeNodes: readonly string[];
}

/** A move, role change or assignment of a copy. Steps of the same `round` run at the same time. */
export interface WhatIfStep extends CopyRef {
  readonly round: number;
  readonly kind: "relocate" | "swap" | "place";
  readonly cause: "must_leave" | "balance" | "place";
  readonly indexUuid: string;
  readonly role: CopyRole;
  /** Empty for an unassigned copy. */
  readonly fromNode: string;
  readonly toNode: string;
  /** True if the copy starts from the files that `toNode` still has. */
  readonly isResumed: boolean;
  /** Set if the copy gets its documents from a snapshot. */
  readonly isRestored?: true;
  /** Bytes to transfer, or 0 if the step transfers no data or the size is unknown. */
  readonly bytes: number;
  /** Minimum number of active copies of the shard during the step. */
  readonly activeCopiesLeast: number;
  /** Version of the shard's record when the plan was created. */
  readonly shardVersion: number;
}

export interface WhatIfRound {
  readonly round: number;
  readonly steps: number;
  readonly bytes: number;
  /** Minimum number of active copies of a shard that the round changes. */
  readonly activeCopiesLeast: number;
  /** Number of shards that have at most one active copy, although their index has replicas. */
  readonly shardsAtRiskCount: number;
}

export interface WhatIfNode {
  readonly nodeId: string;
  readonly copies: number;
  readonly primaries: number;
  readonly bytesAtEnd: number;
  /** Maximum disk usage during the plan. Copies that are leaving still count. */
  readonly bytesPeak: number;
  /** 0 if unknown. */
  readonly diskTotalBytes: number;
}

export interface WhatIfUnassigned extends CopyRef {
  readonly role: CopyRole;
  readonly why: Decision;
}

export interface WhatIfPlan {
  /** Hash of `version` (that of the cluster state), the hypothetical changes and the steps. */
  readonly id: string;
  readonly version: number;
  readonly hypothetical: Hypothetical;
  /** The first steps in order, up to a limit. `stepsCount` counts all steps. */
  readonly steps: readonly WhatIfStep[];
  readonly stepsCount: number;
  readonly rounds: readonly WhatIfRound[];
  readonly bytesTotal: number;
  /** Sorted by ID. The IDs of new nodes start with `+`. */
  readonly nodes: readonly WhatIfNode[];
  readonly imbalanceBefore: number;
  readonly imbalanceAfter: number;
  readonly unassigned: readonly WhatIfUnassigned[];
  readonly unassignedCount: number;
  /** Number of shards whose primary stays unassigned. */
  readonly unusableShardsCount: number;
  /** Number of shards of deleted indices that could no longer be restored. */
  readonly lostDeletedShardsCount: number;
  /**
   * False if the simulation stopped at its limit of rounds or searches, so more steps may follow.
   */
  readonly isComplete: boolean;
}

export type WhatIfResponse =
  | { readonly ok: true; readonly plan: WhatIfPlan }
  | { readonly ok: false; readonly problem: string };
