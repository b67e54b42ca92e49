/**
 * Answers the question "what is lost without these nodes?". A copy is complete if it is in-sync,
 * even while it is unassigned, while its node still opens it, or while its index is deleted and can
 * be restored.
 */
import { compareStrings } from "../../base/sorted.js";
import {
  type ClusterState,
  type IndexRecord,
  isActive,
  type ShardRecord,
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
  const { held, returning, deleted } = view.load(nodeId);
  const found: LastCopy[] = [];
  const check = (index: IndexRecord, shard: ShardRecord, isDeleted: boolean): void => {
    const ref = { indexName: index.name, indexUuid: index.uuid, shard: shard.number };
    // The state does not record that a node has lost its copy of a deleted index.
    const holders = completeHolders(shard).filter(
      (id) => id === nodeId || leaderStats.lacks?.(id, ref) !== true,
    );
    if (holders.some((id) => id !== nodeId && stays(id))) return;
    const isOutdated = !holders.includes(nodeId);
    if (isOutdated && (isDeleted || !hasOutdatedDataOnly(shard, nodeId))) return;
    found.push({ ...ref, isDeleted, isOutdated });
  };
  for (const key of new Set([...held, ...returning])) {
    const place = view.place(key);
    if (place !== undefined) check(place.index, place.shard, false);
  }
  for (const uuid of [...deleted.values()].flatMap((uuids) => [...uuids])) {
    const { kept } = view.state.tombstones.get(uuid) ?? {};
    if (kept !== undefined) for (const shard of kept.shards) check(kept, shard, true);
  }
  return found.sort(compareLastCopies);
}

/** Counts the shards of a deleted index that have no complete copy on a running node. */
export function countUnavailableShards({ nodes }: ClusterState, index: IndexRecord): number {
  const isRunning = (nodeId: string): boolean =>
    (nodes.get(nodeId)?.status ?? "offline") !== "offline";
  return index.shards.filter(
    (shard) => shard.everStarted && !completeHolders(shard).some(isRunning),
  ).length;
}

/** An unassigned copy does not count if its node has returned without it. */
function completeHolders({ copies, inSync }: ShardRecord): string[] {
  return copies
    .filter((copy) => inSync.includes(copy.allocationId))
    .filter((copy) => copy.state !== "UNASSIGNED" || copy.reason !== "copy_missing")
    .map(({ nodeId }) => nodeId);
}

/** True if the shard has no active copy, and an operator may need the files on this node. */
function hasOutdatedDataOnly({ copies, everStarted }: ShardRecord, nodeId: string): boolean {
  if (!everStarted || copies.some(isActive)) return false;
  return copies.some(
    (copy) =>
      copy.nodeId === nodeId && copy.state === "UNASSIGNED" && copy.reason !== "copy_missing",
  );
}

function compareLastCopies(a: LastCopy, b: LastCopy): number {
  return (
    Number(a.isDeleted) - Number(b.isDeleted) ||
    compareStrings(a.indexName, b.indexName) ||
    a.shard - b.shard
  );
}
