/**
 * The leader probes each data node with GetNodeStats about once a second, to learn its liveness and
 * statistics. When necessary, a probe also requests a full report of the node's shards. Only a
 * limited number of reports can be in progress, each of which occupies a _slot_.
 */
import { doubledMs } from "../../../common/base/backoff.js";
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import type { ClusterView } from "../../placement/view/cluster-view.js";
import type { TimerHandle } from "../../../common/base/clock.js";
import { isFromClock } from "../../../common/base/unused-numbers.js";
import { leadershipOf } from "../../../common/model/adopted-cluster.js";
import {
  type ClusterState,
  hasCapability,
  type IndexRecord,
  type NodeRecord,
} from "../../../common/model/model.js";
import type { Leadership, Mutable, NodeResponse, ReportedShard } from "../requests/data-node.js";
import type { CallFailure } from "../requests/data-node-calls.js";
import { CoordinationCalls } from "./coordination-calls.js";
import { withCurrentNames } from "./current-names.js";
import { limits } from "../limits.js";
import { observe, type Sign } from "./liveness.js";
import type { NodeChecks } from "./node-checks.js";
import type { AppliedReport, NodeTracker } from "./node-tracker.js";
import { LateRecords } from "../restore/late-records.js";
import type { Session } from "../session.js";
import { TimeQueue } from "../../placement/view/time-queue.js";

interface ProbeListener extends Pick<NodeChecks, "noteStats"> {
  noteReport(report: AppliedReport): void;
}

/**
 * Probes each node on a separate schedule, which is stored in the node's `tracker`: the leader's
 * data about that node, including its last reported shards (`held`).
 */
export class Prober {
  readonly #session: Session;
  readonly #checks: ProbeListener;
  readonly #times: ProbeTimes;
  readonly #coordinationCalls: CoordinationCalls;
  readonly #lateRecords: LateRecords;
  #timer: TimerHandle | undefined;
  #timerAtMs = Infinity;
  #ranAtMs: number;
  #inFlight = 0;
  #reportsInFlight = 0;
  #rotateAtMs: number;
  #lastRotatedId = "";
  /** Recent maximum of the leader's event loop delay, which decays with each tick. */
  #lateMs = 0;

  constructor(session: Session, checks: ProbeListener) {
    this.#session = session;
    this.#checks = checks;
    this.#coordinationCalls = new CoordinationCalls(session);
    this.#lateRecords = new LateRecords(session);
    this.#times = new ProbeTimes(session.trackers);
    this.#ranAtMs = session.clock.monotonicMs();
    this.#rotateAtMs = this.#ranAtMs + limits.rotationMs;
  }

  /**
   * Adjusts the timing of probes and requests the routine full reports, and must be called
   * regularly. `lateMs` is the time by which this call is overdue.
   */
  tick(nowMs: number, lateMs: number): void {
    // Responses may wait unread in a busy leader, so this value extends the deadlines of probes.
    this.#lateMs = Math.max(lateMs, 0.9 * this.#lateMs);
    this.#times.pollGapMs = this.#pollGapMs();
    this.#rotateReports(nowMs);
    this.#lateRecords.tick();
  }

  note(tracker: NodeTracker): void {
    this.#times.note(tracker);
  }

  /**
   * Sends the probes that are due, and sets a timer for the others. If there are many, other work
   * runs between them.
   */
  run(nowMs: number): void {
    const { clock, wake, mayWait } = this.#session;
    const sinceLastRunMs = nowMs - this.#ranAtMs;
    // Postpones the probes briefly while the process is busy with a garbage collection.
    if (sinceLastRunMs < limits.probesDelayMsMax && mayWait?.() === true) {
      this.#setTimer(nowMs, nowMs + limits.probesDelayMs);
      return;
    }
    const untilMs = this.#startTimeBudget(clock.monotonicMs());
    for (let started = 0; this.#inFlight < limits.probesInFlightCountMax; started += 1) {
      const isBudgetUsed =
        started >= limits.probesPerIterationCountMax || clock.monotonicMs() > untilMs;
      if (started > 0 && isBudgetUsed) {
        wake();
        break;
      }
      const tracker = this.#times.next(nowMs, this.#hasReportSlot);
      if (tracker === undefined) break;
      this.#start(tracker, mayReport(tracker) && this.#hasReportSlot);
    }
    this.#setTimer(nowMs);
  }

