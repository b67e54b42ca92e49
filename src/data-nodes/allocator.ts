/**
 * Assigns copies to data nodes while this member leads: it places unassigned copies, requests
 * desired placements from the planner, and carries them out.
 */
import { type ClusterView, shardKey } from "../placement/view/cluster-view.js";
import { DesiredMoves, type PlanBasis } from "../placement/placing/moves.js";
import { placeNewIndex, shardsWithoutNodes } from "../placement/placing/unassigned.js";
import { nextDecisions, type Plan, type PlannedBatch } from "../placement/placing/plan.js";
import {
  type FeedItem,
  feedOfDelta,
  feedOfState,
  type PlanHandle,
  type PlannerPort,
  type PlanResult,
} from "../placement/balancer/planner-port.js";
import type { Change, StateDelta } from "../state/changes.js";
import { isEnabled } from "../state/versions.js";
import { limits } from "./limits.js";
import type { Session } from "./session.js";
import type { Placement } from "../placement/view/loads.js";
import type { Command } from "../state/commands.js";

interface PlanReason {
  readonly sinceMs: number;
  /**
   * True if nodes, settings or figures have changed, so that copies may have to leave their nodes.
   */
  readonly isUrgent: boolean;
}

/**
 * Proposes one set of decisions at a time, because the next one depends on its result. The planner
 * works in the meantime.
 */
export class Allocator {
  readonly #session: Session;
  readonly #planner: PlannerPort;
  readonly #feeder: PlanFeeder;
  readonly moves: DesiredMoves = new DesiredMoves();
  #proposing = false;
  #isDue = true;
  #changedAtMs = -Infinity;
  #restUntilMs = -Infinity;
  /** Start of the wait before new shards are reported as having no data node. */
  #missingSinceMs: number | undefined;
  #wakeAtMs: number;
  #recheckAtMs: number;
  /** Start of the wait for the first reports of data nodes, or undefined if there is no wait. */
  #waitingSinceMs: number | undefined;
  #planRequest: PlanReason | undefined;
  #topologyNo = -1;
  #running: PlanHandle | undefined;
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

  noteDelta(delta: StateDelta, nowMs: number): void {
    this.#feeder.noteDelta(delta, nowMs);
    this.#isDue = true;
    this.#changedAtMs = nowMs;
    const { topologyNo } = this.#session.view;
    const isUrgent = topologyNo !== this.#topologyNo;
    this.#topologyNo = topologyNo;
    if (delta.changes.some(isCreation)) this.#restUntilMs = nowMs + limits.creationRestMs;
    else if (delta.changes.some(({ kind }) => kind === "index")) this.#restUntilMs = -Infinity;
    if (isUrgent || delta.changes.some(isOfCopies)) this.#requestPlan(isUrgent, nowMs);
  }

  /** Called after a change outside the state: figures, reports or rejections. */
  noteChange(nowMs: number): void {
    this.#isDue = true;
    this.#requestPlan(true, nowMs);
  }

