/** The facts that each placement rule must state in rule-table.ts. */
import type { OwnedSetting } from "../../../common/model/settings-table.js";
import type { CopyQuestion, Decision, NodeQuestion, SoftDecision } from "./decision.js";

/** The deciders that OpenSearch lists for a node, in its order. */
export const openSearchDeciders = [
  "max_retry",
  "replica_after_primary_active",
  "cluster_concurrent_recoveries",
  "enable",
  "node_version",
  "snapshot_in_progress",
  "restore_in_progress",
  "filter",
  "same_shard",
  "disk_threshold",
  "throttling",
  "shards_limit",
  "awareness",
  "load_awareness",
  "target_pool",
  "remote_store_migration",
] as const;

type OpenSearchName =
  | (typeof openSearchDeciders)[number]
  | "cluster_rebalance"
  | "concurrent_rebalance"
  | "rebalance_only_when_active";

export interface Checks<Result extends Decision = Decision> {
  /** Decides whether an unassigned copy may be placed now, regardless of the node. */
  readonly canAllocate?: (question: CopyQuestion) => Decision;
  /** Decides whether a copy may be placed on a node, or moved to it. */
  readonly canPlace?: (question: NodeQuestion) => Result;
  /** Follows `canPlace` if a move only improves the balance. */
  readonly canBalanceTo?: (question: NodeQuestion) => Result;
  /** Decides whether a copy may stay on its node. Undefined if the rule moves no copy away. */
  readonly canRemain?: ((question: NodeQuestion) => Result) | undefined;
  /** Decides whether a copy may be rebalanced now, regardless of the target node. */
  readonly canRebalance?: (question: CopyQuestion) => Result;
}

/**
 * For speed, the planner (balancer/) has its own form of each rule that it `checks`, and
 * properties.slow.test.ts compares the two. It may ignore a rule only if the rule rejects no node
 * and no move, because it would plan a rejected step again and again.
 */
type PlannedChecks =
  | (Checks & { readonly planner: "checks"; readonly canPlace?: never })
  | (Checks & { readonly planner: "checks"; readonly canRemain: Checks["canRemain"] })
  | (Checks<SoftDecision> & { readonly planner: "ignores" });

export type Rule<Code extends string> = PlannedChecks & {
  /** Settings that control the rule, except those whose names contain a node attribute. */
  readonly settings: readonly OwnedSetting[];
  readonly openSearchName: OpenSearchName | undefined;
  readonly reasons: Readonly<Record<Code, Reason>>;
};

/** A function in explain/remedies.ts, which proposes changes that remove a rejection. */
export type RemedyName =
  | "none"
  | "retry"
  | "clearIntents"
  | "returnNode"
  | "returnHolder"
  | "resolveDangling"
  | "switchOn"
  | "changeTier"
  | "changeFilter"
  | "relaxAwareness"
  | "relieveDisk"
  | "raiseMaxShards"
  | "raiseShardLimit"
  | "raiseThrottle";

/** The facts about one code of a rule. A reason of the kind `capacity` needs `isTemporary`. */
export type Reason = ReasonFacts &
  ({ readonly kind: "mandatory" | "delay" | "policy" } | Required<ReasonFacts>);

interface ReasonFacts {
  /**
   * - `mandatory`: an operator cannot override it, even to allocate a lost primary.
   * - `delay`: an operator who allocates a replica overrides it.
   * - `capacity`: the node is full, so `status` warns if a node loss would cause it.
   * - `policy`: any other reason.
   */
  readonly kind: "mandatory" | "delay" | "capacity" | "policy";
  readonly remedy: RemedyName;
  /** If nodes reject a copy for different reasons, the lowest rank is shown. The usual one is 5. */
  readonly rank: number;
  /** True if a `no` will soon end, so that a drain reports the copy as waiting, not as stuck. */
  readonly isTemporary?: (question: NodeQuestion, decision: Decision) => boolean;
}
