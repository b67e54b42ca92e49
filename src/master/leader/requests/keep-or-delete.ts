/**
 * Decides for shard-reconciler.ts whether a data node keeps or deletes a shard that it reports.
 * Shards that the state does not explain are dangling: they are neither deleted nor used. A node
 * without the capability `peer_recovery` reports an empty index UUID and allocation ID, so its
 * shards can only be matched by index name and number.
 */
import { shardKey, type IndexAndShard } from "../../placement/view/cluster-view.js";
import { ownValue } from "../../../common/base/own-value.js";
import { limits } from "../../../common/model/limits.js";
import {
  formerPrimaries,
  hasCapability,
  isActive,
  isRelocationTarget,
  moveKey,
  type ClusterState,
  type DanglingShard,
  type IndexRecord,
  type NodeRecord,
  type ShardCopy,
  type ShardRecord,
  type SupersededCopy,
  type Tombstone,
} from "../../../common/model/model.js";
import type { ReportedShard } from "./data-node.js";
import type { HeldView } from "../health/held-shards.js";

export interface NodeContext {
  readonly state: ClusterState;
  readonly node: NodeRecord;
  readonly held: HeldView;
  /**
   * Returns the tombstones (records of deleted indices) with this index name whose files may be on
   * this node.
   */
  readonly tombstonesOf: (indexName: string) => readonly Tombstone[];
  /**
   * Returns true if this or an earlier leader may have requested the node to create this copy.
   * Otherwise, a shard with the same index name and number on the node is not this copy.
   */
  readonly maybeRequested: (allocationId: string) => boolean;
  /**
   * Returns true if the node reports all files that it has of the deleted index. This holds if its
   * process started after the deletion, and was not requested to delete shards of the index since.
   */
  readonly showsFilesOf: (tombstone: Tombstone) => boolean;
  /** Returns true if the recovery of this copy has made no progress for too long. */
  readonly isIdle: (allocationId: string) => boolean;
  /**
   * Returns true if the node would exceed its shard limit while it has copies of deleted indices.
   */
  readonly isFullOfDeleted: () => boolean;
  /** Returns true if the primary has acknowledged the current record of its shard. */
  readonly isConfirmed: (place: IndexAndShard) => boolean;
  /** Returns true unless the node has responded since the leader saw the shard's last loss. */
  readonly isSilentSinceLoss: (place: IndexAndShard) => boolean;
  /** Returns true if one more copy of this size leaves the node below its limits. */
  readonly hasSpaceFor: (copy: ReportedShard) => boolean;
  /** Returns true if this leader has requested the copy, and it ended before it started. */
  readonly wasAbandoned: (allocationId: string) => boolean;
  /** Returns true if the node must keep its record of the index until the leader has read it. */
  readonly hasUnreadRecord: (indexUuid: string) => boolean;
}

export type ShardDisposition =
  /** The shard is an assigned copy, or one that was last on this node. */
  | { readonly kind: "copy"; readonly copy: ShardCopy }
  /** The IDs come from the cluster state, not from the node's report. */
  | { readonly kind: "delete"; readonly indexUuid: string; readonly allocationId: string }
  /**
   * The shard stays for now, because the copy that replaces it is not complete or uses its files.
   */
  | { readonly kind: "keep" }
  /** The shard belongs to a deleted index that can be restored. */
  | { readonly kind: "restorable"; readonly index: IndexRecord; readonly deletedAtMs: number }
  | { readonly kind: "dangling" };

export function shardDispositionOf(context: NodeContext, entry: ReportedShard): ShardDisposition {
  const { state, node } = context;
  const index = state.indices.get(entry.indexName);
  const isSameIndex = index !== undefined && fits(entry.indexUuid, index.uuid);
  const shard = isSameIndex ? index.shards[entry.shard] : undefined;
  if (index !== undefined && shard !== undefined) {
    const copy = shard.copies.find(
      (candidate) =>
        candidate.nodeId === node.nodeId && fits(entry.allocationId, candidate.allocationId),
    );
    if (copy !== undefined && !predatesRequest(context, entry, { shard, copy }))
      return { kind: "copy", copy };
    if (mayBeDangling(node, entry)) return { kind: "dangling" };
    if (isFormerPrimary(context, entry, shard)) return { kind: "keep" };
    const old = shard.superseded.find(
      (candidate) =>
        candidate.nodeId === node.nodeId && fits(entry.allocationId, candidate.allocationId),
    );
    if (old !== undefined) return replacedFate(context, { index, shard }, { old, entry });
    if (isLateCopy(context, entry, shard)) {
      return lateFate(context, { index, shard }, entry.allocationId);
    }
  }
  return mayBeDangling(node, entry) ? { kind: "dangling" } : deletedFate(context, entry);
}

