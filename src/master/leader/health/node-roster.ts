/**
 * Keeps a {@link NodeTracker} (liveness, reported shards and running requests) for each data node
 * in the state, and marks the shards that the leader must check on each node after a change of the
 * state. shard-marks.ts explains why other shards need no check.
 */
import { shardKey } from "../../placement/view/cluster-view.js";
import { ownValue } from "../../../common/base/own-value.js";
import { type Change, isBookkeeping } from "../../state/changes.js";
import { isFailedByPrimary } from "../../state/nodes/shards-by-node.js";
import {
  formerPrimaries,
  type IndexRecord,
  isActive,
  isRelocationTarget,
  type NodeRecord,
  type ShardRecord,
  type Tombstone,
} from "../../../common/model/model.js";
import type { Session } from "../session.js";
import { limits } from "../limits.js";
import { NodeTracker } from "./node-tracker.js";
import { addressOf, tlsNameOf } from "../../state/nodes/node-attributes.js";
import { isBlockChange } from "../requests/shard-reconciler.js";

export class NodeRoster {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
    for (const node of session.view.dataNodes) this.#track(node);
  }

  /**
   * Updates the trackers and their marks after a change was applied to the view (the cluster state
   * with lookup tables). `version` is that of the cluster state with the change.
   */
  note(change: Change, version: number): void {
    if (isBookkeeping(change)) return;
    switch (change.kind) {
      case "absence":
      case "settings":
      case "intent":
        return;
      case "index":
        this.#markIndex(change);
        return;
      case "node":
        this.#noteNode(change, version);
        return;
      case "shard":
        this.#markShard(change.indexName, change.before);
        this.#markShard(change.indexName, change.after);
        this.#noteFailedMove(change);
        this.#noteBroken(change);
        this.#probeFailedReplicas(change);
        return;
      case "tombstone":
        if (change.after !== undefined) this.#forgetDiscardedNames(change.after);
        this.#markHolders(change.before, change.after);
        this.#markHolders(change.after, change.before);
        return;
    }
  }

  #markIndex(change: Extract<Change, { kind: "index" }>): void {
    const { name, before, after } = change;
    // The shards of a new index are marked too: if the index was restored or adopted from dangling
    // shards (shards that the state did not know), its copies are already on the nodes.
    if (!concernsCopies(change)) return;
    if (before === undefined && after?.engineKind !== undefined) this.#forgetOtherNames(after);
    for (const shard of before?.shards ?? []) this.#markShard(name, shard);
    for (const shard of after?.shards ?? []) this.#markShard(name, shard);
  }

  /**
   * The known report of a node lists the copies of a renamed index under their former name. Until
   * its next report, the node gets no copy, which could overwrite a dangling one.
   */
  #forgetOtherNames({ name, uuid, shards }: IndexRecord): void {
    const { trackers, clock } = this.#session;
    const started = shards.filter(({ everStarted }) => everStarted);
    for (const tracker of started.length === 0 ? [] : trackers.values()) {
      if (tracker.held?.hasOtherName(uuid, name) === true)
        tracker.forgetReport(clock.monotonicMs());
    }
  }

  /** A discarded copy can have another name, under which the leader would not delete it. */
  #forgetDiscardedNames({ indexName, indexUuid, holders }: Tombstone): void {
    const { trackers, clock, view } = this.#session;
    for (const nodeId of Object.keys(holders)) {
      const dangling = view.state.nodes.get(nodeId)?.dangling ?? [];
      if (dangling.some((one) => one.indexUuid === indexUuid && one.indexName !== indexName))
        trackers.get(nodeId)?.forgetReport(clock.monotonicMs());
    }
  }

  /**
   * Marks the shards of a deleted index on each node that `tombstone` lists. `tombstone` and
   * `other` are the versions of the deleted index's record before and after a change, in either
   * order. Skips a node if both versions list the same shards for it, and agree on whether the
   * index can be restored.
   */
  #markHolders(tombstone: Tombstone | undefined, other: Tombstone | undefined): void {
    if (tombstone === undefined) return;
    for (const [nodeId, numbers] of Object.entries(tombstone.holders)) {
      const isSame = other !== undefined && other.kept === tombstone.kept;
      if (isSame && ownValue(other.holders, nodeId) === numbers) continue;
      const tracker = this.#session.trackers.get(nodeId);
      for (const number of numbers) tracker?.mark(shardKey(tombstone.indexName, number));
    }
  }

  #markShard(indexName: string, shard: ShardRecord | undefined): void {
    if (shard === undefined) return;
    const key = shardKey(indexName, shard.number);
    const { trackers } = this.#session;
    for (const copy of shard.copies) trackers.get(copy.nodeId)?.mark(key);
    for (const old of shard.superseded) trackers.get(old.nodeId)?.mark(key);
    for (const former of formerPrimaries(shard)) trackers.get(former.nodeId)?.mark(key);
  }

  /**
   * After a move to a node has failed, keeps the shard off that node for a while, because the state
   * does not count failed moves.
   */
  #noteFailedMove(change: Extract<Change, { kind: "shard" }>): void {
    const { before, after, indexName, shard } = change;
    const untilMs = this.#session.clock.monotonicMs() + limits.refusalMs;
    for (const copy of before?.copies ?? []) {
      if (!isRelocationTarget(copy)) continue;
      const targetRemains = after?.copies.some((other) => other.allocationId === copy.allocationId);
      if (targetRemains === true) continue;
      this.#session.trackers.get(copy.nodeId)?.refuseUntil(shardKey(indexName, shard), untilMs);
    }
  }

  /** A replica that its primary has failed waits for a response of its node. */
  #probeFailedReplicas({ before, after }: Extract<Change, { kind: "shard" }>): void {
    for (const { nodeId, allocationId } of after?.copies.filter(isFailedByPrimary) ?? []) {
      const was = before?.copies.find((copy) => copy.allocationId === allocationId);
      if (was?.state === "UNASSIGNED") continue;
      this.#session.trackers.get(nodeId)?.probeAt(this.#session.clock.monotonicMs());
    }
  }

  /** Records started copies that their own node reports as missing or damaged. */
  #noteBroken({ before, after, indexName, shard }: Extract<Change, { kind: "shard" }>): void {
    for (const copy of before?.copies ?? []) {
      if (!isActive(copy)) continue;
      const isBroken = after?.copies.some(
        (other) =>
          other.state === "UNASSIGNED" &&
          other.reason === "copy_missing" &&
          other.allocationId === copy.allocationId,
      );
      if (isBroken !== true) continue;
      const tracker = this.#session.trackers.get(copy.nodeId);
      tracker?.noteBroken(shardKey(indexName, shard), this.#session.clock.monotonicMs());
    }
  }

  #noteNode(change: Extract<Change, { kind: "node" }>, version: number): void {
    const { before, after, nodeId } = change;
    const tracker = this.#session.trackers.get(nodeId);
    if (after?.nodeType !== "data") {
      this.#untrack(nodeId);
      return;
    }
    if (tracker?.record.incarnation !== after.incarnation) {
      const newTracker = this.#track(after);
      if (isNewProcess(before, after)) newTracker.registeredAtVersion = version;
      if (before !== undefined && addressOf(before) !== addressOf(after)) this.#notifyPeers(nodeId);
      return;
    }
    const wentOffline = after.status === "offline" && tracker.record.status !== "offline";
    const cameBack = after.status === "healthy" && tracker.record.status === "offline";
    tracker.applyRecord(after);
    // Reports from before the status change may contain copies that were lost.
    if (wentOffline || cameBack) tracker.forgetReport(this.#session.clock.monotonicMs());
  }

  /**
   * Marks each shard of this node on all nodes with a copy of it, so that the leader sends the new
   * address of this node in update requests.
   */
  #notifyPeers(nodeId: string): void {
    const { view, trackers } = this.#session;
    for (const key of view.load(nodeId).held) {
      for (const copy of view.place(key)?.shard.copies ?? []) {
        const peer = trackers.get(copy.nodeId);
        peer?.held?.forgetVersion(key);
        peer?.mark(key);
      }
    }
  }

  #track(node: NodeRecord): NodeTracker {
    this.#untrack(node.nodeId);
    const { clock, agenda, trackers, dialDataNode, wake } = this.#session;
    const client = dialDataNode(addressOf(node), tlsNameOf(node), () => {
      if (trackers.get(node.nodeId) !== tracker) return;
      tracker.noteDisconnect(clock.monotonicMs());
      wake();
    });
    const tracker = new NodeTracker(node, client, clock.monotonicMs(), agenda);
    trackers.set(node.nodeId, tracker);
    return tracker;
  }

  #untrack(nodeId: string): void {
    const { trackers, readiness } = this.#session;
    const tracker = trackers.get(nodeId);
    if (tracker === undefined) return;
    trackers.delete(nodeId);
    readiness.forget(tracker);
    tracker.client.close();
  }
}

/** A process without a UUID registers only at its start, so it always counts as new. */
function isNewProcess(before: NodeRecord | undefined, after: NodeRecord): boolean {
  if (before === undefined || before.status === "offline") return true;
  return after.processUuid === "" || after.processUuid !== before.processUuid;
}

/** Copies on nodes with an engine store each new version of their index. */
function concernsCopies(change: Extract<Change, { kind: "index" }>): boolean {
  const { before, after } = change;
  const isNewRecord = after?.engineKind !== undefined && before?.version !== after.version;
  return before?.uuid !== after?.uuid || isBlockChange(change) || isNewRecord;
}
