/**
 * One run of the allocator, which assigns shard copies to nodes: it chooses nodes for unassigned
 * primaries, then for replicas, and then starts moves towards the desired placement that the
 * planner (balancer/) has found. Each decision contains the version of its shard, so that it is
 * rejected if the shard has changed. Each decision changes this version, so a run has at most one
 * per shard, except that a new primary and its empty replicas are assigned together.
 */
import { assertDefined } from "../../../common/base/assert.js";
import type { Assignment } from "../../state/commands/shard-assign.js";
import type { NoPlaceItem } from "../../state/commands/shard-reports.js";
import type { ClusterView } from "../view/cluster-view.js";
import { addToList } from "../view/intent-index.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { limits } from "../limits.js";
import { newScope } from "../rules/decision.js";
import type { DesiredMoves } from "./moves.js";
import { placeUnassigned, type PlannedAssignment } from "./unassigned.js";

export interface PlannedBatch {
  readonly reason: string;
  /** ID of the planner's result that these decisions carry out, or empty if there is none. */
  readonly plan: string;
  readonly assignments: readonly Assignment[];
}

/** Result of one allocator run (not of the planner, unlike the plan in `PlannedBatch.plan`). */
export interface Plan {
  readonly batches: readonly PlannedBatch[];
  /** Changes of the flag `noPlace`, which marks new primaries for which no node is allowed. */
  readonly noPlace: readonly NoPlaceItem[];
  /**
   * Earliest time at which a postponed shard must be checked again, on the leader's monotonic
   * clock. Undefined if no shard is postponed until a fixed time.
   */
  readonly nextWakeMs: number | undefined;
  /** True if the run reached its limit of work, so that another run should follow. */
  readonly more: boolean;
  /** Work of the run, in checked pairs of copy and node. */
  readonly units: number;
}

export interface PlanInputs {
  readonly leaderStats: LeaderStats;
  readonly newId: () => string;
  readonly moves?: DesiredMoves;
}

/** Returns a limited number of decisions, so that the event loop is not blocked. */
export function nextDecisions(view: ClusterView, inputs: PlanInputs): Plan {
  const { leaderStats, newId, moves } = inputs;
  view.pending.releaseDue(leaderStats.nowMs);
  const effort = { units: 0 };
  const noPlace: NoPlaceItem[] = [];
  const scope = { ...newScope(view, leaderStats), newId, effort, noPlace };
  moves?.reservePlaces(scope);
  const decided = placeUnassigned(scope);
  // Starts no moves if this run has assigned copies and more unassigned shards await a check.
  const isMovesTurn = decided.length === 0 || !view.pending.hasReady;
  if (isMovesTurn) decided.push(...(moves?.step(scope, keysOf(decided)) ?? []));
  return {
    batches: batchesOf(decided),
    noPlace,
    nextWakeMs: view.pending.nextDueMs(),
    more: view.pending.hasReady || moves?.hasMore === true,
    units: effort.units,
  };
}

function keysOf(decided: readonly PlannedAssignment[]): Set<string> {
  return new Set(decided.map(({ key }) => key));
}

function batchesOf(decided: readonly PlannedAssignment[]): PlannedBatch[] {
  const groups = new Map<string, PlannedAssignment[]>();
  for (const one of decided) addToList(groups, `${one.plan} ${one.reason}`, one);
  const batches: PlannedBatch[] = [];
  for (const group of groups.values()) {
    const { reason, plan } = assertDefined(group[0], "a group has a first member");
    for (let at = 0; at < group.length; at += limits.assignmentsPerCommandCountMax) {
      const cut = group.slice(at, at + limits.assignmentsPerCommandCountMax);
      batches.push({ reason, plan, assignments: cut.map(({ assignment }) => assignment) });
    }
  }
  return batches;
}
