/**
 * Inputs (questions) and results (decisions) of the placement rules, which decide whether a shard
 * copy may be placed on a node, stay there, or move.
 */
import type {
  IndexRecord,
  NodeRecord,
  ShardCopy,
  ShardRecord,
} from "../../../common/model/model.js";
import { copyInSlot } from "../../state/indices/shard-copies.js";
import type { ClusterView } from "../view/cluster-view.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { Loads } from "../view/loads.js";

/**
 * The codes of each rule (rule-table.ts), by the name that `shard explain` shows. Metrics, health
 * checks and scripts rely on these names.
 */
export interface RuleCodes {
  recoverable: "no_valid_copy" | "primary_inactive";
  node_status: "node_status" | "node_not_reported";
  same_shard: "same_shard" | "same_host";
  engine_kind: "engine_kind" | "disk_format";
  enable: "allocation_disabled";
  retry: "retry_backoff" | "retry_limit";
  delayed: "delayed";
  node_intent: "node_drain" | "node_exclude" | "node_restart" | "node_replace";
  capabilities: "no_peer_recovery" | "no_snapshots";
  node_version: "node_version";
  storage_tier: "storage_tier";
  filter: "filter";
  max_shards: "max_shards";
  shards_per_node: "total_shards_per_node";
  stale_files: "stale_files";
  refused: "refused";
  awareness: "awareness";
  disk_watermark: "disk_low_watermark" | "disk_high_watermark";
  coordination_delay: "coordination_delay";
  held_back: "held_back";
  throttle: "throttled";
  index_spread: "index_spread";
  node_heat: "node_heat";
  rebalance_enable: "rebalance_disabled";
  rebalance_active: "shard_not_active";
  allow_rebalance: "rebalance_not_allowed";
  concurrent_rebalance: "throttled";
}

export type RuleName = keyof RuleCodes;

/** Reason for a decision. `moved_recently` and `open_points` apply only to planned moves. */
export type DeciderCode = "ok" | "moved_recently" | "open_points" | RuleCodes[RuleName];

/**
 * From best to worst. `not_preferred`: yes, if no other node is better. `throttle`: yes, but later.
 * Neither of these two leaves a copy unassigned permanently.
 */
export type Verdict = "yes" | "not_preferred" | "throttle" | "no";

export interface Decision<V extends Verdict = Verdict> {
  readonly verdict: V;
  readonly code: DeciderCode;
  /** Explanation for operators, or empty for `yes`. */
  readonly text: string;
  /** Time at which the decision may change without any event, on the leader's monotonic clock. */
  readonly atMs?: number;
  /** Name of the cluster or index setting that causes this decision. */
  readonly setting?: string;
  /** True for a `no` that becomes a `yes` automatically, usually within a second. */
  readonly isBrief?: true;
}

/** Decision of a rule that never rejects a copy. */
export type SoftDecision = Decision<Exclude<Verdict, "no">>;

/** The only decision object with the verdict `yes`, so that callers can test for it with `===`. */
export const yes: Decision<"yes"> = { verdict: "yes", code: "ok", text: "" };

export interface Answer {
  readonly decider: string;
  readonly decision: Decision;
}

export interface CopyRef {
  readonly indexName: string;
  readonly shard: number;
  readonly slot: number;
}

/**
 * The cluster state with lookup tables (`view`), the number of copies on each node (`loads`), and
 * the statistics that data nodes report (`leaderStats`).
 */
export interface RuleScope {
  readonly view: ClusterView;
  readonly loads: Loads;
  readonly leaderStats: LeaderStats;
}

export function newScope(view: ClusterView, leaderStats: LeaderStats): RuleScope {
  return { view, loads: new Loads(view, leaderStats), leaderStats };
}

/** Input of a rule about a copy. */
export interface CopyQuestion extends RuleScope {
  /** Index name and shard number, as `shardKey` (view/cluster-view.ts) joins them. */
  readonly key: string;
  readonly index: IndexRecord;
  readonly shard: ShardRecord;
  readonly copy: ShardCopy;
}

/** Returns the question about the copy in a slot, or undefined if there is no such copy. */
export function questionAt(
  { view, loads, leaderStats }: RuleScope,
  key: string,
  slot: number,
): CopyQuestion | undefined {
  const place = view.place(key);
  const copy = place && copyInSlot(place.shard, slot);
  if (place === undefined || copy === undefined) return undefined;
  return { view, loads, leaderStats, key, index: place.index, shard: place.shard, copy };
}

/** Returns a question for each copy of the shard, or none if there is no such shard. */
export function questionsOf(scope: RuleScope, key: string): CopyQuestion[] {
  const place = scope.view.place(key);
  return place?.shard.copies.map((copy) => ({ ...scope, key, ...place, copy })) ?? [];
}

/** `node` is the current node of the copy, or a possible target. */
export interface NodeQuestion extends CopyQuestion {
  readonly node: NodeRecord;
}

/** Input of rules whose result is the same for all copies of the index. */
export type IndexNodeQuestion = Pick<NodeQuestion, "view" | "index" | "node">;