  close(): void {
    this.#timer?.cancel();
  }

  /**
   * Returns the monotonic time until which this iteration may send probes. The longer ago the
   * previous run was, the more time this run gets to catch up.
   */
  #startTimeBudget(nowMs: number): number {
    const sinceMs = nowMs - this.#ranAtMs;
    this.#ranAtMs = nowMs;
    return nowMs + Math.max(limits.probesPerIterationMs, sinceMs / limits.probesTimeShare);
  }

  get #leadership(): Leadership {
    return leadershipOf(this.#session.view.state, this.#session.epoch);
  }

  get #hasReportSlot(): boolean {
    return this.#reportsInFlight < limits.reportsInFlightCountMax;
  }

  #setTimer(nowMs: number, atMs = this.#times.nextMs() ?? Infinity): void {
    if (atMs === this.#timerAtMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    if (atMs === Infinity) return;
    // Waits at least `probeGapMs`, so that one run sends all probes due at about the same time.
    this.#timer = this.#session.clock.after(Math.max(limits.probeGapMs, atMs - nowMs), () => {
      this.#timerAtMs = Infinity;
      if (!this.#session.signal.aborted) this.run(this.#session.clock.monotonicMs());
    });
  }

  /**
   * Requests a routine full report from the next node in rotation, because the shard count in
   * ordinary probes can be right although the node has the wrong shards.
   */
  #rotateReports(nowMs: number): void {
    if (nowMs < this.#rotateAtMs) return;
    this.#rotateAtMs = nowMs + limits.rotationMs;
    const ids = [...this.#session.trackers.keys()].sort();
    const nextId = ids.find((id) => id > this.#lastRotatedId) ?? ids[0];
    if (nextId === undefined) return;
    this.#lastRotatedId = nextId;
    this.#session.trackers.get(nextId)?.requestReview(nowMs);
  }

  /**
   * Returns the minimum time between two reports that the leader requests from a node to track the
   * progress of its recoveries. This time can be long if there are thousands of recoveries, because
   * nodes report the end of a recovery anyway.
   */
  #pollGapMs(): number {
    let shards = 0;
    for (const { recovering, held } of this.#session.trackers.values()) {
      if (recovering.size > 0) shards += held?.count ?? 0;
    }
    return (shards * 1_000) / limits.polledShardsPerSecCount;
  }

  #start(tracker: NodeTracker, includeShards: boolean): void {
    tracker.probing = true;
    this.#inFlight += 1;
    if (includeShards) this.#reportsInFlight += 1;
    const listeners = includeShards ? [...tracker.reportListeners] : undefined;
    if (includeShards) tracker.reportListeners.clear();
    const done = (): void => {
      if (listeners !== undefined) for (const listener of listeners) listener(tracker);
      this.#inFlight -= 1;
      if (includeShards) this.#reportsInFlight -= 1;
      tracker.probing = false;
      const { signal, agenda, clock, wake } = this.#session;
      if (signal.aborted) return;
      if (this.#isCurrent(tracker)) this.note(tracker);
      // Most responses change nothing, so they only set the probe timer and do not `wake` the
      // leader's other components.
      if (agenda.changed.size > 0 || this.#times.hasWaiting) wake();
      else this.#setTimer(clock.monotonicMs());
    };
    this.#probe(tracker, includeShards).then(done, (thrown: unknown) => {
      crashLaterIfAssertion(thrown, this.#session.clock);
      done();
    });
  }

  async #probe(tracker: NodeTracker, includeShards: boolean): Promise<void> {
    const { clock, view, signal } = this.#session;
    if (includeShards) {
      tracker.wantsReport = false;
      tracker.awaitReport();
    }
    tracker.nextProbeAtMs = this.#nextProbeMs();
    const requestedAtVersion = view.state.version;
    const responseMs = includeShards ? limits.reportDeadlineMs : limits.probeDeadlineMs;
    const deadlineMs = responseMs + limits.delaysPerResponseCount * this.#lateMs;
    tracker.askedAtMs = clock.monotonicMs();
    this.#observe(tracker, { kind: "asked" }, tracker.askedAtMs);
    // With the epoch (the number of this leadership), the node can reject earlier leaders.
    const isBound = includeShards && mayBind(view.state, tracker.record);
    const leader = isBound ? this.#leadership : undefined;
    if (includeShards) tracker.isUnbound = !isBound;
    const includeWorkloads = tracker.askedAtMs >= tracker.workloadsAtMs;
    const request = { includeShards, includeWorkloads, leader, clusterVersion: requestedAtVersion };
    const response = await tracker.client.getNodeStats(request, { deadlineMs, signal });
    if (signal.aborted || !this.#isCurrent(tracker)) return;
    const nowMs = clock.monotonicMs();
    if (!response.ok) {
      if (includeShards) tracker.wantsReport = true;
      this.#observe(tracker, signOf(response.failure), nowMs);
      if (response.failure.kind === "unreachable") this.#probeAgainSoon(tracker, nowMs);
      return;
    }
    const isOtherNode = response.value.nodeId !== tracker.nodeId;
    tracker.connectionProblems = isOtherNode ? [] : (response.value.connectionProblems ?? []);
    const mismatch = this.#mismatchOf(tracker, response.value);
    if (mismatch !== "") {
      tracker.wantsReport = true;
      this.#observe(tracker, { kind: "stranger", reason: mismatch }, nowMs);
      return;
    }
    if (includeWorkloads) {
      const { workloads } = this.#session;
      workloads.noteReport(tracker.nodeId, response.value.workloads, nowMs);
      tracker.workloadsAtMs = nowMs + workloads.nextIntervalMs();
    }
    this.#onResponse(tracker, response.value, { includeShards, requestedAtVersion, nowMs });
  }

  #onResponse(
    tracker: NodeTracker,
    response: NodeResponse,
    probe: {
      readonly includeShards: boolean;
      readonly requestedAtVersion: number;
      readonly nowMs: number;
    },
  ): void {
    const { includeShards, requestedAtVersion, nowMs } = probe;
    const wasReachable = tracker.liveness.reachable;
    this.#observe(
      tracker,
      { kind: "answered", disobeys: this.#newerEpochProblemOf(response) },
      nowMs,
    );
    this.#checks.noteStats(tracker, response.stats);
    tracker.points.noteResponse(response.copiesWithPoints ?? [], nowMs);
    const { coordinationCallAgeMs: ageMs } = response;
    if (ageMs !== undefined) this.#coordinationCalls.note(tracker.record, ageMs);
    if (includeShards) {
      this.#applyReport(tracker, response, { requestedAtVersion, nowMs });
      tracker.noteResponse(nowMs);
      return;
    }
    const { held } = tracker;
    // An unexpected number of shards calls for a full report, unless a request to create or delete
    // a copy may have changed that number during the probe.
    const isMiscounted = held !== undefined && held.count !== response.stats.totalShards;
    const isCountComparable =
      tracker.inFlight.size === 0 && tracker.askedAtMs > tracker.requestEndedAtMs;
    const mayRecount = isCountComparable && nowMs - tracker.heldAtMs >= limits.recountMs;
    const needsBinding = tracker.isUnbound && mayBind(this.#session.view.state, tracker.record);
    const needsReport =
      tracker.wantsReport || !wasReachable || needsBinding || (isMiscounted && mayRecount);
    if (needsReport) tracker.requestReport(nowMs);
    else tracker.noteResponse(nowMs);
  }

  #applyReport(
    tracker: NodeTracker,
    { shards: reported, epoch }: NodeResponse,
    { requestedAtVersion, nowMs }: { readonly requestedAtVersion: number; readonly nowMs: number },
  ): void {
    const { view } = this.#session;
    const hasEngine = tracker.record.engineKind !== undefined;
    const shards = hasEngine ? withCurrentNames(view.state, reported) : reported;
    const isBinding =
      hasCapability(tracker.record, "fencing") &&
      hasCapability(tracker.record, "peer_recovery") &&
      epoch >= this.#leadership.epoch;
    const report = { shards, requestedAtVersion, isBinding };
    const hasReturned = tracker.held === undefined;
    const applied = tracker.applyReport(report, epoch, nowMs);
    const { held, changed } = applied;
    for (const key of changed) internNames(view, held.of(key));
    if (hasEngine) {
      this.#lateRecords.note(
        tracker,
        changed.flatMap((key) => held.of(key)),
        hasReturned,
      );
    }
    this.#checks.noteReport(applied);
  }

  #observe(tracker: NodeTracker, sign: Sign, nowMs: number): void {
    const { reachable } = tracker.liveness;
    tracker.liveness = observe(tracker.liveness, sign, nowMs);
    if (tracker.liveness.reachable !== reachable) this.#session.agenda.changed.add(tracker);
    if (sign.kind === "answered") tracker.lastSeenWallMs = this.#session.clock.wallMs();
  }

  /**
   * Schedules an early probe after a refused or reset connection. The first reset may mean that the
   * process has ended, which only a new connection shows.
   */
  #probeAgainSoon(tracker: NodeTracker, nowMs: number): void {
    const { refusals } = tracker.liveness;
    if (tracker.record.status === "offline" || refusals === 0) return;
    if (!hasCapability(tracker.record, "peer_recovery")) {
      if (refusals === 1) tracker.probeAt(nowMs + limits.refusedRetryMs);
    } else tracker.probeAt(refusals === 1 ? nowMs : nowMs + limits.refusedRetryMs);
  }

  #isCurrent(tracker: NodeTracker): boolean {
    return this.#session.trackers.get(tracker.nodeId) === tracker;
  }

  /** Returns the reason why the response is from another node, process or cluster, or "". */
  #mismatchOf(tracker: NodeTracker, response: NodeResponse): string {
    if (response.nodeId !== tracker.nodeId)
      return `wrong_node: node [${response.nodeId}] answers at this address`;
    const { processUuid } = tracker.record;
    if (processUuid !== "" && response.processUuid !== "" && response.processUuid !== processUuid) {
      return "wrong_process: the process that answers is not the one that registered";
    }
    const { clusterUuid } = this.#leadership;
    if (response.clusterUuid === "" || response.clusterUuid === clusterUuid) return "";
    return `wrong_cluster: the node belongs to cluster ${response.clusterUuid}`;
  }

  /**
   * Returns a description of the problem if the node has accepted a higher epoch than this
   * leader's, for example because a backup was restored, and "" otherwise.
   */
  #newerEpochProblemOf({ epoch }: NodeResponse): string {
    const ownEpoch = this.#leadership.epoch;
    if (epoch <= ownEpoch) return "";
    const epochs = `leader epoch ${String(epoch)} (current: ${String(ownEpoch)})`;
    return (
      `rejects all orders: it has accepted ${epochs}, so its data is newer than the masters'. ` +
      "See 'A data node is newer than the masters' in docs/troubleshooting.md"
    );
  }

  #nextProbeMs(): number {
    const { clock, random } = this.#session;
    const spreadMs = (limits.probeIntervalMs * limits.probeJitterPercent) / 100;
    const jitterMs = random.below(spreadMs) - spreadMs / 2;
    return clock.monotonicMs() + limits.probeIntervalMs + jitterMs;
  }
}

