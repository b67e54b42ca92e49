/**
 * Assigns shard copies to data nodes while this member leads. The allocator places unassigned
 * copies, requests a balanced placement from the planner (placement/balancer/), and proposes the
 * moves that lead to it. `view` is the cluster state with lookup tables, and its queue `pending`
 * holds the shards with unassigned copies. `NewIndexPlacer` chooses the nodes for a new index
 * before the index is created.
 */
import { doubledMs } from "../../../common/base/backoff.js";
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import { type ClusterView, shardKey } from "../../placement/view/cluster-view.js";
import { DesiredMoves, type PlanBasis } from "../../placement/assignment/moves.js";
import { placeNewIndex, shardsWithoutNodes } from "../../placement/assignment/unassigned.js";
import { nextDecisions, type Plan, type PlannedBatch } from "../../placement/assignment/plan.js";
import {
  type FeedItem,
  feedOfDelta,
  feedOfState,
  type PlanHandle,
  type PlannerPort,
  type PlanResult,
} from "../../placement/balancer/planner-port.js";
import type { Change, StateDelta } from "../../state/changes.js";
import { isEnabled } from "../../state/versions.js";
import { limits } from "../limits.js";
import { type PendingMoves, noMoves, UnplannedChanges } from "./pending-moves.js";
import type { Session } from "../session.js";
import type { Placement } from "../../placement/view/loads.js";
import type { Command } from "../../state/commands.js";
import { isSameDisk } from "../health/node-tracker.js";

interface PlanRequest {
  readonly sinceMs: number;
  /**
   * True if nodes, settings, intents (such as drains) or statistics have changed, so that copies
   * may have to leave their nodes.
   */
  readonly isUrgent: boolean;
}

/**
 * Proposes assignments of copies to nodes, one set at a time, because the next set depends on the
 * result. The planner keeps running while a proposal is pending.
 */
export class Allocator {
  readonly #session: Session;
  readonly #planner: PlannerPort;
  readonly #feeder: PlanFeeder;
  readonly moves: DesiredMoves = new DesiredMoves();
  readonly #unplanned = new UnplannedChanges();
  #proposing = false;
  #proposedBatches: readonly PlannedBatch[] = [];
  #isDue = true;
  #changedAtMs = -Infinity;
  #rebalancePausedUntilMs = -Infinity;
  /**
   * Monotonic time at which `#reportMissingNodes` began to wait for a pause in the state
   * changes. Undefined while it does not wait.
   */
  #missingSinceMs: number | undefined;
  #wakeAtMs: number;
  #recheckAtMs: number;
  #awaitsReportsSinceMs: number | undefined;
  #planRequest: PlanRequest | undefined;
  #topologyNo = -1;
  #runningPlan: PlanHandle | undefined;
  #plannedAtMs = -Infinity;
  /** Number of consecutive plans that left copies on nodes which they must leave. */
  #stuckPlansCount = 0;

  constructor(session: Session, planner: PlannerPort) {
    this.#session = session;
    this.#planner = planner;
    this.#feeder = new PlanFeeder(session, planner);
    this.#wakeAtMs = session.clock.monotonicMs();
    this.#recheckAtMs = this.#wakeAtMs;
    this.#planRequest = { sinceMs: this.#wakeAtMs, isUrgent: true };
  }

  /** True if no copy is being placed, created or moved. */
  get isSettled(): boolean {
    const { view } = this.#session;
    const isQuiet = view.initializing === 0 && view.relocations === 0;
    return isQuiet && !view.pending.hasReady && this.moves.isDone && !this.#proposing;
  }

