/**
 * Carries out a plan of the planner, which searches for the best placement of all copies, over many
 * short runs of the allocator. A step of a plan moves a copy (`relocate`), makes a replica the
 * primary (`swap`), or names the node for an unassigned copy (`place`). Each step is checked
 * against the rules and the current state: it is dropped if it no longer helps, and waits if there
 * is no free recovery slot.
 */
import { assert } from "../../../common/base/assert.js";
import { copyInSlot, versionedRefOf } from "../../state/indices/shard-copies.js";
import {
  hasCapability,
  type NodeRecord,
  type ShardCopy,
  primaryOf,
} from "../../../common/model/model.js";
import { shardKey } from "../view/cluster-view.js";
import { decideBalance, decideNode, decideRebalance, decideRemain } from "../rules/decider.js";
import { decidePrimaryOn } from "../rules/coordination.js";
import {
  type CopyQuestion,
  type CopyRef,
  type Decision,
  questionAt,
  yes,
} from "../rules/decision.js";
import { decideMoveCooldown } from "../rules/workload.js";
import { limits } from "../limits.js";
import type { DesiredMove, PlanResult } from "../balancer/planner-port.js";
import type { PlannedAssignment, PlanScope } from "./unassigned.js";
import { copyCost, copyGain } from "../view/loads.js";

/**
 * Change counters of the {@link ClusterView} at the start of the planner's search: `topologyNo` for
 * nodes and settings, and `indicesNo` for indices.
 */
export interface PlanBasis {
  readonly topologyNo: number;
  readonly indicesNo: number;
}

/**
 * `dropped`: the step is obsolete. `refused`: a rule forbids it. `wait_all`: this step and all
 * later steps in its queue must wait. `delayed`: the step is checked again at a known time, and
 * does not take the place of a waiting step meanwhile.
 */
type StepResult = PlannedAssignment | "dropped" | "refused" | "wait" | "wait_all" | "delayed";

/**
 * Progress through the steps of one kind, which `isOf` selects. `at` is the position in the plan of
 * the next step to read.
 */
interface StepQueue {
  readonly isOf: (move: DesiredMove) => boolean;
  /** Checked steps that wait for a recovery slot. */
  waiting: DesiredMove[];
  at: number;
}

interface Moved {
  readonly topologyNo: number;
  readonly untilMs: number;
}

/**
 * Carries out the steps of a plan, starting with the copies that must leave their node. These
 * copies move even if rebalancing is off. Swaps transfer no data, so they need no recovery slot. A
 * copy that was moved for balance then stays for a while, unless nodes or settings change.
 */
export class DesiredMoves {
  #planId = "";
  #moves: readonly DesiredMove[] = [];
  #basis: PlanBasis = { topologyNo: -1, indicesNo: -1 };
  #nextReservationAt = 0;
  #refusedCount = 0;
  #isStuck = false;
  #hasUncheckedSteps = false;
  #queues: readonly StepQueue[] = [];
  /** Steps that wait for Go coordination nodes or for open scrolls, by shard key and slot. */
  readonly #delayed = new Map<string, DesiredMove>();
  /** Monotonic time at which the first of these waits ends. */
  #delayedUntilMs = Infinity;
  /** Copies that were moved for balance, by shard key and target node. */
  readonly #moved = new Map<string, Moved>();

  get refusedCount(): number {
    return this.#refusedCount;
  }

  /** True if a copy must leave its node, but the plan has no allowed node for it. */
  get isStuck(): boolean {
    return this.#isStuck;
  }

  get hasMore(): boolean {
    return this.#nextReservationAt < this.#moves.length || this.#hasUncheckedSteps;
  }

  get isDone(): boolean {
    if (this.#nextReservationAt < this.#moves.length || this.#delayed.size > 0) return false;
    return this.#queues.every(
      ({ at, waiting }) => at >= this.#moves.length && waiting.length === 0,
    );
  }

  upcoming({ indexName, shard, slot }: CopyRef): DesiredMove | undefined {
    const isForCopy = (move: DesiredMove): boolean =>
      move.indexName === indexName && move.shard === shard && move.slot === slot;
    for (const { isOf, waiting, at } of this.#queues) {
      const found =
        waiting.find(isForCopy) ??
        this.#moves.find((move, i) => i >= at && isForCopy(move) && isOf(move));
      if (found !== undefined) return found;
    }
    return this.#delayed.get(copyKey({ indexName, shard, slot }));
  }

