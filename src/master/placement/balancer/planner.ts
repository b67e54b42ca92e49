/**
 * {@link Planner} searches for the desired placement of all shard copies, each of which is stored
 * as a cell of four integers at position `at` of `index.cells` (see cells.ts). {@link PlanRunner}
 * runs that search in slices of limited work. At any time, its result is a plan that can be carried
 * out: copies that must leave their node, nodes for unassigned copies, changes of primary roles,
 * and moves that improve the balance.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import type { Steps } from "../../../common/base/steps.js";
import { planBalancing } from "./balancing.js";
import {
  cellStates,
  cellWidth,
  flagsAt,
  int,
  type PackedItem,
  Packer,
  slotAt,
  stateOf,
  plannedNodeAt,
} from "./cells.js";
import type { DesiredMove, FeedItem, PlanRequest, PlanResult } from "./planner-port.js";
import type { CellRef, IndexColumns } from "./index-columns.js";
import { planLeaving } from "./leaving.js";
import { limits } from "../limits.js";
import { Model } from "./model.js";
import { planPlacing } from "./placing.js";
import { CompiledRules } from "./compiled-rules.js";
import { type Relocation, PlacementDraft } from "./placement-draft.js";
import { planRelieving } from "./relieving.js";
import { Shortages } from "./shortages.js";
import { planSwapping } from "./swapping.js";

/**
 * Computes a plan that depends only on the changes and the request, not on a clock or on unseeded
 * random numbers. Copies that are moving count as if they had arrived. The allocator checks the
 * rules again before each step.
 */
export class Planner {
  readonly #model = new Model();
  readonly #packer = new Packer();
  #shortages = new Shortages();
  #rules: CompiledRules | undefined;
  #rulesEra = -1;
  #draft: PlacementDraft | undefined;
  #phases: Steps<void> | undefined;
  #planNo = 0;
  #imbalanceBefore = 0;

  /** Applies changes to the planner's copy of the state, which ends a running search. */
  feed(items: Iterable<FeedItem>): void {
    for (const item of items) {
      for (const packed of this.#packer.pack(item)) this.take(packed);
    }
  }

  /**
   * Applies a change from a {@link Packer}. A caller must use either this method or {@link feed},
   * because each packer numbers the nodes differently.
   */
  take(packed: PackedItem): void {
    this.#discardDraft();
    this.#model.apply(packed);
  }

  begin(request: PlanRequest): void {
    this.#discardDraft();
    const model = this.#model;
    if (this.#rulesEra !== model.topologyEra || this.#rules?.nodesCount !== model.nodes.count) {
      this.#rules = new CompiledRules(model);
      this.#rulesEra = model.topologyEra;
      // The shortages refer to the previous rules. The checks record the remaining ones again.
      this.#shortages = new Shortages();
      for (const index of model.indices) {
        index.needsCheck = true;
        index.awaitsCapacity = false;
      }
    }
    this.#draft = new PlacementDraft(model, this.#rules, request);
    this.#shortages.markIndicesIfEnded(this.#draft);
    this.#phases = allPhases(this.#draft, this.#shortages);
    this.#planNo += 1;
    this.#imbalanceBefore = imbalanceOf(this.#draft);
  }

  /** Continues the search for about `unitsMax` visits of a copy or node. */
  step(unitsMax: number): "more" | "done" {
    assert(unitsMax > 0, "a step does some work");
    const draft = this.#draft;
    if (draft === undefined || this.#phases === undefined) return "done";
    const end = draft.spent + unitsMax;
    while (draft.spent < end) {
      if (this.#phases.next().done === true) {
        this.#phases = undefined;
        this.#markIndicesToRecheck(draft);
        return "done";
      }
      draft.spent += 1;
    }
    return "more";
  }

  /**
   * Returns the plan so far. It lists at most `relocationsListedCountMax` moves of copies that must
   * leave, and as many moves for balance, and leaves the rest to the next plan.
   */
  result(): PlanResult {
    const draft = this.#draft;
    assert(draft !== undefined, "a search was started, and nothing has changed since");
    return {
      planNo: this.#planNo,
      version: this.#model.version,
      isFinal: this.#phases === undefined,
      moves: movesOf(draft),
      strandedCount: draft.strandedCount,
      imbalanceBefore: this.#imbalanceBefore,
      imbalanceAfter: imbalanceOf(draft),
    };
  }

  copiesPerNode(): ReadonlyMap<string, number> {
    const draft = this.#draft;
    assert(draft !== undefined, "a search was started, and nothing has changed since");
    const counts = new Map<string, number>();
    for (const [node, { nodeId, record }] of this.#model.nodes.entries.entries()) {
      if (record !== undefined) counts.set(nodeId, int(draft.copies, node));
    }
    return counts;
  }

  /**
   * Marks the indices with planned or postponed steps for another check, until a plan has balanced
   * them. Later plans skip any other index while its `spreadGainMax` is too low for a move.
   */
  #markIndicesToRecheck(draft: PlacementDraft): void {
    const isIncomplete = !draft.mayBalance || draft.hasPostponedBalancing;
    for (const index of this.#model.indices) {
      const isMarked = index.awaitsBalancing || index.needsCheck;
      index.awaitsBalancing = isIncomplete && isMarked;
      if (isMarked) index.spreadGainMax = Infinity;
      index.needsCheck = false;
    }
    for (const [index, gain] of draft.spreadGains) index.spreadGainMax = gain;
    for (const { index } of draft.relocations) index.needsCheck = true;
    for (const { index } of draft.swaps) index.needsCheck = true;
    for (const index of draft.workloads?.postponed ?? []) index.needsCheck = true;
  }

  /** Ends the search and reverts its steps in the model. */
  #discardDraft(): void {
    const draft = this.#draft;
    if (draft === undefined) return;
    for (const { index, from, to } of draft.swaps.toReversed()) {
      index.spread?.primaries.add(to, -1);
      index.spread?.primaries.add(from, 1);
      index.mostPrimariesHere = Infinity;
    }
    for (const { index, at } of draft.relocations) index.resetPlanned(at);
    for (const index of this.#model.indices) {
      if (index.unassignedCount > 0) resetUnassigned(index);
    }
    this.#draft = undefined;
    this.#phases = undefined;
  }
}