  get pendingMoves(): PendingMoves {
    const { readiness, trackers, view } = this.#session;
    // A new leader plans again when each node has sent its first report.
    const awaitsNode = [...trackers.values()].some(
      ({ ready, record }) => !ready && record.status === "healthy",
    );
    if (awaitsNode) return { ...noMoves, unplannedVersion: 0 };
    if (!readiness.hasReady) return noMoves;
    // Without a running recovery, a waiting move waits for a node or for an operator.
    const isProgressing = view.initializing > 0 || this.#proposing || this.#isDue;
    const proposed = this.#proposedBatches
      .flatMap(({ assignments }) => assignments)
      .filter(({ action }) => action === "relocate")
      .map(({ indexName }) => indexName);
    return {
      unplannedVersion: this.#unplanned.oldestVersion,
      indexNames: new Set([...proposed, ...(isProgressing ? this.moves.upcomingIndexNames() : [])]),
    };
  }

  noteDelta(delta: StateDelta, nowMs: number): void {
    this.#feeder.noteDelta(delta, nowMs);
    this.#isDue = true;
    this.#changedAtMs = nowMs;
    const { topologyNo } = this.#session.view;
    const isUrgent = topologyNo !== this.#topologyNo;
    this.#topologyNo = topologyNo;
    if (isUrgent || delta.changes.some(changesIndexSettings))
      this.#unplanned.noteChange(delta.after.version);
    if (delta.changes.some(isCreation))
      this.#rebalancePausedUntilMs = nowMs + limits.creationRestMs;
    else if (delta.changes.some(({ kind }) => kind === "index"))
      this.#rebalancePausedUntilMs = -Infinity;
    if (isUrgent || delta.changes.some(affectsCopies)) this.#requestPlan(isUrgent, nowMs);
  }

  /**
   * Requests an allocator run and a plan after a change that is not in the cluster state:
   * statistics have changed, or a node may get a shard again.
   */
  noteChange(nowMs: number): void {
    this.#isDue = true;
    this.#requestPlan(true, nowMs);
  }

  /** Like {@link noteChange}. The resulting moves count as caused by `causeVersion`. */
  noteLateEffect(causeVersion: number, nowMs: number): void {
    this.#unplanned.noteChange(causeVersion);
    this.noteChange(nowMs);
  }

