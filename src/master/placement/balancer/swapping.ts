/**
 * The third phase of a plan changes primary roles, which copies no data. It spreads the primaries
 * of each index evenly, and breaks ties by the total primaries of the nodes. If node A has too many
 * primaries and shares no shard with node C, which has too few, a chain of role changes can help: A
 * hands a role to B, and B hands another to C. Only in-sync replicas become primaries.
 */
import type { Steps } from "../../../common/base/steps.js";
import { isIdle } from "./balancing.js";
import {
  bits,
  cellBits,
  cellStates,
  cellWidth,
  flagsAt,
  currentNodeAt,
  int,
  stateOf,
} from "./cells.js";
import type { IndexColumns } from "./index-columns.js";
import { limits } from "../limits.js";
import type { PlacementDraft } from "./placement-draft.js";

export function* planSwapping(draft: PlacementDraft): Steps<void> {
  if (!draft.mayBalance) return;
  const graph = new RoleGraph(draft);
  let totals = totalsOf(draft);
  let swapsCount = draft.swaps.length;
  let visitsLeftForTotals = limits.evenTotalsUnitsCountMax;
  for (const index of draft.model.indices) {
    draft.spent += 1;
    if (draft.swaps.length >= limits.swapsPerPlanCountMax) {
      draft.hasPostponedBalancing = true;
      return;
    }
    if (totals.givers.length > 0 && draft.swaps.length > swapsCount) {
      // Recounts the primaries of all nodes after role changes, because the loop can skip most
      // indices once no node has too many.
      totals = totalsOf(draft);
      swapsCount = draft.swaps.length;
    }
    if (!mayImprove(draft, index, totals)) continue;
    draft.enter(index);
    const bounds = { crowded: fewestIndexPrimaries(draft, index) + 2, totals };
    if (giversOf(draft, bounds).length === 0) continue;
    handOverDirectly(draft, index, bounds);
    yield;
    const evensTotals = totals.givers.length > 0 && visitsLeftForTotals > 0;
    if (draft.mostPrimariesHere < bounds.crowded && !evensTotals) continue;
    visitsLeftForTotals -= index.cells.length / cellWidth;
    graph.load();
    yield* handOverByChains(draft, graph, { ...bounds, evensTotals });
    yield;
  }
}

function* handOverByChains(
  draft: PlacementDraft,
  graph: RoleGraph,
  bounds: GiverBounds & { readonly evensTotals: boolean },
): Steps<void> {
  const { crowded, totals, evensTotals } = bounds;
  for (const node of giversOf(draft, bounds)) {
    const isCrowded = (): boolean => int(draft.primariesHere, node) >= crowded;
    while (isCrowded() && graph.handOver(node, "index")) yield;
    const hasTooMany = (): boolean => int(draft.primaries, node) >= totals.many;
    while (evensTotals && hasTooMany() && graph.handOver(node, totals.gapMin)) yield;
  }
}

function mayImprove(draft: PlacementDraft, index: IndexColumns, totals: Totals): boolean {
  if (!mayHandOver(draft, index)) return false;
  if (totals.givers.length > 0) return true;
  if (!index.needsCheck && !index.awaitsBalancing) return false;
  if (index.mostPrimariesHere === Infinity) draft.enter(index);
  // A role change helps only if two nodes differ by at least two primaries.
  return index.mostPrimariesHere >= 2;
}

function mayHandOver(draft: PlacementDraft, index: IndexColumns): boolean {
  return index.settings.numberOfReplicas > 0 && draft.rules.of(index).balancesPrimaries;
}

/** Balance of the total primaries per node. `givers` are the nodes with too many. */
interface Totals {
  /** Minimum difference between the total primaries of two nodes that justifies a role change. */
  readonly gapMin: number;
  /** Total at which a node has too many primaries: the lowest total of any node plus `gapMin`. */
  readonly many: number;
  readonly givers: readonly number[];
}

function totalsOf(draft: PlacementDraft): Totals {
  const { tierOf, nodesCount } = draft.rules;
  const { primaries } = draft;
  let least = Infinity;
  let most = 0;
  for (let node = 0; node < nodesCount; node += 1) {
    if (int(tierOf, node) < 0) continue;
    least = Math.min(least, int(primaries, node));
    most = Math.max(most, int(primaries, node));
  }
  draft.spent += nodesCount / cellWidth;
  // If nodes have hundreds of primaries, small differences are not worth role changes.
  const gapMin = 2 + Math.floor(most / limits.primariesPerIdleGapCount);
  const many = least + gapMin;
  const givers: number[] = [];
  for (let node = 0; most >= many && node < nodesCount; node += 1) {
    if (int(tierOf, node) >= 0 && int(primaries, node) >= many) givers.push(node);
  }
  return { gapMin, many, givers };
}

