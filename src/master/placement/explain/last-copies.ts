/**
 * Answers the question "what is lost without these nodes?" for drains, `node remove`, restarts,
 * plans and the loss warning. A copy is complete if it is in-sync, even while it is unassigned,
 * while its node still opens it, or while its index is deleted and can be restored.
 *
 * Each caller of `lostWithout` says which nodes are reliable, and whether the outage is a restart.
 * A shard of a deleted index blocks only a drain. The other callers report it.
 */
import { ownValue } from "../../../common/base/own-value.js";
import { compareStrings } from "../../../common/base/sorted.js";
import { danglingOn, isRemoved, isRunning } from "../../state/nodes/absence.js";
import { isAbsent } from "../../state/nodes/shards-by-node.js";
import {
  type ClusterState,
  type IndexRecord,
  isActive,
  missingOn,
  type ShardCopy,
  type ShardRecord,
  type ShardRef,
  type Tombstone,
} from "../../../common/model/model.js";
import { shardRefOf } from "../../state/indices/shard-copies.js";
import { type ClusterView, shardKey } from "../view/cluster-view.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { withOutdated } from "../../state/indices/lost-replicas.js";

export interface Outage {
  readonly nodeIds: ReadonlySet<string>;
  /** True if the copies on a node count. By default, they count unless the node was removed. */
  readonly isReliable?: (nodeId: string) => boolean;
  /**
   * True if the nodes return with their files. Then a shard of an existing index is lost while no
   * copy serves requests, and outdated or dangling copies do not matter.
   */
  readonly isRestart?: boolean;
}

export interface LastCopy extends ShardRef {
  /** Sets of nodes of the outage. The loss of any one set is enough to lose the shard. */
  readonly nodeSets: readonly (readonly string[])[];
  /** True if the index is deleted, and can be restored. */
  readonly isDeleted: boolean;
  /** True if the copy is not in-sync, but may be all that is left of a shard. */
  readonly isOutdated: boolean;
  /** True if the cluster does not use the copy, which may have documents that no other has. */
  readonly isDangling?: true;
}

export interface LastCopyFacts {
  readonly view: ClusterView;
  readonly leaderStats: Pick<LeaderStats, "lacks" | "hasFiles" | "isOpening">;
}

/**
 * Returns the shards that have a copy on a node of the outage, and no complete one on another
 * reliable node. Shards of existing indices come first.
 *
 * @param only Limits the check to one existing or deleted index, for callers that work in steps.
 */
export function lostWithout(
  facts: LastCopyFacts,
  outage: Outage,
  only?: IndexRecord | Tombstone,
): LastCopy[] {
  const { view } = facts;
  const found: LastCopy[] = [];
  const check = (index: IndexRecord, shard: ShardRecord, isDeleted: boolean): void => {
    const ref = shardRefOf(index, shard);
    const lastCopy = lastCopyOf(facts, outage, { ref, shard, isDeleted });
    if (lastCopy !== undefined) found.push(lastCopy);
  };
  const checkDeleted = (tombstone: Tombstone | undefined): void => {
    if (tombstone?.kept === undefined) return;
    const { kept } = tombstone;
    for (const shard of kept.shards) {
      if (!shard.copies.some(({ nodeId }) => outage.nodeIds.has(nodeId))) continue;
      check(kept, restorableShard(tombstone, shard), true);
    }
  };
  if (only !== undefined) {
    if ("holders" in only) checkDeleted(only);
    else for (const shard of only.shards) check(only, shard, false);
    return found;
  }
  const [keys, deletedUuids] = [new Set<string>(), new Set<string>()];
  for (const nodeId of outage.nodeIds) {
    const { held, returning, superseded, deleted } = view.load(nodeId);
    for (const key of [...held, ...returning, ...superseded]) keys.add(key);
    for (const uuids of deleted.values()) for (const uuid of uuids) deletedUuids.add(uuid);
    if (outage.isRestart === true) continue;
    for (const copy of danglingCopies(view.state, nodeId)) found.push(copy);
  }
  for (const key of keys) {
    const place = view.place(key);
    if (place !== undefined) check(place.index, place.shard, false);
  }
  for (const uuid of deletedUuids) checkDeleted(view.state.tombstones.get(uuid));
  return found.sort(compareLastCopies);
}

