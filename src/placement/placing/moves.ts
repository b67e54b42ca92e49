/**
 * Carries out a desired placement step by step. Each step is checked against the rules and the
 * current state: it is dropped if it no longer helps, and waits if there is no free slot.
 */
import { assert } from "../../base/assert.js";
import { hasCapability, type NodeRecord, type ShardCopy } from "../../state/model.js";
import { shardKey } from "../view/cluster-view.js";
import { decideBalance, decideNode, decideRebalance, decideRemain } from "../rules/decider.js";
import type { CopyQuestion, CopyRef } from "../rules/decision.js";
import { decideRest } from "../rules/workload.js";
import { limits } from "../limits.js";
import type { DesiredMove, PlanResult } from "../balancer/planner-port.js";
import type { PlannedAssignment, PlanScope } from "./unassigned.js";
import { copyCost, copyGain } from "../view/loads.js";

/** Counters of the {@link ClusterView} at the start of a plan. */
export interface PlanBasis {
  readonly topologyNo: number;
  readonly indicesNo: number;
}

/** Result for one step. `wait_all`: all later steps of its kind must wait, too. */
type Judgement = PlannedAssignment | "dropped" | "refused" | "wait" | "wait_all";

interface Lane {
  readonly isOf: (move: DesiredMove) => boolean;
  /** Checked steps that wait for a free slot. */
  waiting: DesiredMove[];
  at: number;
}

interface Moved {
  readonly topologyNo: number;
  readonly untilMs: number;
}

/**
 * Copies that must leave their node come first. They move even if rebalancing is off. Role changes
 * need no data and happen immediately. A copy that was moved for balance then stays for a while,
 * unless nodes or settings change.
 */
export class DesiredMoves {
  #planId = "";
  #moves: readonly DesiredMove[] = [];
  #basis: PlanBasis = { topologyNo: -1, indicesNo: -1 };
  #placesAt = 0;
  #refusedCount = 0;
  #isStuck = false;
  #isCutShort = false;
  #lanes: readonly Lane[] = [];
  /** Copies that were moved for balance, by shard key and target node. */
  readonly #moved = new Map<string, Moved>();

  get refusedCount(): number {
    return this.#refusedCount;
  }

  /** True if a copy must leave its node, but the plan has no allowed place for it. */
  get isStuck(): boolean {
    return this.#isStuck;
  }

  /** True if further steps can be checked now. */
  get hasMore(): boolean {
    return this.#placesAt < this.#moves.length || this.#isCutShort;
  }

