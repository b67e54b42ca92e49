/**
 * The fourth phase of a plan moves busy copies away from nodes with a high workload (time spent on
 * searches and writes). After a move, a shard "rests" (cannot move again) for a long time, so
 * moving one of its copies off a busy node can prevent moving another of its copies off a second
 * busy node. Therefore, simulated annealing chooses all moves together. The next phase evens out
 * the numbers of copies again.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { createRandom, type Random } from "../../../common/base/random.js";
import type { Steps } from "../../../common/base/steps.js";
import { limits } from "../limits.js";
import { fairWorkload } from "../rules/workload.js";
import { mayMoveRole, mayMoveShard } from "./balancing.js";
import { bits, cellWidth, currentNodeAt, int } from "./cells.js";
import type { CellRef, IndexColumns } from "./index-columns.js";
import { arrivalRatio, workloadMoveCost } from "./objective.js";
import type { PlacementDraft } from "./placement-draft.js";
import type { WorkloadDraft } from "./workload-draft.js";
import { shardKey } from "../view/cluster-view.js";

export function* planRelieving(draft: PlacementDraft): Steps<void> {
  const { workloads } = draft;
  if (workloads === undefined) return;
  workloads.updateMeans();
  if (!workloads.summary.isSteady || !draft.mayBalance) return;
  if (!workloads.nodes.some((node) => workloads.isHigh(node))) return;
  const cells = yield* busiestCells(draft, (index, at, node) => {
    const workload = workloads.ofBusyCopy(index, at, node);
    if (workload === 0 || node < 0) return 0;
    // If two busy nodes have copies of the same shard, both copies may need to move. So a copy may
    // leave a node whose workload is far above the mean even if its shard moved recently, unless
    // that move was to this node.
    const toNode = workloads.surplus(node) > 0 ? draft.model.nodes.entry(node).nodeId : undefined;
    return workloads.rests(index, index.shardOf(at), toNode) ? 0 : workload;
  });
  // The seed changes with time, so that a failed search is not repeated identically.
  const random = createRandom(Math.floor(workloads.summary.timeMs));
  for (let tier = 0; tier < draft.rules.tiersCount; tier += 1) {
    const all = workloads.nodes.filter((node) => int(draft.rules.tierOf, node) === tier);
    const isSource = (node: number): boolean => workloads.isHigh(node) && cells.has(node);
    if (!all.some(isSource)) continue;
    all.sort((a, b) => workloads.ofNode(a) - workloads.ofNode(b));
    const relief = new ReliefSearch(draft, workloads, sampleNodes(all, isSource, random), random);
    yield* relief.addCopies(cells);
    yield* relief.search();
    relief.commit();
  }
  if (workloads.summary.doubt > 0) return;
  if (workloads.nodes.some((node) => workloads.surplus(node) > 0))
    yield* shedSmallerCopies(draft, workloads);
}

/** Relieves nodes that are still far above the mean with many moves of less busy copies. */
function* shedSmallerCopies(draft: PlacementDraft, workloads: WorkloadDraft): Steps<void> {
  const { tierOf } = draft.rules;
  const cells = yield* busiestCells(draft, (index, at, node) =>
    workloads.ofSurplusCopy(index, at, node),
  );
  const end = draft.relocations.length + limits.reliefMovesCountMax;
  const targets = [...workloads.nodes];
  for (const source of workloads.nodes) {
    for (const { index, at, workload } of cells.get(source) ?? []) {
      if (workloads.surplus(source) <= 0 || draft.relocations.length >= end) break;
      if (draft.isSettled(index, index.shardOf(at))) continue;
      draft.enter(index);
      draft.spent += targets.length;
      targets.sort((a, b) => int(draft.copies, a) - int(draft.copies, b) || a - b);
      const to = targets.find(
        (node) =>
          int(tierOf, node) === int(tierOf, source) &&
          workloads.excess(node, workload) === 0 &&
          mayReceive(draft, at, node),
      );
      const rank = workloads.ofNode(source) / workloads.meanAt(source);
      if (to !== undefined) draft.relocate(at, to, { cause: "load", rank });
      yield;
    }
  }
}

/**
 * Returns true if the node may get the copy, even beyond its even share of the index, which the
 * next phase can correct.
 */
function mayReceive(draft: PlacementDraft, at: number, node: number): boolean {
  if (bits(draft.indexRules.canPlace, node) === 0) return false;
  return !draft.lacksCpu(node) && draft.canPlace(at, node);
}

interface BusyCell extends CellRef {
  readonly workload: number;
}

/**
 * Returns the busiest copies that may move, by node, and skips those for which `workloadOf` is 0.
 */
