/**
 * Creates and runs the components that manage the data nodes during one leadership: the prober
 * (liveness and reports), the allocator (choice of nodes), the request driver (requests to create,
 * update and delete copies) and periodic checks. The controller starts one session for each epoch,
 * a number that increases with each new leader. The components share the view (the cluster state
 * with lookup tables) and a tracker for each data node, whose `held` lists the shards that the node
 * has reported.
 */
import { shardKey } from "../placement/view/cluster-view.js";
import type {
  ReportedNodeStats,
  ReportedStats,
  ReportedShardStats,
} from "../placement/view/leader-stats.js";
import type { DesiredMoves } from "../placement/assignment/moves.js";
import type { TimerHandle } from "../../common/base/clock.js";
import type { Subscription, WatchSink } from "../cluster/control-plane.js";
import type { StateDelta } from "../state/changes.js";
import { hasCapability, primaryOf } from "../../common/model/model.js";
import { isReadOnly } from "../state/settings/protections.js";
import type { NodeTracker } from "./health/node-tracker.js";
import { Allocator, NewIndexPlacer } from "./allocation/allocator.js";
import {
  type ControllerDeps,
  type ControllerOptions,
  createSession,
  type Session,
} from "./session.js";
import { FreshReports } from "./health/fresh-reports.js";
import { ExtraProbes } from "./health/extra-probes.js";
import type { PendingMoves } from "./allocation/pending-moves.js";
import { limits } from "./limits.js";
import { observe, silenceLimits } from "./health/liveness.js";
import { NodeChecks, NodeStatusProposer } from "./health/node-checks.js";
import { NodeRoster } from "./health/node-roster.js";
import { ShardRequestDriver } from "./requests/shard-request-driver.js";
import { Prober } from "./health/prober.js";
import { ReplicaExpander } from "./allocation/replica-expander.js";
import { fits } from "./requests/keep-or-delete.js";
import { ShardEvents } from "./requests/shard-events.js";
import type { MissedChanges, ScannedState } from "./allocation/initial-scan.js";
import { FormatSwitcher } from "./format-switcher.js";
import { SnapshotDriver } from "./snapshots/snapshot-driver.js";
import { LifecycleDriver } from "./lifecycle/lifecycle-driver.js";
import { mapCreation } from "./lifecycle/propose-step.js";
import { withWallTime } from "../state/snapshots/wall-times.js";
import type { Command } from "../state/commands.js";

/**
 * Manages the data nodes from the first applied entry of an epoch until this member no longer
 * leads. An event schedules an iteration, in which each component processes the changes since the
 * last iteration. A closed session sends and proposes nothing.
 */
export class LeaderSession {
  readonly shared: Session;
  readonly freshReports: FreshReports;
  readonly snapshots: SnapshotDriver;
  readonly lifecycle: LifecycleDriver;
  readonly #deps: ControllerDeps;
  readonly #abort = new AbortController();
  readonly #shardEvents: ShardEvents;
  readonly #shardRequestDriver: ShardRequestDriver;
  readonly #prober: Prober;
  readonly #extraProbes: ExtraProbes;
  readonly #allocator: Allocator;
  readonly #statusProposer: NodeStatusProposer;
  readonly #checks: NodeChecks;
  readonly #expander: ReplicaExpander;
  readonly #switcher: FormatSwitcher;
  readonly #roster: NodeRoster;
  readonly #newIndexPlacer: NewIndexPlacer;
  #watch: Subscription | undefined;
  #commandHook: Subscription | undefined;
  #tick: TimerHandle | undefined;
  #isScheduled = false;
  #iteratedAtMs = -Infinity;
  /** Monotonic time at which a change of indices last caused an iteration. */
  #indexIterationAtMs = -Infinity;
  #indexTimer: TimerHandle | undefined;
  readonly #onStateReplaced: () => void;

