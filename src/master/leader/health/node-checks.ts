/**
 * The leader's periodic checks: status and statistics of data nodes, full disks, deleted indices,
 * expired settings and intents (requests of operators, such as a drain), and mixed software
 * versions.
 */
import { shardKey } from "../../placement/view/cluster-view.js";
import { diskStage } from "../../placement/rules/capacity.js";
import type { ReportedStats } from "../../placement/view/leader-stats.js";
import { addTo } from "../../placement/view/loads.js";
import { type Change, isBookkeeping } from "../../state/changes.js";
import { hasCapability, type IndexRecord } from "../../../common/model/model.js";
import { DeletedIndices, type DeletedIndicesDeps } from "../restore/deleted-indices.js";
import { SettingsExpiry } from "../settings-expiry.js";
import { DiskGuard, type DiskGuardDeps } from "./disk-guard.js";
import { isDiskChanged, isCpuLoadChanged, isSizeChanged } from "./leader-stats.js";
import type { HeldShards } from "./held-shards.js";
import { IntentKeeper, type IntentKeeperDeps } from "../allocation/intent-keeper.js";
import { limits } from "../limits.js";
import {
  MissingDeletedCopies,
  type MissingDeletedCopiesDeps,
} from "../restore/missing-deleted-copies.js";
import type { NodeTracker } from "./node-tracker.js";
import type { Session } from "../session.js";
import { discountPause, isNewVerdict, isSurelyHealthy, verdictOf } from "./liveness.js";
import type { Logger } from "../../../common/base/log.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import { HoldKeeper } from "../restore/hold-keeper.js";

export type NodeChecksDeps = DiskGuardDeps &
  IntentKeeperDeps &
  DeletedIndicesDeps &
  MissingDeletedCopiesDeps &
  Pick<Session, "changedStats" | "sizes">;

export class NodeChecks {
  readonly #session: NodeChecksDeps;
  readonly #diskGuard: DiskGuard;
  readonly #intents: IntentKeeper;
  readonly #deleted: DeletedIndices;
  readonly #hold: HoldKeeper;
  readonly #missing: MissingDeletedCopies;
  readonly #expiry: SettingsExpiry;
  readonly #versions: VersionWatch;
  readonly #onStatsChanged: (nowMs: number) => void;
  #versionsDirty = true;
  #runAtMs: number;

  constructor(session: NodeChecksDeps, onStatsChanged: (nowMs: number) => void) {
    this.#session = session;
    this.#onStatsChanged = onStatsChanged;
    this.#diskGuard = new DiskGuard(session);
    this.#intents = new IntentKeeper(session);
    this.#deleted = new DeletedIndices(session);
    this.#hold = new HoldKeeper(session);
    this.#missing = new MissingDeletedCopies(session);
    this.#expiry = new SettingsExpiry(session);
    this.#versions = new VersionWatch(session.log);
    this.#runAtMs = session.clock.monotonicMs();
  }