/**
 * Masters that never had a copy do not bind an empty node to their cluster yet. They may still take
 * over another cluster (`index adopt --all`), and the node would then reject them. A call
 * for a repository binds the node in any case.
 */
function mayBind(state: ClusterState, node: NodeRecord): boolean {
  const isInUse = state.lastMoveSeq > 0 || state.indices.size > 0 || state.repositories.size > 0;
  return node.engineKind === undefined || isInUse || isFromClock(state.version);
}

/** Replaces reported names and IDs by the equal texts in the state, which saves memory. */
function internNames({ state }: ClusterView, shards: readonly Mutable<ReportedShard>[]): void {
  let index: IndexRecord | undefined;
  for (const shard of shards) {
    if (shard.indexName !== index?.name) index = state.indices.get(shard.indexName);
    if (index?.uuid !== shard.indexUuid) continue;
    shard.indexName = index.name;
    shard.indexUuid = index.uuid;
    const copies = index.shards[shard.shard]?.copies;
    const copy = copies?.find(({ allocationId }) => allocationId === shard.allocationId);
    shard.allocationId = copy?.allocationId ?? shard.allocationId;
  }
}

function signOf(failure: CallFailure): Sign {
  if (failure.kind !== "unreachable") return { kind: "silent" };
  return {
    kind: "refused",
    isPortClosed: /ECONNREFUSED|connection refused/i.test(failure.message),
  };
}