  /** Names of the indices with a relocation that has not started. */
  upcomingIndexNames(): ReadonlySet<string> {
    const names = new Set<string>();
    for (const { isOf, waiting, at } of this.#queues) {
      for (const move of [...waiting, ...this.#moves.slice(at)]) {
        if (move.kind === "relocate" && isOf(move)) names.add(move.indexName);
      }
    }
    return names;
  }

  adopt(result: PlanResult, planId: string, basis: PlanBasis): void {
    this.#planId = planId;
    this.#moves = result.moves;
    this.#basis = basis;
    this.#nextReservationAt = 0;
    this.#refusedCount = 0;
    this.#isStuck = result.strandedCount > 0;
    this.#rewind();
  }

  /** Starts again at the first step. Steps that were carried out are then dropped. */
  #rewind(): void {
    this.#delayed.clear();
    this.#delayedUntilMs = Infinity;
    this.#hasUncheckedSteps = true;
    this.#queues = [
      makeStepQueue((move) => move.kind === "relocate" && move.cause === "must_leave"),
      makeStepQueue((move) => move.kind === "swap"),
      makeStepQueue((move) => move.kind === "relocate" && move.cause !== "must_leave"),
    ];
  }

  /** Reserves the planned node for each unassigned copy without a reservation. */
  reservePlaces(scope: PlanScope): void {
    const { view, loads } = scope;
    // Nodes or settings have changed since the planner chose these nodes.
    const isOutdated = this.#basis.topologyNo !== view.topologyNo;
    if (isOutdated) this.#nextReservationAt = this.#moves.length;
    const end = Math.min(
      this.#moves.length,
      this.#nextReservationAt + limits.placesPerPlanCountMax,
    );
    for (; this.#nextReservationAt < end; this.#nextReservationAt += 1) {
      const move = this.#moves[this.#nextReservationAt];
      if (move?.kind !== "place" || !view.state.nodes.has(move.toNode)) continue;
      const { slot, toNode: nodeId } = move;
      const key = shardKey(move.indexName, move.shard);
      const copy = copyToReserve(scope, key, slot);
      if (copy?.state !== "UNASSIGNED" || view.reserved.of(key, slot) !== undefined) continue;
      if (loads.holds(nodeId, key) || view.reserved.isReservedFor(key, nodeId)) continue;
      loads.reserve({ key, slot, nodeId });
    }
  }

  /**
   * Checks a limited number of planned moves, and returns the assignments for those that can start
   * now. Skips the shards in `taken`, and adds the shard of each assignment to it.
   */
  step(scope: PlanScope, taken: Set<string>): PlannedAssignment[] {
    this.#forgetOld(scope.leaderStats.nowMs);
    if (scope.leaderStats.nowMs >= this.#delayedUntilMs) this.#rewind();
    const decided: PlannedAssignment[] = [];
    this.#hasUncheckedSteps = false;
    let checksLeft = limits.movesPerPlanCountMax;
    for (const queue of this.#queues) {
      const waiting: DesiredMove[] = [];
      for (const move of this.#nextOf(queue, waiting)) {
        checksLeft -= 1;
        scope.effort.units += 1;
        const stepResult = this.#checkStep({ scope, taken, move });
        if (stepResult === "wait" || stepResult === "wait_all") waiting.push(move);
        else if (stepResult === "refused") this.#noteRefused(move);
        else if (stepResult === "delayed") this.#delayed.set(copyKey(move), move);
        else if (stepResult !== "dropped") {
          decided.push(stepResult);
          taken.add(stepResult.key);
        }
        if (stepResult === "wait_all") break;
        if (checksLeft <= 0) {
          this.#hasUncheckedSteps = true;
          break;
        }
      }
      queue.waiting = [...waiting, ...queue.waiting];
    }
    return decided;
  }

  #noteRefused({ cause }: DesiredMove): void {
    this.#refusedCount += 1;
    this.#isStuck ||= cause === "must_leave";
  }

  /**
   * Yields the steps that waited in earlier runs, and then unread steps. The caller adds the steps
   * that must wait to `waiting`, and no more steps are read once that list is full.
   */
  *#nextOf(queue: StepQueue, waiting: readonly DesiredMove[]): Generator<DesiredMove, void> {
    for (let count = queue.waiting.length; count > 0; count -= 1) {
      const move = queue.waiting.shift();
      if (move !== undefined) yield move;
    }
    const end = Math.min(this.#moves.length, queue.at + limits.placesPerPlanCountMax);
    while (queue.at < this.#moves.length && waiting.length < limits.waitingMovesCountMax) {
      if (queue.at >= end) {
        this.#hasUncheckedSteps = true;
        return;
      }
      const move = this.#moves[queue.at];
      queue.at += 1;
      if (move !== undefined && queue.isOf(move)) yield move;
    }
  }

  #checkStep(stepQuestion: MoveQuestion): StepResult {
    const { scope, taken, move } = stepQuestion;
    const key = shardKey(move.indexName, move.shard);
    if (taken.has(key)) return "wait";
    const question = questionAt(scope, key, move.slot);
    const node = scope.view.state.nodes.get(move.toNode);
    if (question?.copy.state !== "STARTED" || node === undefined) return "dropped";
    const { copy } = question;
    if (copy.nodeId !== (move.kind === "swap" ? move.toNode : move.fromNode)) return "dropped";
    const { atMs } = decideMoveDelay(question, move);
    if (atMs !== undefined) {
      this.#delayedUntilMs = Math.min(this.#delayedUntilMs, atMs);
      return "delayed";
    }
    if (move.kind === "swap") return this.#checkSwap(stepQuestion, question, node);
    return this.#checkRelocation(stepQuestion, question, node);
  }

  #checkRelocation(
    { scope, move }: MoveQuestion,
    question: CopyQuestion,
    to: NodeRecord,
  ): StepResult {
    const from = question.view.state.nodes.get(move.fromNode);
    if (from === undefined) return "dropped";
    const remain = decideRemain({ ...question, node: from });
    const mustLeave = remain.verdict === "no";
    const objection = mustLeave ? undefined : this.#objectionToBalance(question, move);
    if (objection !== undefined) return objection;
    const { verdict, code } = (mustLeave ? decideNode : decideBalance)({ ...question, node: to });
    if (verdict === "throttle") return "wait";
    const isForLoad = move.cause === "load";
    // The verdict `not_preferred` is good enough for a copy that must leave its node, and for a
    // move that relieves a busy node if the reason is an uneven spread of the index.
    const isNeeded = mustLeave || (isForLoad && code === "index_spread");
    if (verdict === "no" || (verdict === "not_preferred" && !isNeeded)) return "refused";
    if (!mustLeave) this.#recordMove(question, to.nodeId);
    const reason = mustLeave ? remain.text : `${isForLoad ? "load" : "copies"} spread evenly`;
    return { reason, plan: this.#planId, ...relocate(scope, question, to.nodeId) };
  }

  /**
   * Returns undefined if the copy may move for balance now, or else the result that drops, refuses
   * or delays the step.
   */
  #objectionToBalance(question: CopyQuestion, move: DesiredMove): StepResult | undefined {
    if (move.cause === "must_leave" || this.#wasMovedHereRecently(question)) return "dropped";
    const cooldown = decideMoveCooldown(
      question,
      move.cause === "load" ? move.fromNode : undefined,
    );
    if (cooldown.verdict === "no" || this.#isObsolete(question, move)) return "dropped";
    if (question.view.awaitsNodes(question.leaderStats.nowMs)) return "wait_all";
    const { verdict } = decideRebalance(question);
    if (verdict === "throttle") return "wait_all";
    return verdict === "no" ? "refused" : undefined;
  }

  #checkSwap({ scope, move }: MoveQuestion, question: CopyQuestion, to: NodeRecord): StepResult {
    const { index, shard, copy, key, view } = question;
    const primary = shard.copies.find((one) => one.role === "primary");
    const isPrimaryAsPlanned = primary?.state === "STARTED" && primary.nodeId === move.fromNode;
    if (!isPrimaryAsPlanned || !mayBecomePrimary(question, move)) return "dropped";
    const from = view.state.nodes.get(move.fromNode);
    if (
      from === undefined ||
      !supportsRoleChange(question, from) ||
      !supportsRoleChange(question, to)
    )
      return "refused";
    if (decideRemain({ ...question, node: to }).verdict === "no") return "refused";
    if (move.cause !== "must_leave") {
      if (decideRebalance({ ...question, copy: primary }).verdict === "no") return "refused";
    }
    scope.loads.movePrimary(index.name, move.fromNode, move.toNode);
    return {
      reason: "primaries spread evenly",
      plan: this.#planId,
      key,
      assignment: { action: "swapPrimary", ...versionedRefOf({ index, shard }), slot: copy.slot },
    };
  }

  /**
   * True if the cluster has changed since the plan was created, and the move may no longer help.
   */
  #isObsolete(question: CopyQuestion, move: DesiredMove): boolean {
    const { topologyNo, indicesNo } = question.view;
    const hasSameNodes = topologyNo === this.#basis.topologyNo;
    if (move.cause === "load") return !hasSameNodes;
    return !(hasSameNodes && indicesNo === this.#basis.indicesNo) && !improves(question, move);
  }

  #wasMovedHereRecently({ view, key, copy, leaderStats }: CopyQuestion): boolean {
    const moved = this.#moved.get(`${key}@${copy.nodeId}`);
    if (moved === undefined || moved.untilMs <= leaderStats.nowMs) return false;
    return moved.topologyNo === view.topologyNo;
  }

  #recordMove({ view, key, leaderStats }: CopyQuestion, toNode: string): void {
    const name = `${key}@${toNode}`;
    this.#moved.delete(name);
    const untilMs = leaderStats.nowMs + limits.movedCopyRestMs;
    this.#moved.set(name, { topologyNo: view.topologyNo, untilMs });
  }

  /**
   * Removes expired and surplus entries from the start of `#moved`, which is sorted by expiry time.
   */
  #forgetOld(nowMs: number): void {
    for (const [name, moved] of this.#moved) {
      const isFull = this.#moved.size > limits.movedCopiesCountMax;
      if (!isFull && moved.untilMs > nowMs) break;
      this.#moved.delete(name);
    }
    assert(this.#moved.size <= limits.movedCopiesCountMax, "old entries are removed");
  }
}

