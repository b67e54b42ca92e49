/**
 * A lost replica is an unassigned one that is still in-sync. It can be a former primary. So after a
 * power failure, a shard starts on any node that returns, whichever loss the leader noticed first.
 *
 * Invariant: no write is acknowledged without a lost replica. A primary waits only for the peers in
 * its UpdateShard, and stops waiting for one if the masters accept its report. So these rules hold:
 *
 * - No UpdateShard is sent for a shard with a lost replica (leader/requests/shard-reconciler.ts).
 * - An accepted report of the primary removes the copy from the set (commands/shard-reports.ts).
 * - A shard has no lost replica while it has an active copy on a node without `peer_recovery`,
 *   because such a node serves without an UpdateShard.
 */
import type { ShardCopy, ShardRecord } from "../../../common/model/model.js";

export function isLostReplica({ inSync }: ShardRecord, copy: ShardCopy): boolean {
  const isWaiting = copy.state === "UNASSIGNED" && copy.role === "replica";
  return isWaiting && inSync.includes(copy.allocationId);
}

export function lostReplicas(shard: ShardRecord): ShardCopy[] {
  return shard.copies.filter((copy) => isLostReplica(shard, copy));
}

/** Removes lost replicas from the in-sync set. Returns the same record if there are none. */
export function withOutdated(
  shard: ShardRecord,
  copies: readonly ShardCopy[] = shard.copies,
): ShardRecord {
  const ids = copies.filter((copy) => isLostReplica(shard, copy)).map((one) => one.allocationId);
  if (ids.length === 0) return shard;
  return { ...shard, inSync: shard.inSync.filter((id) => !ids.includes(id)) };
}
