/**
 * The last phase of a plan evens out the number of copies per node in each storage tier. Three
 * stages, in this order, keep the number of moves low:
 *
 * - `to_average` moves copies only from nodes above the average to nodes below it, so that a new
 *   node is filled and nothing else moves.
 * - `fill` evens out the nodes that are still above or below the average.
 * - `any` allows any move that lowers the imbalance (see objective.ts); the decrease is its gain.
 *
 * Copies that the plan already places or moves are balanced first, because choosing another target
 * for them adds no move.
 */
import type { Steps } from "../../../common/base/steps.js";
import { copiesCountOf } from "../../../common/model/model.js";
import {
  bits,
  cellBits,
  cellStates,
  cellWidth,
  flagsAt,
  currentNodeAt,
  int,
  stateOf,
  plannedNodeAt,
} from "./cells.js";
import type { IndexRules } from "./compiled-rules.js";
import type { IndexColumns } from "./index-columns.js";
import { limits } from "../limits.js";
import { crowding, gainMin } from "./objective.js";
import type { PlacementDraft } from "./placement-draft.js";
import type { Shortages } from "./shortages.js";

type Stage = "to_average" | "fill" | "any";

export function* planBalancing(draft: PlacementDraft, shortages: Shortages): Steps<void> {
  const balancer = new Balancer(draft, shortages);
  yield* runStages(balancer);
  if (draft.workloads?.hasSparedCopies !== true) return;
  // The first run skipped ("spared") copies with a high workload, so a second run may move them.
  draft.workloads.sparesBusyCopies = false;
  yield* runStages(balancer);
}

function* runStages(balancer: Balancer): Steps<void> {
  for (const which of ["placed", "all"] as const) {
    if (which === "all") yield* balancer.run({ which, stage: "to_average", isThrifty: true });
    for (let pass = 0; pass < limits.passesPerPlanCountMax; pass += 1) {
      const before = balancer.movesCount;
      for (const stage of ["to_average", "fill", "any"] as const) {
        yield* balancer.run({ which, stage, isThrifty: false });
      }
      if (balancer.movesCount === before) break;
    }
  }
}

interface Run {
  readonly stage: Stage;
  /** `placed`: only copies that the plan moves or places anyway. */
  readonly which: "placed" | "all";
  /**
   * A node gets copies of an index only up to its even share: the index's copies divided by its
   * nodes. True rounds that share down instead of up.
   */
  readonly isThrifty: boolean;
}

class Balancer {
  movesCount = 0;
  /**
   * True after a copy has moved to a node below the average. The plan then postpones moves between
   * the other nodes, because filling that node may even them out anyway.
   */
  #isFilling = false;
  /** The `spreadGainMax` of the current index, as far as it has been searched. */
  #spreadGainMax = 0;
  readonly #draft: PlacementDraft;
  readonly #shortages: Shortages;
  readonly #nodes: readonly number[];
  /** By tier: the average number of copies per node, rounded down and up. */
  readonly #averageFloor: readonly number[];
  readonly #averageCeiling: readonly number[];

  constructor(draft: PlacementDraft, shortages: Shortages) {
    this.#draft = draft;
    this.#shortages = shortages;
    const { tierOf, tiersCount, nodesCount } = draft.rules;
    const sums = new Array<number>(tiersCount).fill(0);
    const counts = new Array<number>(tiersCount).fill(0);
    const nodes: number[] = [];
    for (let node = 0; node < nodesCount; node += 1) {
      const tier = int(tierOf, node);
      if (tier < 0) continue;
      nodes.push(node);
      sums[tier] = (sums[tier] ?? 0) + int(draft.copies, node);
      counts[tier] = (counts[tier] ?? 0) + 1;
    }
    this.#nodes = nodes;
    this.#averageFloor = sums.map((sum, tier) => Math.floor(sum / (counts[tier] ?? 1)));
    this.#averageCeiling = sums.map((sum, tier) => Math.ceil(sum / (counts[tier] ?? 1)));
  }

