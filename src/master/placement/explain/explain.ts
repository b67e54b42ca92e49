/**
 * Explains the copies of a shard for `shard explain`: the decisions of all rules about all nodes,
 * the statistics by which nodes are compared (their weights), and the next step of the allocator,
 * which assigns copies to nodes. It calls the same rules and cost functions as the allocator. Moves
 * that improve the balance come from the current plan of the leader.
 */
import { compareStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import {
  primaryOf,
  type ShardCopy,
  type ShardRecord,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import { copyInSlot } from "../../state/indices/shard-copies.js";
import { shardKey, type ClusterView, type IndexAndShard } from "../view/cluster-view.js";
import {
  allAnswers,
  decideCopy,
  decideRebalance,
  decideStay,
  decisionOf,
  isOn,
} from "../rules/decider.js";
import {
  newScope,
  questionAt,
  yes,
  type Answer,
  type CopyQuestion,
  type CopyRef,
  type Decision,
  type NodeQuestion,
} from "../rules/decision.js";
import { decideMoveCooldown } from "../rules/workload.js";
import type { LeaderStats, NodeCpuLoad } from "../view/leader-stats.js";
import { copyCost, copyGain } from "../view/loads.js";
import { decideMoveDelay } from "../assignment/moves.js";
import { bestOf, findPlace } from "../assignment/placement.js";
import type { DesiredMove } from "../balancer/planner-port.js";

export interface ShardQuery {
  readonly indexName: string;
  readonly shard: number;
  readonly slot?: number;
}

export interface NodeWeights {
  readonly copies: number;
  readonly indexCopies: number;
  readonly primaries: number;
  readonly indexPrimaries: number;
  /** Used disk space, including copies that are arriving, or undefined if unknown. */
  readonly bytes: number | undefined;
  readonly cpuLoad: NodeCpuLoad | undefined;
  /**
   * Amount that the copy adds to the imbalance if it is on this node. The allocator chooses the
   * allowed node with the lowest cost.
   */
  readonly cost: number;
  /** Position among all data nodes, allowed or not, where 1 is the node with the lowest cost. */
  readonly rank: number;
}

export interface NodeExplanation {
  readonly nodeId: string;
  /** Combined decision about placing the copy on the node or, if it is there, keeping it. */
  readonly decision: Decision;
  /** Decisions of all rules, including `yes`. */
  readonly answers: readonly Answer[];
  readonly weights: NodeWeights;
}

export interface WaitingExplanation {
  readonly reason: UnassignedCopy["reason"];
  readonly detail: string;
  /** Time at which the copy became unassigned, on the wall clock of the leader at that time. */
  readonly sinceMs: number;
  readonly failedAttempts: number;
  /**
   * Time of the next attempt, on the leader's monotonic clock, or undefined if the copy waits for
   * an event.
   */
  readonly nextTryAtMs: number | undefined;
}

export type NextStep =
  /** The node has a complete in-sync copy, which is reused. */
  | { readonly kind: "resume"; readonly nodeId: string }
  | { readonly kind: "place"; readonly nodeId: string }
  /** `why.atMs` contains the end of the wait, if it is known. */
  | { readonly kind: "wait"; readonly why: Decision }
  /** The copy is being created or moved. */
  | { readonly kind: "under_way"; readonly nodeId: string }
  | { readonly kind: "stay"; readonly why: Decision }
  | {
      readonly kind: "move";
      readonly cause: "must_leave" | "load" | "balance";
      readonly nodeId: string;
      readonly why: Decision;
    };

export interface CopyExplanation {
  readonly copy: ShardCopy;
  readonly isInSync: boolean;
  readonly waiting: WaitingExplanation | undefined;
  /** Node-independent decision on placing the copy or, if it is assigned, on rebalancing it. */
  readonly anywhere: Decision;
  /** Decision about staying on the node, or undefined if the copy is unassigned. */
  readonly remain: Decision | undefined;
  readonly next: NextStep;
  /**
   * The node of the copy, then the node that the copy goes to next, then the other nodes by cost.
   */
  readonly nodes: readonly NodeExplanation[];
  readonly nodesCount: number;
}

export interface ShardExplanation {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: ShardRecord;
  readonly primaryNode: string;
  readonly copies: readonly CopyExplanation[];
}

export interface UpcomingMoves {
  upcoming(copy: CopyRef): DesiredMove | undefined;
}

export interface ExplainOptions {
  readonly plan: UpcomingMoves;
  readonly nodesMax: number;
}

/**
 * Explains the copies of a shard, or returns undefined if there is no such shard or slot (the
 * number of a copy within its shard). Each step explains one copy in the current state, which may
 * change between the steps.
 */
export function* explainShardInSteps(
  view: ClusterView,
  leaderStats: LeaderStats,
  query: ShardQuery,
  options: ExplainOptions,
): Steps<ShardExplanation | undefined> {
  const key = shardKey(query.indexName, query.shard);
  const slots = view.place(key)?.shard.copies.map(({ slot }) => slot) ?? [];
  const copies: CopyExplanation[] = [];
  let last: IndexAndShard | undefined;
  for (const slot of slots) {
    const question = questionAt(newScope(view, leaderStats), key, slot);
    if (question === undefined || slot !== (query.slot ?? slot)) continue;
    copies.push(explainCopy(question, options));
    last = question;
    yield;
  }
  if (last === undefined) return undefined;
  const { index, shard } = last;
  const primaryNode = primaryOf(shard)?.nodeId ?? "";
  return { indexName: index.name, indexUuid: index.uuid, shard, primaryNode, copies };
}

/** Returns the next step for a copy, without moves that only improve the balance. */
export function nextStep(question: CopyQuestion): NextStep {
  const { copy, shard } = question;
  switch (copy.state) {
    case "UNASSIGNED": {
      const found = findPlace(question);
      if (found.kind === "none") return { kind: "wait", why: found.decision };
      return { kind: found.kind, nodeId: found.node.nodeId };
    }
    case "INITIALIZING":
      return { kind: "under_way", nodeId: copy.nodeId };
    case "RELOCATING": {
      const target = copyInSlot(shard, copy.targetSlot);
      return { kind: "under_way", nodeId: target?.nodeId ?? "" };
    }
    case "STARTED": {
      const remain = decideStay(question);
      if (remain?.verdict === "no") return leaveStep(question, remain);
      const cooldown = decideMoveCooldown(question);
      return { kind: "stay", why: cooldown === yes ? decideRebalance(question) : cooldown };
    }
  }
}

function explainCopy(question: CopyQuestion, { plan, nodesMax }: ExplainOptions): CopyExplanation {
  const { copy, shard } = question;
  const planned = copy.state === "STARTED" ? plannedStep(question, plan) : undefined;
  const waiting = copy.state === "UNASSIGNED" ? waitingOf(question, copy) : undefined;
  const next = withPlan(nextStep(question), planned);
  return {
    copy,
    isInSync: shard.inSync.includes(copy.allocationId),
    waiting,
    anywhere: waiting === undefined ? decideRebalance(question) : decideCopy(question),
    remain: decideStay(question),
    next,
    nodes: explainNodes(question, next, nodesMax),
    nodesCount: question.view.dataNodes.length,
  };
}

function waitingOf(question: CopyQuestion, copy: UnassignedCopy): WaitingExplanation {
  const { reason, detail, sinceMs, failedAttempts } = copy;
  return { reason, detail, sinceMs, failedAttempts, nextTryAtMs: decideCopy(question).atMs };
}

function leaveStep(question: CopyQuestion, remain: Decision): NextStep {
  const found = bestOf(question);
  if (found.kind !== "place") {
    return { kind: "wait", why: found.kind === "none" ? found.decision : remain };
  }
  return { kind: "move", cause: "must_leave", nodeId: found.node.nodeId, why: remain };
}

/**
 * Combines the step that the rules require with the planner's move for the copy, and uses the
 * planner's target node if both move the copy.
 */
function withPlan(step: NextStep, planned: NextStep | undefined): NextStep {
  if (planned?.kind === "wait") return planned;
  if (planned?.kind !== "move") return step;
  if (step.kind === "move") return { ...step, nodeId: planned.nodeId };
  if (step.kind !== "stay") return step;
  return step.why.code === "moved_recently" ? planned : { ...planned, why: step.why };
}

function plannedStep(question: CopyQuestion, plan: UpcomingMoves): NextStep | undefined {
  const { copy, index, shard } = question;
  const { slot } = copy;
  const move = plan.upcoming({ indexName: index.name, shard: shard.number, slot });
  const delay = move === undefined ? yes : decideMoveDelay(question, move);
  if (delay !== yes) return { kind: "wait", why: delay };
  if (move?.kind !== "relocate" || move.cause === "place" || copy.nodeId !== move.fromNode) {
    return undefined;
  }
  return { kind: "move", cause: move.cause, nodeId: move.toNode, why: yes };
}

function explainNodes(question: CopyQuestion, next: NextStep, countMax: number): NodeExplanation[] {
  const { view, loads, index, copy } = question;
  const target = "nodeId" in next ? next.nodeId : "";
  const costs = view.dataNodes
    .map((node) => {
      // On the node that already has the copy, its cost is the gain from removing it.
      const costOf = isOn(copy, node.nodeId) ? copyGain : copyCost;
      return { node, cost: costOf(loads, node.nodeId, index.name) };
    })
    .sort((a, b) => a.cost - b.cost || compareStrings(a.node.nodeId, b.node.nodeId));
  const ranked = costs.map(({ node, cost }, position) => {
    const { nodeId } = node;
    // Negative positions sort the node of the copy first, and its target second.
    const place = nodeId === copy.nodeId ? -2 : nodeId === target ? -1 : position;
    return { node, cost, place, rank: position + 1 };
  });
  const listed = ranked.sort((a, b) => a.place - b.place).slice(0, countMax);
  return listed.map(({ node, cost, rank }) => {
    const nodeQuestion: NodeQuestion = { ...question, node };
    const answers = allAnswers(nodeQuestion);
    const weights = weightsOf(nodeQuestion, cost, rank);
    return { nodeId: node.nodeId, decision: decisionOf(answers), answers, weights };
  });
}

function weightsOf(question: NodeQuestion, cost: number, rank: number): NodeWeights {
  const { loads, leaderStats, index, node } = question;
  const { nodeId } = node;
  const disk = leaderStats.disk(nodeId);
  return {
    copies: loads.copies(nodeId),
    indexCopies: loads.indexCopies(nodeId, index.name),
    primaries: loads.primaries(nodeId),
    indexPrimaries: loads.indexPrimaries(nodeId, index.name),
    bytes: disk === undefined ? undefined : disk.usedBytes + loads.arrivingBytes(nodeId),
    cpuLoad: leaderStats.cpuLoad(nodeId),
    cost,
    rank,
  };
}
