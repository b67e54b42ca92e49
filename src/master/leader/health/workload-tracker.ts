/**
 * Averages the workloads (time spent on searches and writes, in milliseconds per second) that data
 * nodes report for their copies, so that the planner (the search for a better placement) can
 * balance them. Only active copies that are not idle have an entry. A copy that replaces another
 * one, or takes its role, inherits that copy's workload, so that its node does not appear idle
 * before the first report.
 */
import type { ControlPlane } from "../../cluster/control-plane.js";
import { limits as placementLimits } from "../../placement/limits.js";
import { type ClusterView, shardKey } from "../../placement/view/cluster-view.js";
import type {
  CopyWorkload,
  NodeWorkload,
  ShardWorkload,
  Workloads,
} from "../../placement/view/leader-stats.js";
import { addTo } from "../../placement/view/loads.js";
import type { Change } from "../../state/changes.js";
import {
  type CopyRole,
  type IndexRecord,
  isActive,
  type ShardRecord,
} from "../../../common/model/model.js";
import type { ReportedWorkload } from "../requests/data-node.js";
import { limits } from "../limits.js";

interface Entry extends CopyWorkload {
  /** Time that the average covers. */
  readonly spanMs: number;
  /** Search plus write time as last sent to the planner. */
  readonly sentMsPerSec: number;
}

class NodeEntries implements NodeWorkload {
  /** By shard key. */
  readonly entries = new Map<string, Entry>();
  msPerSec = 0;
  /** Time that the node's reports cover so far, at most the averaging window `cpuLoadSpanMs`. */
  spanMs = 0;
  reportedAtMs: number;

  constructor(nowMs: number) {
    this.reportedAtMs = nowMs - limits.reportedWorkloadSpanMs;
  }

  busiest(): readonly CopyWorkload[] {
    return [...this.entries.values()].sort((a, b) => totalOf(b) - totalOf(a));
  }
}

/** All times are on the leader's monotonic clock. */
export class WorkloadTracker {
  readonly #view: ClusterView;
  readonly #time: Pick<ControlPlane, "nowMs">;
  readonly #nodes = new Map<string, NodeEntries>();
  #nodeIds: readonly string[] | undefined;
  /** Number of copies of new shards that each node got recently, which decays over time. */
  readonly #newCopies = new Map<string, number>();
  /** Keys of shards whose changed workloads were not yet sent to the planner. */
  readonly #changed = new Set<string>();
  #entriesCount = 0;
  /** Sums of the workloads of all entries, and of their squares. */
  #sum = 0;
  #squares = 0;
  #busySinceMs = 0;
  #busyUntilMs = -Infinity;
  #isBusy = false;
  #plannedAtMs = -Infinity;
  #intervalsCount = 0;

  constructor(view: ClusterView, time: Pick<ControlPlane, "nowMs">) {
    this.#view = view;
    this.#time = time;
  }

  get hasChanges(): boolean {
    return this.#changed.size > 0;
  }