  *run(run: Run): Steps<void> {
    const draft = this.#draft;
    const { stage } = run;
    if (stage === "any" && this.#isFilling) {
      draft.hasPostponedBalancing = true;
      return;
    }
    if (stage !== "any" && !this.#nodes.some((node) => this.#isTarget(node, stage))) {
      return;
    }
    let gainBound = this.#gainBound();
    let movesCount = this.movesCount;
    for (const index of draft.model.indices) {
      draft.spent += 1;
      if (!this.#mayImprove(index, run.which, gainBound)) continue;
      draft.enter(index);
      this.#spreadGainMax = 0;
      yield* this.#balanceIndex(index, run);
      if (this.#isComplete(run)) draft.spreadGains.set(index, this.#spreadGainMax);
      yield;
      if (this.movesCount === movesCount) continue;
      movesCount = this.movesCount;
      gainBound = this.#gainBound();
    }
  }

  /** True if the search of an index has considered all of its moves. */
  #isComplete({ stage, which }: Run): boolean {
    const { mayBalance, workloads } = this.#draft;
    const hasSpared = workloads?.sparesBusyCopies === true && workloads.hasSparedCopies;
    return stage === "any" && which === "all" && mayBalance && !hasSpared;
  }

  #mayImprove(index: IndexColumns, which: Run["which"], gainBound: number): boolean {
    const hasPlacedCopies = index.unassignedCount > 0 || index.hasLeavers;
    if (!hasPlacedCopies && (which === "placed" || !this.#mayMoveAny(index))) return false;
    const isMarked = index.needsCheck || index.awaitsBalancing;
    if (!hasPlacedCopies && !isMarked && gainBound + index.spreadGainMax < gainMin) return false;
    if (index.mostHere === Infinity) this.#draft.enter(index);
    const share = this.#draft.shareOf(index);
    // Skips the index if even the best possible move would gain too little.
    return gainBound + crowding(index.mostHere - 1, share) - crowding(0, share) >= gainMin;
  }

  /**
   * Upper bound of the gain of any move, excluding `crowding` (objective.ts), the cost of many
   * copies of one index on a node.
   */
  #gainBound(): number {
    const draft = this.#draft;
    const { tierOf, tiersCount } = draft.rules;
    let gainBound = -Infinity;
    for (let tier = 0; tier < tiersCount; tier += 1) {
      const nodes = this.#nodes.filter((node) => int(tierOf, node) === tier);
      draft.spent += nodes.length;
      gainBound = Math.max(gainBound, draft.gainBoundAmong(nodes));
    }
    return gainBound;
  }

  #mayMoveAny(index: IndexColumns): boolean {
    const { balancesPrimaries, balancesReplicas } = this.#draft.rules.of(index);
    return this.#draft.mayBalance && (balancesPrimaries || balancesReplicas);
  }

  *#balanceIndex(index: IndexColumns, { stage, which, isThrifty }: Run): Steps<void> {
    const draft = this.#draft;
    let targets = this.#targets(index, stage);
    if (targets.length === 0) return;
    const cells = this.#movableCells(index, which);
    if (cells.length === 0) return;
    const share = isThrifty ? Math.floor(evenShare(draft, index)) : draft.share;
    const size = draft.sizeOf(index, 0);
    // Moves one copy at a time to the target with the lowest cost, and drops a target when it can
    // take no more.
    while (targets.length > 0) {
      const targetPosition = this.#positionOfCheapest(targets, size);
      const target = targets[targetPosition] ?? -1;
      const acceptsMore = int(draft.here, target) < share && this.#isTarget(target, stage);
      const found = acceptsMore ? this.#bestMove(index, { cells, target, stage }) : "blocked";
      yield;
      if (found === "hopeless") targets = stillUseful(draft, targets, target);
      else if (found === "blocked") targets.splice(targetPosition, 1);
      else this.#move(index, { ...found, target, cells });
    }
  }

  #move(
    index: IndexColumns,
    move: {
      readonly position: number;
      readonly gain: number;
      readonly target: number;
      readonly cells: number[];
    },
  ): void {
    const { position, gain, target, cells } = move;
    const at = cells[position] ?? -1;
    this.movesCount += 1;
    if (isPlacedByPlan(index.cells, at)) {
      this.#draft.want(at, target);
      return;
    }
    const tier = int(this.#draft.rules.tierOf, target);
    this.#isFilling ||= int(this.#draft.copies, target) < (this.#averageFloor[tier] ?? 0);
    this.#draft.relocate(at, target, { cause: "balance", rank: gain });
    const shard = index.shardOf(at);
    const rest = cells.filter((cell) => index.shardOf(cell) !== shard);
    cells.splice(0, cells.length, ...rest);
  }

  #targets(index: IndexColumns, stage: Stage): number[] {
    const { canPlace } = this.#draft.rules.of(index);
    this.#draft.spent += this.#nodes.length;
    return this.#nodes.filter((node) => bits(canPlace, node) === 1 && this.#isTarget(node, stage));
  }

  #isTarget(node: number, stage: Stage): boolean {
    if (stage === "any") return true;
    const tier = int(this.#draft.rules.tierOf, node);
    const bounds = stage === "to_average" ? this.#averageFloor : this.#averageCeiling;
    return int(this.#draft.copies, node) < (bounds[tier] ?? 0);
  }

  #isSource(node: number, target: number, stage: Stage): boolean {
    const { tierOf } = this.#draft.rules;
    const { copies } = this.#draft;
    const tier = int(tierOf, node);
    if (tier < 0 || tier !== int(tierOf, target)) return false;
    if (stage === "any") return true;
    const isBelowAverage =
      stage === "fill" && int(copies, target) < (this.#averageFloor[tier] ?? 0);
    if (stage === "fill" && this.#isFilling && !isBelowAverage) return false;
    const bounds = isBelowAverage ? this.#averageFloor : this.#averageCeiling;
    return int(copies, node) > (bounds[tier] ?? 0);
  }

  #positionOfCheapest(targets: readonly number[], size: number): number {
    let best = Infinity;
    let found = 0;
    this.#draft.spent += targets.length;
    for (let i = 0; i < targets.length; i += 1) {
      const cost = this.#draft.cost(targets[i] ?? 0, size);
      if (cost >= best) continue;
      best = cost;
      found = i;
    }
    return found;
  }

  #movableCells(index: IndexColumns, which: Run["which"]): number[] {
    const found: number[] = [];
    const { stride } = index;
    const draft = this.#draft;
    const rules = draft.indexRules;
    const mayMove = which === "all" && draft.workloads?.isNew(index) !== true;
    draft.spent += index.cells.length / cellWidth;
    for (let shard = 0; shard < index.shardsCount; shard += 1) {
      const begin = index.begin(shard);
      const isMovable =
        mayMove &&
        mayMoveShard(draft, index, shard) &&
        draft.workloads?.rests(index, shard) !== true;
      for (let at = begin; at < begin + stride; at += cellWidth) {
        if (isPlacedByPlan(index.cells, at) || (isMovable && mayMoveRole(rules, index, at))) {
          found.push(at);
        }
      }
    }
    return found;
  }

  /**
   * Returns the position in `cells` of the copy whose move to the target has the highest gain.
   * `blocked`: the rules reject all copies with a gain. `hopeless`: no copy has a gain, so targets
   * of the same tier with a higher cost have none either.
   */
  #bestMove(
    index: IndexColumns,
    options: { readonly cells: readonly number[]; readonly target: number; readonly stage: Stage },
  ): { readonly position: number; readonly gain: number } | "blocked" | "hopeless" {
    const draft = this.#draft;
    const { cells, target, stage } = options;
    const { here, share } = draft;
    let best = -Infinity;
    let position = -1;
    let isHopeless = true;
    draft.spent += cells.length;
    for (let i = 0; i < cells.length; i += 1) {
      const at = cells[i] ?? 0;
      const from = int(index.cells, at + plannedNodeAt);
      if (from === target || !this.#isSource(from, target, stage)) continue;
      const size = draft.sizeOf(index, index.shardOf(at));
      let gain = draft.gain(from, size) - draft.cost(target, size);
      if (gain < gainMin) {
        const spreadGain =
          crowding(int(here, from) - 1, share) - crowding(int(here, target), share);
        this.#spreadGainMax = Math.max(this.#spreadGainMax, spreadGain);
        continue;
      }
      isHopeless = false;
      // Of equally good moves, prefer a small copy and a replica. Large copies that stay can later
      // even out the sizes of other nodes.
      gain -= tieBreakPenalty * size;
      if ((int(index.cells, at + flagsAt) & cellBits.primary) !== 0) gain -= tieBreakPenalty;
      if (gain <= best) continue;
      if (draft.workloads?.overloads(index, at, target) === true) continue;
      if (!draft.isGoodTarget(at, target)) {
        this.#shortages.noteRejection(draft, at, target);
        continue;
      }
      best = gain;
      position = i;
    }
    if (position >= 0) return { position, gain: best };
    return isHopeless ? "hopeless" : "blocked";
  }
}

