/**
 * Keeps primaries off a node that Go coordination nodes may not reach yet
 * (state/nodes/coordination-nodes.ts). Replicas and promotions after a loss do not pass through this rule.
 */
import { clusterSettings } from "../../../common/model/settings-table.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { type CopyQuestion, type NodeQuestion, type SoftDecision, yes } from "./decision.js";

/** A started primary waits before it moves to such a node. A new one prefers any other node. */
export function decideCoordinationDelay({ copy, node, leaderStats }: NodeQuestion): SoftDecision {
  if (copy.role !== "primary") return yes;
  const delay = decidePrimaryOn(leaderStats, node.nodeId);
  if (delay === yes || copy.state !== "UNASSIGNED") return delay;
  const text = `Go coordination nodes may not reach ${node.nodeId} yet`;
  return { verdict: "not_preferred", code: delay.code, text };
}

/** Decides whether the primary of a started shard may move to the node, or swap with its replica. */
export function decidePrimaryOn(leaderStats: LeaderStats, nodeId: string): SoftDecision {
  const waitMs = leaderStats.primaryWaitMs?.(nodeId) ?? 0;
  if (waitMs <= 0) return yes;
  const text =
    `waiting ${String(Math.ceil(waitMs / 1_000))} s until Go coordination nodes reach ${nodeId}; ` +
    `to end such waits, set ${clusterSettings.coordinationDelays.key}=off`;
  return {
    verdict: "throttle",
    code: "coordination_delay",
    text,
    atMs: leaderStats.nowMs + waitMs,
  };
}

/** True if the copy is a new primary, and Go coordination nodes may not reach the node yet. */
export function isLastResort({ copy, leaderStats }: CopyQuestion, nodeId: string): boolean {
  if (copy.role !== "primary" || copy.state !== "UNASSIGNED") return false;
  return (leaderStats.primaryWaitMs?.(nodeId) ?? 0) > 0;
}