/**
 * Finds the next node to probe without a scan of all nodes. Each node waits in `#times` until its
 * scheduled time, and then in `#due` or `#waiting`. Its `tracker` may have a later time by then, so
 * that time is checked before the probe. A poll (a report that is requested to follow a recovery)
 * can be late by one {@link Prober.tick}.
 */
export class ProbeTimes {
  readonly #trackers: ReadonlyMap<string, NodeTracker>;
  readonly #scheduled = new Map<string, number>();
  readonly #times = new TimeQueue((nodeId, atMs) => this.#scheduled.get(nodeId) === atMs);
  /** IDs of nodes that are due, longest waiting first. */
  readonly #due = new Set<string>();
  /** IDs of nodes that were probed recently and wait for a free slot for a full report. */
  readonly #waiting = new Set<string>();
  /** Minimum time between reports of one node about its recoveries. */
  pollGapMs = 0;

  constructor(trackers: ReadonlyMap<string, NodeTracker>) {
    this.#trackers = trackers;
  }

  get hasWaiting(): boolean {
    return this.#due.size + this.#waiting.size > 0;
  }

  /** Monotonic time of the earliest scheduled probe, or undefined if none is scheduled. */
  nextMs(): number | undefined {
    return this.#times.nextMs();
  }

  /**
   * Schedules the next probe, and must be called after each response and when the time of that
   * probe may have changed.
   */
  note(tracker: NodeTracker): void {
    if (tracker.probing) return;
    this.#schedule(tracker.nodeId, Math.min(tracker.nextProbeAtMs, tracker.pollAtMs));
  }