function* busiestCells(
  draft: PlacementDraft,
  workloadOf: (index: IndexColumns, at: number, node: number) => number,
): Steps<ReadonlyMap<number, readonly BusyCell[]>> {
  const byNode = new Map<number, BusyCell[]>();
  for (const index of draft.model.indices) {
    draft.spent += 1;
    if (!index.hasWorkloads) continue;
    draft.spent += index.cells.length / cellWidth;
    const rules = draft.rules.of(index);
    for (let at = 0; at < index.cells.length; at += cellWidth) {
      const home = int(index.cells, at + currentNodeAt);
      const workload = workloadOf(index, at, home);
      if (workload === 0) continue;
      const cells = byNode.get(home) ?? [];
      if (workload <= (cells[limits.reliefCopiesCountMax - 1]?.workload ?? 0)) continue;
      if (!mayMoveRole(rules, index, at) || !mayMoveShard(draft, index, index.shardOf(at)))
        continue;
      const position = cells.findLastIndex((other) => other.workload >= workload) + 1;
      cells.splice(position, 0, { index, at, workload });
      cells.splice(limits.reliefCopiesCountMax);
      byNode.set(home, cells);
    }
    yield;
  }
  return byNode;
}

/**
 * Chooses the nodes for a search: the busiest nodes with movable copies, the least busy nodes, and
 * random others.
 */
function sampleNodes(
  sorted: readonly number[],
  isSource: (node: number) => boolean,
  random: Random,
): readonly number[] {
  const countMax = limits.reliefNodesCountMax;
  if (sorted.length <= countMax) return sorted;
  const sources = sorted.filter(isSource).slice(-countMax / 4);
  const nodes = new Set([...sorted.slice(0, countMax / 4), ...sources]);
  while (nodes.size < countMax) nodes.add(pick(random, sorted));
  return [...nodes];
}

/**
 * A copy that may move. Nodes are positions in the search's node list, and `home` is the node that
 * has the copy now. Workloads are relative to the tier's mean.
 */
interface Copy {
  readonly cell: BusyCell;
  readonly home: number;
  readonly workload: number;
  readonly moveCost: number;
  /** 1 for each node that may have the copy, including `home`. */
  readonly canPlace: Uint8Array;
  /** Shared by the copies of a shard, because only one of them can move. */
  readonly move: Move;
}

interface Move {
  copy: Copy | undefined;
  /** If this equals `copy.home`, the shard does not move. */
  to: number;
}

/** Minimizes the cost of excess workload plus the cost of the moves, within one tier. */
class ReliefSearch {
  readonly #draft: PlacementDraft;
  readonly #random: Random;
  readonly #nodes: readonly number[];
  readonly #mean: number;
  readonly #doubt: number;
  /**
   * Workload of each node minus the fair workload (see rules/workload.ts), as a fraction of the
   * tier's mean. If a value is positive, its square is added to the cost.
   */
  readonly #excesses: Float64Array;
  readonly #copies: Copy[] = [];
  readonly #copiesOn: Copy[][] = [];
  readonly #moves = new Map<string, Move>();
  /** Total cost with the current moves, relative to the cost without them. */
  #cost = 0;

  constructor(
    draft: PlacementDraft,
    workloads: WorkloadDraft,
    nodes: readonly number[],
    random: Random,
  ) {
    this.#draft = draft;
    this.#random = random;
    this.#nodes = nodes;
    this.#doubt = workloads.summary.doubt;
    this.#mean = workloads.meanAt(nodes[0] ?? 0);
    const fair = fairWorkload(this.#mean);
    this.#excesses = Float64Array.from(
      nodes,
      (node) => (workloads.ofNode(node) - fair) / this.#mean,
    );
  }

