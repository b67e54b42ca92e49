/**
 * Holds a plan under construction: the steps so far, and the cluster after these steps. The phases
 * (placing.ts, leaving.ts, swapping.ts, relieving.ts, balancing.ts) add the steps. Cost and gain
 * are the increase and the decrease of the imbalance (see objective.ts).
 */
import { assert } from "../../../common/base/assert.js";
import { limits } from "../limits.js";
import { areCalm, isBusy, isFull, meanCpuPercent } from "../rules/capacity.js";
import { isRebalanceAllowed } from "../rules/copy.js";
import { canSendTo, replaceConflict } from "../rules/node-state.js";
import { copiesPerValueMax, evenShare } from "../rules/spread.js";
import {
  cellBits,
  cellStates,
  cellWidth,
  flagsAt,
  currentNodeAt,
  int,
  num,
  slotAt,
  stateOf,
  plannedNodeAt,
} from "./cells.js";
import {
  diskBounds,
  type CompiledRules,
  type DiskBounds,
  type IndexRules,
} from "./compiled-rules.js";
import {
  type CellRef,
  isFree,
  isFreeOf,
  isNewPrimary,
  countOthersWithLabel,
  sourceOf,
  Spread,
  type IndexColumns,
} from "./index-columns.js";
import type { Model } from "./model.js";
import {
  arrivalCost,
  crowding,
  departureGain,
  cpuLoadArrivalCost,
  notPreferredCost,
} from "./objective.js";
import type { PlanRequest } from "./planner-port.js";
import { WorkloadDraft } from "./workload-draft.js";

/** A move of an assigned copy. Its cell contains the target node. */
export interface Relocation extends CellRef {
  readonly shard: number;
  readonly slot: number;
  readonly from: number;
  readonly cause: "must_leave" | "load" | "balance";
  readonly bytes: number;
  /**
   * For `balance`, the gain of the move. For `must_leave`, the number of other started copies of
   * the shard. For `load`, the workload of the busiest node that this move or a later one relieves,
   * as a multiple of the tier's mean.
   */
  readonly rank: number;
}

/** A replica that becomes the primary. */
export interface Swap {
  readonly index: IndexColumns;
  readonly shard: number;
  readonly slot: number;
  readonly from: number;
  readonly to: number;
}

/** A copy is given by `at`, its position in the current index, which {@link enter} selects. */
export class PlacementDraft {
  readonly model: Model;
  readonly rules: CompiledRules;
  readonly nowMs: number;
  /** Nodes that were lost at the same time. */
  readonly massLossNodes: ReadonlySet<number>;
  /** Work so far, in visits of a cell or a node. */
  spent = 0;
  readonly relocations: Relocation[] = [];
  /** Number of copies that must leave their node but cannot move. */
  strandedCount = 0;
  readonly swaps: Swap[] = [];
  /** True if a phase has left some role changes or moves for balance to the next plan. */
  hasPostponedBalancing = false;
  /** New `spreadGainMax` of each index that the plan has searched for all moves. */
  readonly spreadGains: Map<IndexColumns, number> = new Map<IndexColumns, number>();
  /** Unassigned copies that the plan places, at most `placesListedCountMax` in each list. */
  readonly placedPrimaries: CellRef[] = [];
  readonly placedReplicas: CellRef[] = [];
  readonly disks: DiskBounds;
  /** Undefined if the plan ignores workloads (the time spent on searches and writes). */
  readonly workloads: WorkloadDraft | undefined;
  /**
   * Numbers of copies per node after the steps so far. Unlike `copies`, `held` also counts copies
   * that are leaving, and `staying` counts only copies that were assigned to the node and remain.
   */
  readonly copies: Int32Array;
  readonly primaries: Int32Array;
  readonly held: Int32Array;
  readonly staying: Int32Array;
  /** Total size of the copies on each node, in multiples of about the mean size of a copy. */
  readonly load: Float64Array;
  readonly #arrivingBytes: Float64Array;
  /** CPU part of the cost of one more copy on each node, and of the gain of one less. */
  readonly #cpuLoadCost: Float64Array;
  readonly #cpuLoadGain: Float64Array;
  readonly #sizeUnit: number;
  /** Planned copies and primaries of the current index ("here"), by node number. */
  here: Int32Array;
  primariesHere: Int32Array;
  /** Copies of the current index that occupy each node. Includes copies that are leaving. */
  readonly #indexHeld: Int32Array;
  #isHeldCounted = false;
  #spread: Spread;
  readonly #sharedSpread: Spread;
  #index: IndexColumns | undefined;
  #indexRules: IndexRules | undefined;
  /** Copies of the current index per node if they are spread evenly, rounded up. */
  share: number = Infinity;
  #isMeanCpuLow = false;
  readonly #isMeanCpuLowByRules = new Map<IndexRules, boolean>();
  /** Nodes with files of another index that has the name of the current one. */
  #nodesWithStaleFiles: ReadonlySet<number> = noNodes;
  /** Shards with a move or role change ("settled"). Only leaving.ts may add further moves. */
  readonly #settled = new Map<IndexColumns, Set<number>>();
  /**
   * By list of target nodes: a lower bound of their {@link nodeCost}, so that `bestTarget` can stop
   * at a node that reaches the bound.
   */
  readonly #costBounds = new Map<Int32Array, number>();
  #costBoundsCopySize = 0;