  run(nowMs: number): void {
    if (!this.#feeder.isLoaded) {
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
    const plan = nextDecisions(view, inputs);
    this.#wakeAtMs = plan.nextWakeMs ?? Infinity;
    this.#isDue = plan.more;
    if (plan.batches.length + plan.noPlace.length > 0) this.#propose(plan);
    else if (plan.more) this.#session.wake();
  }

  close(): void {
    this.#running = undefined;
    this.#planner.close();
  }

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
    // A healthy node can take the shards as soon as it is ready. A new cluster gets its feature
    // version shortly after its first leader, and that change calls this method again.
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
   * Urgent requests start immediately. Others wait until the copies have settled, up to a limit.
   * New indices need no plan, because their copies are placed in balance.
   */
  #startPlan(nowMs: number): void {
    if (this.#isStuck(nowMs)) this.#requestPlan(true, nowMs);
    if (this.#planRequest === undefined || !this.#feeder.isLoaded) return;
    const { sinceMs, isUrgent } = this.#planRequest;
    const mayRest = nowMs < this.#restUntilMs || !this.isSettled;
    if (!isUrgent && mayRest && nowMs < sinceMs + limits.planUnsettledMs) return;
    const gapMs = this.#running === undefined ? limits.planGapMs : limits.planReplaceGapMs;
    if (nowMs < this.#plannedAtMs + gapMs) return;
    this.#planRequest = undefined;
    this.#plannedAtMs = nowMs;
    this.#stuckPlansCount = this.moves.isStuck ? this.#stuckPlansCount + 1 : 0;
    this.#feeder.sendFigures(nowMs);
    const { topologyNo, indicesNo } = this.#session.view;
    const basis = { topologyNo, indicesNo };
    const workload = this.#session.workloads.current(nowMs)?.summary;
    const massLossNodeIds = this.#session.view.lostNodes.massLossNodes(nowMs);
    this.#running = this.#planner.request({ nowMs, workload, massLossNodeIds }, (result) => {
      this.#adopt(result, basis);
    });
  }

  /** True if copies still cannot leave their nodes, and another plan for them is due. */
  #isStuck(nowMs: number): boolean {
    if (!this.moves.isStuck || this.#running !== undefined) return false;
    const { planStuckBaseMs, planStuckMaxMs } = limits;
    const waitMs = Math.min(planStuckBaseMs * 2 ** this.#stuckPlansCount, planStuckMaxMs);
    return nowMs >= this.#plannedAtMs + waitMs;
  }

  #adopt(result: PlanResult, basis: PlanBasis): void {
    const { epoch, signal, log, wake } = this.#session;
    if (signal.aborted) return;
    const { planNo, isFinal, moves, imbalanceBefore, imbalanceAfter } = result;
    const plan = `p${String(epoch)}-${String(planNo)}`;
    if (isFinal) this.#running = undefined;
    if (moves.length > 0) {
      const figures = { plan, isFinal, count: moves.length, imbalanceBefore, imbalanceAfter };
      log.info({ event: "placement-planned", ...figures }, "planned a better placement");
    }
    this.moves.adopt(result, plan, basis);
    this.#isDue = true;
    wake();
  }

  /** Regularly checks copies that wait for a free slot, in case an event was missed. */
  #recheck(nowMs: number): void {
    if (nowMs < this.#recheckAtMs) return;
    this.#recheckAtMs = nowMs + limits.recheckMs;
    this.#session.view.pending.releaseOldest();
    this.#isDue ||= !this.moves.isDone;
  }

  /**
   * True while a node that has just registered may still report its shards. It gets no copies until
   * then, and copies that are placed without it may never move there. The wait is limited.
   */
  #awaitsFirstReports(nowMs: number): boolean {
    if (!this.#session.readiness.awaitsReports) {
      this.#waitingSinceMs = undefined;
      return false;
    }
    this.#waitingSinceMs ??= nowMs;
    return nowMs - this.#waitingSinceMs < limits.firstReportWaitMs;
  }