function lastCopyOf(
  facts: LastCopyFacts,
  { nodeIds, isReliable = (id) => !isRemoved(facts.view.state, id), isRestart = false }: Outage,
  { ref, shard, isDeleted }: { ref: ShardRef; shard: ShardRecord; isDeleted: boolean },
): LastCopy | undefined {
  const { leaderStats } = facts;
  const mustServe = isRestart && !isDeleted;
  const key = mustServe ? shardKey(ref.indexName, ref.shard) : "";
  // The target of a move is open when the move ends.
  const isOpening = (id: string): boolean =>
    leaderStats.isOpening?.(id, key) === true &&
    shard.copies.some((copy) => copy.nodeId === id && isActive(copy));
  // The report of a node shows a lost copy before the state does. But the report can also be older
  // than a new copy, which must not stop a rollout.
  const isUnusable = (id: string): boolean =>
    mustServe ? isOpening(id) : leaderStats.lacks?.(id, ref) === true;
  const counts = (id: string): boolean => isReliable(id) && !isUnusable(id);
  const placements = (mustServe ? placementsOf(shard) : [completeHolders(shard)]).filter(
    (holders) => !holders.some((id) => !nodeIds.has(id) && counts(id)),
  );
  if (placements.length === 0) return undefined;
  const nodeSets = fatalSets(placements, nodeIds, counts);
  const isOutdated = nodeSets.length === 0;
  if (isOutdated && !isRestart) {
    for (const id of nodeIds) {
      const mayBeBack = mayHaveFiles(facts, { ref, shard }, id);
      const isLast = isDeleted
        ? mayBeBack && isNeededForUndelete(facts.view.state, ref, id)
        : hasOutdatedDataOnly(shard, id, mayBeBack);
      if (isLast) nodeSets.push([id]);
    }
  }
  if (nodeSets.length === 0) return undefined;
  const { indexName, indexUuid } = ref;
  return { indexName, indexUuid, shard: ref.shard, nodeSets, isDeleted, isOutdated };
}

/**
 * A copy that counts as missing can return: its disk may not have been mounted, or an error such as
 * a full disk may have closed it.
 */
function mayHaveFiles(
  { view: { state }, leaderStats }: LastCopyFacts,
  { ref, shard }: { ref: ShardRef; shard: ShardRecord },
  nodeId: string,
): boolean {
  const isUp = isRunning(state, nodeId);
  const isReported = isUp ? leaderStats.hasFiles?.(nodeId, ref) : undefined;
  const mayBeClosed = (copy: ShardCopy): boolean =>
    copy.state === "UNASSIGNED" && copy.reason === "copy_missing" ? !isAbsent(copy) : !isUp;
  return isReported ?? shard.copies.some((copy) => copy.nodeId === nodeId && mayBeClosed(copy));
}

function isNeededForUndelete(state: ClusterState, ref: ShardRef, nodeId: string): boolean {
  const { kept, holders = {} } = state.tombstones.get(ref.indexUuid) ?? {};
  const { copies = [], inSync = [] } = kept?.shards[ref.shard] ?? {};
  return (
    !isRemoved(state, nodeId) &&
    ownValue(holders, nodeId) !== undefined &&
    copies.some((copy) => copy.nodeId === nodeId && inSync.includes(copy.allocationId))
  );
}

/** If no copy of a placement counts, each node of the outage may have the only good one. */
function fatalSets(
  placements: readonly (readonly string[])[],
  nodeIds: ReadonlySet<string>,
  counts: (nodeId: string) => boolean,
): string[][] {
  const sets: string[][] = [];
  for (const holders of placements) {
    const reliable = holders.filter(counts);
    if (reliable.length > 0) sets.push(reliable);
    else for (const id of holders) if (nodeIds.has(id)) sets.push([id]);
  }
  return sets;
}