  run(nowMs: number): void {
    if (!this.#feeder.hasSentState) {
      this.#feeder.sendSome();
      this.#session.wake();
    }
    this.#feeder.sendWorkloads();
    if (this.#awaitsFirstReports(nowMs)) return;
    if (!this.#session.readiness.hasReady) {
      this.#reportMissingNodes(nowMs);
      return;
    }
    this.#startPlan(nowMs);
    if (this.#proposing) return;
    this.#recheck(nowMs);
    const { view, newId, leaderStats } = this.#session;
    if (!this.#isDue && !view.pending.hasReady && nowMs < this.#wakeAtMs) return;
    this.#isDue = false;
    const inputs = { leaderStats: leaderStats(nowMs), newId, moves: this.moves };
    const decisions = nextDecisions(view, inputs);
    this.#wakeAtMs = decisions.nextWakeMs ?? Infinity;
    this.#isDue = decisions.more;
    if (decisions.batches.length + decisions.noPlace.length > 0) this.#propose(decisions);
    else if (decisions.more) this.#session.wake();
    else this.#unplanned.noteMovesStarted();
  }

  close(): void {
    this.#runningPlan = undefined;
    this.#planner.close();
  }

  /**
   * Proposes `shard.noPlace`, the command that records that no data node can take a new shard. Runs
   * while no data node is ready to get copies (see `NodeTracker.ready`).
   */
  #reportMissingNodes(nowMs: number): void {
    const isDue = this.#isDue || nowMs >= this.#wakeAtMs;
    if (!isDue || this.#proposing) return;
    // Waits for a pause in the changes, so that the creation of many indices stays fast.
    this.#missingSinceMs ??= nowMs;
    const isQuiet = nowMs >= this.#changedAtMs + limits.missingNodesPauseMs;
    if (!isQuiet && nowMs < this.#missingSinceMs + limits.missingNodesWaitMsMax) return;
    this.#missingSinceMs = undefined;
    this.#isDue = false;
    const { view } = this.#session;
    // Proposes nothing if a node is healthy, because that node can take the shards once it is
    // ready. The command also requires the cluster feature `noPlace`. A new cluster enables the
    // feature shortly after its first election, and that state change runs this method again.
    const hasNode = view.dataNodes.some(({ status }) => status === "healthy");
    if (hasNode || !isEnabled(view.state, "noPlace")) return;
    view.pending.releaseDue(nowMs);
    this.#wakeAtMs = view.pending.nextDueMs() ?? Infinity;
    const noPlace = shardsWithoutNodes(view);
    this.#isDue = view.pending.hasReady;
    if (noPlace.length > 0) this.#propose({ batches: [], noPlace });
    else if (this.#isDue) this.#session.wake();
  }

  #requestPlan(isUrgent: boolean, nowMs: number): void {
    const sinceMs = this.#planRequest?.sinceMs ?? nowMs;
    this.#planRequest = { sinceMs, isUrgent: isUrgent || this.#planRequest?.isUrgent === true };
  }

  /**
   * Starts the requested plan when it is due: an urgent request waits only for a minimum time since
   * the previous plan. Other requests wait until no copy is being placed, created or moved, but at
   * most for `planUnsettledMs`. They also wait briefly after the creation of an index, whose copies
   * are already spread evenly when they are placed.
   */
  #startPlan(nowMs: number): void {
    if (this.#isStuck(nowMs)) this.#requestPlan(true, nowMs);
    if (this.#planRequest === undefined || !this.#feeder.hasSentState) return;
    const { sinceMs, isUrgent } = this.#planRequest;
    const shouldWait = nowMs < this.#rebalancePausedUntilMs || !this.isSettled;
    if (!isUrgent && shouldWait && nowMs < sinceMs + limits.planUnsettledMs) return;
    const gapMs = this.#runningPlan === undefined ? limits.planGapMs : limits.planReplaceGapMs;
    if (nowMs < this.#plannedAtMs + gapMs) return;
    this.#planRequest = undefined;
    this.#plannedAtMs = nowMs;
    this.#unplanned.notePlanStarted();
    this.#stuckPlansCount = this.moves.isStuck ? this.#stuckPlansCount + 1 : 0;
    this.#feeder.sendStats(nowMs);
    const { topologyNo, indicesNo } = this.#session.view;
    const basis = { topologyNo, indicesNo };
    const workload = this.#session.workloads.current(nowMs)?.summary;
    const massLossNodeIds = this.#session.view.lostNodes.massLossNodes(nowMs);
    this.#runningPlan = this.#planner.request({ nowMs, workload, massLossNodeIds }, (result) => {
      this.#adoptPlan(result, basis);
    });
  }

  /** True if copies still cannot leave their nodes, and another plan for them is due. */
  #isStuck(nowMs: number): boolean {
    if (!this.moves.isStuck || this.#runningPlan !== undefined) return false;
    const { planStuckBaseMs, planStuckMaxMs } = limits;
    const waitMs = doubledMs(planStuckBaseMs, this.#stuckPlansCount, planStuckMaxMs);
    return nowMs >= this.#plannedAtMs + waitMs;
  }

  #adoptPlan(result: PlanResult, basis: PlanBasis): void {
    const { epoch, signal, log, wake } = this.#session;
    if (signal.aborted) return;
    const { planNo, isFinal, moves, imbalanceBefore, imbalanceAfter } = result;
    const plan = `p${String(epoch)}-${String(planNo)}`;
    if (isFinal) {
      this.#runningPlan = undefined;
      this.#unplanned.notePlanFinished();
    }
    if (moves.length > 0) {
      const stats = { plan, isFinal, count: moves.length, imbalanceBefore, imbalanceAfter };
      log.info({ event: "placement-planned", ...stats }, "planned a better placement");
    }
    this.moves.adopt(result, plan, basis);
    this.#requestPoints(moves);
    this.#isDue = true;
    wake();
  }

  /** The last response of a node can be older than a scroll that its move would end. */
  #requestPoints(moves: PlanResult["moves"]): void {
    const { trackers, clock } = this.#session;
    const nowMs = clock.monotonicMs();
    const balancing = moves.filter(({ cause }) => cause !== "must_leave" && cause !== "place");
    for (const nodeId of new Set(balancing.map(({ fromNode }) => fromNode))) {
      const tracker = trackers.get(nodeId);
      if (tracker?.record.engineKind === undefined) continue;
      tracker.points.awaitResponse(nowMs);
      tracker.probeAt(nowMs);
    }
  }

  /** Regularly retries some unassigned copies and the planned moves, in case of a missed event. */
  #recheck(nowMs: number): void {
    if (nowMs < this.#recheckAtMs) return;
    this.#recheckAtMs = nowMs + limits.recheckMs;
    this.#session.view.pending.releaseOldest();
    this.#isDue ||= !this.moves.isDone || this.#unplanned.awaitsMoves;
  }

  /**
   * True while placement waits for the first report of a new node, at most for `firstReportWaitMs`.
   * A node gets no copies before that report. Without the wait, the copies would go to other nodes,
   * and might never move to the new one.
   */
  #awaitsFirstReports(nowMs: number): boolean {
    if (!this.#session.readiness.awaitsReports) {
      this.#awaitsReportsSinceMs = undefined;
      return false;
    }
    this.#awaitsReportsSinceMs ??= nowMs;
    return nowMs - this.#awaitsReportsSinceMs < limits.firstReportWaitMs;
  }

  #propose(decisions: Pick<Plan, "batches" | "noPlace">): void {
    this.#proposing = true;
    this.#proposedBatches = decisions.batches;
    const settle = (): void => {
      this.#proposing = false;
      this.#proposedBatches = [];
      this.#session.wake();
    };
    const proposals = decisions.batches.map((batch) => this.#proposeBatch(batch));
    Promise.all([...proposals, this.#proposeNoPlace(decisions)]).then(settle, (thrown: unknown) => {
      crashLaterIfAssertion(thrown, this.#session.clock);
      settle();
    });
  }

  async #proposeNoPlace({ noPlace: items }: Pick<Plan, "noPlace">): Promise<void> {
    if (items.length === 0) return;
    const { epoch, proposer, log } = this.#session;
    const result = await proposer.propose({ kind: "shard.noPlace", epoch, items });
    if (result?.ok !== true) {
      this.#retryLater(items);
      return;
    }
    const unassignable = items.filter(({ hasPlace }) => !hasPlace);
    const [first] = unassignable;
    if (first === undefined) return;
    const { indexName: index, shard } = first;
    const fields = { event: "no-place", count: unassignable.length, index, shard };
    log.warn(
      fields,
      "new shards cannot be assigned to any data node; to see why: quidditch-admin shard explain",
    );
  }

  async #proposeBatch(batch: PlannedBatch): Promise<void> {
    const { epoch, proposer, log } = this.#session;
    const { reason, plan, assignments } = batch;
    const origin = "planner";
    const command = { kind: "shard.assign", epoch, reason, plan, origin, assignments } as const;
    const result = await proposer.propose(command);
    if (result?.ok === true) {
      const count = result.items.filter((item) => item.ok).length;
      if (count > 0) log.info({ event: "copies-assigned", reason, plan, count }, "copies assigned");
      for (const item of result.items) {
        if (item.ok) continue;
        const { code, message } = item;
        log.debug({ event: "assignment-rejected", code, message }, "assignment was outdated");
      }
      return;
    }
    this.#retryLater(assignments);
  }

  #retryLater(shards: readonly { readonly indexName: string; readonly shard: number }[]): void {
    const { clock, view } = this.#session;
    const retryAtMs = clock.monotonicMs() + limits.proposeRetryMs;
    for (const { indexName, shard } of shards) {
      const key = shardKey(indexName, shard);
      if (view.unassigned.has(key)) view.pending.park(key, { waitsFor: [], atMs: retryAtMs });
    }
    this.#wakeAtMs = Math.min(this.#wakeAtMs, retryAtMs);
  }
}

