/**
 * The leader's in-memory data about each data node: liveness, the last report of its shards,
 * running requests to create, update or delete a copy, and the shards that are marked for a
 * comparison with the cluster state (see shard-marks.ts).
 */
import { doubledMs } from "../../../common/base/backoff.js";
import { type ClusterView, shardKey } from "../../placement/view/cluster-view.js";
import type {
  DiskStats,
  NodeConnectionProblem,
  NodeCpuLoad,
  ReportedStats,
} from "../../placement/view/leader-stats.js";
import type { DiskStage } from "../../placement/rules/capacity.js";
import { limits as stateLimits } from "../../../common/model/limits.js";
import { hasCapability, type NodeRecord } from "../../../common/model/model.js";
import type { Mutable, ShardRequest, ReportedShard } from "../requests/data-node.js";
import type { DataNodeClient } from "../requests/data-node-calls.js";
import { HeldShards, type Report } from "./held-shards.js";
import { limits } from "../limits.js";
import { initialLiveness, type Liveness } from "./liveness.js";
import { ShardMarks } from "../requests/shard-marks.js";
import { OpenPoints } from "./open-points.js";

export interface Retry {
  /** Identifies the failed request. Another request for the shard starts without a delay. */
  readonly marker: string;
  readonly tries: number;
  readonly notBeforeMs: number;
}

/** Statistics of a node as last queued for the planner or sent to it. */
export interface PlannedStats {
  readonly disk: DiskStats | undefined;
  readonly cpuLoad: NodeCpuLoad | undefined;
  readonly stage: DiskStage | undefined;
}

export interface UnreadRecord {
  readonly indexName: string;
  readonly shardsCount: number;
  readonly version: number;
}

export interface AppliedReport {
  readonly held: HeldShards;
  /** Keys of shards that need a check. */
  readonly changed: readonly string[];
  readonly resized: readonly string[];
  /** Both lists, without the shards that only the periodic review of all shards has added. */
  readonly updated: readonly string[];
}

/**
 * Data about one node, which only the components of a {@link LeaderSession} change. Shards are
 * identified by `shardKey`, and all times except `lastSeenWallMs` are on the leader's monotonic
 * clock.
 */
export class NodeTracker {
  readonly #agenda: NodeAgenda;
  record: NodeRecord;
  readonly client: DataNodeClient;
  liveness: Liveness;
  /** Shards on the node according to its last report, which arrived at `heldAtMs`. */
  held: HeldShards | undefined;
  heldAtMs: number = -Infinity;
  /** The copies in that report that have disk format 1, if the node can convert them. */
  unconverted: readonly ReportedShard[] = [];
  /** Newest leader epoch that the node had accepted at its last report. */
  heldEpoch = 0;
  /** True if the last report was requested without the cluster and the epoch of this leader. */
  isUnbound = false;
  /** By index UUID: the records that can have changes which a restore has lost (late-records.ts). */
  readonly unreadRecords: Map<string, UnreadRecord> = new Map<string, UnreadRecord>();
  /** Latest CPU usage and request rates, or undefined if the node reports none. */
  lastCpuLoad: NodeCpuLoad | undefined;
  lastSeenWallMs: number | undefined;
  /** Time of the last heartbeat or, before the first one, of the creation of this tracker. */
  heartbeatAtMs: number;
  hasSentHeartbeat = false;
  #heartbeatGapMs = Infinity;
  connectionProblems: readonly NodeConnectionProblem[] = [];
  disk: DiskStats | undefined;
  /** Size of the copies whose recovery has ended since the node last sent its statistics. */
  unmeasuredBytes = 0;
  readonly #cpuLoad = new MeanNodeLoad();
  plannedStats: PlannedStats = { disk: undefined, cpuLoad: undefined, stage: undefined };

  #disconnectedAtMs = -Infinity;
  probing = false;
  wantsReport = true;
  /** Each is called once, when the next probe that requests a report has ended. */
  readonly reportListeners: Set<(tracker: NodeTracker) => void> = new Set();
  nextProbeAtMs: number;
  /** Time at which the last probe was sent. */
  askedAtMs: number = -Infinity;
  /** Earliest time at which a probe requests the workloads (search and write time) again. */
  workloadsAtMs: number = -Infinity;
  readonly recovering: Set<string> = new Set<string>();
  /** By shard key: the time since which the node has been opening an active copy. */
  readonly #openingSinceMs = new Map<string, number>();
  readonly points: OpenPoints = new OpenPoints();
  readonly growth: RecoveryGrowth = new RecoveryGrowth();
  /** Time of the next report request for `recovering` shards, and the growing delay after it. */
  pollAtMs: number = Infinity;
  pollDelayMs: number = limits.pollMaxMs;