/** Lowest number of primaries of the index on any node that has a started copy of the index. */
function fewestIndexPrimaries(draft: PlacementDraft, { cells }: IndexColumns): number {
  let fewest = Infinity;
  draft.spent += cells.length / cellWidth;
  for (let at = 0; at < cells.length && fewest > 0; at += cellWidth) {
    const node = int(cells, at + currentNodeAt);
    if (stateOf(int(cells, at + flagsAt)) !== cellStates.started) continue;
    fewest = Math.min(fewest, int(draft.primariesHere, node));
  }
  return fewest;
}

/**
 * A node gives up primary roles if it has at least `crowded` primaries of the current index
 * (`primariesHere`), or at least `totals.many` primaries of all indices (`primaries`).
 */
interface GiverBounds {
  readonly crowded: number;
  readonly totals: Totals;
}

function giversOf(draft: PlacementDraft, { crowded, totals }: GiverBounds): number[] {
  const { primariesHere, primaries, rules } = draft;
  const { many, givers } = totals;
  if (draft.mostPrimariesHere < crowded) {
    return givers.filter((node) => int(primariesHere, node) > 0 && int(primaries, node) >= many);
  }
  draft.spent += rules.nodesCount / cellWidth;
  const found: number[] = [];
  for (let node = 0; node < rules.nodesCount; node += 1) {
    const here = int(primariesHere, node);
    if (here === 0 || (here < crowded && int(primaries, node) < many)) continue;
    if (int(rules.tierOf, node) >= 0) found.push(node);
  }
  return found;
}

/**
 * Hands primary roles from nodes with too many directly to replicas on nodes with fewer, which is
 * faster than the search for chains but finds only single role changes.
 */
function handOverDirectly(
  draft: PlacementDraft,
  index: IndexColumns,
  { crowded, totals }: GiverBounds,
): void {
  const { cells, stride } = index;
  const { primariesHere, primaries } = draft;
  const { many, gapMin } = totals;
  draft.spent += cells.length / cellWidth;
  for (let begin = 0; begin < cells.length; begin += stride) {
    const giver = primaryNodeOf(cells, begin, begin + stride);
    if (giver < 0 || int(draft.rules.tierOf, giver) < 0) continue;
    if (int(primariesHere, giver) < crowded && int(primaries, giver) < many) continue;
    if (!isIdle(draft, index, index.shardOf(begin))) continue;
    const replicaAt = replicaToPromote(draft, { begin, giver, gapMin });
    if (replicaAt >= 0) draft.handOver(replicaAt, giver);
  }
}

function replicaToPromote(
  draft: PlacementDraft,
  shard: { readonly begin: number; readonly giver: number; readonly gapMin: number },
): number {
  const { cells, stride } = draft.index;
  const { primariesHere, primaries } = draft;
  const { begin, giver, gapMin } = shard;
  let best = int(primariesHere, giver);
  let found = -1;
  for (let at = begin; at < begin + stride; at += cellWidth) {
    if (!isPromotable(draft, cells, at)) continue;
    const node = int(cells, at + currentNodeAt);
    const here = int(primariesHere, node);
    if (here >= best) continue;
    const gap = int(primaries, giver) - int(primaries, node);
    // If the two nodes differ by one primary of this index, the index stays equally uneven, so only
    // their total primaries can justify the change.
    if (here === int(primariesHere, giver) - 1 && gap < gapMin) continue;
    best = here;
    found = at;
  }
  return found;
}

function primaryNodeOf(cells: Int32Array, begin: number, end: number): number {
  for (let at = begin; at < end; at += cellWidth) {
    const flags = int(cells, at + flagsAt);
    if (stateOf(flags) === cellStates.none || (flags & cellBits.primary) === 0) continue;
    return int(cells, at + currentNodeAt);
  }
  return -1;
}

