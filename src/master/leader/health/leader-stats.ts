/**
 * Provides the statistics that data nodes report (disk usage, shard sizes, and load, which is CPU
 * usage and request rates) to the placement code, and detects changes that are large enough for the
 * planner to search for a better placement.
 */
import { type ClusterView, shardKey } from "../../placement/view/cluster-view.js";
import type { DiskStats, LeaderStats, NodeCpuLoad } from "../../placement/view/leader-stats.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { primariesAllowedAtMs } from "../../state/nodes/coordination-nodes.js";
import { hasCapability } from "../../../common/model/model.js";
import { deletedCopiesOn } from "../restore/deleted-copies.js";
import type { UnfencedNodeDelays } from "../allocation/initial-scan.js";
import { isSilentSince } from "./liveness.js";
import type { NodeTracker } from "./node-tracker.js";
import type { HeldShards } from "./held-shards.js";
import { limits } from "../limits.js";
import { fits } from "../requests/keep-or-delete.js";
import type { WorkloadTracker } from "./workload-tracker.js";

export interface LeaderStatsSources {
  readonly view: ClusterView;
  readonly trackers: ReadonlyMap<string, NodeTracker>;
  readonly unfencedDelays: UnfencedNodeDelays;
  readonly sizes: ShardSizes;
  readonly workloads: WorkloadTracker;
  readonly controlPlane: Pick<ControlPlane, "nowMs">;
}

/**
 * Returns the input of placement decisions, whose functions read `sources` on each call. The type
 * `LeaderStats` describes each of them.
 */
export function leaderStatsOf(sources: LeaderStatsSources, nowMs: number): LeaderStats {
  const { trackers, unfencedDelays, sizes } = sources;
  return {
    nowMs,
    isReady: (nodeId) => trackers.get(nodeId)?.ready === true,
    holds: (nodeId, ref) => hasUsableCopy(sources, nodeId, ref),
    isSilentSince: (nodeId, sinceMs) => {
      const liveness = trackers.get(nodeId)?.liveness;
      return liveness !== undefined && isSilentSince(liveness, sinceMs);
    },
    awaitsReport: (nodeId) => {
      const tracker = trackers.get(nodeId);
      if (tracker === undefined || tracker.record.status === "offline") return false;
      return tracker.held === undefined || tracker.awaitsFirstReport;
    },
    isOpening: (nodeId, key) => {
      const uuid = sources.view.place(key)?.index.uuid ?? "";
      const entries = trackers.get(nodeId)?.held?.of(key) ?? [];
      return entries.some(
        ({ phase, indexUuid }) => phase === "initializing" && fits(indexUuid, uuid),
      );
    },
    lacks: (nodeId, { indexName, indexUuid, shard }) =>
      trackers
        .get(nodeId)
        ?.held?.of(shardKey(indexName, shard))
        .some((entry) => fits(entry.indexUuid, indexUuid) && entry.failure === "") === false,
    hasFiles: (nodeId, { indexName, indexUuid, shard }) =>
      trackers
        .get(nodeId)
        ?.held?.of(shardKey(indexName, shard))
        .some((entry) => fits(entry.indexUuid, indexUuid)),
    copiesOn: (nodeId, { indexName, indexUuid, shard }) =>
      trackers
        .get(nodeId)
        ?.held?.of(shardKey(indexName, shard))
        .filter((entry) => fits(entry.indexUuid, indexUuid)),
    isRefused: (nodeId, { indexName, shard }) => {
      const untilMs = trackers.get(nodeId)?.refusals.get(shardKey(indexName, shard));
      return untilMs !== undefined && untilMs > nowMs;
    },
    refusedBy: function* (nodeId) {
      for (const [key, untilMs] of trackers.get(nodeId)?.refusals ?? []) {
        if (untilMs > nowMs) yield key;
      }
    },
    primaryWaitMs: (nodeId) => {
      const allowedAtMs = primariesAllowedAtMs(sources.view.state, nodeId);
      return allowedAtMs === 0 ? 0 : Math.max(0, allowedAtMs - sources.controlPlane.nowMs());
    },
    pointsWaitMs: ({ nodeId, allocationId }) =>
      trackers.get(nodeId)?.points.waitMs(allocationId, nowMs) ?? 0,
    unfencedUntilMs: (place) => unfencedDelays.untilMs(place),
    disk: (nodeId): DiskStats | undefined => trackers.get(nodeId)?.disk,
    unmeasuredBytes: (nodeId) => trackers.get(nodeId)?.unmeasuredBytes ?? 0,
    deletedBytes: (nodeId) => deletedBytesOn(sources, nodeId),
    shardBytes: (key) => sizes.of(key),
    cpuLoad: (nodeId): NodeCpuLoad | undefined => trackers.get(nodeId)?.cpuLoad,
    workloads: sources.workloads.current(nowMs),
  };
}