/**
 * While a shard has lost all its copies, a late copy is listed as dangling, because it may still
 * have the files of an earlier one. The periodic review deletes it once the shard has a copy again.
 */
function lateFate(
  context: NodeContext,
  place: IndexAndShard,
  allocationId: string,
): ShardDisposition {
  const { everStarted, copies } = place.shard;
  if (everStarted && copies.every(({ state }) => state === "UNASSIGNED"))
    return { kind: "dangling" };
  return supersededFate(context, place, { nodeId: context.node.nodeId, allocationId });
}

/** Decides about a shard that is no known copy of an existing index. */
function deletedFate(context: NodeContext, entry: ReportedShard): ShardDisposition {
  const { state, node } = context;
  const { indexName, indexUuid, allocationId } = entry;
  // Thousands of deleted indices can have one name, so only a copy without a UUID searches them.
  const candidates =
    indexUuid === "" ? context.tombstonesOf(indexName) : [state.tombstones.get(indexUuid)];
  const deletion = candidates.find(
    (tombstone) =>
      tombstone?.indexName === indexName &&
      ownValue(tombstone.holders, node.nodeId)?.includes(entry.shard) === true,
  );
  if (deletion === undefined) {
    const isInUse =
      state.indices.get(indexName)?.uuid === indexUuid ||
      state.tombstones.get(indexUuid)?.kept !== undefined;
    const isLate = !isInUse && context.wasAbandoned(allocationId);
    return isLate ? { kind: "delete", indexUuid, allocationId } : { kind: "dangling" };
  }
  if (deletion.kept !== undefined)
    return { kind: "restorable", index: deletion.kept, deletedAtMs: deletion.deletedAtMs };
  return { kind: "delete", indexUuid: deletion.indexUuid, allocationId };
}

export function danglingOf(
  context: NodeContext,
  entries: Iterable<ReportedShard>,
): DanglingShard[] {
  const dangling: DanglingShard[] = [];
  for (const entry of entries) {
    if (shardDispositionOf(context, entry).kind !== "dangling") continue;
    const { indexName, indexUuid, shard } = entry;
    dangling.push({ indexName, indexUuid, shard });
  }
  return dangling;
}

/**
 * Returns true if the node has no files of a deleted index any more. A node without the capability
 * `peer_recovery` reveals this only in the reports after a restart.
 */
export function isTombstoneDone(context: NodeContext, tombstone: Tombstone): boolean {
  if (!hasCapability(context.node, "peer_recovery") && !context.showsFilesOf(tombstone))
    return false;
  const numbers = ownValue(tombstone.holders, context.node.nodeId) ?? [];
  return numbers.every((number) =>
    context.held
      .of(shardKey(tombstone.indexName, number))
      .every((entry) => !fits(entry.indexUuid, tombstone.indexUuid)),
  );
}

/**
 * Returns true if the reported shard matches the copy only by name, and existed before the request
 * to create the copy.
 */
function predatesRequest(
  context: NodeContext,
  entry: ReportedShard,
  { shard, copy }: { readonly shard: ShardRecord; readonly copy: ShardCopy },
): boolean {
  if (entry.allocationId !== "" || shard.inSync.includes(copy.allocationId)) return false;
  if (mayBeDangling(context.node, entry)) return true;
  return copy.state === "INITIALIZING" && !context.maybeRequested(copy.allocationId);
}

/**
 * Returns true if a shard without an index UUID may be dangling: it is in the node's list of
 * dangling shards, or that list is full and so may omit it.
 */
export function mayBeDangling({ dangling }: NodeRecord, entry: ReportedShard): boolean {
  if (entry.indexUuid !== "") return false;
  if (isFull(dangling)) return true;
  return dangling.some(
    (known) =>
      known.indexName === entry.indexName && known.shard === entry.shard && known.indexUuid === "",
  );
}

/** Returns true if the state may list a dangling shard of an index with this name. */
export function isNameListed({ dangling }: NodeRecord, indexName: string): boolean {
  return isFull(dangling) || dangling.some((known) => known.indexName === indexName);
}

function isFull(dangling: readonly DanglingShard[]): boolean {
  return dangling.length >= limits.danglingShardsPerNodeMax;
}

/**
 * Returns true if the reported shard is a lost primary that an operator is replacing. That copy can
 * become the primary again until its replacement has started.
 */
