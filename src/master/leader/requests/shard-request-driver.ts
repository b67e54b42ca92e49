/**
 * Brings the data nodes in line with the cluster state. For each shard that is marked for a check
 * (see shard-marks.ts), it runs the reconciler (shard-reconciler.ts), sends the resulting request
 * (to create, update or delete a copy) to the node, and proposes the resulting changes of the
 * state. A shard is _open_ if it must be checked again with the node's next report, even without a
 * mark.
 *
 * The leader requests a full report of a node's shards only in these cases:
 *
 * - The node has just registered, or has returned after it was lost.
 * - The leader must verify that the node has a copy (a started one, or an unassigned one whose node
 *   has returned), and the last report cannot show this: the report is older than the shard's
 *   record in the state, or the node was still opening the copy.
 * - A request had no response, or ended while a report was pending.
 * - A recovery is running. Nodes report its end themselves, so the leader requests reports at
 *   growing intervals.
 * - A node that lacks the capability `fencing` or `peer_recovery` must confirm a deletion. For
 *   other nodes, the acknowledgement is enough.
 *
 * Other probes return only the number of shards, which reveals unexpected changes. In addition, the
 * nodes take turns to send a full report for a review, which checks all their shards.
 */
import { shardKey } from "../../placement/view/cluster-view.js";
import { assertDefined } from "../../../common/base/assert.js";
import { ownValue } from "../../../common/base/own-value.js";
import { compareDangling } from "../../state/commands/nodes.js";
import type { Change } from "../../state/changes.js";
import type { ReportingProcess, ShardStartedItem } from "../../state/commands/shard-reports.js";
import { limits as stateLimits } from "../../../common/model/limits.js";
import { leadershipOf } from "../../../common/model/adopted-cluster.js";
import { hasCapability, primaryOf, type DanglingShard } from "../../../common/model/model.js";
import { shardRefOf } from "../../state/indices/shard-copies.js";
import type { ControllerOptions, Session } from "../session.js";
import { type CleanedItems, NewShardStartGate, type ShardEvents } from "./shard-events.js";
import type { HeldShards } from "../health/held-shards.js";
import { limits } from "../limits.js";
import { NodeContexts } from "./node-contexts.js";
import { ShardRequestSender } from "./shard-request-sender.js";
import type { NodeTracker } from "../health/node-tracker.js";
import type { ShardCheckResult } from "./shard-marks.js";
import { danglingOf, isTombstoneDone, type NodeContext } from "./keep-or-delete.js";
import { isOpen, reconcileShard, type Reconciled } from "./shard-reconciler.js";

export class ShardRequestDriver {
  readonly #session: Session;
  readonly #events: ShardEvents;
  readonly #contexts: NodeContexts;
  readonly #sender: ShardRequestSender;
  readonly #startGate: NewShardStartGate;

  constructor(
    session: Session,
    events: ShardEvents,
    maybeRequested: Set<string>,
    options: ControllerOptions,
  ) {
    this.#session = session;
    this.#events = events;
    this.#contexts = new NodeContexts(session, maybeRequested);
    this.#sender = new ShardRequestSender(session, events, this.#contexts, options);
    const { view, clock, wake, onLateReplicas: onLate = () => undefined } = session;
    const onReady = (items: readonly ShardStartedItem[]): void => {
      for (const item of items) events.started(item);
    };
    this.#startGate = new NewShardStartGate({ view, clock, onReady, onLate, wake });
  }

  close(): void {
    this.#startGate.close();
    this.#sender.close();
  }

  note(change: Change, version: number): void {
    this.#contexts.note(change, version);
    this.#startGate.note(change);
  }

  tick(nowMs: number): void {
    for (const tracker of this.#session.trackers.values()) {
      for (const [key, retry] of tracker.retries) {
        if (retry.notBeforeMs <= nowMs && !tracker.inFlight.has(key)) tracker.mark(key);
      }
    }
  }

  run(): void {
    this.#sender.markOverflow();
    const { agenda, trackers } = this.#session;
    const { marked, changed } = agenda;
    let remainingCount = limits.reconciledPerIterationCountMax;
    // Iterates over a copy of the set, so that nodes which are added again wait for the next run.
    for (const tracker of [...marked]) {
      if (remainingCount <= 0) break;
      marked.delete(tracker);
      const { held, marks, nodeId } = tracker;
      // A node without a report can be skipped, because its first report marks all its shards.
      if (held === undefined || trackers.get(nodeId) !== tracker) continue;
      remainingCount -= this.#checkNode(tracker, held, remainingCount);
      changed.add(tracker);
      if (marks.hasDue || marks.hasUnreviewed) marked.add(tracker);
    }
    if (marked.size > 0) this.#session.wake();
  }