export function mayMoveShard(draft: PlacementDraft, index: IndexColumns, shard: number): boolean {
  return draft.mayBalance && isIdle(draft, index, shard);
}

/** True if all copies of the shard are started, and the plan has no step for the shard yet. */
export function isIdle(draft: PlacementDraft, index: IndexColumns, shard: number): boolean {
  if (draft.isSettled(index, shard)) return false;
  if (index.extrasOf(shard).length > 0) return false;
  const { cells, stride } = index;
  const begin = index.begin(shard);
  for (let at = begin; at < begin + stride; at += cellWidth) {
    const state = stateOf(int(cells, at + flagsAt));
    if (state !== cellStates.none && state !== cellStates.started) return false;
  }
  return true;
}

export function mayMoveRole(rules: IndexRules, { cells }: IndexColumns, at: number): boolean {
  const flags = int(cells, at + flagsAt);
  if (stateOf(flags) === cellStates.none) return false;
  return (flags & cellBits.primary) !== 0 ? rules.balancesPrimaries : rules.balancesReplicas;
}

function isPlacedByPlan(cells: Int32Array, at: number): boolean {
  const planned = int(cells, at + plannedNodeAt);
  if (planned < 0 || planned === int(cells, at + currentNodeAt)) return false;
  return stateOf(int(cells, at + flagsAt)) !== cellStates.none;
}

/**
 * Returns the nodes that are in another tier than `than`, and those with fewer copies of the
 * current index, which can raise its `spreadGainMax`.
 */
function stillUseful({ rules, here }: PlacementDraft, nodes: number[], than: number): number[] {
  const tier = int(rules.tierOf, than);
  return nodes.filter((n) => int(rules.tierOf, n) !== tier || int(here, n) < int(here, than));
}

function evenShare(draft: PlacementDraft, { settings }: IndexColumns): number {
  return copiesCountOf(settings) / Math.max(1, draft.indexRules.eligible.length);
}

const tieBreakPenalty = 1e-6;