  /**
   * Stores a node's statistics, and queues them for the planner if the disk usage or the load (CPU
   * usage and request rates) differs enough from `plannedStats`, the values last queued or sent.
   */
  noteStats(tracker: NodeTracker, stats: ReportedStats): void {
    const nowMs = this.#session.clock.monotonicMs();
    tracker.applyStats(stats, nowMs);
    const { disk, cpuLoad, plannedStats: planned } = tracker;
    const isChanged =
      isDiskChanged(planned.disk, disk) ||
      isCpuLoadChanged(planned.cpuLoad, cpuLoad) ||
      (disk !== undefined && planned.stage !== this.#stageOf(tracker));
    if (!isChanged) return;
    tracker.plannedStats = { disk, cpuLoad, stage: this.#stageOf(tracker) };
    this.#session.changedStats.noteNode(tracker.nodeId, nowMs);
  }

  noteReport(held: HeldShards, keys: readonly string[]): void {
    const { sizes, changedStats, clock } = this.#session;
    for (const { key, beforeBytes, bytes } of sizes.refresh(held, keys)) {
      if (isSizeChanged(beforeBytes, bytes)) changedStats.noteShard(key, clock.monotonicMs());
    }
  }

  noteChange(change: Change): void {
    if (isBookkeeping(change)) return;
    switch (change.kind) {
      case "index":
        this.#diskGuard.noteIndex(change.name, change.after);
        this.#forgetSizes(change.before, change.after);
        if (change.before !== undefined) return;
        this.#deleted.noteCreated(change.name);
        this.#noteRestored(change.after);
        return;
      case "intent":
        this.#intents.noteIntent(change.key, change.after);
        return;
      case "node":
        this.#versionsDirty = true;
        return;
      case "settings":
        this.#expiry.noteSettings();
        return;
      case "tombstone":
        this.#deleted.note(change.indexUuid, change.after);
        return;
      case "shard":
        this.#noteRecovered(change);
        return;
      case "absence":
        return;
    }
  }

  /**
   * A copy that has recovered no longer counts as arriving, but the known disk usage may lack it.
   */
  #noteRecovered({ indexName, shard, before, after }: Extract<Change, { kind: "shard" }>): void {
    for (const copy of before?.copies ?? []) {
      if (copy.state !== "INITIALIZING" || copy.source !== "peer") continue;
      const tracker = this.#session.trackers.get(copy.nodeId);
      if (tracker === undefined || after?.inSync.includes(copy.allocationId) !== true) continue;
      tracker.unmeasuredBytes += this.#session.sizes.of(shardKey(indexName, shard));
    }
  }

  tick(nowMs: number): void {
    if (this.#session.changedStats.isDue(nowMs)) this.#onStatsChanged(nowMs);
    if (nowMs < this.#runAtMs) return;
    this.#runAtMs = nowMs + limits.checkIntervalMs;
    this.#diskGuard.run(nowMs);
    this.#intents.run(nowMs);
    this.#hold.run(nowMs);
    this.#deleted.run(nowMs);
    this.#missing.run();
    this.#expiry.run(nowMs);
    if (!this.#versionsDirty) return;
    this.#versionsDirty = false;
    this.#versions.check(this.#session.trackers.values());
  }

  #stageOf(tracker: NodeTracker): ReturnType<typeof diskStage> | undefined {
    const { settings } = this.#session.view.state;
    return tracker.disk === undefined ? undefined : diskStage(tracker.disk, settings);
  }

  /**
   * If a deleted index is restored, takes the sizes of its shards from the last reports, because
   * sizes are otherwise read only when a report differs from the previous one.
   */
  #noteRestored(index: IndexRecord | undefined): void {
    for (const { number, copies, everStarted } of index?.shards ?? []) {
      if (index === undefined || !everStarted) continue;
      for (const { nodeId } of copies) {
        const held = this.#session.trackers.get(nodeId)?.held;
        if (held !== undefined) this.noteReport(held, [shardKey(index.name, number)]);
      }
    }
  }

  /**
   * Forgets the shard sizes of a deleted index, which do not apply to a new index with its name.
   */
  #forgetSizes(before: IndexRecord | undefined, after: IndexRecord | undefined): void {
    if (before === undefined || before.uuid === after?.uuid) return;
    for (const { number } of before.shards) {
      const key = shardKey(before.name, number);
      this.#session.sizes.forget(key);
      this.#session.changedStats.forgetShard(key);
    }
  }
}

/**
 * Proposes changes of the status of data nodes. If the leader itself was paused or late, it ignores
 * the silence during this time. Otherwise, an overloaded leader would mark healthy nodes as
 * offline, and get even more work from reassigning their copies.
 */
export class NodeStatusProposer {
  readonly #session: Session;
  #tickAtMs: number;
  #isolatedMs = 0;

  constructor(session: Session) {
    this.#session = session;
    this.#tickAtMs = session.clock.monotonicMs();
  }