function resetUnassigned(index: IndexColumns): void {
  for (let shard = index.nextUnassigned(0); shard >= 0; shard = index.nextUnassigned(shard + 1)) {
    const begin = index.begin(shard);
    for (let at = begin; at < begin + index.stride; at += cellWidth) index.resetPlanned(at);
  }
}

/** Each phase adds its work to `draft.spent` and yields often, so that the planner can pause it. */
function* allPhases(draft: PlacementDraft, shortages: Shortages): Steps<void> {
  yield* planPlacing(draft);
  yield* planLeaving(draft);
  yield* planSwapping(draft);
  yield* planRelieving(draft);
  yield* planBalancing(draft, shortages);
}

function movesOf(draft: PlacementDraft): DesiredMove[] {
  const { relocations, swaps } = draft;
  const leaving = relocations.filter(({ cause }) => cause === "must_leave");
  const balance = relocations.filter(({ cause }) => cause === "balance");
  leaving.sort(byRisk);
  const countMax = limits.relocationsListedCountMax;
  const first = leaving.slice(0, countMax).map((move) => relocationOf(draft, move));
  const listed = [...first, ...placesOf(draft)];
  for (const { index, shard, slot, from, to } of swaps) {
    const nodes = { fromNode: idOf(draft, from), toNode: idOf(draft, to) };
    listed.push({ indexName: index.name, shard, slot, ...nodes, kind: "swap", cause: "balance" });
  }
  const forLoad = relocations
    .filter(({ cause }) => cause === "load")
    .sort((a, b) => b.rank - a.rank);
  for (const move of forLoad) listed.push(relocationOf(draft, move));
  for (const move of interleaveByTarget(balance).slice(0, countMax))
    listed.push(relocationOf(draft, move));
  return listed;
}

/**
 * Puts the copies whose shards have the fewest other copies (`rank`) first, then the largest
 * copies.
 */
function byRisk(a: Relocation, b: Relocation): number {
  return a.rank - b.rank || b.bytes - a.bytes;
}

/**
 * Sorts by gain (`rank`) per byte, but the first move to each node comes before the second move to
 * any node.
 */
function interleaveByTarget(moves: readonly Relocation[]): Relocation[] {
  const best = [...moves].sort((a, b) => b.rank / (b.bytes + 1) - a.rank / (a.bytes + 1));
  const turns = new Map<number, number>();
  const ranked = best.map((move) => {
    const to = targetOf(move);
    const turn = turns.get(to) ?? 0;
    turns.set(to, turn + 1);
    return { move, turn };
  });
  ranked.sort((a, b) => a.turn - b.turn);
  return ranked.map(({ move }) => move);
}

/**
 * Returns the steps for unassigned copies: primaries first, then replicas of shards with the fewest
 * copies.
 */