function isCreation(change: Change): boolean {
  return change.kind === "index" && change.before === undefined;
}

function changesIndexSettings(change: Change): boolean {
  if (change.kind !== "index" || change.before === undefined) return false;
  return change.after !== undefined && change.after.settings !== change.before.settings;
}

function affectsCopies({ kind }: Change): boolean {
  return kind === "shard" || kind === "index" || kind === "tombstone";
}

interface QueuedDelta {
  readonly delta: StateDelta;
  readonly nowMs: number;
}

type FeederSession = Pick<
  Session,
  "view" | "trackers" | "changedStats" | "workloads" | "leaderStats" | "clock"
>;

/**
 * Sends the cluster state to the planner in parts, then the changes of each version. Before each
 * plan request, it also sends the readiness and statistics of the data nodes, and their
 * refusals: shards that a node must not get for now.
 */
class PlanFeeder {
  readonly #session: FeederSession;
  readonly #plannerPort: PlannerPort;
  #unsentState: Generator<FeedItem, undefined> | undefined;
  /** Changes that arrived before the whole state was sent. */
  #queuedDeltas: QueuedDelta[] = [];
  readonly #ready = new Set<string>();
  /** Keys of the refused shards by node ID, as last sent to the planner. */
  readonly #refused = new Map<string, Set<string>>();