  /**
   * For tests: returns the shards that need a check but have no mark. Empty while any marked shard
   * waits for its check.
   */
  overlookedOn(tracker: NodeTracker): string[] {
    const { held, marks } = tracker;
    if (held === undefined || marks.hasDue) return [];
    const keys = [...tracker.keys(this.#session.view)];
    return this.#overlooked(tracker, this.#contexts.of(tracker, held), keys);
  }

  /**
   * Checks up to `countMax` shards of the node, whose last report is `held`, and returns the number
   * of checked shards.
   */
  #checkNode(tracker: NodeTracker, held: HeldShards, countMax: number): number {
    const { marks, nodeId } = tracker;
    const { view } = this.#session;
    const { epoch } = leadershipOf(view.state, this.#session.epoch);
    const context = this.#contexts.of(tracker, held);
    const cleaned: CleanedItems = { superseded: [], tombstones: [] };
    const keys = marks.take(countMax, () => tracker.keys(view));
    for (const key of keys) this.#checkShard(tracker, key, { context, cleaned });
    // Deletions are not recorded until a node with `fencing` has accepted this leader's epoch,
    // because a late request of an earlier leader could recreate a shard.
    const mayRecord = !hasCapability(tracker.record, "fencing") || tracker.heldEpoch >= epoch;
    if (marks.hasDue) {
      if (mayRecord) this.#events.cleaned(nodeId, cleaned);
      return keys.length;
    }
    const hasCheckedAll = marks.takeFullCheckEnded();
    const reviewedCount = this.#review(tracker, context, countMax - keys.length);
    // A node without the capability `peer_recovery` cannot delete files, so only its first report
    // after a start shows that an operator has removed them. That report causes a full check.
    if (hasCheckedAll || hasCapability(tracker.record, "peer_recovery")) {
      cleaned.tombstones.push(...this.#finishedTombstones(tracker, context, mayRecord));
    }
    if (mayRecord) this.#events.cleaned(nodeId, cleaned);
    this.#syncDangling(tracker, context);
    return keys.length + reviewedCount;
  }

  #checkShard(
    tracker: NodeTracker,
    key: string,
    { context, cleaned }: { readonly context: NodeContext; readonly cleaned: CleanedItems },
  ): void {
    const { reconciled, noted } = this.#reconcile(context, key);
    const hasDanglingChanged = tracker.marks.note(key, noted);
    if (hasDanglingChanged) tracker.danglingSettled = false;
    // The shard is marked again when its request ends.
    if (tracker.inFlight.has(key)) return;
    const { view } = this.#session;
    // An unassigned copy waits for this node to return, so the allocator must check whether the
    // node has reported it.
    if (view.load(tracker.nodeId).returning.has(key)) view.pending.touch(key);
    this.#applyResult(tracker, key, { reconciled, cleaned });
    this.#markSuperseded(tracker, key);
  }

  /** The deletion of a superseded copy waits for a response from the node of the primary. */
  #markSuperseded({ nodeId }: NodeTracker, key: string): void {
    const { view, trackers } = this.#session;
    const shard = view.place(key)?.shard;
    if (shard === undefined || primaryOf(shard)?.nodeId !== nodeId) return;
    for (const old of shard.superseded)
      if (old.nodeId !== nodeId) trackers.get(old.nodeId)?.mark(key);
  }

  #reconcile(
    context: NodeContext,
    key: string,
  ): { readonly reconciled: Reconciled; readonly noted: ShardCheckResult } {
    const reconciled = reconcileShard(context, key);
    const shard = this.#session.view.place(key)?.shard;
    const dangling = danglingOf(context, context.held.of(key));
    return { reconciled, noted: { isOpen: isOpen(context, shard, reconciled), dangling } };
  }

