/**
 * Tracks the workload (search and write time) of each node while the planner adds steps, such as
 * moves of shard copies, to its plan, and rejects steps that would overload a node. Workloads are
 * in milliseconds per second. A copy is busy if its workload is large enough to matter in its
 * storage tier.
 */
import { limits } from "../limits.js";
import { fairWorkload, highWorkload } from "../rules/workload.js";
import type { WorkloadSummary } from "../view/leader-stats.js";
import { cellBits, flagsAt, int, num, plannedNodeAt } from "./cells.js";
import type { CompiledRules } from "./compiled-rules.js";
import type { IndexColumns } from "./index-columns.js";
import type { Model } from "./model.js";
import { overloadCost } from "./objective.js";

export class WorkloadDraft {
  readonly summary: WorkloadSummary;
  /** Nodes that report workloads and take part in balancing. */
  readonly nodes: readonly number[];
  /**
   * Indices that the next plan must check again even if the state does not change, because this
   * class rejected a step that may be allowed later.
   */
  readonly postponed: Set<IndexColumns> = new Set<IndexColumns>();
  /**
   * While true, busy copies do not move to even out the numbers of copies, because a moved shard
   * cannot move again for a long time, even if its node becomes too busy.
   */
  sparesBusyCopies = true;
  /**
   * True if `sparesBusyCopies` has prevented a move, so that a second search with that flag false
   * may help.
   */
  hasSparedCopies = false;
  readonly #ofNode: Float64Array;
  readonly #tierOf: Int32Array;
  readonly #means: Float64Array;

  constructor(model: Model, { tierOf, tiersCount }: CompiledRules, summary: WorkloadSummary) {
    const { nodes } = model;
    this.summary = summary;
    this.nodes = summary.nodeIds
      .map((nodeId) => nodes.numberOf(nodeId))
      .filter((node) => node >= 0 && int(tierOf, node) >= 0)
      .sort((a, b) => a - b);
    this.#ofNode = nodes.workloads.slice(0, nodes.count);
    this.#tierOf = tierOf;
    this.#means = new Float64Array(tiersCount);
    this.updateMeans();
  }