  /** Removes and returns the next node that is due, to which the caller must send a probe. */
  next(nowMs: number, hasReportSlot: boolean): NodeTracker | undefined {
    for (const nodeId of this.#times.takeDue(nowMs)) {
      this.#scheduled.delete(nodeId);
      this.#due.add(nodeId);
    }
    for (const queue of hasReportSlot ? [this.#waiting, this.#due] : [this.#due]) {
      for (const nodeId of queue) {
        queue.delete(nodeId);
        const tracker = this.#trackers.get(nodeId);
        if (tracker === undefined || tracker.probing) continue;
        if (this.#isDue(tracker, nowMs, hasReportSlot)) return tracker;
      }
    }
    return undefined;
  }

  /** Returns true if the node must be probed now, and otherwise schedules another check. */
  #isDue(tracker: NodeTracker, nowMs: number, hasReportSlot: boolean): boolean {
    const { nodeId } = tracker;
    if (nowMs >= tracker.pollAtMs && nowMs >= tracker.heldAtMs + this.pollGapMs) {
      pollRecoveries(tracker, nowMs);
    }
    if (nowMs < tracker.nextProbeAtMs) {
      const pollAtMs = tracker.pollAtMs > nowMs ? tracker.pollAtMs : nowMs + limits.tickMs;
      this.#schedule(nodeId, Math.min(tracker.nextProbeAtMs, pollAtMs));
      return false;
    }
    // A probe that needs a report waits for a free slot, but is sent without the report once the
    // probe interval has passed.
    const probeWithoutReportAtMs = tracker.askedAtMs + limits.probeIntervalMs;
    if (!mayReport(tracker) || hasReportSlot || nowMs >= probeWithoutReportAtMs) return true;
    this.#waiting.add(nodeId);
    this.#schedule(nodeId, probeWithoutReportAtMs);
    return false;
  }

  #schedule(nodeId: string, atMs: number): void {
    if (atMs === Infinity || this.#scheduled.get(nodeId) === atMs) return;
    this.#scheduled.set(nodeId, atMs);
    this.#times.add(nodeId, atMs);
  }
}

/**
 * True if the next probe may request a full report: one is needed, and the node has no pending
 * probes. This keeps silent nodes from occupying the slots for full reports.
 */
export function mayReport({
  wantsReport,
  liveness,
}: Pick<NodeTracker, "wantsReport" | "liveness">): boolean {
  return wantsReport && liveness.noResponseCount === 0;
}

function pollRecoveries(tracker: NodeTracker, nowMs: number): void {
  tracker.requestReport(nowMs);
  tracker.pollAtMs = nowMs + tracker.pollDelayMs;
  tracker.pollDelayMs = doubledMs(tracker.pollDelayMs, 1, limits.pollMaxMs);
}