function placesOf(draft: PlacementDraft): DesiredMove[] {
  const replicas = draft.placedReplicas.map((placed) => ({
    placed,
    others: startedCopiesCount(placed),
  }));
  replicas.sort((a, b) => a.others - b.others);
  const placed = [...draft.placedPrimaries, ...replicas.map((replica) => replica.placed)];
  return placed.slice(0, limits.placesListedCountMax).map(({ index, at }) => ({
    indexName: index.name,
    shard: index.shardOf(at),
    slot: int(index.cells, at + slotAt),
    fromNode: "",
    toNode: idOf(draft, int(index.cells, at + plannedNodeAt)),
    kind: "place",
    cause: "place",
  }));
}

function startedCopiesCount({ index, at }: CellRef): number {
  const begin = index.begin(index.shardOf(at));
  let count = 0;
  for (let other = begin; other < begin + index.stride; other += cellWidth) {
    if (stateOf(int(index.cells, other + flagsAt)) === cellStates.started) count += 1;
  }
  return count;
}

function relocationOf(draft: PlacementDraft, move: Relocation): DesiredMove {
  const { index, shard, slot, from, cause } = move;
  const nodes = { fromNode: idOf(draft, from), toNode: idOf(draft, targetOf(move)) };
  return { indexName: index.name, shard, slot, ...nodes, kind: "relocate", cause };
}

function targetOf({ index, at }: Relocation): number {
  return int(index.cells, at + plannedNodeAt);
}

function idOf(draft: PlacementDraft, node: number): string {
  return draft.model.nodes.entry(node).nodeId;
}

function imbalanceOf(draft: PlacementDraft): number {
  const { tierOf, tiersCount, nodesCount } = draft.rules;
  const sums = new Float64Array(tiersCount);
  const squares = new Float64Array(tiersCount);
  const counts = new Float64Array(tiersCount);
  for (let node = 0; node < nodesCount; node += 1) {
    const tier = int(tierOf, node);
    if (tier < 0) continue;
    const copies = int(draft.copies, node);
    sums[tier] = (sums[tier] ?? 0) + copies;
    squares[tier] = (squares[tier] ?? 0) + copies * copies;
    counts[tier] = (counts[tier] ?? 0) + 1;
  }
  let imbalance = 0;
  for (let tier = 0; tier < tiersCount; tier += 1) {
    const sum = sums[tier] ?? 0;
    imbalance += (squares[tier] ?? 0) - (sum * sum) / Math.max(1, counts[tier] ?? 0);
  }
  return imbalance;
}

export interface NumberedResult {
  readonly requestNo: number;
  readonly result: PlanResult;
}

/**
 * Serves the requests of the allocator (master/leader/allocation/allocator.ts) with one planner. Changes during a
 * search are applied after it, so that frequent changes do not prevent plans. The caller continues
 * the search with `slice`, and gets the plan so far with `interim`.
 */
export class PlanRunner {
  readonly #planner = new Planner();
  #delayedItems: PackedItem[] = [];
  #request: { readonly requestNo: number; readonly request: PlanRequest } | undefined;
  #hasBegun = false;

  get hasWork(): boolean {
    return this.#request !== undefined;
  }

  apply(item: PackedItem): void {
    if (!this.hasWork) {
      this.#planner.take(item);
      return;
    }
    this.#delayedItems.push(item);
    // If too many changes wait, they are applied now, and the next slice restarts the search.
    if (this.#delayedItems.length >= limits.untakenItemsCountMax) this.#endSearch();
  }

  request(requestNo: number, request: PlanRequest): void {
    assert(requestNo !== this.#request?.requestNo, "a new request has a new number");
    this.#endSearch();
    this.#request = { requestNo, request };
  }

  cancel(requestNo: number): void {
    if (this.#request?.requestNo !== requestNo) return;
    this.#endSearch();
    this.#request = undefined;
  }

  close(): void {
    this.#request = undefined;
    this.#hasBegun = false;
    this.#delayedItems = [];
  }

  /** Continues the search for one slice, and returns the final plan if the search ends. */
  slice(unitsMax: number): NumberedResult | undefined {
    const current = assertDefined(this.#request, "a request is running");
    if (!this.#hasBegun) {
      this.#hasBegun = true;
      this.#planner.begin(current.request);
    }
    if (this.#planner.step(unitsMax) === "more") return undefined;
    const result = this.#planner.result();
    this.#endSearch();
    this.#request = undefined;
    return { requestNo: current.requestNo, result };
  }

  interim(): NumberedResult | undefined {
    if (this.#request === undefined || !this.#hasBegun) return undefined;
    const result = this.#planner.result();
    return result.moves.length === 0 ? undefined : { requestNo: this.#request.requestNo, result };
  }

  #endSearch(): void {
    this.#hasBegun = false;
    for (const item of this.#delayedItems) this.#planner.take(item);
    this.#delayedItems = [];
  }
}