function isFormerPrimary({ node }: NodeContext, entry: ReportedShard, shard: ShardRecord): boolean {
  return formerPrimaries(shard).some(
    (former) => former.nodeId === node.nodeId && fits(entry.allocationId, former.allocationId),
  );
}

function isLateCopy(context: NodeContext, entry: ReportedShard, shard: ShardRecord): boolean {
  const { allocationId } = entry;
  if (allocationId === "" || shard.inSync.includes(allocationId)) return false;
  return context.wasAbandoned(allocationId) || wasCancelled(context, entry, shard);
}

/**
 * Returns true if the shard's history (`state.moves`, read newest first) shows that the copy was
 * assigned to this node and then cancelled. A late request can create the copy after the state has
 * removed it from `superseded`. As a dangling shard, the copy would keep all copies of its index
 * away from the node.
 *
 * Returns false if a stale primary was forced on the node since the assignment. Its files may then
 * have the only copy of some documents.
 */
function wasCancelled(
  { state, node }: NodeContext,
  { allocationId }: ReportedShard,
  shard: ShardRecord,
): boolean {
  // Expects two events of this copy: first its cancellation, then (older) its assignment.
  let isCancelled = false;
  for (let seq = shard.lastMoveSeq; ;) {
    const move = state.moves.get(moveKey(seq));
    if (move?.seq !== seq) return false;
    if (move.event === "stale_primary" && move.toNode === node.nodeId) return false;
    if (move.allocationId === allocationId) {
      if (isCancelled) return ["assigned", "relocating", "empty_primary"].includes(move.event);
      if (move.event !== "cancelled" || move.fromNode !== node.nodeId) return false;
      isCancelled = true;
    }
    seq = move.previous;
  }
}

/**
 * Decides to keep a superseded (replaced) copy until another in-sync copy has started, and then to
 * delete it.
 */
function supersededFate(
  context: NodeContext,
  place: IndexAndShard,
  old: SupersededCopy,
): ShardDisposition {
  const { shard } = place;
  const assignedHere = shard.copies.find(
    (copy) => copy.nodeId === context.node.nodeId && copy.state !== "UNASSIGNED",
  );
  // A new copy on this node may still need the old files for its recovery.
  if (assignedHere !== undefined && !isActive(assignedHere)) return { kind: "keep" };
  const isSafe = shard.copies.some(
    (copy) =>
      isActive(copy) &&
      copy.allocationId !== old.allocationId &&
      shard.inSync.includes(copy.allocationId) &&
      (copy.nodeId !== context.node.nodeId || hasCapability(context.node, "peer_recovery")),
  );
  if (!isSafe) return { kind: "keep" };
  return { kind: "delete", indexUuid: place.index.uuid, allocationId: old.allocationId };
}

/**
 * Until a lost second copy is rebuilt, only the old files protect against the loss of one disk.
 * They stay if they are complete, and if their node does not need the space.
 */
function replacedFate(
  context: NodeContext,
  place: IndexAndShard,
  { old, entry }: { readonly old: SupersededCopy; readonly entry: ReportedShard },
): ShardDisposition {
  const { copies } = place.shard;
  const awaitsSecondCopy =
    copies.filter(isActive).length === 1 &&
    copies.some((copy) => !isActive(copy) && !isRelocationTarget(copy) && copy.nodeId !== "");
  const isComplete = entry.phase === "started" && entry.failure === "";
  // The node of the primary can have failed a moment ago, without the leader's knowledge.
  if (isComplete && !context.isConfirmed(place)) return { kind: "keep" };
  const isUseful = awaitsSecondCopy && isComplete && !wasGivenUp(context.state, place.shard, old);
  if (isUseful && context.hasSpaceFor(entry)) return { kind: "keep" };
  return supersededFate(context, place, old);
}

/** True if the recent history has a forced primary that is newer than this copy. */
function wasGivenUp({ moves }: ClusterState, shard: ShardRecord, old: SupersededCopy): boolean {
  for (let seq = shard.lastMoveSeq; ;) {
    const move = moves.get(moveKey(seq));
    if (move?.seq !== seq) return false;
    const isOwn = move.allocationId === old.allocationId;
    if (move.event === "stale_primary" || move.event === "empty_primary") return !isOwn;
    if (isOwn && (move.event === "assigned" || move.event === "relocating")) return false;
    seq = move.previous;
  }
}

/** True if the reported ID equals the known one, or is empty (some nodes do not know IDs). */
export function fits(reported: string, known: string): boolean {
  return reported === "" || reported === known;
}