/**
 * Limits the combinations that `placementsOf` returns. Moving copies of a shard beyond this number
 * are ignored, as if they were not active.
 */
const movingCopiesCountMax = 4;

/**
 * Returns each combination of nodes that the active copies can be on. A move can end at any time,
 * also between this check and the restart.
 */
function placementsOf(shard: ShardRecord): string[][] {
  const copies = activeCopies(shard);
  const moving = copies.filter((copy) => copy.state === "RELOCATING");
  if (moving.length === 0) return [copies.map((copy) => copy.nodeId)];
  let placements = [copies.filter((copy) => copy.state !== "RELOCATING").map((one) => one.nodeId)];
  for (const { slot, nodeId } of moving.slice(0, movingCopiesCountMax)) {
    const target = shard.copies.find(
      (copy) => copy.state === "INITIALIZING" && copy.relocatesSlot === slot,
    );
    const ends = target === undefined ? [nodeId] : [nodeId, target.nodeId];
    placements = placements.flatMap((others) => ends.map((end) => [...others, end]));
  }
  return placements;
}

/** Omits the shards of a restorable index, whose record names its complete copies. */
function danglingCopies(state: ClusterState, nodeId: string): LastCopy[] {
  return danglingOn(state, nodeId)
    .filter(({ indexUuid }) => state.tombstones.get(indexUuid)?.kept === undefined)
    .map((ref) => ({
      ...ref,
      nodeSets: [[nodeId]],
      isDeleted: false,
      isOutdated: true,
      isDangling: true,
    }));
}

/** Returns the deleted index, in which a copy that its node lacks does not count as in-sync. */
export function restorableIndex(tombstone: Tombstone): IndexRecord | undefined {
  const { kept } = tombstone;
  return kept && { ...kept, shards: kept.shards.map((shard) => restorableShard(tombstone, shard)) };
}

function restorableShard(tombstone: Tombstone, shard: ShardRecord): ShardRecord {
  // A Go data node stops being a holder when it reports that the files are gone.
  const lacks = ({ nodeId }: ShardCopy): boolean =>
    ownValue(tombstone.holders, nodeId) === undefined ||
    missingOn(tombstone, nodeId).includes(shard.number);
  const lacking = shard.copies.filter(lacks).map(({ allocationId }) => allocationId);
  if (lacking.length === 0) return shard;
  return { ...shard, inSync: shard.inSync.filter((id) => !lacking.includes(id)) };
}

/** Counts the shards of a deleted index that have no complete copy on a running node. */
export function countUnavailableShards(state: ClusterState, index: IndexRecord): number {
  return index.shards.filter((shard) => hasNoCopyLeft(shard, (id) => !isRunning(state, id))).length;
}

/** Counts the shards of a deleted index whose complete copies are all gone for good. */
export function countLostShards(state: ClusterState, index: IndexRecord): number {
  return index.shards.filter((shard) => hasNoCopyLeft(shard, (id) => isRemoved(state, id))).length;
}

/** True if the shard has had documents, and each complete copy is on a node that `isGone`. */
function hasNoCopyLeft(shard: ShardRecord, isGone: (nodeId: string) => boolean): boolean {
  return shard.everStarted && completeHolders(shard).every(isGone);
}

/** Returns the active in-sync copies. */
export function activeCopies({ copies, inSync }: ShardRecord): ShardCopy[] {
  return copies.filter((copy) => isActive(copy) && inSync.includes(copy.allocationId));
}

/**
 * An unassigned copy does not count if its node has returned without it, or if another copy is
 * active, because that one can accept a write at any moment.
 */
export function completeHolders(shard: ShardRecord): string[] {
  const { copies, inSync } = shard.copies.some(isActive) ? withOutdated(shard) : shard;
  return copies
    .filter((copy) => inSync.includes(copy.allocationId))
    .filter((copy) => copy.state !== "UNASSIGNED" || copy.reason !== "copy_missing")
    .map(({ nodeId }) => nodeId);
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
