/** Changes the number of replicas of a shard. */
import {
  isRelocationTarget,
  type ShardCopy,
  type ShardRecord,
} from "../../../common/model/model.js";
import { copyInSlot, freeSlot, newReplica, withCopy, withoutCopy } from "./shard-copies.js";

/** Adds or removes replicas until there are `count`, not counting relocation targets. */
export function withReplicas(shard: ShardRecord, count: number, nowMs: number): ShardRecord {
  let next = shard;
  while (replicasOf(next).length < count) {
    next = withCopy(next, newReplica(freeSlot(next), nowMs));
  }
  const surplus = replicasOf(next).length - count;
  const removed = replicasOf(next).sort(compareForRemoval).slice(0, Math.max(0, surplus));
  for (const copy of removed) {
    const target = copy.state === "RELOCATING" ? copyInSlot(next, copy.targetSlot) : undefined;
    next = withoutCopy(target === undefined ? next : withoutCopy(next, target), copy);
  }
  return next;
}

function replicasOf(shard: ShardRecord): ShardCopy[] {
  return shard.copies.filter((copy) => copy.role === "replica" && !isRelocationTarget(copy));
}

function compareForRemoval(a: ShardCopy, b: ShardCopy): number {
  return removalRanks[a.state] - removalRanks[b.state] || b.slot - a.slot;
}

const removalRanks = { UNASSIGNED: 0, INITIALIZING: 1, STARTED: 2, RELOCATING: 2 } as const;