  /**
   * Checks the status of all nodes, and must be called every `limits.tickMs`. Returns the
   * milliseconds by which this call is late.
   */
  tick(nowMs: number): number {
    const lateMs = Math.max(0, nowMs - this.#tickAtMs - limits.tickMs);
    this.#tickAtMs = nowMs;
    const trackers = [...this.#session.trackers.values()];
    if (lateMs >= limits.lateMs) discountFor(trackers, lateMs, nowMs);
    this.#discountIsolation(trackers, nowMs);
    for (const tracker of trackers) this.check(tracker, nowMs);
    return lateMs;
  }

  /** A promotion cannot help while no node responds, and the fault is more likely the leader's. */
  #discountIsolation(all: readonly NodeTracker[], nowMs: number): void {
    const running = all.filter(({ record }) => record.status !== "offline");
    // The discount keeps the silence near the limit, which must not end the isolation.
    const silentMinMs = this.#isolatedMs > 0 ? limits.isolationMs / 2 : limits.isolationMs;
    const isSilent = ({ liveness }: NodeTracker): boolean =>
      nowMs - liveness.heardAtMs >= silentMinMs && liveness.refusals === 0;
    const isIsolated = running.length >= 2 && running.every(isSilent);
    if (!isIsolated && this.#isolatedMs === 0) return;
    const capable = running.filter(({ record }) => hasCapability(record, "peer_recovery"));
    if (this.#isolatedMs < limits.isolationMsMax) {
      // At the end, the other nodes need time to respond, too.
      discountFor(capable, isIsolated ? limits.tickMs : limits.isolationMs, nowMs);
    }
    this.#isolatedMs = isIsolated ? this.#isolatedMs + limits.tickMs : 0;
  }

  check(tracker: NodeTracker, nowMs: number): void {
    const { status: knownStatus, statusReason } = tracker.record;
    const isKnownHealthy = knownStatus === "healthy" && statusReason === "";
    if (isKnownHealthy && isSurelyHealthy(tracker.liveness, nowMs)) return;
    const peerRecovery = hasCapability(tracker.record, "peer_recovery");
    const verdict = verdictOf(tracker.liveness, { peerRecovery }, nowMs);
    if (tracker.verdictProposed || !isNewVerdict(tracker.record, verdict)) return;
    // A node is marked as offline only if it was probed since its last heartbeat or response.
    if (verdict.status === "offline" && tracker.liveness.noResponseCount === 0) return;
    // A node must respond to a probe to become healthy or to leave the status `offline`. Heartbeats
    // are not enough, because the node may refuse connections.
    const isBetter = verdict.status === "healthy" || tracker.record.status === "offline";
    if (isBetter && !tracker.liveness.reachable) return;
    tracker.verdictProposed = true;
    const { epoch, proposer, log } = this.#session;
    const { nodeId, incarnation } = tracker.record;
    const { status, reason } = verdict;
    log.info({ event: "node-verdict", nodeId, status, reason }, "data node status changed");
    proposer.submit({ kind: "node.verdict", epoch, nodeId, incarnation, status, reason }, () => {
      tracker.verdictProposed = false;
    });
  }
}

function discountFor(trackers: readonly NodeTracker[], stalledMs: number, nowMs: number): void {
  for (const tracker of trackers)
    tracker.liveness = discountPause(tracker.liveness, stalledMs, nowMs);
}

export function countVersions(trackers: Iterable<NodeTracker>): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { record } of trackers) addTo(counts, record.attributes.version, 1);
  return counts;
}

export class VersionWatch {
  readonly #log: Logger;
  #loggedText = "";

  constructor(log: Logger) {
    this.#log = log;
  }

  check(trackers: Iterable<NodeTracker>): void {
    const counts = countVersions(trackers);
    const isMixed = counts.size > 1;
    const parts = sortedStrings(counts.keys()).map(
      (version) => `${version === "" ? "unknown" : version}: ${String(counts.get(version) ?? 0)}`,
    );
    const text = isMixed ? parts.join(", ") : "";
    if (text === this.#loggedText) return;
    this.#loggedText = text;
    if (isMixed) {
      this.#log.warn(
        { event: "versions-mixed", versions: text },
        "data nodes have different versions",
      );
    } else {
      this.#log.info(
        { event: "versions-equal", versions: parts.join(", ") },
        "all data nodes have the same version again",
      );
    }
  }
}