  constructor(model: Model, rules: CompiledRules, request: PlanRequest) {
    const { nowMs, workload, massLossNodeIds = [] } = request;
    this.model = model;
    this.rules = rules;
    this.nowMs = nowMs;
    const { nodes } = model;
    assert(rules.nodesCount === nodes.count, "the rules know all nodes");
    this.massLossNodes = new Set(massLossNodeIds.map((nodeId) => nodes.numberOf(nodeId)));
    this.copies = nodes.copies.slice(0, nodes.count);
    this.primaries = nodes.primaries.slice(0, nodes.count);
    this.held = nodes.held.slice(0, nodes.count);
    this.staying = nodes.staying.slice(0, nodes.count);
    this.#arrivingBytes = nodes.arrivingBytes.slice(0, nodes.count);
    this.#sizeUnit = unitOf(model.copiesCount === 0 ? 0 : model.bytes / model.copiesCount);
    this.load = nodes.bytes.slice(0, nodes.count).map((bytes) => bytes * this.#sizeUnit);
    this.#cpuLoadCost = new Float64Array(nodes.count);
    this.#cpuLoadGain = new Float64Array(nodes.count);
    for (const [node, { cpuLoad }] of nodes.entries.entries()) {
      if (cpuLoad === undefined) continue;
      const perCopy = cpuLoad.cpuPercent / Math.max(1, int(this.copies, node));
      this.#cpuLoadCost[node] = cpuLoadArrivalCost(cpuLoad.cpuPercent, perCopy);
      this.#cpuLoadGain[node] = cpuLoadArrivalCost(cpuLoad.cpuPercent - perCopy, perCopy);
    }
    this.#indexHeld = new Int32Array(nodes.count);
    this.#sharedSpread = new Spread(nodes.count);
    this.#spread = this.#sharedSpread;
    this.here = this.#spread.copies.of;
    this.primariesHere = this.#spread.primaries.of;
    this.disks = diskBounds(model, rules);
    this.workloads = workload && new WorkloadDraft(model, rules, workload);
  }

  get index(): IndexColumns {
    assert(this.#index !== undefined, "an index is selected");
    return this.#index;
  }

  get indexRules(): IndexRules {
    assert(this.#indexRules !== undefined, "an index is selected");
    return this.#indexRules;
  }

  shareOf(index: IndexColumns): number {
    return evenShare(index.settings, this.rules.of(index).eligible.length);
  }

  get mostPrimariesHere(): number {
    return this.#spread.primaries.most;
  }

  get mayBalance(): boolean {
    const { model } = this;
    return isRebalanceAllowed(this.rules.settings.allowRebalance, {
      areCopiesActive: () => model.inactiveCount === 0,
      arePrimariesActive: () => model.inactivePrimariesCount === 0,
    });
  }

  enter(index: IndexColumns): void {
    if (this.#index === index) return;
    if (this.#index !== undefined) this.#leaveIndex(this.#index);
    this.#index = index;
    const rules = this.rules.of(index);
    this.#indexRules = rules;
    this.#useSpread(index);
    this.share = this.shareOf(index);
    this.#isMeanCpuLow = this.isMeanCpuLowFor(rules);
    this.#nodesWithStaleFiles = this.#staleNodes(index);
  }

  sizeOf(index: IndexColumns, shard: number): number {
    return index.bytesOf(shard) * this.#sizeUnit;
  }

  /**
   * Upper bound of the gain of a move between these nodes, excluding `crowding` (the cost of many
   * copies of one index on a node).
   */
  gainBoundAmong(nodes: readonly number[]): number {
    const copies = nodes.map((node) => int(this.copies, node));
    const load = nodes.map((node) => num(this.load, node));
    const unevenness = largest(load) - least(load);
    const size = Math.min(this.model.largestBytes * this.#sizeUnit, unevenness / 2);
    return (
      departureGain(largest(copies), 0, 0) -
      arrivalCost(least(copies), 0, 0) +
      departureGain(0, unevenness, size) -
      arrivalCost(0, 0, size) +
      // The difference for the counts and the one for the sizes each contain the constant -2, which
      // must count only once.
      2 +
      largest(nodes.map((node) => num(this.#cpuLoadGain, node))) -
      least(nodes.map((node) => num(this.#cpuLoadCost, node)))
    );
  }

  /** Cost of one more copy on a node, without the part that depends on its index (`crowding`). */
  nodeCost(node: number, size: number): number {
    return (
      arrivalCost(int(this.copies, node), num(this.load, node), size) + num(this.#cpuLoadCost, node)
    );
  }

  nodeGain(node: number, size: number): number {
    return (
      departureGain(int(this.copies, node), num(this.load, node), size) +
      num(this.#cpuLoadGain, node)
    );
  }

  cost(node: number, size: number): number {
    return this.nodeCost(node, size) + crowding(int(this.here, node), this.share);
  }

  gain(node: number, size: number): number {
    return this.nodeGain(node, size) + crowding(int(this.here, node) - 1, this.share);
  }

  isSettled(index: IndexColumns, shard: number): boolean {
    return this.#settled.get(index)?.has(shard) === true;
  }

  settle(index: IndexColumns, shard: number): void {
    const settled = this.#settled.get(index);
    if (settled === undefined) this.#settled.set(index, new Set([shard]));
    else settled.add(shard);
  }

  /** Returns the node with the lowest cost that may have the copy, or -1 if there is none. */
  bestTarget(at: number): number {
    const { index, indexRules: rules } = this;
    const isNew = isNewPrimary(int(index.cells, at + flagsAt));
    const targets = isNew ? rules.newPrimaryTargets : rules.targets;
    const shard = index.shardOf(at);
    const size = this.sizeOf(index, shard);
    if (size !== this.#costBoundsCopySize) this.#costBounds.clear();
    this.#costBoundsCopySize = size;
    const uncrowded = crowding(0, this.share);
    const costBound = (this.#costBounds.get(targets) ?? -Infinity) + uncrowded;
    let best = Infinity;
    let found = -1;
    let lowestNodeCost = Infinity;
    // The search for each copy starts at a different node, so that ties do not put the copies of
    // many shards on the same set of nodes.
    let position = hashOfInteger(index.nameHash + at) % Math.max(1, targets.length);
    for (let i = 0; i < targets.length; i += 1) {
      position = position + 1 < targets.length ? position + 1 : 0;
      this.spent += 1;
      const target = int(targets, position);
      const nodeCost = this.nodeCost(target, size);
      if (nodeCost < lowestNodeCost) lowestNodeCost = nodeCost;
      let cost = nodeCost + crowding(int(this.here, target), this.share);
      if (cost >= best) continue;
      cost += this.workloads?.arrivalCost(index, at, target) ?? 0;
      if (this.#isNotPreferred(shard, target)) cost += notPreferredCost;
      if (cost >= best || !this.canPlace(at, target)) continue;
      best = cost;
      found = target;
      if (cost <= costBound) return found;
    }
    this.#costBounds.set(targets, lowestNodeCost);
    return found;
  }

  /** Like {@link canPlace}, but also rejects nodes that the rules allow only as a last resort. */
  isGoodTarget(at: number, node: number): boolean {
    if (int(this.#countHeld(), node) >= this.share) return false;
    return !this.#isNotPreferred(this.index.shardOf(at), node) && this.canPlace(at, node);
  }

  /**
   * True if the rules that depend on other copies allow the copy on `node`. `node` must be one of
   * the index's `targets`.
   */
  canPlace(at: number, node: number): boolean {
    this.spent += 4;
    return this.#passesSameShard(at, node) && this.mayReturn(at, node);
  }

  /** Checks all rules except `same_shard`, for an unassigned copy and its previous node. */
  mayReturn(at: number, node: number): boolean {
    return (
      this.#isBelowShardLimits(node) &&
      !this.index.isRefused(this.index.shardOf(at), node) &&
      !this.#nodesWithStaleFiles.has(node) &&
      this.#hasDiskSpace(at, node) &&
      this.#passesReplacements(at, node) &&
      this.#passesAwareness(at, node) &&
      this.#canReceive(at, node)
    );
  }

  /** Sets the planned node of a copy, and updates the sums. */
  want(at: number, node: number): void {
    const { index } = this;
    const { cells } = index;
    const shard = index.shardOf(at);
    const from = int(cells, at + plannedNodeAt);
    const size = this.sizeOf(index, shard);
    const isPrimary = (int(cells, at + flagsAt) & cellBits.primary) !== 0;
    if (from >= 0) {
      this.#add(from, -1, size, isPrimary);
      // A copy occupies the node that it is on until it has moved.
      if (from !== int(cells, at + currentNodeAt)) this.#occupy(from, -1, index.bytesOf(shard));
    }
    this.workloads?.move(index, at, node);
    cells[at + plannedNodeAt] = node;
    this.#add(node, 1, size, isPrimary);
    if (node !== int(cells, at + currentNodeAt)) this.#occupy(node, 1, index.bytesOf(shard));
  }

  relocate(at: number, to: number, why: Pick<Relocation, "cause" | "rank">): void {
    const { index } = this;
    const { cells } = index;
    const shard = index.shardOf(at);
    const from = int(cells, at + currentNodeAt);
    const slot = int(cells, at + slotAt);
    this.want(at, to);
    this.staying[from] = int(this.staying, from) - 1;
    this.settle(index, shard);
    this.relocations.push({ index, shard, slot, at, from, bytes: index.bytesOf(shard), ...why });
  }

  /**
   * Adds a step that makes the replica `at` the primary, and demotes the primary on the node
   * `giver`.
   */
  handOver(at: number, giver: number): void {
    const { index } = this;
    const shard = index.shardOf(at);
    assert(!this.isSettled(index, shard), "one step per shard");
    const to = int(index.cells, at + currentNodeAt);
    this.movePrimary(giver, to);
    this.workloads?.handOver(index, shard, giver, to);
    this.settle(index, shard);
    this.swaps.push({ index, shard, slot: int(index.cells, at + slotAt), from: giver, to });
  }

  movePrimary(from: number, to: number): void {
    this.primaries[from] = int(this.primaries, from) - 1;
    this.primaries[to] = int(this.primaries, to) + 1;
    this.#spread.primaries.add(from, -1);
    this.#spread.primaries.add(to, 1);
  }

  #add(node: number, sign: 1 | -1, size: number, isPrimary: boolean): void {
    const { index } = this;
    this.copies[node] = int(this.copies, node) + sign;
    this.#spread.add(node, sign, isPrimary);
    index.mostHere = Math.max(index.mostHere, int(this.here, node));
    this.load[node] = num(this.load, node) + sign * size;
    if (sign < 0) this.#lowerCostBounds(node);
    if (!isPrimary) return;
    this.primaries[node] = int(this.primaries, node) + sign;
  }

  #lowerCostBounds(node: number): void {
    const cost = this.nodeCost(node, this.#costBoundsCopySize);
    for (const [targets, lowestNodeCost] of this.#costBounds) {
      if (cost < lowestNodeCost && targets.includes(node)) this.#costBounds.set(targets, cost);
    }
  }

  #occupy(node: number, sign: 1 | -1, bytes: number): void {
    this.held[node] = int(this.held, node) + sign;
    if (this.#isHeldCounted) this.#indexHeld[node] = int(this.#indexHeld, node) + sign;
    this.#arrivingBytes[node] = num(this.#arrivingBytes, node) + sign * bytes;
  }

  #useSpread(index: IndexColumns): void {
    const { nodesCount } = this.#sharedSpread;
    const copiesCount = index.cells.length / cellWidth;
    let spread = index.spread;
    if (spread?.nodesCount !== nodesCount) {
      // Only large indices cache their counts per node, so that memory use is proportional to the
      // number of copies, not to the number of indices times the number of nodes.
      const isCached = copiesCount * limits.nodesPerCopyCountMax >= nodesCount;
      spread = isCached ? new Spread(nodesCount) : this.#sharedSpread;
      spread.count(index.cells);
      this.spent += copiesCount;
      index.spread = isCached ? spread : undefined;
    }
    this.#spread = spread;
    this.here = spread.copies.of;
    this.primariesHere = spread.primaries.of;
    index.mostHere = spread.copies.most;
    index.mostPrimariesHere = spread.primaries.most;
  }

  /** Fills `#indexHeld` only on first use, because that visits all copies of the index. */
  #countHeld(): Int32Array {
    const held = this.#indexHeld;
    if (this.#isHeldCounted) return held;
    this.#isHeldCounted = true;
    const { cells } = this.index;
    this.spent += cells.length / cellWidth;
    for (let at = 0; at < cells.length; at += cellWidth) {
      const state = stateOf(int(cells, at + flagsAt));
      if (state === cellStates.none) continue;
      const planned = int(cells, at + plannedNodeAt);
      const current = int(cells, at + currentNodeAt);
      if (planned >= 0 && planned !== current) held[planned] = int(held, planned) + 1;
      if (current >= 0 && state !== cellStates.unassigned) held[current] = int(held, current) + 1;
    }
    for (const { node } of this.index.leavingExtras()) held[node] = int(held, node) + 1;
    return held;
  }

  #leaveIndex(index: IndexColumns): void {
    if (this.#isHeldCounted) this.#indexHeld.fill(0);
    this.#isHeldCounted = false;
    if (this.#spread !== this.#sharedSpread) return;
    this.spent += index.cells.length / cellWidth;
    this.#spread.clear(index.cells);
  }

  #isNotPreferred(shard: number, node: number): boolean {
    if (int(this.here, node) >= this.share) return true;
    for (const extra of this.index.extrasOf(shard)) {
      if (extra.kind === "failed" && extra.node === node) return true;
    }
    return this.lacksCpu(node);
  }

  lacksCpu(node: number): boolean {
    return this.#isMeanCpuLow && isBusy(this.model.nodes.entries[node]?.cpuLoad);
  }

  isMeanCpuLowFor(rules: IndexRules): boolean {
    let isCalm = this.#isMeanCpuLowByRules.get(rules);
    if (isCalm === undefined) {
      const { entries } = this.model.nodes;
      isCalm = areCalm(
        meanCpuPercent(Array.from(rules.eligible, (node) => entries[node]?.cpuLoad)),
      );
      this.#isMeanCpuLowByRules.set(rules, isCalm);
    }
    return isCalm;
  }

  #staleNodes(index: IndexColumns): ReadonlySet<number> {
    const { nodes } = this.model;
    const holders = this.model.hasTombstones ? [...this.model.holdersOf(index.name)] : [];
    const dangling = this.model.danglingOn(index.name);
    if (holders.length === 0 && dangling.length === 0) return noNodes;
    return new Set([...holders, ...dangling].map((nodeId) => nodes.numberOf(nodeId)));
  }

  /** True if the node has reached a limit for the copies of all indices together. */
  isAtCopiesLimit(node: number): boolean {
    const held = int(this.held, node);
    const { maxShards } = this.model.nodes.entries[node]?.record?.attributes ?? noLimit;
    return isFull(held, maxShards) || isFull(held, this.rules.settings.totalShardsPerNode);
  }

  #isBelowShardLimits(node: number): boolean {
    if (this.isAtCopiesLimit(node)) return false;
    const { copiesPerNodeMax } = this.indexRules;
    return copiesPerNodeMax <= 0 || !isFull(int(this.#countHeld(), node), copiesPerNodeMax);
  }

  #passesSameShard(at: number, node: number): boolean {
    const { index } = this;
    if (!isFree({ index, at }, node)) return false;
    if (!this.rules.settings.sameShardHost) return true;
    const { hostOf } = this.rules;
    return isFreeOf({ index, at }, hostOf, int(hostOf, node));
  }

  #hasDiskSpace(at: number, node: number): boolean {
    const { disks, index } = this;
    if (!disks.areChecked) return true;
    if (isNewPrimary(int(index.cells, at + flagsAt))) {
      return num(this.#arrivingBytes, node) < num(disks.belowHighBytes, node);
    }
    return this.isBelowLow(node, index.bytesOf(index.shardOf(at)));
  }

  /** Returns true if the disk stays below the low watermark, as even an empty replica requires. */
  isBelowLow(node: number, addedBytes = 0): boolean {
    return num(this.#arrivingBytes, node) + addedBytes < num(this.disks.belowLowBytes, node);
  }

  #passesReplacements(at: number, node: number): boolean {
    if (!this.rules.hasReplacements) return true;
    const { nodes } = this.model;
    const { cells } = this.index;
    const from = {
      nodeId: nodes.entries[int(cells, at + currentNodeAt)]?.nodeId ?? "",
      isAssigned: stateOf(int(cells, at + flagsAt)) !== cellStates.unassigned,
    };
    const to = nodes.entry(node).nodeId;
    const conflict = replaceConflict(this.rules.view, from, to, (id) => nodes.hasCopies(id));
    return conflict === undefined;
  }

  #passesAwareness(at: number, node: number): boolean {
    const { index } = this;
    for (const { valueOf, valuesCount } of this.indexRules.labels) {
      const value = int(valueOf, node);
      if (value < 0) return false;
      const others = countOthersWithLabel({ index, at }, valueOf, value);
      if (others >= copiesPerValueMax(index.settings, valuesCount)) return false;
    }
    return true;
  }

  #canReceive(at: number, node: number): boolean {
    const { index } = this;
    if (isNewPrimary(int(index.cells, at + flagsAt))) return true;
    const { entries } = this.model.nodes;
    const sender = entries[sourceOf(index, index.shardOf(at))]?.record;
    const receiver = entries[node]?.record;
    return sender === undefined || receiver === undefined || canSendTo(sender, receiver);
  }
}

/**
 * Returns the factor that turns bytes into multiples of a unit, which is about the mean size of a
 * copy. The factor is a power of two, so that it rarely changes. The unit is at least
 * `weighedBytesMin`, because the number of small copies matters more than their size, and the sizes
 * of new copies are not known yet.
 */
function unitOf(meanBytes: number): number {
  return 2 ** -Math.round(Math.log2(Math.max(meanBytes, limits.weighedBytesMin)));
}

function hashOfInteger(number: number): number {
  let z = Math.imul(number ^ (number >>> 16), 0x21f0aaad);
  z = Math.imul(z ^ (z >>> 15), 0x735a2d97);
  return (z ^ (z >>> 15)) >>> 0;
}

function largest(numbers: readonly number[]): number {
  return numbers.reduce((most, one) => Math.max(most, one), -Infinity);
}

function least(numbers: readonly number[]): number {
  return numbers.reduce((lowest, one) => Math.min(lowest, one), Infinity);
}

const noLimit = { maxShards: 0 };
const noNodes: ReadonlySet<number> = new Set();