  #applyResult(
    tracker: NodeTracker,
    key: string,
    result: { readonly reconciled: Reconciled; readonly cleaned: CleanedItems },
  ): void {
    const { reconciled, cleaned } = result;
    const nowMs = this.#session.clock.monotonicMs();
    const delayMs = reconciled.opening === true ? limits.pollMs : limits.recoveryPollMs;
    if (reconciled.recovering === true) tracker.startRecovering(key, nowMs, delayMs);
    else tracker.stopRecovering(key);
    tracker.noteOpening(key, reconciled.opening, nowMs);
    if (reconciled.stale === true) tracker.requestReport(nowMs);
    const reporter = processOf(tracker);
    if (reconciled.started !== undefined)
      this.#startGate.started(key, { ...reconciled.started, ...reporter });
    if (reconciled.failed !== undefined) this.#events.failed({ ...reconciled.failed, ...reporter });
    if (reconciled.outdated !== undefined) this.#events.outdated(reconciled.outdated);
    if (reconciled.awaitsResponse === true) tracker.awaitResponse(nowMs);
    const place = this.#session.view.place(key);
    for (const allocationId of reconciled.cleaned ?? []) {
      if (place === undefined) continue;
      cleaned.superseded.push({ ...shardRefOf(place.index, place.shard), allocationId });
    }
    if (reconciled.shardRequest !== undefined) {
      this.#sender.submit(tracker, key, reconciled.shardRequest);
      return;
    }
    tracker.retries.delete(key);
    if (reconciled.recovering !== true) tracker.acceptedRecoveries.delete(key);
  }

  /**
   * Checks up to `countMax` unmarked shards, marks those that the normal checks have overlooked,
   * and returns the number of checked shards.
   */
  #review(tracker: NodeTracker, context: NodeContext, countMax: number): number {
    const { marks, nodeId } = tracker;
    if (!marks.hasUnreviewed) return 0;
    const keys = marks.takeUnreviewed(countMax, () => tracker.keys(this.#session.view));
    for (const key of this.#overlooked(tracker, context, keys)) {
      this.#session.log.warn(
        { event: "shard-overlooked", nodeId, shard: key },
        "a periodic review found a shard that should have been checked earlier",
      );
      tracker.mark(key);
    }
    return keys.length;
  }

  #overlooked(tracker: NodeTracker, context: NodeContext, keys: readonly string[]): string[] {
    const isAsRecorded = (key: string): boolean =>
      tracker.inFlight.has(key) || tracker.marks.matches(key, this.#reconcile(context, key).noted);
    return keys.filter((key) => !isAsRecorded(key));
  }

  /**
   * Returns the UUIDs of the deleted indices (tombstones in the state) whose files are gone from
   * this node.
   */
  #finishedTombstones(tracker: NodeTracker, context: NodeContext, mayRecord: boolean): string[] {
    const finished: string[] = [];
    const { view } = this.#session;
    const { deleted, deleting } = view.load(tracker.nodeId);
    // On a node without `peer_recovery`, this also checks deleted indices that can still be
    // restored, because an operator may have removed their files.
    const uuids = hasCapability(tracker.record, "peer_recovery")
      ? deleting
      : [...deleted.values()].flatMap((some) => [...some]);
    for (const indexUuid of uuids) {
      const tombstone = assertDefined(view.state.tombstones.get(indexUuid), "the tombstone exists");
      const { indexName, holders } = tombstone;
      const keys = (ownValue(holders, tracker.nodeId) ?? []).map((n) => shardKey(indexName, n));
      // A running request for the deleted index could create a shard again.
      if (keys.some((key) => tracker.inFlight.has(key))) continue;
      if (!isTombstoneDone(context, tombstone)) continue;
      const since = this.#contexts.deletedSince(indexUuid);
      if (mayRecord && keys.every((key) => context.held.isSince(since, key))) {
        finished.push(indexUuid);
        continue;
      }
      // Checks these shards again after the next report, which can confirm the deletion.
      tracker.marks.keepOpen(keys);
      if (mayRecord) tracker.requestReport(this.#session.clock.monotonicMs());
    }
    return finished;
  }

  /**
   * Updates the state's list of the node's dangling shards: shards on the node that the state
   * neither lists as copies nor marks for deletion.
   */
  #syncDangling(tracker: NodeTracker, context: NodeContext): void {
    if (tracker.danglingSettled || tracker.danglingProposed) return;
    const dangling = normalized(tracker.marks.dangling);
    if (isSameList(dangling, context.node.dangling)) {
      tracker.danglingSettled = true;
      tracker.danglingListed = true;
      return;
    }
    tracker.danglingProposed = true;
    const { epoch, proposer, wake } = this.#session;
    proposer.submit({ kind: "node.dangling", epoch, nodeId: tracker.nodeId, dangling }, () => {
      tracker.danglingProposed = false;
      tracker.markOpen();
      wake();
    });
  }
}

function processOf({ record }: NodeTracker): { readonly process?: ReportingProcess } {
  const { nodeId, processUuid } = record;
  return processUuid === "" ? {} : { process: { nodeId, processUuid } };
}

/** Sorts and truncates the list in the same way as the state machine. */
function normalized(list: readonly DanglingShard[]): DanglingShard[] {
  const sorted = [...list].sort(compareDangling);
  return sorted
    .filter((item, at) => {
      const before = sorted[at - 1];
      return before === undefined || compareDangling(before, item) !== 0;
    })
    .slice(0, stateLimits.danglingShardsPerNodeMax);
}

function isSameList(a: readonly DanglingShard[], b: readonly DanglingShard[]): boolean {
  if (a.length !== b.length) return false;
  return a.every((item, at) => {
    const other = b[at];
    return other !== undefined && compareDangling(item, other) === 0;
  });
}