  readonly marks: ShardMarks = new ShardMarks();
  #isReviewRequested = false;
  #isResponseAwaited = false;
  /**
   * Shards whose requests ended since the pending report was requested, or undefined if no report
   * is pending.
   */
  #endedSinceRequest: Set<string> | undefined;
  /**
   * Time at which the last request ended: the shard count of any probe sent earlier is outdated.
   */
  requestEndedAtMs: number = -Infinity;
  /**
   * True if the state lists exactly the dangling shards of the last report: shards that the state
   * neither lists as copies nor marks for deletion (see keep-or-delete.ts).
   */
  danglingSettled = false;
  /** True if `danglingSettled` has been true since the node's first report after its return. */
  danglingListed = false;
  danglingProposed = false;
  verdictProposed = false;

  readonly inFlight: Map<string, ShardRequest> = new Map<string, ShardRequest>();
  readonly retries: Map<string, Retry> = new Map<string, Retry>();
  /**
   * By shard key: the time until which the node must not get that shard. Infinity means until the
   * node restarts.
   */
  readonly refusals: Map<string, number> = new Map<string, number>();

  /**
   * State version at which a newly started process registered, or -1 if the process may be older. A
   * new process reports all shards whose files existed at its start.
   */
  registeredAtVersion = -1;
  /**
   * Shards that the node's current process was requested to delete. Recorded only for a node
   * without the capability `peer_recovery`, which keeps their files.
   */
  readonly deleted: Set<string> = new Set<string>();

  /** Allocation IDs of recoveries that the node has accepted, by shard. */
  readonly acceptedRecoveries: Map<string, string> = new Map<string, string>();
  /** Number of consecutive failures of started copies, by shard, and the time of the last one. */
  readonly #failures = new Map<string, { readonly times: number; readonly atMs: number }>();

  constructor(record: NodeRecord, client: DataNodeClient, nowMs: number, agenda: NodeAgenda) {
    this.record = record;
    this.client = client;
    this.#agenda = agenda;
    this.liveness = initialLiveness(nowMs, record.status);
    this.nextProbeAtMs = nowMs;
    this.heartbeatAtMs = nowMs;
    agenda.changed.add(this);
  }

  get nodeId(): string {
    return this.record.nodeId;
  }

  get cpuLoad(): NodeCpuLoad | undefined {
    return this.#cpuLoad.value;
  }

  /**
   * True if the node may get copies: it is healthy and reachable, it has reported its shards, and
   * the state lists its dangling shards.
   */
  get ready(): boolean {
    return (
      this.held !== undefined &&
      this.danglingSettled &&
      this.liveness.reachable &&
      this.record.status === "healthy"
    );
  }

  /**
   * True while a healthy node has not sent its first report, or while `danglingSettled` is false,
   * which also happens after each later report with changes.
   */
  get awaitsFirstReport(): boolean {
    return this.record.status === "healthy" && (this.held === undefined || !this.danglingSettled);
  }

  get maySendRequests(): boolean {
    return this.held !== undefined && this.liveness.reachable && this.record.status !== "offline";
  }

  mark(key: string): void {
    this.marks.mark(key);
    this.#agenda.marked.add(this);
  }

  markAll(): void {
    this.marks.markAll();
    this.#agenda.marked.add(this);
    this.#agenda.changed.add(this);
  }

  /** Marks the open shards (those with unfinished work on this node) for another check. */
  markOpen(): void {
    this.marks.markOpen();
    this.#agenda.marked.add(this);
    this.#agenda.changed.add(this);
  }

  /** Applies any change of the node's record except a registration, which gets a new tracker. */
  applyRecord(record: NodeRecord): void {
    const before = this.record.dangling;
    const after = record.dangling;
    this.record = record;
    this.markOpen();
    if (before === after) return;
    this.danglingSettled = false;
    const isFull = Math.max(before.length, after.length) >= stateLimits.danglingShardsPerNodeMax;
    // A list of dangling shards that is at its size limit may omit some, so any shard can be
    // dangling.
    if (isFull) this.markAll();
    for (const { indexName, shard } of [...before, ...after]) this.mark(shardKey(indexName, shard));
  }