  /**
   * Returns the workloads, but only while the cluster is busy: a node has reached `busyMsPerSecMin`
   * within about the last `workloadLastsMs`.
   */
  current(nowMs: number): Workloads | undefined {
    if (!this.#isBusy) return undefined;
    const isComplete = this.#changed.size <= limits.sentWorkloadsPerIterationCountMax;
    this.#nodeIds ??= [...this.#nodes.keys()];
    return {
      summary: {
        timeMs: this.#time.nowMs(),
        typicalMsPerSec: Math.max(0, this.#squares) / Math.max(limits.idleMsPerSec, this.#sum),
        isSteady: isComplete && nowMs >= this.#busySinceMs + limits.cpuLoadKnownAfterMs,
        doubt: Math.max(0, 1 - (nowMs - this.#busySinceMs) / limits.cpuLoadSpanMs),
        nodeIds: this.#nodeIds,
      },
      ofNode: (nodeId) => this.#nodes.get(nodeId)?.msPerSec,
      ofShard: (key) => this.ofShard(key),
      newCopies: (nodeId) => this.#newCopies.get(nodeId) ?? 0,
    };
  }

  node(nodeId: string): NodeWorkload | undefined {
    return this.#nodes.get(nodeId);
  }

  ofShard(key: string): ShardWorkload | undefined {
    const shard = this.#view.place(key)?.shard;
    if (shard === undefined) return undefined;
    const primary = totalOf(this.#meanOfRole(key, shard, "primary"));
    const replica = totalOf(this.#meanOfRole(key, shard, "replica"));
    return primary + replica === 0 ? undefined : { primary, replica };
  }

  takeChanges(): string[] {
    const keys: string[] = [];
    for (const key of this.#changed) {
      this.#changed.delete(key);
      if (keys.push(key) >= limits.sentWorkloadsPerIterationCountMax) break;
    }
    return keys;
  }

  /**
   * Returns the time until the next request for a node's workloads, plus a jitter of 0 to 100 %
   * (the fractional parts of multiples of the square root of 2, which are evenly distributed).
   */
  nextIntervalMs(): number {
    this.#intervalsCount += 1;
    const minMs = (this.#entriesCount * 1_000) / limits.workloadsPerSecCountMax;
    const jitter = (this.#intervalsCount * Math.SQRT2) % 1;
    return Math.max(limits.workloadIntervalMs, minMs) * (1 + jitter);
  }

  /**
   * Must be called regularly. Returns true if it is time for the planner to search for a better
   * placement with the current workloads.
   */
  isPlanDue(nowMs: number): boolean {
    if (!this.#isBusy || nowMs < this.#plannedAtMs + limits.workloadPlanIntervalMs) return false;
    const decay = Math.exp((this.#plannedAtMs - nowMs) / limits.newCopyFadeMs);
    for (const [nodeId, count] of this.#newCopies) this.#newCopies.set(nodeId, count * decay);
    this.#plannedAtMs = nowMs;
    this.#isBusy = nowMs < this.#busyUntilMs;
    return true;
  }

  /**
   * Adds a report to the averages, or forgets a node that measures no workloads (`report` is
   * undefined).
   */
  noteReport(nodeId: string, report: readonly ReportedWorkload[] | undefined, nowMs: number): void {
    if (report === undefined) {
      this.#forgetNode(nodeId);
      return;
    }
    const node = this.#nodes.get(nodeId) ?? this.#addNode(nodeId, nowMs);
    const passedMs = Math.max(1, nowMs - node.reportedAtMs);
    const samples = this.#samplesOf(nodeId, report);
    for (const [key, entry] of node.entries) {
      // A copy that is missing from the report counts as idle.
      if (!samples.has(key)) samples.set(key, { ...entry, ...idle });
    }
    // While a node is down, other copies do its work. This extra load must not cause moves later,
    // so the averages of shards with an unassigned copy are not updated.
    const isNodeAway = samples.size > 0 && this.#view.awaitsNodes(nowMs);
    for (const [key, sample] of samples) {
      const entry = node.entries.get(key);
      if (entry !== undefined && isNodeAway && this.#view.unassigned.has(key)) continue;
      const before = entry ?? { ...sample, ...idle, spanMs: node.spanMs, sentMsPerSec: 0 };
      const after = averaged(before, sample, passedMs);
      const isIdle = Math.max(totalOf(after), totalOf(sample)) < limits.idleMsPerSec;
      this.#set(node, key, isIdle ? undefined : after);
    }
    node.reportedAtMs = nowMs;
    node.spanMs = Math.min(limits.cpuLoadSpanMs, node.spanMs + passedMs);
    if (node.msPerSec < placementLimits.busyMsPerSecMin) return;
    if (!this.#isBusy) [this.#busySinceMs, this.#plannedAtMs] = [nowMs, -Infinity];
    this.#isBusy = true;
    this.#busyUntilMs = nowMs + limits.workloadLastsMs;
  }

  /**
   * Updates the entries, and must be called for each change of the cluster state after the view
   * (the state with lookup tables) has applied it.
   */
  noteChange(change: Change): void {
    if (change.kind === "node" && change.after === undefined) {
      this.#forgetNode(change.nodeId);
      this.#newCopies.delete(change.nodeId);
    } else if (change.kind === "index") {
      this.#noteIndex(change);
    } else if (change.kind === "shard" && change.before !== undefined) {
      const { indexName, before, after } = change;
      if (this.#isBusy && after?.everStarted === false) this.#countNewCopies(before, after);
      if (this.#entriesCount > 0)
        this.#inheritWorkloads(shardKey(indexName, before.number), before, after);
    }
  }

  #noteIndex({ before, after }: Extract<Change, { kind: "index" }>): void {
    if (before !== undefined && after === undefined) this.#forgetIndex(before);
    if (before !== undefined || !this.#isBusy) return;
    for (const shard of after?.shards ?? []) this.#countNewCopies(undefined, shard);
  }

  #addNode(nodeId: string, nowMs: number): NodeEntries {
    const node = new NodeEntries(nowMs);
    this.#nodes.set(nodeId, node);
    this.#nodeIds = undefined;
    return node;
  }

  #samplesOf(nodeId: string, report: readonly ReportedWorkload[]): Map<string, CopyWorkload> {
    const samples = new Map<string, CopyWorkload>();
    for (const sample of report) {
      const key = shardKey(sample.indexName, sample.shard);
      const copies = this.#view.place(key)?.shard.copies;
      const copy = copies?.find(({ allocationId }) => allocationId === sample.allocationId);
      if (copy?.nodeId === nodeId && isActive(copy)) samples.set(key, sample);
    }
    return samples;
  }

  /**
   * Returns the mean workload of the active copies with this role. If no such copy is on a node
   * that reports workloads, it uses the copies with the other role.
   */
  #meanOfRole(key: string, shard: ShardRecord, role: CopyRole): Entry | undefined {
    const known = shard.copies.filter((copy) => isActive(copy) && this.#nodes.has(copy.nodeId));
    const sameRole = known.filter((copy) => copy.role === role);
    const copies = sameRole.length > 0 ? sameRole : known;
    let mean: Entry | undefined;
    for (const { nodeId } of copies) {
      const entry = this.#nodes.get(nodeId)?.entries.get(key);
      if (entry === undefined) continue;
      mean = {
        ...entry,
        searchMsPerSec: (mean?.searchMsPerSec ?? 0) + entry.searchMsPerSec / copies.length,
        writeMsPerSec: (mean?.writeMsPerSec ?? 0) + entry.writeMsPerSec / copies.length,
      };
    }
    return mean;
  }

  #inheritWorkloads(key: string, before: ShardRecord, after: ShardRecord | undefined): void {
    const primary = this.#meanOfRole(key, before, "primary");
    const replica = this.#meanOfRole(key, before, "replica");
    if (primary === undefined && replica === undefined) return;
    const [activeBefore, activeAfter] = [
      before.copies.filter(isActive),
      after?.copies.filter(isActive) ?? [],
    ];
    for (const { nodeId } of activeBefore) {
      if (!activeAfter.some((copy) => copy.nodeId === nodeId)) this.#setOn(nodeId, key, undefined);
    }
    for (const { nodeId, role } of activeAfter) {
      if (activeBefore.some((copy) => copy.nodeId === nodeId && copy.role === role)) continue;
      const workload = role === "primary" ? primary : replica;
      const entry = workload && { ...workload, sentMsPerSec: 0 };
      this.#setOn(nodeId, key, entry);
    }
  }

  #countNewCopies(before: ShardRecord | undefined, after: ShardRecord): void {
    for (const { nodeId, state, allocationId } of after.copies) {
      const isKnown = before?.copies.some((copy) => copy.allocationId === allocationId) === true;
      if (state === "UNASSIGNED" || isKnown) continue;
      addTo(this.#newCopies, nodeId, 1);
    }
  }

  #forgetIndex({ name, shards }: IndexRecord): void {
    if (this.#entriesCount === 0) return;
    for (const { number, copies } of shards) {
      for (const { nodeId } of copies) this.#setOn(nodeId, shardKey(name, number), undefined);
    }
  }

  #forgetNode(nodeId: string): void {
    const node = this.#nodes.get(nodeId);
    if (node === undefined) return;
    for (const key of node.entries.keys()) this.#set(node, key, undefined);
    this.#nodes.delete(nodeId);
    this.#nodeIds = undefined;
  }

  #setOn(nodeId: string, key: string, entry: Entry | undefined): void {
    const node = this.#nodes.get(nodeId);
    if (node !== undefined) this.#set(node, key, entry);
  }

  /** All changes of entries must use this method, because it also updates the sums. */
  #set(node: NodeEntries, key: string, entry: Entry | undefined): void {
    const { entries } = node;
    const [before, after] = [totalOf(entries.get(key)), totalOf(entry)];
    this.#entriesCount -= entries.size;
    if (entry === undefined) {
      if (entries.delete(key)) this.#changed.add(key);
    } else {
      const gapMin = Math.max(limits.idleMsPerSec, (after * limits.workloadChangePercent) / 100);
      const isChanged = Math.abs(after - entry.sentMsPerSec) >= gapMin;
      entries.set(key, isChanged ? { ...entry, sentMsPerSec: after } : entry);
      if (isChanged) this.#changed.add(key);
    }
    this.#entriesCount += entries.size;
    // Resets empty sums to exactly 0, so that rounding errors do not accumulate.
    node.msPerSec = entries.size === 0 ? 0 : node.msPerSec + after - before;
    this.#sum = this.#entriesCount === 0 ? 0 : this.#sum + after - before;
    this.#squares = this.#entriesCount === 0 ? 0 : this.#squares + after * after - before * before;
  }
}

const idle = { searchMsPerSec: 0, writeMsPerSec: 0 };

function totalOf(workload: CopyWorkload | undefined): number {
  return workload === undefined ? 0 : workload.searchMsPerSec + workload.writeMsPerSec;
}

function averaged(entry: Entry, sample: CopyWorkload, passedMs: number): Entry {
  const weight = passedMs / (entry.spanMs + passedMs);
  return {
    indexName: entry.indexName,
    shard: entry.shard,
    searchMsPerSec: entry.searchMsPerSec + weight * (sample.searchMsPerSec - entry.searchMsPerSec),
    writeMsPerSec: entry.writeMsPerSec + weight * (sample.writeMsPerSec - entry.writeMsPerSec),
    spanMs: Math.min(limits.cpuLoadSpanMs, entry.spanMs + passedMs),
    sentMsPerSec: entry.sentMsPerSec,
  };
}