  #propose(plan: Pick<Plan, "batches" | "noPlace">): void {
    this.#proposing = true;
    const settle = (): void => {
      this.#proposing = false;
      this.#session.wake();
    };
    const proposals = plan.batches.map((batch) => this.#proposeBatch(batch));
    Promise.all([...proposals, this.#proposeNoPlace(plan)]).then(settle, settle);
  }

  async #proposeNoPlace({ noPlace: items }: Pick<Plan, "noPlace">): Promise<void> {
    if (items.length === 0) return;
    const { epoch, proposer, log } = this.#session;
    const result = await proposer.propose({ kind: "shard.noPlace", epoch, items });
    if (result?.ok !== true) {
      this.#retryLater(items);
      return;
    }
    const refused = items.filter(({ hasPlace }) => !hasPlace);
    const [first] = refused;
    if (first === undefined) return;
    const { indexName: index, shard } = first;
    const fields = { event: "no-place", count: refused.length, index, shard };
    log.warn(
      fields,
      "no data node may take the new shards; to see why: quidditch-admin shard explain",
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

function isCreation(change: StateDelta["changes"][number]): boolean {
  return change.kind === "index" && change.before === undefined;
}

function isOfCopies({ kind }: StateDelta["changes"][number]): boolean {
  return kind === "shard" || kind === "index" || kind === "tombstone";
}

interface Late {
  readonly delta: StateDelta;
  readonly nowMs: number;
}

type FeederSession = Pick<
  Session,
  "view" | "trackers" | "figures" | "workloads" | "leaderStats" | "clock"
>;

/**
 * Sends the state to the planner in parts, followed by the changes of each version. Before each
 * request, it also sends the data that only the leader has.
 */
class PlanFeeder {
  readonly #session: FeederSession;
  readonly #port: PlannerPort;
  #state: Generator<FeedItem, undefined> | undefined;
  /** Changes that arrived before the whole state was sent. */
  #late: Late[] = [];
  readonly #ready = new Set<string>();
  /** Keys of rejected shards that the planner knows, by node ID. */
  readonly #refused = new Map<string, Set<string>>();

  constructor(session: FeederSession, port: PlannerPort) {
    this.#session = session;
    this.#port = port;
    this.#state = feedOfState(session.view.state, session.clock.monotonicMs());
  }

  get isLoaded(): boolean {
    return this.#state === undefined;
  }

  noteDelta(delta: StateDelta, nowMs: number): void {
    if (this.isLoaded) {
      this.#port.feed(feedOfDelta(delta, nowMs));
      return;
    }
    this.#late.push({ delta, nowMs });
    while (this.#late.length >= limits.lateVersionsCountMax) this.sendSome();
  }

  sendSome(): void {
    if (this.#state === undefined) return;
    const items: FeedItem[] = [];
    let shards = 0;
    while (shards < limits.sentShardsPerIterationCountMax) {
      const next = this.#state.next();
      if (next.done === true) {
        this.#state = undefined;
        break;
      }
      items.push(next.value);
      shards += next.value.kind === "index" ? next.value.index.shards.length : 1;
    }
    this.#port.feed(items);
    if (this.#state !== undefined) return;
    for (const { delta, nowMs } of this.#late) this.#port.feed(feedOfDelta(delta, nowMs));
    this.#late = [];
  }

  /** Sends the changed workloads in parts, because there can be too many for one request. */
  sendWorkloads(): void {
    const { workloads, view } = this.#session;
    if (!this.isLoaded || !workloads.hasChanges) return;
    const items: FeedItem[] = [];
    for (const key of workloads.takeChanges()) {
      const ref = refOf(view, key);
      if (ref !== undefined)
        items.push({ kind: "workload", ...ref, workload: workloads.ofShard(key) });
    }
    this.#port.feed(items);
  }

  sendFigures(nowMs: number): void {
    const items: FeedItem[] = [];
    this.#addReadiness(items);
    this.#addRefusals(items);
    const leaderStats = this.#session.leaderStats(nowMs);
    const { nodeIds, shardKeys } = this.#session.figures.take();
    this.#addFigures(items, new Set(nodeIds));
    for (const key of shardKeys) {
      const ref = refOf(this.#session.view, key);
      if (ref !== undefined)
        items.push({ kind: "bytes", ...ref, bytes: leaderStats.shardBytes(key) });
    }
    if (items.length > 0) this.#port.feed(items);
  }

  /**
   * Sends every change of a disk, because the rules use the exact values. Sends the load only after
   * a large change, because small ones would move copies.
   */
  #addFigures(items: FeedItem[], changed: ReadonlySet<string>): void {
    for (const [nodeId, tracker] of this.#session.trackers) {
      const { disk, plannedFigures: told } = tracker;
      const isSameDisk =
        told.disk?.usedBytes === disk?.usedBytes && told.disk?.totalBytes === disk?.totalBytes;
      if (isSameDisk && !changed.has(nodeId)) continue;
      tracker.plannedFigures = { ...told, disk };
      items.push({ kind: "figures", nodeId, disk, heat: told.heat });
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
    const tell = (nodeId: string, key: string, isRefused: boolean): void => {
      const ref = refOf(view, key);
      if (ref !== undefined) items.push({ kind: "refusal", nodeId, ...ref, isRefused });
    };
    for (const [nodeId, keys] of this.#refused) {
      const refusals = trackers.get(nodeId)?.refusals;
      for (const key of [...keys]) {
        if (refusals?.has(key) === true) continue;
        keys.delete(key);
        tell(nodeId, key, false);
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
        tell(nodeId, key, true);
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

interface UnderWay {
  readonly placements: readonly Placement[];
  readonly sinceMs: number;
}

/**
 * Adds a node for each copy to commands that create an index. Assignments in commands that are not
 * applied yet count as used.
 */
export class CreationPlaces {
  readonly #session: Session;
  readonly #underWay = new Map<string, UnderWay>();

  constructor(session: Session) {
    this.#session = session;
  }

  complete(command: Command): Command {
    if (command.kind !== "index.create" || command.places !== undefined) return command;
    const { view, readiness, clock, leaderStats, newId } = this.#session;
    if (!isEnabled(view.state, "emptyReplicas")) return command;
    if (!readiness.hasReady || readiness.awaitsReports) return command;
    const nowMs = clock.monotonicMs();
    this.#forgetOld(nowMs);
    const { name } = command;
    if (this.#underWay.has(name) || view.state.indices.has(name)) return command;
    const underWay = [...this.#underWay.values()].flatMap(({ placements }) => placements);
    const inputs = { leaderStats: leaderStats(nowMs), newId, underWay };
    const { places, placements } = placeNewIndex(view, command, inputs);
    if (places.length === 0) return command;
    this.#underWay.set(name, { placements, sinceMs: nowMs });
    return { ...command, places };
  }

  /** Called after a change of the state, which then contains the copies of the index. */
  note(change: Change): void {
    if (change.kind === "index") this.#underWay.delete(change.name);
  }

  /** Entries must expire, because a rejected command never reaches {@link note}. */
  #forgetOld(nowMs: number): void {
    for (const [name, { sinceMs }] of this.#underWay) {
      if (nowMs - sinceMs < limits.creationMs) return;
      this.#underWay.delete(name);
    }
  }
}