/**
 * Delays a step that would make the copy a primary that Go coordination nodes cannot reach, or that
 * would end the open scrolls of the primary only for balance.
 */
export function decideMoveDelay(question: CopyQuestion, move: DesiredMove): Decision {
  const { copy, shard, leaderStats } = question;
  if (copy.role !== (move.kind === "swap" ? "replica" : "primary")) return yes;
  const primary = move.cause === "must_leave" ? undefined : primaryOf(shard);
  const waitMs = (primary && leaderStats.pointsWaitMs?.(primary)) ?? 0;
  if (waitMs === 0) return decidePrimaryOn(leaderStats, move.toNode);
  const text = "waiting for the open scrolls, points in time and changes by query of the primary";
  return { verdict: "throttle", code: "open_points", text, atMs: leaderStats.nowMs + waitMs };
}

function copyKey({ indexName, shard, slot }: CopyRef): string {
  return `${shardKey(indexName, shard)}/${String(slot)}`;
}

interface MoveQuestion {
  readonly scope: PlanScope;
  readonly taken: ReadonlySet<string>;
  readonly move: DesiredMove;
}

function relocate(
  { loads, newId }: PlanScope,
  { index, shard, copy, key }: CopyQuestion,
  toNode: string,
): Pick<PlannedAssignment, "key" | "assignment"> {
  const primary = copy.role === "primary";
  const { nodeId: fromNode, slot } = copy;
  loads.move({ nodeId: fromNode, indexName: index.name, key, primary }, toNode);
  return {
    key,
    assignment: {
      action: "relocate",
      ...versionedRefOf({ index, shard }),
      slot,
      nodeId: toNode,
      allocationId: newId(),
    },
  };
}