  requestReport(nowMs: number): void {
    this.wantsReport = true;
    this.probeAt(Math.max(nowMs, this.heldAtMs + this.#reportGapMs));
  }

  /** Requests a probe, after whose response the open shards are checked again. */
  awaitResponse(nowMs: number): void {
    this.#isResponseAwaited = true;
    // A node that has refused a probe gets the next one at the usual time.
    if (this.liveness.reachable) this.probeAt(nowMs);
  }

  /** Requests a full report, after which all shards are checked, not only the marked ones. */
  requestReview(nowMs: number): void {
    this.#isReviewRequested = true;
    this.requestReport(nowMs);
  }

  get #reportGapMs(): number {
    const minMs = ((this.held?.count ?? 0) * 1_000) / limits.polledShardsPerSecCount;
    return Math.max(limits.reportGapMs, minMs);
  }

  /**
   * Starts to record the requests that end, because a requested report may miss their effect. Must
   * be called when a report is requested.
   */
  awaitReport(): void {
    this.#endedSinceRequest = new Set<string>();
  }

  noteRequestEnd(key: string, nowMs: number): void {
    this.requestEndedAtMs = nowMs;
    if (this.#endedSinceRequest === undefined) return;
    this.#endedSinceRequest.add(key);
    this.held?.doubt(key);
  }

  probeAt(atMs: number): void {
    this.nextProbeAtMs = Math.min(this.nextProbeAtMs, atMs);
    this.#agenda.changed.add(this);
  }

  /** Schedules an early probe, because the process of the node may have ended. */
  noteDisconnect(nowMs: number): void {
    // A peer that closes each connection must not cause a loop of probes.
    const isFirst = nowMs - this.#disconnectedAtMs > limits.refusedRetryMs;
    this.#disconnectedAtMs = nowMs;
    const isFast = isFirst && hasCapability(this.record, "peer_recovery");
    this.probeAt(isFast ? nowMs : Math.max(nowMs, this.askedAtMs + limits.refusedRetryMs));
  }

  noteHeartbeat(nowMs: number): void {
    if (this.hasSentHeartbeat) this.#heartbeatGapMs = nowMs - this.heartbeatAtMs;
    this.heartbeatAtMs = nowMs;
    this.hasSentHeartbeat = true;
    if (!this.probing) this.#delayProbe(nowMs + limits.probeIntervalMs);
  }

  /**
   * Delays the next probe if a heartbeat is due at about the same time. A node without
   * `peer_recovery` is probed less often: it counts as lost only after 30 s of silence, and the
   * leader notices the end of its process anyway, because the connection closes.
   */
  noteResponse(nowMs: number): void {
    if (this.#isResponseAwaited) this.markOpen();
    this.#isResponseAwaited = false;
    if (!hasCapability(this.record, "peer_recovery")) {
      this.#delayProbe(this.nextProbeAtMs + limits.probeIntervalMs);
      return;
    }
    const heartbeatDueMs = this.heartbeatAtMs + this.#heartbeatGapMs + limits.heartbeatLateMs;
    const isSoon = heartbeatDueMs <= nowMs + limits.probeIntervalMs + limits.heartbeatLateMs;
    if (isSoon) this.#delayProbe(heartbeatDueMs);
  }

  #delayProbe(untilMs: number): void {
    if (!this.liveness.reachable || this.wantsReport) return;
    const latestMs = this.askedAtMs + 2 * limits.probeIntervalMs;
    this.nextProbeAtMs = Math.max(this.nextProbeAtMs, Math.min(untilMs, latestMs));
  }

  /** Discards the last report and requests a new one, when the node goes offline or returns. */
  forgetReport(nowMs: number): void {
    this.held = undefined;
    this.unconverted = [];
    this.marks.clear();
    this.danglingSettled = false;
    this.danglingListed = false;
    this.recovering.clear();
    this.#openingSinceMs.clear();
    this.requestReport(nowMs);
  }

  applyStats(stats: ReportedStats, nowMs: number): void {
    // Keeps the old objects if the values are equal, because thousands of responses per second
    // would cause much garbage.
    if (!isSameCpuLoad(this.lastCpuLoad, stats.cpuLoad))
      this.lastCpuLoad = stats.cpuLoad ?? this.lastCpuLoad;
    if (!isSameDisk(this.disk, stats.disk)) this.disk = stats.disk ?? this.disk;
    this.unmeasuredBytes = 0;
    if (stats.cpuLoad !== undefined) this.#cpuLoad.note(stats.cpuLoad, nowMs);
  }

  /**
   * Stores a full report, and marks the changed and the open shards for a check (all shards after
   * the first report).
   */
  applyReport(report: Report, epoch: number, nowMs: number): AppliedReport {
    const isFirst = this.held === undefined;
    const held = (this.held ??= new HeldShards());
    const reported = held.applyReport(report);
    for (const key of this.#endedSinceRequest ?? []) held.doubt(key);
    this.#endedSinceRequest = undefined;
    this.heldEpoch = epoch;
    this.unconverted = report.shards.filter(({ diskFormat }) => diskFormat === 1);
    this.heldAtMs = nowMs;
    this.growth.note(reported.incomplete, nowMs);
    const changed = [...reported.changed, ...this.marks.open];
    if (changed.length > 0) this.markOpen();
    for (const key of reported.changed) this.mark(key);
    if (isFirst) this.markAll();
    if (isFirst || reported.changed.length > 0) this.danglingSettled = false;
    const updated = [...changed, ...reported.resized];
    if (!this.#isReviewRequested) return { held, changed, resized: reported.resized, updated };
    this.#isReviewRequested = false;
    this.marks.review();
    this.markOpen();
    return { held, changed: [...held.keys()], resized: [], updated };
  }

  /**
   * Records the failure of a started copy. After the first failure, the node may get the shard
   * again immediately, and after further ones only with a growing delay.
   */
  noteBroken(key: string, nowMs: number): void {
    const known = this.#failures.get(key);
    const isRepeated = known !== undefined && nowMs - known.atMs < limits.brokenSpanMs;
    const times = isRepeated ? known.times + 1 : 1;
    this.#failures.set(key, { times, atMs: nowMs });
    if (times === 1) return;
    const waitMs = doubledMs(limits.brokenRetryMs, times - 2, limits.refusalMs);
    this.refuseUntil(key, nowMs + waitMs);
  }

  refuseUntil(key: string, untilMs: number): void {
    this.refusals.set(key, Math.max(untilMs, this.refusals.get(key) ?? untilMs));
  }

  /** Marks a shard as recovering, so that the leader requests the next report within `delayMs`. */
  startRecovering(key: string, nowMs: number, delayMs: number): void {
    if (this.recovering.has(key)) return;
    this.recovering.add(key);
    this.pollDelayMs = Math.min(this.pollDelayMs, delayMs);
    this.pollAtMs = Math.min(this.pollAtMs, nowMs + delayMs);
    this.#agenda.changed.add(this);
  }

  stopRecovering(key: string): void {
    this.recovering.delete(key);
    if (this.recovering.size > 0) return;
    this.pollAtMs = Infinity;
    this.pollDelayMs = limits.pollMaxMs;
  }

  /** `opening` is the field of `Reconciled` (shard-reconciler.ts). */
  noteOpening(key: string, opening: boolean | undefined, nowMs: number): void {
    if (opening === undefined) this.#openingSinceMs.delete(key);
    else if (opening && !this.#openingSinceMs.has(key)) this.#openingSinceMs.set(key, nowMs);
  }

  /** Returns the number of active copies that the node has been opening for too long. */
  unopenedCount(nowMs: number): number {
    let count = 0;
    // The map is in the order of insertion, so the oldest entries come first.
    for (const sinceMs of this.#openingSinceMs.values()) {
      if (nowMs - sinceMs < limits.openingWarningMs) break;
      count += 1;
    }
    return count;
  }

  /** Returns all shards that can be on this node. */
  *keys(view: Pick<ClusterView, "load">): Generator<string, undefined> {
    const { held, returning, superseded } = view.load(this.nodeId);
    yield* held;
    yield* returning;
    yield* superseded;
    yield* this.held?.keys() ?? [];
  }
}

function isSameCpuLoad(one: NodeCpuLoad | undefined, other: NodeCpuLoad | undefined): boolean {
  return (
    one?.cpuPercent === other?.cpuPercent &&
    one?.searchPerSec === other?.searchPerSec &&
    one?.indexingPerSec === other?.indexingPerSec
  );
}

export function isSameDisk(one: DiskStats | undefined, other: DiskStats | undefined): boolean {
  return one?.totalBytes === other?.totalBytes && one?.usedBytes === other?.usedBytes;
}

/**
 * Mean load (CPU usage and request rates) over some minutes, so that copies do not move after each
 * short peak. Unknown for the first minute, so that a new leader does not start with such moves.
 */
export class MeanNodeLoad {
  #mean: Mutable<NodeCpuLoad> | undefined;
  #sinceMs = 0;
  #atMs = 0;

  get value(): NodeCpuLoad | undefined {
    if (this.#mean === undefined || this.#atMs - this.#sinceMs < limits.cpuLoadKnownAfterMs) {
      return undefined;
    }
    return { ...this.#mean };
  }

  note(now: NodeCpuLoad, nowMs: number): void {
    const passedMs = nowMs - this.#atMs;
    this.#atMs = nowMs;
    const mean = this.#mean;
    if (mean === undefined) {
      this.#sinceMs = nowMs;
      this.#mean = { ...now };
      return;
    }
    const coveredMs = Math.min(nowMs - this.#sinceMs, limits.cpuLoadSpanMs);
    const weight = passedMs / Math.max(1, coveredMs + passedMs);
    mean.cpuPercent += weight * (now.cpuPercent - mean.cpuPercent);
    mean.searchPerSec += weight * (now.searchPerSec - mean.searchPerSec);
    mean.indexingPerSec += weight * (now.indexingPerSec - mean.indexingPerSec);
  }
}

interface Progress {
  readonly docsCount: number;
  readonly sizeBytes: number;
  /** Time of the first report with these values. */
  readonly sinceMs: number;
}

/** Detects recoveries without progress: the copy does not grow between reports. */
export class RecoveryGrowth {
  /** Incomplete copies in the last report, by allocation ID. */
  #progress: ReadonlyMap<string, Progress> = new Map<string, Progress>();

  note(incomplete: readonly ReportedShard[], nowMs: number): void {
    if (incomplete.length + this.#progress.size === 0) return;
    const seen = new Map<string, Progress>();
    for (const copy of incomplete) {
      const { allocationId } = copy;
      // A restore can replay many updates that change neither the size nor the count.
      const sizeBytes = copy.restoredBytes ?? copy.sizeBytes;
      // A recovery can begin with the conversion of old files.
      const docsCount = copy.docsCount + (copy.convertedDocsCount ?? 0);
      const before = this.#progress.get(allocationId);
      const isSame = before?.docsCount === docsCount && before.sizeBytes === sizeBytes;
      const sinceMs = isSame ? before.sinceMs : nowMs;
      seen.set(allocationId, { docsCount, sizeBytes, sinceMs });
    }
    this.#progress = seen;
  }

  isIdle(allocationId: string, nowMs: number): boolean {
    const seen = this.#progress.get(allocationId);
    return seen !== undefined && nowMs - seen.sinceMs >= limits.recoveryIdleMs;
  }
}

/**
 * Nodes with work for the next iteration. An entry may be a tracker that was replaced since, so
 * callers must check that it is current.
 */
export class NodeAgenda {
  /** Nodes with marked shards, in the order in which they were marked. */
  readonly marked: Set<NodeTracker> = new Set<NodeTracker>();
  /** Nodes that may have become ready, or that may need a probe at another time. */
  readonly changed: Set<NodeTracker> = new Set<NodeTracker>();
}

/**
 * Counts the nodes that can get copies, and those that have yet to send their first report. It is
 * updated incrementally, because each iteration reads it.
 */
export class Readiness {
  readonly #ready = new Set<NodeTracker>();
  readonly #awaited = new Set<NodeTracker>();

  get hasReady(): boolean {
    return this.#ready.size > 0;
  }

  get awaitsReports(): boolean {
    return this.#awaited.size > 0;
  }

  /** Returns true if the node has just become ready. */
  note(tracker: NodeTracker): boolean {
    const wasReady = this.#ready.has(tracker);
    if (tracker.ready) this.#ready.add(tracker);
    else this.#ready.delete(tracker);
    if (tracker.awaitsFirstReport) this.#awaited.add(tracker);
    else this.#awaited.delete(tracker);
    return tracker.ready && !wasReady;
  }

  forget(tracker: NodeTracker): void {
    this.#ready.delete(tracker);
    this.#awaited.delete(tracker);
  }
}