  *addCopies(cells: ReadonlyMap<number, readonly BusyCell[]>): Steps<void> {
    for (const [home, node] of this.#nodes.entries()) {
      const copies = (cells.get(node) ?? []).map((cell) => this.#copyOf(cell, home));
      this.#copiesOn.push(copies);
      this.#copies.push(...copies);
      yield;
    }
  }

  *search(): Steps<void> {
    const { reliefRoundsCount: rounds, reliefTrialsPerPairCount, reliefTrialsCountMax } = limits;
    const pairsCount = this.#copies.length * this.#nodes.length;
    const trials = Math.min(reliefTrialsPerPairCount * pairsCount, reliefTrialsCountMax) / rounds;
    for (let round = 0; round < rounds; round += 1) {
      const temperature = firstTemperature * coolingRatio ** (round / rounds);
      for (let trial = 0; trial < trials; trial += 1) this.#tryMove(temperature);
      this.#draft.spent += 4 * trials;
      yield;
    }
    // Undoes each move that the annealing has accepted but that does not lower the cost.
    for (const move of this.#moves.values()) {
      const { copy, to } = move;
      const before = this.#cost;
      this.#set(move, undefined, 0);
      if (this.#cost > before) this.#set(move, copy, to);
    }
  }

  /**
   * Adds the moves that the search found to the plan, the largest gain first, because few moves can
   * run at once.
   */
  commit(): void {
    if (this.#cost >= 0) return;
    const draft = this.#draft;
    const steps = [...this.#moves.values()].flatMap(({ copy, to }) =>
      copy === undefined || copy.home === to ? [] : [{ copy, to, gain: 0 }],
    );
    // Undoes all moves and redoes them one by one, because the gain of each depends on the earlier
    // ones.
    for (const { copy } of steps) this.#set(copy.move, undefined, 0);
    let isNoMoveSkipped = true;
    let rank = Infinity;
    for (let count = 0; count < limits.reliefMovesCountMax; count += 1) {
      for (const step of steps) step.gain = this.#gainOf(step.copy, step.to);
      const step = steps.sort((a, b) => a.gain - b.gain).pop();
      if (step === undefined) return;
      // A move without a gain only prepares later moves, which relieve its target node. Until those
      // moves end, the workload of the target can reach `peak`.
      const peak = this.#relativeWorkloadOf(step.to) + step.copy.workload;
      // The rank is the relative workload of the busiest node that still waits for a move, and
      // never rises, so that sorting by rank keeps this order.
      rank = Math.min(
        rank,
        Math.max(...[step, ...steps].map(({ copy }) => this.#relativeWorkloadOf(copy.home))),
      );
      const isUrgent = rank > limits.urgentWorkloadRatio;
      const mayPrepare = isNoMoveSkipped && (isUrgent || peak <= limits.trimmedWorkloadRatio);
      if (step.gain <= 0 && !mayPrepare) return;
      const { index, at } = step.copy.cell;
      const node = this.#nodes[step.to] ?? -1;
      draft.enter(index);
      // Earlier moves may have used the free space of the node.
      if (draft.canPlace(at, node)) {
        this.#set(step.copy.move, step.copy, step.to);
        draft.relocate(at, node, { cause: "load", rank });
      } else isNoMoveSkipped = false;
    }
  }

  #copyOf(cell: BusyCell, home: number): Copy {
    const draft = this.#draft;
    const { index, at } = cell;
    const shard = index.shardOf(at);
    const key = shardKey(index.name, shard);
    const move = this.#moves.get(key) ?? { copy: undefined, to: 0 };
    this.#moves.set(key, move);
    draft.enter(index);
    const canPlace = Uint8Array.from(this.#nodes, (node, i) =>
      Number(i === home || mayReceive(draft, at, node)),
    );
    const workload = cell.workload / this.#mean;
    const moveCost = workloadMoveCost(workload, draft.sizeOf(index, shard), {
      doubt: this.#doubt,
      isSecond: draft.workloads?.rests(index, shard) === true,
    });
    return { cell, home, workload, moveCost, canPlace, move };
  }

  /** Tries to move a copy. If that costs too much, also tries to move a copy off the target. */
  #tryMove(temperature: number): void {
    const random = this.#random;
    const copy = pick(random, this.#copies);
    const to = random.uint32() % 8 === 0 ? copy.home : random.uint32() % this.#nodes.length;
    if (copy.canPlace[to] === 0) return;
    // Annealing accepts a random increase of the cost, whose mean is `temperature`.
    const costMax = this.#cost - temperature * Math.log((1 + random.uint32()) / 2 ** 32);
    const { copy: movedBefore, to: toBefore } = copy.move;
    const from = movedBefore === copy ? toBefore : copy.home;
    this.#set(copy.move, copy, to);
    if (this.#cost <= costMax || this.#tryMoveOff(to, from, costMax)) return;
    this.#set(copy.move, movedBefore, toBefore);
  }

  #tryMoveOff(node: number, relieved: number, costMax: number): boolean {
    const random = this.#random;
    const copies = this.#copiesOn[node] ?? [];
    if (copies.length === 0) return false;
    const copy = pick(random, copies);
    const to = random.uint32() % 2 === 0 ? relieved : random.uint32() % this.#nodes.length;
    if (copy.canPlace[to] === 0) return false;
    const { copy: movedBefore, to: toBefore } = copy.move;
    this.#set(copy.move, copy, to);
    if (this.#cost <= costMax) return true;
    this.#set(copy.move, movedBefore, toBefore);
    return false;
  }

  #relativeWorkloadOf(node: number): number {
    return limits.fairWorkloadRatio + (this.#excesses[node] ?? 0);
  }

  #gainOf(copy: Copy, to: number): number {
    const before = this.#cost;
    this.#set(copy.move, copy, to);
    const gain = before - this.#cost + copy.moveCost;
    this.#set(copy.move, undefined, 0);
    return gain;
  }

  #set(move: Move, copy: Copy | undefined, to: number): void {
    this.#countMove(move, -1);
    move.copy = copy;
    move.to = to;
    this.#countMove(move, 1);
  }

  #countMove({ copy, to }: Move, sign: 1 | -1): void {
    if (copy === undefined || copy.home === to) return;
    this.#addWorkload(copy.home, -sign * copy.workload);
    this.#addWorkload(to, sign * copy.workload * arrivalRatio);
    this.#cost += sign * copy.moveCost;
  }

  #addWorkload(node: number, workload: number): void {
    const excess = this.#excesses[node] ?? 0;
    this.#excesses[node] = excess + workload;
    this.#cost += Math.max(0, excess + workload) ** 2 - Math.max(0, excess) ** 2;
  }
}

/** Typical cost increase that the first round accepts. Later rounds accept less. */
const firstTemperature = 0.02;
const coolingRatio = 0.01;

function pick<T>(random: Random, list: readonly T[]): T {
  return assertDefined(list[random.uint32() % list.length], "the list is not empty");
}