  /**
   * Recalculates the mean workload of each tier. Must be called after the plan has placed copies,
   * or has moved them off nodes that take no part in balancing.
   */
  updateMeans(): void {
    const means = this.#means.fill(0);
    const counts = new Int32Array(means.length);
    for (const node of this.nodes) {
      const tier = int(this.#tierOf, node);
      counts[tier] = int(counts, tier) + 1;
      means[tier] = num(means, tier) + (this.ofNode(node) - num(means, tier)) / int(counts, tier);
    }
  }

  ofNode(node: number): number {
    return num(this.#ofNode, node);
  }

  isHigh(node: number): boolean {
    return this.ofNode(node) > highWorkload(this.meanAt(node));
  }

  /** Returns the highest workload that the target of a move from `source` may have afterwards. */
  #ceilingFor(source: number): number {
    return this.ofNode(source) - limits.workloadGainRatioMin * this.meanAt(source);
  }

  /** Returns the workload of a copy, or 0 if the copy is not busy in the tier of the node. */
  ofBusyCopy(index: IndexColumns, at: number, node: number): number {
    if (!index.hasWorkloads) return 0;
    const workload = copyWorkload(index, at);
    return workload >= this.#busyCopyMin(node) ? workload : 0;
  }

  /**
   * Returns the amount by which the node exceeds `trimmedWorkloadRatio` times the mean workload. If
   * the amount is positive, even copies that are not busy may leave the node.
   */
  surplus(node: number): number {
    const ratio = limits.trimmedWorkloadRatio / limits.highWorkloadRatio;
    return this.ofNode(node) - ratio * highWorkload(this.meanAt(node));
  }

  /**
   * Returns the workload of a copy, or 0 if moving it would hardly lower the {@link surplus} of its
   * node, or if its shard moved recently.
   */
  ofSurplusCopy(index: IndexColumns, at: number, node: number): number {
    const surplus = this.surplus(node);
    if (surplus <= 0 || this.rests(index, index.shardOf(at))) return 0;
    const workload = copyWorkload(index, at);
    // The surplus counts as at least a fraction of the mean, so that nearly idle copies never move.
    const least = Math.max(surplus, this.meanAt(node) * limits.trimmedCopyRatioMin);
    return workload >= least * limits.trimmedCopyRatioMin ? workload : 0;
  }

  arrivalCost(index: IndexColumns, at: number, node: number): number {
    return overloadCost * this.excess(node, this.ofBusyCopy(index, at, node));
  }

  /**
   * Returns true if workloads forbid moving the copy to `node` just to even out the numbers of
   * copies.
   */
  overloads(index: IndexColumns, at: number, node: number): boolean {
    const workload = this.ofBusyCopy(index, at, node);
    if (workload > 0 && this.sparesBusyCopies) {
      this.hasSparedCopies = true;
      return true;
    }
    const burdensHighNode = this.isHigh(node) && copyWorkload(index, at) > 0;
    if (!burdensHighNode && this.excess(node, workload) === 0) return false;
    // The move is still allowed if the target stays clearly less busy than the source is now.
    if (this.ofNode(node) + workload <= this.#ceilingFor(int(index.cells, at + plannedNodeAt)))
      return false;
    this.postponed.add(index);
    return true;
  }

  /** Returns true if `node` would be overloaded if its replica became the primary of the shard. */
  roleOverloads(index: IndexColumns, shard: number, node: number): boolean {
    const workload = primaryExtraWorkload(index, shard);
    if (workload < this.#busyCopyMin(node) || this.excess(node, workload) === 0) return false;
    this.postponed.add(index);
    return true;
  }

  /**
   * Returns true if a copy of the shard moved recently, so that the shard must not move yet. If
   * `toNode` is given, only an earlier move to that node counts.
   */
  rests(index: IndexColumns, shard: number, toNode?: string): boolean {
    return this.#postpones(index, index.movedAtMs(shard, toNode) + limits.movedShardRestMs);
  }

  /** Returns true if the index is too new for its workload to be known. */
  isNew(index: IndexColumns): boolean {
    return this.#postpones(index, index.createdAtMs + limits.newIndexRestMs);
  }

  /**
   * Moves the workload of a copy to node `to`, and must be called before the copy's planned node is
   * changed.
   */
  move(index: IndexColumns, at: number, to: number): void {
    this.#shift(copyWorkload(index, at), int(index.cells, at + plannedNodeAt), to);
  }

  /** Moves the workload by which a primary exceeds a replica, when the two swap their roles. */
  handOver(index: IndexColumns, shard: number, from: number, to: number): void {
    this.#shift(primaryExtraWorkload(index, shard), from, to);
  }

  #shift(workload: number, from: number, to: number): void {
    if (from >= 0) this.#ofNode[from] = this.ofNode(from) - workload;
    this.#ofNode[to] = this.ofNode(to) + workload;
  }

  #postpones(index: IndexColumns, untilMs: number): boolean {
    if (untilMs <= this.summary.timeMs) return false;
    this.postponed.add(index);
    return true;
  }

  /** Returns the amount by which the node would exceed {@link fairWorkload} with `added`, or 0. */
  excess(node: number, added: number): number {
    if (added === 0) return 0;
    return Math.max(0, this.ofNode(node) + added - fairWorkload(this.meanAt(node)));
  }

  #busyCopyMin(node: number): number {
    return Math.min(
      limits.busyCopyOfNodeRatio * Math.max(this.meanAt(node), limits.busyMsPerSecMin),
      limits.busyCopyOfTypicalRatio * this.summary.typicalMsPerSec,
    );
  }

  meanAt(node: number): number {
    return num(this.#means, int(this.#tierOf, node));
  }
}

function copyWorkload(index: IndexColumns, at: number): number {
  return index.workloadOf(index.shardOf(at), int(index.cells, at + flagsAt));
}

function primaryExtraWorkload(index: IndexColumns, shard: number): number {
  return index.workloadOf(shard, cellBits.primary) - index.workloadOf(shard, 0);
}