  get isDone(): boolean {
    if (this.#placesAt < this.#moves.length) return false;
    return this.#lanes.every(({ at, waiting }) => at >= this.#moves.length && waiting.length === 0);
  }

  upcoming({ indexName, shard, slot }: CopyRef): DesiredMove | undefined {
    const isIt = (move: DesiredMove): boolean =>
      move.indexName === indexName && move.shard === shard && move.slot === slot;
    for (const { isOf, waiting, at } of this.#lanes) {
      const found =
        waiting.find(isIt) ?? this.#moves.find((move, i) => i >= at && isIt(move) && isOf(move));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  adopt(result: PlanResult, planId: string, basis: PlanBasis): void {
    this.#planId = planId;
    this.#moves = result.moves;
    this.#basis = basis;
    this.#placesAt = 0;
    this.#refusedCount = 0;
    this.#isStuck = result.strandedCount > 0;
    this.#isCutShort = true;
    this.#lanes = [
      makeLane((move) => move.kind === "relocate" && move.cause === "must_leave"),
      makeLane((move) => move.kind === "swap"),
      makeLane((move) => move.kind === "relocate" && move.cause !== "must_leave"),
    ];
  }

  /** Reserves the places of the plan for unassigned copies without a reservation. */
  reservePlaces(scope: PlanScope): void {
    const { view, loads } = scope;
    // The places were chosen for other nodes or settings.
    const isVoid = this.#basis.topologyNo !== view.topologyNo;
    if (isVoid) this.#placesAt = this.#moves.length;
    const end = Math.min(this.#moves.length, this.#placesAt + limits.placesPerPlanCountMax);
    for (; this.#placesAt < end; this.#placesAt += 1) {
      const move = this.#moves[this.#placesAt];
      if (move?.kind !== "place" || !view.state.nodes.has(move.toNode)) continue;
      const { slot, toNode: nodeId } = move;
      const key = shardKey(move.indexName, move.shard);
      const copy = copyToReserve(scope, key, slot);
      if (copy?.state !== "UNASSIGNED" || view.reserved.of(key, slot) !== undefined) continue;
      if (loads.holds(nodeId, key) || view.reserved.isMeantFor(key, nodeId)) continue;
      loads.reserve({ key, slot, nodeId });
    }
  }

  /** Returns decisions for some steps. Skips shards in `taken`, and adds those with a decision. */
  step(scope: PlanScope, taken: Set<string>): PlannedAssignment[] {
    this.#forgetOld(scope.leaderStats.nowMs);
    const decided: PlannedAssignment[] = [];
    this.#isCutShort = false;
    let left = limits.movesPerPlanCountMax;
    for (const lane of this.#lanes) {
      const waiting: DesiredMove[] = [];
      for (const move of this.#nextOf(lane, waiting)) {
        left -= 1;
        scope.effort.units += 1;
        const judgement = this.#judge({ scope, taken, move });
        if (judgement === "wait" || judgement === "wait_all") waiting.push(move);
        else if (judgement === "refused") this.#noteRefused(move);
        else if (judgement !== "dropped") {
          decided.push(judgement);
          taken.add(judgement.key);
        }
        if (judgement === "wait_all") break;
        if (left <= 0) {
          this.#isCutShort = true;
          break;
        }
      }
      lane.waiting = [...waiting, ...lane.waiting];
    }
    return decided;
  }

  #noteRefused({ cause }: DesiredMove): void {
    this.#refusedCount += 1;
    this.#isStuck ||= cause === "must_leave";
  }

  *#nextOf(lane: Lane, waiting: readonly DesiredMove[]): Generator<DesiredMove, undefined> {
    for (let count = lane.waiting.length; count > 0; count -= 1) {
      const move = lane.waiting.shift();
      if (move !== undefined) yield move;
    }
    const end = Math.min(this.#moves.length, lane.at + limits.placesPerPlanCountMax);
    while (lane.at < this.#moves.length && waiting.length < limits.waitingMovesCountMax) {
      if (lane.at >= end) {
        this.#isCutShort = true;
        return undefined;
      }
      const move = this.#moves[lane.at];
      lane.at += 1;
      if (move !== undefined && lane.isOf(move)) yield move;
    }
    return undefined;
  }

  #judge(asked: MoveQuestion): Judgement {
    const { scope, taken, move } = asked;
    const { view, loads, leaderStats } = scope;
    const key = shardKey(move.indexName, move.shard);
    if (taken.has(key)) return "wait";
    const place = view.place(key);
    const copy = place?.shard.copies.find((one) => one.slot === move.slot);
    const node = view.state.nodes.get(move.toNode);
    if (place === undefined || copy?.state !== "STARTED" || node === undefined) return "dropped";
    const question: CopyQuestion = { view, loads, leaderStats, key, ...place, copy };
    if (move.kind === "swap") return this.#judgeSwap(asked, question, node);
    if (copy.nodeId !== move.fromNode) return "dropped";
    return this.#judgeRelocation(asked, question, node);
  }

  #judgeRelocation({ scope, move }: MoveQuestion, asked: CopyQuestion, to: NodeRecord): Judgement {
    const from = asked.view.state.nodes.get(move.fromNode);
    if (from === undefined) return "dropped";
    const remain = decideRemain({ ...asked, node: from });
    const mustLeave = remain.verdict === "no";
    const objection = mustLeave ? undefined : this.#objectionToBalance(asked, move);
    if (objection !== undefined) return objection;
    const { verdict, code } = (mustLeave ? decideNode : decideBalance)({ ...asked, node: to });
    if (verdict === "throttle") return "wait";
    const isForLoad = move.cause === "load";
    const isNeeded = mustLeave || (isForLoad && code === "index_spread");
    if (verdict === "no" || (verdict === "not_preferred" && !isNeeded)) return "refused";
    if (!mustLeave) this.#remember(asked, to.nodeId);
    const reason = mustLeave ? remain.text : `${isForLoad ? "load" : "copies"} spread evenly`;
    return { reason, plan: this.#planId, ...relocate(scope, asked, to.nodeId) };
  }

