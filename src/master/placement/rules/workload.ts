/**
 * Placement rules about workloads: the time that copies spend on searches and writes. They apply
 * only to clusters in which the workload of a node has recently reached `limits.busyMsPerSecMin`.
 */
import {
  type ClusterState,
  moveKey,
  type NodeRecord,
  type ShardRecord,
} from "../../../common/model/model.js";
import { limits } from "../limits.js";
import type { CopyWorkload, NodeWorkload, Workloads } from "../view/leader-stats.js";
import type { Loads } from "../view/loads.js";
import { yes, type CopyQuestion, type Decision } from "./decision.js";
import { eligibleNodes, type EligibleNodes } from "./node-selection.js";

/**
 * Returns the workload above which copies leave a node. `mean` is the mean workload of the nodes in
 * its tier, in milliseconds per second.
 */
export function highWorkload(mean: number): number {
  return Math.max(limits.busyMsPerSecMin, limits.highWorkloadRatio * mean);
}

/**
 * Returns the node workload, below {@link highWorkload}, up to which a node can receive busy copies
 * (those with a large workload).
 */
export function fairWorkload(mean: number): number {
  return (highWorkload(mean) * limits.fairWorkloadRatio) / limits.highWorkloadRatio;
}

/** Returns the busiest copies of a node for display, or none unless the node's workload is high. */
export function causesOfHighWorkload(node: NodeWorkload, mean: number): CopyWorkload[] {
  if (node.msPerSec <= highWorkload(mean)) return [];
  const causes: CopyWorkload[] = [];
  let uncovered = node.msPerSec * limits.listedWorkloadRatio;
  for (const copy of node.busiest().slice(0, limits.listedBusyShardsCountMax)) {
    if (uncovered > 0) causes.push(copy);
    uncovered -= copy.searchMsPerSec + copy.writeMsPerSec;
  }
  return causes;
}

/**
 * A shard is not rebalanced soon after a move, because workloads change faster than copies can
 * follow them. The history of moves is part of the cluster state, so a new leader continues the
 * wait. If `toNode` is given, only an earlier move to that node starts the wait.
 */
export function decideMoveCooldown(
  { view, shard, leaderStats }: CopyQuestion,
  toNode?: string,
): Decision {
  const timeMs = leaderStats.workloads?.summary.timeMs;
  if (timeMs === undefined) return yes;
  if (shard.copies.some(({ state }) => state === "RELOCATING")) {
    return { verdict: "no", code: "moved_recently", text: "another copy of the shard is moving" };
  }
  const sinceMs = timeMs - limits.movedShardRestMs;
  const leftMs = lastMoveMs(view.state, shard, sinceMs, toNode) - sinceMs;
  if (leftMs <= 0) return yes;
  const left = `${String(Math.ceil(leftMs / 60_000))} min`;
  const text = `the shard has moved recently, and can be rebalanced again in ${left}`;
  return { verdict: "no", code: "moved_recently", text };
}

/** Returns the wall-clock time at which the shard's last move ended, but at least `sinceMs`. */
function lastMoveMs(
  { moves }: ClusterState,
  shard: ShardRecord,
  sinceMs: number,
  toNode?: string,
): number {
  for (let seq = shard.lastMoveSeq; seq > 0;) {
    const move = moves.get(moveKey(seq));
    if (move?.seq !== seq || move.atMs <= sinceMs) break;
    if (move.event === "moved" && move.toNode === (toNode ?? move.toNode)) return move.atMs;
    seq = move.previous;
  }
  return sinceMs;
}

export type Overload = (node: NodeRecord) => number;

/**
 * For a copy of a new shard, returns a function that tells how far a node is expected to exceed
 * {@link fairWorkload}. Returns undefined if the shard has started before, or if no node was busy
 * recently. Each recently placed copy of a new shard is assumed to cause `limits.newWorkloadWeight`
 * times the workload of a typical copy. Otherwise, an empty node would get all new shards before
 * the first of them shows a workload.
 */
export function overloadFor(question: CopyQuestion): Overload | undefined {
  const { shard, loads, leaderStats } = question;
  const { workloads } = leaderStats;
  if (workloads === undefined || shard.everStarted) return undefined;
  const eligible = eligibleNodes(question);
  const { mean, newCopiesCount } = cachedSums(loads, eligible, workloads);
  const typical = Math.max(limits.expectedMsPerSecMin, workloads.summary.typicalMsPerSec);
  const perCopy = limits.newWorkloadWeight * Math.min(typical, fairWorkload(mean));
  const meanNewCopies = (newCopiesCount + loads.addedCount) / Math.max(1, eligible.nodes.length);
  const fair = fairWorkload(mean) + limits.fairWorkloadRatio * perCopy * meanNewCopies;
  return ({ nodeId }) => {
    const expected = perCopy * (workloads.newCopies(nodeId) + loads.added(nodeId));
    return Math.max(0, (workloads.ofNode(nodeId) ?? mean) + expected - fair);
  };
}

interface Sums {
  readonly mean: number;
  /**
   * Number of copies of new shards that the nodes got recently, without those that the current
   * allocator run has added ({@link Loads.addedCount}).
   */
  readonly newCopiesCount: number;
}

/** Cached for one allocator run, because every copy needs the sums. */
const sums = new WeakMap<Loads, Map<EligibleNodes, Sums>>();

function cachedSums(loads: Loads, eligible: EligibleNodes, workloads: Workloads): Sums {
  const byNodes = sums.get(loads) ?? new Map<EligibleNodes, Sums>();
  const known = byNodes.get(eligible);
  if (known !== undefined) return known;
  let sum = 0;
  let count = 0;
  let newCopiesCount = -loads.addedCount;
  for (const { nodeId } of eligible.nodes) {
    const workload = workloads.ofNode(nodeId);
    sum += workload ?? 0;
    count += workload === undefined ? 0 : 1;
    newCopiesCount += workloads.newCopies(nodeId) + loads.added(nodeId);
  }
  const found = { mean: sum / Math.max(1, count), newCopiesCount };
  sums.set(loads, byNodes.set(eligible, found));
  return found;
}