  constructor(
    begin: { readonly epoch: number; readonly scanned: ScannedState },
    options: ControllerOptions,
    deps: ControllerDeps,
    onStateReplaced: () => void,
  ) {
    const { epoch, scanned } = begin;
    this.#deps = deps;
    this.#onStateReplaced = onStateReplaced;
    const term = {
      epoch,
      signal: this.#abort.signal,
      log: deps.log.child({ epoch }),
      gapMs: options.electionTimeoutMs,
      onConfirmed: () => {
        this.#recheckOpenShards();
      },
      wake: () => {
        this.#schedule();
      },
    };
    this.shared = createSession({ ...deps, ...term }, scanned);
    this.#shardEvents = new ShardEvents(this.shared, () => {
      this.#recheckOpenShardsLater();
    });
    this.#shardRequestDriver = new ShardRequestDriver(
      this.shared,
      this.#shardEvents,
      scanned.maybeRequested,
      options,
    );
    this.#newIndexPlacer = new NewIndexPlacer(this.shared);
    this.#allocator = new Allocator(this.shared, deps.startPlanner());
    this.#statusProposer = new NodeStatusProposer(this.shared);
    const hasStuckMoves = (): boolean => this.#allocator.moves.isStuck;
    this.#checks = new NodeChecks({ ...this.shared, hasStuckMoves }, (nowMs) => {
      this.#allocator.noteChange(nowMs);
    });
    this.#expander = new ReplicaExpander(this.shared, (causeVersion) => {
      this.#allocator.noteLateEffect(causeVersion, deps.clock.monotonicMs());
    });
    this.freshReports = new FreshReports(this.shared);
    this.#prober = new Prober(this.shared, {
      noteStats: (tracker, stats) => {
        this.#checks.noteStats(tracker, stats);
        this.lifecycle.noteProbe(tracker, stats);
      },
      noteReport: ({ held, changed, resized, updated }) => {
        this.#checks.noteReport(held, [...changed, ...resized]);
        this.lifecycle.noteReport(updated);
      },
    });
    this.#extraProbes = new ExtraProbes(this.shared);
    this.#switcher = new FormatSwitcher(this.shared);
    this.#roster = new NodeRoster(this.shared);
    this.snapshots = new SnapshotDriver(this.shared, options.snapshotTuning);
    this.lifecycle = new LifecycleDriver(this.shared, this.snapshots.archives);
  }

  start(missed: MissedChanges): void {
    const { controlPlane, signal, wake } = this.shared;
    const sink: WatchSink = {
      onDelta: (delta) => {
        this.#onDelta(delta);
      },
      onSnapshot: () => {
        this.#closeAfterSnapshot();
      },
      onEnd: () => undefined,
    };
    const watch = controlPlane.watch(undefined, sink);
    missed.replay(sink);
    if (signal.aborted) {
      watch.close();
      return;
    }
    this.#watch = watch;
    this.#commandHook = controlPlane.completeCommands?.((command) => this.#complete(command));
    this.#scheduleTick();
    wake();
  }

  #complete(command: Command): Command {
    const timed = withWallTime(command, this.shared.view.state, this.shared.clock.wallMs());
    return mapCreation(timed, (create) => this.#newIndexPlacer.complete(create));
  }

  get moves(): DesiredMoves {
    return this.#allocator.moves;
  }

  get pendingMoves(): PendingMoves {
    const { pendingMoves } = this.#allocator;
    const version = Math.min(pendingMoves.unplannedVersion ?? Infinity, this.#expander.oldestCause);
    return version === Infinity ? pendingMoves : { ...pendingMoves, unplannedVersion: version };
  }

  nodeStats(nodeId: string): ReportedNodeStats | undefined {
    const tracker = this.shared.trackers.get(nodeId);
    if (tracker === undefined) return undefined;
    const nowMs = this.shared.clock.monotonicMs();
    const peerRecovery = hasCapability(tracker.record, "peer_recovery");
    const timeouts = silenceLimits(tracker.liveness, { peerRecovery }, nowMs);
    return {
      isReachable: tracker.liveness.reachable,
      isReady: tracker.ready,
      ...(!tracker.danglingListed && { awaitsDanglingList: true }),
      lastSeenMs: tracker.lastSeenWallMs,
      silentMs: nowMs - Math.max(tracker.liveness.heardAtMs, tracker.liveness.gaps.sinceMs),
      ...timeouts,
      disk: tracker.disk,
      cpuLoad: tracker.lastCpuLoad,
      // Only the older data nodes, written in Go, lack `peer_recovery`, and they send no
      // heartbeats.
      heartbeatAgeMs: peerRecovery ? nowMs - tracker.heartbeatAtMs : undefined,
      hasSentHeartbeat: tracker.hasSentHeartbeat,
      connectionProblems: tracker.connectionProblems,
      workload: this.shared.workloads.node(nodeId),
      unopenedCount: tracker.unopenedCount(nowMs),
      unconverted: tracker.unconverted,
    };
  }

  heartbeat(nodeId: string, stats: ReportedStats): void {
    const tracker = this.shared.trackers.get(nodeId);
    if (tracker === undefined) return;
    const { clock } = this.shared;
    tracker.liveness = observe(tracker.liveness, { kind: "heartbeat" }, clock.monotonicMs());
    tracker.lastSeenWallMs = clock.wallMs();
    tracker.noteHeartbeat(clock.monotonicMs());
    this.#checks.noteStats(tracker, stats);
    this.lifecycle.noteHeartbeat(tracker, stats);
  }

  *shardStats(names?: Iterable<string>): Generator<readonly ReportedShardStats[], undefined> {
    const { trackers, view } = this.shared;
    const { indices } = view.state;
    for (const name of names ?? indices.keys()) {
      const index = indices.get(name);
      if (index === undefined) continue;
      const stats: ReportedShardStats[] = [];
      for (const shard of index.shards) {
        const nodeId = primaryOf(shard)?.nodeId ?? "";
        const entries = trackers.get(nodeId)?.held?.of(shardKey(index.name, shard.number));
        const held = entries?.find(({ indexUuid }) => fits(indexUuid, index.uuid));
        if (held === undefined) continue;
        const { docsCount, sizeBytes } = held;
        stats.push({ indexName: index.name, shard: shard.number, docsCount, sizeBytes });
      }
      yield stats;
    }
  }

  close(): void {
    if (this.#abort.signal.aborted) return;
    this.#abort.abort();
    this.#tick?.cancel();
    this.#indexTimer?.cancel();
    this.#watch?.close();
    this.#commandHook?.close();
    this.#shardRequestDriver.close();
    this.#prober.close();
    this.#allocator.close();
    this.snapshots.close();
    for (const tracker of this.shared.trackers.values()) tracker.client.close();
    this.shared.trackers.clear();
  }

  #closeAfterSnapshot(): void {
    if (this.#abort.signal.aborted) return;
    this.close();
    this.#onStateReplaced();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#abort.signal.aborted) return;
    this.#isScheduled = true;
    this.#deps.defer(() => {
      this.#iterateSoon();
    });
  }

  /**
   * Delays the iteration while `mayWait` returns true (during a garbage collection), but at most
   * until `iterationDelayMsMax` after the previous iteration.
   */
  #iterateSoon(): void {
    if (this.#abort.signal.aborted) return;
    const { clock, mayWait } = this.shared;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#iteratedAtMs < limits.iterationDelayMsMax && mayWait?.() === true) {
      clock.after(limits.probesDelayMs, () => {
        this.#iterateSoon();
      });
      return;
    }
    this.#isScheduled = false;
    this.#iteratedAtMs = nowMs;
    this.#iterate();
  }

  /**
   * Schedules an iteration after a change of indices. Such changes are batched for a few
   * milliseconds, unless the allocator was idle and now has copies to place.
   */
  #scheduleForIndices(nowMs: number, wasSettled: boolean): void {
    const isUrgent = wasSettled && this.shared.view.pending.hasReady;
    const waitMs = isUrgent ? 0 : this.#indexIterationAtMs + limits.indexIterationGapMs - nowMs;
    if (waitMs <= 0) {
      this.#indexIterationAtMs = nowMs;
      this.#schedule();
      return;
    }
    this.#indexTimer ??= this.shared.clock.after(waitMs, () => {
      this.#indexTimer = undefined;
      this.#indexIterationAtMs = this.shared.clock.monotonicMs();
      this.#schedule();
    });
  }

  #iterate(): void {
    const nowMs = this.shared.clock.monotonicMs();
    this.#shardRequestDriver.run();
    this.#shardEvents.flush();
    this.#processChanged(nowMs);
    this.#prober.run(nowMs);
    this.#allocator.run(nowMs);
    this.snapshots.run(nowMs);
    this.lifecycle.run();
  }

  #scheduleTick(): void {
    this.#tick = this.shared.clock.after(limits.tickMs, () => {
      if (this.#abort.signal.aborted) return;
      this.shared.fence.tick();
      this.#onTick(this.shared.clock.monotonicMs());
      this.#scheduleTick();
    });
  }

  #onTick(nowMs: number): void {
    this.#prober.tick(nowMs, this.#statusProposer.tick(nowMs));
    for (const tracker of this.shared.trackers.values()) {
      if (tracker.refusals.size > 0) this.#expireRefusals(tracker, nowMs);
    }
    this.#extraProbes.tick(nowMs);
    this.#expander.run(nowMs);
    this.#switcher.tick(nowMs);
    this.lifecycle.tick(nowMs);
    this.#checks.tick(nowMs);
    if (this.shared.workloads.isPlanDue(nowMs)) this.#allocator.noteChange(nowMs);
    this.#shardRequestDriver.tick(nowMs);
    this.shared.wake();
  }

  #expireRefusals(tracker: NodeTracker, nowMs: number): void {
    let expired = false;
    for (const [key, untilMs] of tracker.refusals) {
      if (untilMs > nowMs) continue;
      tracker.refusals.delete(key);
      expired = true;
    }
    if (!expired) return;
    this.shared.view.pending.touchAll();
    this.#allocator.noteChange(nowMs);
  }

  /**
   * Reschedules the probes of changed nodes, and wakes the allocator if a node became ready. Lost
   * nodes need no handling here, because their loss changes the cluster state.
   */
  #processChanged(nowMs: number): void {
    const { agenda, trackers, readiness, view } = this.shared;
    for (const tracker of agenda.changed) {
      if (trackers.get(tracker.nodeId) !== tracker) continue;
      this.#prober.note(tracker);
      if (tracker.liveness.isPortClosed) this.#statusProposer.check(tracker, nowMs);
      if (!readiness.note(tracker)) continue;
      view.pending.touchAll();
      // The node may take copies that any earlier change must move.
      this.#allocator.noteLateEffect(0, nowMs);
    }
    agenda.changed.clear();
  }

  /** Makes the request driver check the open shards again: those with unfinished work on a node. */
  #recheckOpenShards(): void {
    for (const tracker of this.shared.trackers.values()) tracker.markOpen();
    this.shared.wake();
  }

  #recheckOpenShardsLater(): void {
    this.shared.clock.after(limits.proposeRetryMs, () => {
      if (!this.#abort.signal.aborted) this.#recheckOpenShards();
    });
  }

  #onDelta(delta: StateDelta): void {
    if (this.#abort.signal.aborted) return;
    const { view, clock } = this.shared;
    // Skips a change that the view already contains, which happens if the session started while
    // watchers were receiving the entry that made this member the leader.
    if (delta.after.version <= view.state.version) return;
    const nowMs = clock.monotonicMs();
    const wasSettled = this.#allocator.isSettled;
    view.apply(delta, nowMs);
    for (const change of delta.changes) {
      this.#newIndexPlacer.note(change);
      this.#shardRequestDriver.note(change, delta.after.version);
      this.#roster.note(change, delta.after.version);
      this.#expander.note(change, delta.after.version);
      this.#switcher.note(change);
      this.lifecycle.note(change);
      this.#checks.noteChange(change);
      this.shared.workloads.noteChange(change);
    }
    if (isReadOnly(delta.before) !== isReadOnly(delta.after)) {
      for (const tracker of this.shared.trackers.values()) tracker.markAll();
    }
    this.#allocator.noteDelta(delta, nowMs);
    this.snapshots.noteState(delta);
    if (delta.changes.every(({ kind }) => kind === "index"))
      this.#scheduleForIndices(nowMs, wasSettled);
    else this.shared.wake();
  }
}
