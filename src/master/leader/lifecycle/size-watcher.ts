/**
 * Provides the sizes of indices, and keeps them current for the indices that wait for one. Each
 * probe and each heartbeat has the totals of its node, so a node without changes need not send a
 * full report.
 */
import { shardKey } from "../../placement/view/cluster-view.js";
import type { ReportedStats } from "../../placement/view/leader-stats.js";
import type { IndexSizes } from "../../state/lifecycle/timeline.js";
import { type IndexRecord, isActive, primaryOf } from "../../../common/model/model.js";
import type { NodeTracker } from "../health/node-tracker.js";
import { fits } from "../requests/keep-or-delete.js";
import type { Session } from "../session.js";
import { limits } from "./limits.js";

type Totals = Pick<ReportedStats, "docsCount" | "storeSizeBytes">;

interface KnownTotals extends Totals {
  /** Monotonic time of the first probe or heartbeat with these totals. */
  readonly sinceMs: number;
}

export class SizeWatcher {
  readonly #trackers: Session["trackers"];
  /** Nodes of the primaries, by the name of each watched index. */
  readonly #nodeIds = new Map<string, readonly string[]>();
  /** Number of watched primaries by node ID, never 0. */
  readonly #counts = new Map<string, number>();
  readonly #totals = new WeakMap<NodeTracker, KnownTotals>();
  readonly #lastHeartbeats = new WeakMap<NodeTracker, Totals>();

  constructor(trackers: Session["trackers"]) {
    this.#trackers = trackers;
  }

  sizesOf({ name, uuid, shards }: IndexRecord): IndexSizes | undefined {
    const sizes = { docsCount: 0, sizeBytes: 0, largestShardBytes: 0 };
    for (const shard of shards) {
      const primary = primaryOf(shard);
      if (primary === undefined || !isActive(primary)) return undefined;
      const entry = this.#trackers
        .get(primary.nodeId)
        ?.held?.of(shardKey(name, shard.number))
        .find((one) => fits(one.indexUuid, uuid) && fits(one.allocationId, primary.allocationId));
      if (entry === undefined || entry.phase === "initializing") return undefined;
      sizes.docsCount += entry.docsCount;
      sizes.sizeBytes += entry.sizeBytes;
      sizes.largestShardBytes = Math.max(sizes.largestShardBytes, entry.sizeBytes);
    }
    return sizes;
  }

  get isIdle(): boolean {
    return this.#nodeIds.size === 0;
  }

  watches(name: string): boolean {
    return this.#nodeIds.has(name);
  }

  /** Must be repeated after a change of the primaries. */
  watch({ name, shards }: IndexRecord): void {
    this.forget(name);
    const nodeIds = shards.map((shard) => primaryOf(shard)?.nodeId ?? "");
    this.#nodeIds.set(name, nodeIds);
    for (const nodeId of nodeIds) this.#count(nodeId, 1);
  }

  forget(name: string): void {
    for (const nodeId of this.#nodeIds.get(name) ?? []) this.#count(nodeId, -1);
    this.#nodeIds.delete(name);
  }

  noteProbe(tracker: NodeTracker, totals: Totals): void {
    this.#noteTotals(tracker, totals, tracker.askedAtMs);
  }

  /**
   * Heartbeats replace every second probe. A node may omit their totals, which then always differ
   * from those of its probes, so only a change since the last heartbeat counts.
   */
  noteHeartbeat(tracker: NodeTracker, totals: Totals): void {
    if (isSame(this.#lastHeartbeats.get(tracker), totals)) return;
    this.#lastHeartbeats.set(tracker, totals);
    this.#noteTotals(tracker, totals, tracker.heartbeatAtMs);
  }

  requestReports(nowMs: number): void {
    const msPerShard = (1_000 * this.#counts.size) / limits.reportedShardsPerSecCount;
    for (const nodeId of this.#counts.keys()) {
      const tracker = this.#trackers.get(nodeId);
      if (tracker?.held === undefined || tracker.probing || tracker.wantsReport) continue;
      const { held, heldAtMs, requestEndedAtMs } = tracker;
      const changedAtMs = this.#totals.get(tracker)?.sinceMs ?? -Infinity;
      // A request can have deleted a copy, which hides the same amount of writes in the totals.
      const isOutdated = Math.max(changedAtMs, requestEndedAtMs) > heldAtMs;
      if (isOutdated && nowMs - heldAtMs >= held.count * msPerShard) tracker.requestReport(nowMs);
    }
  }

  #noteTotals(tracker: NodeTracker, totals: Totals, sinceMs: number): void {
    if (isSame(this.#totals.get(tracker), totals)) return;
    const { docsCount, storeSizeBytes } = totals;
    this.#totals.set(tracker, { docsCount, storeSizeBytes, sinceMs });
  }

  #count(nodeId: string, addedCount: number): void {
    const count = (this.#counts.get(nodeId) ?? 0) + addedCount;
    if (count === 0) this.#counts.delete(nodeId);
    else this.#counts.set(nodeId, count);
  }
}

function isSame(known: Totals | undefined, totals: Totals): boolean {
  return known?.docsCount === totals.docsCount && known.storeSizeBytes === totals.storeSizeBytes;
}