function isPromotable(draft: PlacementDraft, cells: Int32Array, at: number): boolean {
  const flags = int(cells, at + flagsAt);
  if ((flags & cellBits.inSync) === 0 || (flags & cellBits.primary) !== 0) return false;
  const node = int(cells, at + currentNodeAt);
  if (draft.workloads?.roleOverloads(draft.index, draft.index.shardOf(at), node) === true)
    return false;
  return int(draft.rules.tierOf, node) >= 0 && bits(draft.indexRules.mustLeave, node) === 0;
}

/**
 * Finds chains of role changes in one index, by a breadth-first search from the node of a primary
 * to the nodes of its replicas.
 */
class RoleGraph {
  readonly #draft: PlacementDraft;
  /**
   * One linked list per node of the shards whose primary is on it: `#first` by node number, and
   * `#next` by shard number. -1 ends a list.
   */
  readonly #first: Int32Array;
  #next: Int32Array = new Int32Array(0);
  /**
   * By node number: the cell of the replica through which a search last reached the node, and the
   * number of that search.
   */
  readonly #reachedBy: Int32Array;
  readonly #seenInSearch: Int32Array;
  #searchNo = 0;

  constructor(draft: PlacementDraft) {
    this.#draft = draft;
    const { nodesCount } = draft.rules;
    this.#first = new Int32Array(nodesCount);
    this.#reachedBy = new Int32Array(nodesCount);
    this.#seenInSearch = new Int32Array(nodesCount);
  }

  /** Must be called after the draft has entered another index. */
  load(): void {
    const { cells, stride, shardsCount } = this.#draft.index;
    this.#first.fill(-1);
    if (this.#next.length < shardsCount) this.#next = new Int32Array(shardsCount);
    this.#draft.spent += cells.length / cellWidth;
    for (let shard = shardsCount - 1; shard >= 0; shard -= 1) {
      const node = primaryNodeOf(cells, shard * stride, (shard + 1) * stride);
      if (node < 0) continue;
      this.#next[shard] = int(this.#first, node);
      this.#first[node] = shard;
    }
  }

  /**
   * Moves a primary role from a node to one with too few primaries, through a chain if necessary.
   * If `gapMin` is "index", the receiver must have at least two primaries of this index fewer than
   * `from`. Otherwise, it must have one fewer of this index, and at least `gapMin` fewer in total.
   * Returns false if no chain reaches such a node.
   */
  handOver(from: number, gapMin: number | "index"): boolean {
    const end = this.#findEndOfShortestChain(from, gapMin);
    if (end < 0) return false;
    const { index } = this.#draft;
    for (let node = end; node !== from;) {
      const at = int(this.#reachedBy, node);
      const begin = index.begin(index.shardOf(at));
      const giver = primaryNodeOf(index.cells, begin, begin + index.stride);
      this.#draft.handOver(at, giver);
      node = giver;
    }
    return true;
  }

  #findEndOfShortestChain(from: number, gapMin: number | "index"): number {
    const { index } = this.#draft;
    this.#searchNo += 1;
    this.#seenInSearch[from] = this.#searchNo;
    const queue = [from];
    for (let i = 0; i < queue.length && i < limits.roleVisitsCountMax; i += 1) {
      const node = queue[i] ?? from;
      for (let shard = int(this.#first, node); shard >= 0; shard = int(this.#next, shard)) {
        this.#draft.spent += 1;
        if (!isIdle(this.#draft, index, shard)) continue;
        const reached = queue.length;
        this.#visitReplicas(index, shard, queue);
        for (let j = reached; j < queue.length; j += 1) {
          const to = queue[j] ?? from;
          if (this.#hasTooFew(to, from, gapMin)) return to;
        }
      }
    }
    return -1;
  }

  #visitReplicas(index: IndexColumns, shard: number, queue: number[]): void {
    const { cells, stride } = index;
    const begin = index.begin(shard);
    for (let at = begin; at < begin + stride; at += cellWidth) {
      if (!isPromotable(this.#draft, cells, at)) continue;
      const to = int(cells, at + currentNodeAt);
      if (int(this.#seenInSearch, to) === this.#searchNo) continue;
      this.#seenInSearch[to] = this.#searchNo;
      this.#reachedBy[to] = at;
      queue.push(to);
    }
  }

  #hasTooFew(node: number, than: number, gapMin: number | "index"): boolean {
    const { primariesHere, primaries } = this.#draft;
    const byIndex = int(primariesHere, than) - int(primariesHere, node);
    if (gapMin === "index") return byIndex >= 2;
    return byIndex === 1 && int(primaries, than) - int(primaries, node) >= gapMin;
  }
}
