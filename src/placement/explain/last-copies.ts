/**
 * Answers the question "what is lost without these nodes?". A copy is complete if it is in-sync,
 * even while it is unassigned, while its node still opens it, or while its index is deleted and can
 * be restored.
 */
import { ownValue } from "../../base/own-value.js";
import { compareStrings } from "../../base/sorted.js";
import { danglingOn, isRemoved, isRunning } from "../../state/absence.js";
import {
  type ClusterState,
  type IndexRecord,
  isActive,
  missingOn,
  type ShardCopy,
  type ShardRecord,
  type ShardRef,
  type Tombstone,
} from "../../state/model.js";
import type { ClusterView } from "../view/cluster-view.js";
import type { LeaderStats } from "../view/leader-stats.js";

export interface LastCopy {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: number;
  /** True if the index is deleted, and can be restored. */
  readonly isDeleted: boolean;
  /** True if the copy is not in-sync, but may be all that is left of a shard. */
  readonly isOutdated: boolean;
  /** True if the cluster does not use the copy, which may have documents that no other has. */
  readonly isDangling?: true;
}

export interface LastCopyFacts {
  readonly view: ClusterView;
  readonly leaderStats: Pick<LeaderStats, "lacks">;
}

/**
 * Returns the shards that have a copy on `nodeId`, and no complete one on a node that `stays`.
 * Shards of existing indices come first.
 */
export function lastCopiesOn(
  { view, leaderStats }: LastCopyFacts,
  nodeId: string,
  stays: (otherId: string) => boolean,
): LastCopy[] {
  const { held, returning, superseded, deleted } = view.load(nodeId);
  const found = danglingCopies(view.state, nodeId);
  // A copy that was missing can be back, for example after its disk was mounted.
  const mayBeBack = (ref: ShardRef): boolean =>
    isRunning(view.state, nodeId) && leaderStats.lacks?.(nodeId, ref) === false;
  const check = (index: IndexRecord, shard: ShardRecord, isDeleted: boolean): void => {
    const ref = { indexName: index.name, indexUuid: index.uuid, shard: shard.number };
    // The report of a node shows a lost copy before the state does.
    const holders = completeHolders(shard).filter(
      (id) => id === nodeId || leaderStats.lacks?.(id, ref) !== true,
    );
    if (holders.some((id) => id !== nodeId && stays(id))) return;
    const isOutdated = !holders.includes(nodeId);
    if (isOutdated && (isDeleted || !hasOutdatedDataOnly(shard, nodeId, mayBeBack(ref)))) return;
    found.push({ ...ref, isDeleted, isOutdated });
  };
  for (const key of new Set([...held, ...returning, ...superseded])) {
    const place = view.place(key);
    if (place !== undefined) check(place.index, place.shard, false);
  }
  for (const uuid of [...deleted.values()].flatMap((uuids) => [...uuids])) {
    const tombstone = view.state.tombstones.get(uuid);
    const kept = tombstone && restorableIndex(tombstone);
    if (kept !== undefined) for (const shard of kept.shards) check(kept, shard, true);
  }
  return found.sort(compareLastCopies);
}

/** Omits the shards of a restorable index, whose record names its complete copies. */
function danglingCopies(state: ClusterState, nodeId: string): LastCopy[] {
  return danglingOn(state, nodeId)
    .filter(({ indexUuid }) => state.tombstones.get(indexUuid)?.kept === undefined)
    .map((ref) => ({ ...ref, isDeleted: false, isOutdated: true, isDangling: true }));
}

/** Returns the deleted index, in which a copy that its node lacks does not count as in-sync. */
export function restorableIndex(tombstone: Tombstone): IndexRecord | undefined {
  const { kept, holders } = tombstone;
  if (kept === undefined) return undefined;
  // A Go data node stops being a holder when it reports that the files are gone.
  const lacks = (nodeId: string, number: number): boolean =>
    ownValue(holders, nodeId) === undefined || missingOn(tombstone, nodeId).includes(number);
  const shards = kept.shards.map((shard) => {
    const lacking = shard.copies
      .filter(({ nodeId }) => lacks(nodeId, shard.number))
      .map(({ allocationId }) => allocationId);
    if (lacking.length === 0) return shard;
    return { ...shard, inSync: shard.inSync.filter((id) => !lacking.includes(id)) };
  });
  return { ...kept, shards };
}

/** Returns the shards of deleted indices whose last complete copies are on these nodes. */
export function deletedLostWithout(facts: LastCopyFacts, nodeIds: ReadonlySet<string>): LastCopy[] {
  const stays = (id: string): boolean => !nodeIds.has(id) && !isRemoved(facts.view.state, id);
  const found = [...nodeIds]
    .flatMap((nodeId) => lastCopiesOn(facts, nodeId, stays))
    .filter(({ isDeleted }) => isDeleted);
  return [...new Map(found.map((one) => [`${one.indexUuid}/${String(one.shard)}`, one])).values()];
}

/** Counts the shards of a deleted index that have no complete copy on a running node. */
export function countUnavailableShards(state: ClusterState, index: IndexRecord): number {
  return index.shards.filter((shard) => isLostWithout(shard, (id) => !isRunning(state, id))).length;
}

/** Counts the shards of a deleted index whose complete copies are all gone for good. */
export function countLostShards(state: ClusterState, index: IndexRecord): number {
  return index.shards.filter((shard) => isLostWithout(shard, (id) => isRemoved(state, id))).length;
}

/** True if the shard has had documents, and each complete copy is on a node that `isGone`. */
export function isLostWithout(shard: ShardRecord, isGone: (nodeId: string) => boolean): boolean {
  return shard.everStarted && completeHolders(shard).every(isGone);
}

/** An unassigned copy does not count if its node has returned without it. */
export function completeCopies({ copies, inSync }: ShardRecord): ShardCopy[] {
  return copies
    .filter((copy) => inSync.includes(copy.allocationId))
    .filter((copy) => copy.state !== "UNASSIGNED" || copy.reason !== "copy_missing");
}

export function completeHolders(shard: ShardRecord): string[] {
  return completeCopies(shard).map(({ nodeId }) => nodeId);
}

/** True if the shard has no active copy, and an operator may need the files on this node. */
function hasOutdatedDataOnly(
  { copies, everStarted, superseded }: ShardRecord,
  nodeId: string,
  mayBeBack: boolean,
): boolean {
  if (!everStarted || copies.some(isActive)) return false;
  if (superseded.some((old) => old.nodeId === nodeId)) return true;
  return copies.some(
    (copy) =>
      copy.nodeId === nodeId &&
      copy.state === "UNASSIGNED" &&
      (copy.reason !== "copy_missing" || mayBeBack),
  );
}

function compareLastCopies(a: LastCopy, b: LastCopy): number {
  return (
    Number(a.isDeleted) - Number(b.isDeleted) ||
    compareStrings(a.indexName, b.indexName) ||
    a.shard - b.shard
  );
}
