/** Changes the number of replicas of a shard. */
import {
  isRelocationTarget,
  type ShardCopy,
  type ShardRecord,
  primaryOf,
} from "../../../common/model/model.js";
import { copyInSlot, freeSlot, newReplica, withCopy, withoutCopy } from "./shard-copies.js";
import { isLostReplica, lostReplicas } from "./lost-replicas.js";

/** Adds or removes replicas until there are `count`, not counting relocation targets. */
export function withReplicas(shard: ShardRecord, count: number, nowMs: number): ShardRecord {
  let next = shard;
  while (replicasOf(next).length < count) {
    next = withCopy(next, newReplica(freeSlot(next), nowMs));
  }
  const surplus = replicasOf(next).length - count;
  if (surplus === 0) return next;
  next = withoutMissingPrimary(next);
  for (const copy of inOrderOfRemoval(next).slice(0, surplus)) {
    const target = copy.state === "RELOCATING" ? copyInSlot(next, copy.targetSlot) : undefined;
    next = withoutCopy(target === undefined ? next : withoutCopy(next, target), copy);
  }
  return next;
}

function replicasOf(shard: ShardRecord): ShardCopy[] {
  return shard.copies.filter((copy) => copy.role === "replica" && !isRelocationTarget(copy));
}

/** If the node of the primary has returned without it, a lost replica is the one to keep. */
function withoutMissingPrimary(shard: ShardRecord): ShardRecord {
  const primary = primaryOf(shard);
  const better = lostReplicas(shard).find((copy) => !isMissing(copy));
  if (primary === undefined || better === undefined || !isMissing(primary)) return shard;
  return withCopy(withCopy(shard, { ...primary, role: "replica" }), { ...better, role: "primary" });
}

function isMissing(copy: ShardCopy): boolean {
  return copy.state === "UNASSIGNED" && copy.reason === "copy_missing";
}

function inOrderOfRemoval(shard: ShardRecord): ShardCopy[] {
  const isComplete = (copy: ShardCopy): number =>
    Number(isLostReplica(shard, copy) && !isMissing(copy));
  return replicasOf(shard).sort(
    (a, b) =>
      removalRanks[a.state] - removalRanks[b.state] ||
      isComplete(a) - isComplete(b) ||
      b.slot - a.slot,
  );
}

const removalRanks = { UNASSIGNED: 0, INITIALIZING: 1, STARTED: 2, RELOCATING: 2 } as const;