/**
 * Returns the copy in the slot, or undefined if the shard is new and workloads (search and write
 * time) affect placement: the planner chose the node without considering the workload that a new
 * shard is expected to cause.
 */
function copyToReserve(
  { view, leaderStats }: PlanScope,
  key: string,
  slot: number,
): ShardCopy | undefined {
  const shard = view.place(key)?.shard;
  if (shard?.everStarted === false && leaderStats.workloads !== undefined) return undefined;
  return shard && copyInSlot(shard, slot);
}

function makeStepQueue(isOf: (move: DesiredMove) => boolean): StepQueue {
  return { isOf, waiting: [], at: 0 };
}

function improves({ loads, index }: CopyQuestion, { fromNode, toNode }: DesiredMove): boolean {
  return copyCost(loads, toNode, index.name) < copyGain(loads, fromNode, index.name);
}

function mayBecomePrimary({ shard, copy }: CopyQuestion, move: DesiredMove): boolean {
  if (copy.role !== "replica" || copy.nodeId !== move.toNode) return false;
  return shard.inSync.includes(copy.allocationId) && !shard.copies.some(isMoving);
}

function isMoving(copy: ShardCopy): boolean {
  return copy.state === "RELOCATING";
}

function supportsRoleChange({ leaderStats }: CopyQuestion, node: NodeRecord): boolean {
  if (node.status !== "healthy" || !leaderStats.isReady(node.nodeId)) return false;
  return hasCapability(node, "peer_recovery") && hasCapability(node, "fencing");
}