  constructor(session: FeederSession, port: PlannerPort) {
    this.#session = session;
    this.#plannerPort = port;
    this.#unsentState = feedOfState(session.view.state, session.clock.monotonicMs());
  }

  get hasSentState(): boolean {
    return this.#unsentState === undefined;
  }

  noteDelta(delta: StateDelta, nowMs: number): void {
    if (this.hasSentState) {
      this.#plannerPort.feed(feedOfDelta(delta, nowMs));
      return;
    }
    this.#queuedDeltas.push({ delta, nowMs });
    while (this.#queuedDeltas.length >= limits.lateVersionsCountMax) this.sendSome();
  }

  sendSome(): void {
    if (this.#unsentState === undefined) return;
    const items: FeedItem[] = [];
    let shards = 0;
    while (shards < limits.sentShardsPerIterationCountMax) {
      const next = this.#unsentState.next();
      if (next.done === true) {
        this.#unsentState = undefined;
        break;
      }
      items.push(next.value);
      shards += next.value.kind === "index" ? next.value.index.shards.length : 1;
    }
    this.#plannerPort.feed(items);
    if (this.#unsentState !== undefined) return;
    for (const { delta, nowMs } of this.#queuedDeltas)
      this.#plannerPort.feed(feedOfDelta(delta, nowMs));
    this.#queuedDeltas = [];
  }

  /**
   * Sends the next part of the changed workloads (search and write time) of shards, because there
   * can be too many to send together with a plan request.
   */
  sendWorkloads(): void {
    const { workloads, view } = this.#session;
    if (!this.hasSentState || !workloads.hasChanges) return;
    const items: FeedItem[] = [];
    for (const key of workloads.takeChanges()) {
      const ref = refOf(view, key);
      if (ref !== undefined)
        items.push({ kind: "workload", ...ref, workload: workloads.ofShard(key) });
    }
    this.#plannerPort.feed(items);
  }

  sendStats(nowMs: number): void {
    const items: FeedItem[] = [];
    this.#addReadiness(items);
    this.#addRefusals(items);
    const leaderStats = this.#session.leaderStats(nowMs);
    const { nodeIds, shardKeys } = this.#session.changedStats.take();
    this.#addNodeStats(items, new Set(nodeIds));
    for (const key of shardKeys) {
      const ref = refOf(this.#session.view, key);
      if (ref !== undefined)
        items.push({ kind: "bytes", ...ref, bytes: leaderStats.shardBytes(key) });
    }
    if (items.length > 0) this.#plannerPort.feed(items);
  }

  /**
   * Sends every change of disk usage, because the placement rules use exact values. Sends the
   * `cpuLoad` of a node (CPU usage and request rates) only after a large change, because small
   * fluctuations would move copies.
   */
  #addNodeStats(items: FeedItem[], changed: ReadonlySet<string>): void {
    for (const [nodeId, tracker] of this.#session.trackers) {
      const { disk, plannedStats: planned } = tracker;
      if (isSameDisk(planned.disk, disk) && !changed.has(nodeId)) continue;
      tracker.plannedStats = { ...planned, disk };
      items.push({ kind: "stats", nodeId, disk, cpuLoad: planned.cpuLoad });
    }
  }

  #addReadiness(items: FeedItem[]): void {
    const { trackers } = this.#session;
    for (const nodeId of [...this.#ready]) {
      if (trackers.get(nodeId)?.ready === true) continue;
      this.#ready.delete(nodeId);
      items.push({ kind: "ready", nodeId, isReady: false });
    }
    for (const [nodeId, tracker] of trackers) {
      if (!tracker.ready || this.#ready.has(nodeId)) continue;
      this.#ready.add(nodeId);
      items.push({ kind: "ready", nodeId, isReady: true });
    }
  }

  #addRefusals(items: FeedItem[]): void {
    const { trackers, view } = this.#session;
    const addRefusal = (nodeId: string, key: string, isRefused: boolean): void => {
      const ref = refOf(view, key);
      if (ref !== undefined) items.push({ kind: "refusal", nodeId, ...ref, isRefused });
    };
    for (const [nodeId, keys] of this.#refused) {
      const refusals = trackers.get(nodeId)?.refusals;
      for (const key of [...keys]) {
        if (refusals?.has(key) === true) continue;
        keys.delete(key);
        addRefusal(nodeId, key, false);
      }
      if (keys.size === 0) this.#refused.delete(nodeId);
    }
    for (const [nodeId, { refusals }] of trackers) {
      if (refusals.size === 0) continue;
      const keys = this.#refused.get(nodeId) ?? new Set<string>();
      this.#refused.set(nodeId, keys);
      for (const key of refusals.keys()) {
        if (keys.has(key)) continue;
        keys.add(key);
        addRefusal(nodeId, key, true);
      }
    }
  }
}

function refOf(
  view: ClusterView,
  key: string,
): { readonly indexName: string; readonly shard: number } | undefined {
  const place = view.place(key);
  if (place === undefined) return undefined;
  return { indexName: place.index.name, shard: place.shard.number };
}

interface PendingCreation {
  readonly placements: readonly Placement[];
  readonly sinceMs: number;
}

/**
 * Chooses the nodes for the copies of a new index, and adds them to its `index.create` command
 * before the command is proposed. Copies in earlier commands that are not applied yet count as
 * assigned.
 */
export class NewIndexPlacer {
  readonly #session: Session;
  readonly #pendingCreations = new Map<string, PendingCreation>();

  constructor(session: Session) {
    this.#session = session;
  }

  complete(command: Command): Command {
    if (command.kind !== "index.create" || command.places !== undefined) return command;
    const { view, readiness, clock, leaderStats, newId } = this.#session;
    if (!isEnabled(view.state, "emptyReplicas")) return command;
    if (!readiness.hasReady || readiness.awaitsReports) return command;
    const nowMs = clock.monotonicMs();
    this.#removeExpired(nowMs);
    const { name } = command;
    if (this.#pendingCreations.has(name) || view.state.indices.has(name)) return command;
    const underWay = [...this.#pendingCreations.values()].flatMap(({ placements }) => placements);
    const inputs = { leaderStats: leaderStats(nowMs), newId, underWay };
    const { places, placements } = placeNewIndex(view, command, inputs);
    if (places.length === 0) return command;
    this.#pendingCreations.set(name, { placements, sinceMs: nowMs });
    return { ...command, places };
  }

  note(change: Change): void {
    if (change.kind === "index") this.#pendingCreations.delete(change.name);
  }

  /**
   * Removes pending creations after `creationMs`, because a rejected `index.create` command causes
   * no state change for which {@link note} would remove them.
   */
  #removeExpired(nowMs: number): void {
    for (const [name, { sinceMs }] of this.#pendingCreations) {
      if (nowMs - sinceMs < limits.creationMs) return;
      this.#pendingCreations.delete(name);
    }
  }
}