/** A node without the capability `peer_recovery` keeps its files even after a purge. */
function deletedBytesOn({ trackers, view }: LeaderStatsSources, nodeId: string): number {
  const { held, record } = trackers.get(nodeId) ?? {};
  if (held === undefined || record === undefined || !hasCapability(record, "peer_recovery"))
    return 0;
  return deletedCopiesOn(view, nodeId, held).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function hasUsableCopy(
  { trackers, view }: LeaderStatsSources,
  nodeId: string,
  ref: Parameters<LeaderStats["holds"]>[1],
): boolean {
  const held = trackers.get(nodeId)?.held;
  const key = shardKey(ref.indexName, ref.shard);
  const shard = view.place(key)?.shard;
  if (held === undefined || shard === undefined) return false;
  // The node's report must be newer than the last change of the shard.
  if (held.requestedAtVersion < shard.version) return false;
  return held
    .of(key)
    .some(
      (entry) =>
        fits(entry.indexUuid, ref.indexUuid) &&
        fits(entry.allocationId, ref.allocationId) &&
        entry.phase !== "initializing" &&
        entry.failure === "",
    );
}

interface ChangedSize {
  readonly key: string;
  readonly beforeBytes: number;
  readonly bytes: number;
}

/**
 * The size of each shard in bytes: that of its largest copy, or 0 if unknown. A shard whose nodes
 * have all left keeps its last size, because it still needs this space.
 */
export class ShardSizes {
  readonly #view: ClusterView;
  readonly #trackers: ReadonlyMap<string, NodeTracker>;
  readonly #bytes = new Map<string, number>();

  constructor(view: ClusterView, trackers: ReadonlyMap<string, NodeTracker>) {
    this.#view = view;
    this.#trackers = trackers;
  }

  of(key: string): number {
    return this.#bytes.get(key) ?? 0;
  }

  refresh(held: HeldShards, keys: Iterable<string>): ChangedSize[] {
    const changed: ChangedSize[] = [];
    for (const key of keys) {
      const beforeBytes = this.of(key);
      // Most reports repeat the known size, and then the copies on other nodes need not be read.
      if (held.of(key).every((entry) => entry.sizeBytes === beforeBytes)) continue;
      const bytes = this.#largest(key);
      if (bytes === 0 || bytes === beforeBytes) continue;
      this.#bytes.set(key, bytes);
      changed.push({ key, beforeBytes, bytes });
    }
    return changed;
  }

  forget(key: string): void {
    this.#bytes.delete(key);
  }

  #largest(key: string): number {
    let bytes = 0;
    for (const copy of this.#view.place(key)?.shard.copies ?? []) {
      for (const entry of this.#trackers.get(copy.nodeId)?.held?.of(key) ?? []) {
        const isThis = entry.allocationId === "" || entry.allocationId === copy.allocationId;
        if (isThis) bytes = Math.max(bytes, entry.sizeBytes);
      }
    }
    return bytes;
  }
}

interface ChangedKeys {
  readonly nodeIds: readonly string[];
  readonly shardKeys: readonly string[];
}

/**
 * Collects the nodes and shards whose statistics may affect a plan. Callers note one when its value
 * differs enough from the value that the planner has, so that small changes add up.
 */
export class ChangedStats {
  readonly #nodes = new Set<string>();
  readonly #shards = new Set<string>();
  #dueAtMs = Infinity;

  noteNode(nodeId: string, nowMs: number): void {
    this.#nodes.add(nodeId);
    this.#scheduleDue(nowMs);
  }

  noteShard(key: string, nowMs: number): void {
    this.#shards.add(key);
    this.#scheduleDue(nowMs);
  }

  forgetShard(key: string): void {
    this.#shards.delete(key);
  }

  /**
   * Returns true once when the timer has expired. A change starts this timer of `statsQuietMs`,
   * unless it is already running.
   */
  isDue(nowMs: number): boolean {
    if (nowMs < this.#dueAtMs) return false;
    this.#dueAtMs = Infinity;
    return true;
  }

  take(): ChangedKeys {
    const taken = { nodeIds: [...this.#nodes], shardKeys: [...this.#shards] };
    this.#nodes.clear();
    this.#shards.clear();
    return taken;
  }

  #scheduleDue(nowMs: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, nowMs + limits.statsQuietMs);
  }
}

export function isDiskChanged(before: DiskStats | undefined, now: DiskStats | undefined): boolean {
  if (before === undefined || now === undefined) return before !== now;
  if (before.totalBytes !== now.totalBytes) return true;
  const changedBytes = Math.abs(now.usedBytes - before.usedBytes);
  return changedBytes * 100 > now.totalBytes * limits.diskChangePercent;
}

export function isCpuLoadChanged(
  before: NodeCpuLoad | undefined,
  now: NodeCpuLoad | undefined,
): boolean {
  if (before === undefined || now === undefined) return before !== now;
  return (
    Math.abs(now.cpuPercent - before.cpuPercent) >= limits.cpuChangePercent ||
    isRateChanged(before.searchPerSec, now.searchPerSec) ||
    isRateChanged(before.indexingPerSec, now.indexingPerSec)
  );
}

/** Returns true if the two sizes are in different size classes, which are about 9 % apart. */
export function isSizeChanged(beforeBytes: number, nowBytes: number): boolean {
  return sizeClass(beforeBytes) !== sizeClass(nowBytes);
}

function isRateChanged(before: number, now: number): boolean {
  const most = Math.max(before, now);
  return most >= limits.rateChangePerSecMin && Math.abs(now - before) * 2 > most;
}

function sizeClass(bytes: number): number {
  return bytes <= 0 ? -1 : Math.floor(Math.log2(bytes) * 8);
}