  /** Returns a result other than a move if the copy should stay on its node. */
  #objectionToBalance(asked: CopyQuestion, move: DesiredMove): Judgement | undefined {
    if (move.cause === "must_leave" || this.#restsHere(asked)) return "dropped";
    const rest = decideRest(asked, move.cause === "load" ? move.fromNode : undefined);
    if (rest.verdict === "no" || this.#isUseless(asked, move)) return "dropped";
    if (asked.view.awaitsNodes(asked.leaderStats.nowMs)) return "wait_all";
    const { verdict } = decideRebalance(asked);
    if (verdict === "throttle") return "wait_all";
    return verdict === "no" ? "refused" : undefined;
  }

  #judgeSwap({ scope, move }: MoveQuestion, asked: CopyQuestion, to: NodeRecord): Judgement {
    const { index, shard, copy, key, view } = asked;
    const primary = shard.copies.find((one) => one.role === "primary");
    const isDue = primary?.state === "STARTED" && primary.nodeId === move.fromNode;
    if (!isDue || !mayBecomePrimary(asked, move)) return "dropped";
    const from = view.state.nodes.get(move.fromNode);
    if (from === undefined || !takesRoles(asked, from) || !takesRoles(asked, to)) return "refused";
    if (decideRemain({ ...asked, node: to }).verdict === "no") return "refused";
    if (move.cause !== "must_leave") {
      if (decideRebalance({ ...asked, copy: primary }).verdict === "no") return "refused";
    }
    scope.loads.movePrimary(index.name, move.fromNode, move.toNode);
    return {
      reason: "primaries spread evenly",
      plan: this.#planId,
      key,
      assignment: {
        action: "swapPrimary",
        indexName: index.name,
        indexUuid: index.uuid,
        shard: shard.number,
        expectedShardVersion: shard.version,
        slot: copy.slot,
      },
    };
  }

  /** True if nodes, settings or indices have changed since the plan, so that the move may not help. */
  #isUseless(asked: CopyQuestion, move: DesiredMove): boolean {
    const { topologyNo, indicesNo } = asked.view;
    const hasSameNodes = topologyNo === this.#basis.topologyNo;
    if (move.cause === "load") return !hasSameNodes;
    return !(hasSameNodes && indicesNo === this.#basis.indicesNo) && !improves(asked, move);
  }

  #restsHere({ view, key, copy, leaderStats }: CopyQuestion): boolean {
    const moved = this.#moved.get(`${key}@${copy.nodeId}`);
    if (moved === undefined || moved.untilMs <= leaderStats.nowMs) return false;
    return moved.topologyNo === view.topologyNo;
  }

  #remember({ view, key, leaderStats }: CopyQuestion, toNode: string): void {
    const name = `${key}@${toNode}`;
    this.#moved.delete(name);
    const untilMs = leaderStats.nowMs + limits.movedCopyRestMs;
    this.#moved.set(name, { topologyNo: view.topologyNo, untilMs });
  }

  /** The entries are sorted by time. */
  #forgetOld(nowMs: number): void {
    for (const [name, moved] of this.#moved) {
      const isFull = this.#moved.size > limits.movedCopiesCountMax;
      if (!isFull && moved.untilMs > nowMs) break;
      this.#moved.delete(name);
    }
    assert(this.#moved.size <= limits.movedCopiesCountMax, "old entries are removed");
  }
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
  loads.leave({ nodeId: fromNode, indexName: index.name, key, primary });
  loads.place({ nodeId: toNode, indexName: index.name, key, primary, empty: false });
  return {
    key,
    assignment: {
      action: "relocate",
      indexName: index.name,
      indexUuid: index.uuid,
      shard: shard.number,
      expectedShardVersion: shard.version,
      slot,
      nodeId: toNode,
      allocationId: newId(),
    },
  };
}

/** Omits new shards in a busy cluster, because the planner lacks their expected workload. */
function copyToReserve(
  { view, leaderStats }: PlanScope,
  key: string,
  slot: number,
): ShardCopy | undefined {
  const shard = view.place(key)?.shard;
  if (shard?.everStarted === false && leaderStats.workloads !== undefined) return undefined;
  return shard?.copies.find((one) => one.slot === slot);
}

function makeLane(isOf: (move: DesiredMove) => boolean): Lane {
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

function takesRoles({ leaderStats }: CopyQuestion, node: NodeRecord): boolean {
  if (node.status !== "healthy" || !leaderStats.isReady(node.nodeId)) return false;
  return hasCapability(node, "peer_recovery") && hasCapability(node, "fencing");
}
