/** Checks an object of the log against the position or snapshot before it. Pure. */
import { damage, type Damage } from "./log-damage.js";
import type { Slot, StoredSlot } from "./log-ring.js";
import type { Restored } from "./snapshots.js";

/** False if the position before `slot` proves that the object was deleted or replaced. */
export function mayBeFree(
  slot: StoredSlot | undefined,
  before: Pick<Slot, "next"> & { readonly isNextWritten?: boolean },
): boolean {
  return before.isNextWritten !== true && (before.next?.uid ?? slot?.uid) === slot?.uid;
}

/**
 * True if `first`, the object for the first position of a new log, belongs to the snapshot with
 * which that log starts. A restore of etcd can remove it before its writer saves the snapshot.
 */
export function startsLog(first: Slot | undefined, snapshot: Omit<Restored, "state">): boolean {
  const { base, checksum } = snapshot;
  if (first?.position !== base + 1) return (first?.position ?? 0) > base;
  return checksum === undefined || (first.previous ?? checksum) === checksum;
}

/**
 * The object of an unwritten position must still contain the position from the previous pass
 * through the ring, if the log had one. `log.position` is the last applied position.
 */
export function damageOfUnwritten(
  position: number,
  slot: StoredSlot | undefined,
  log: { readonly base: number; readonly position: number; readonly ringSize: number },
): Damage | undefined {
  const before = position - log.ringSize;
  if (slot === undefined) return before > log.base ? damage.deleted(before) : undefined;
  if (before > log.base && slot.position < before) return damage.wentBack(before, slot.position);
  // No log reserves its first object, and the API does not let position 1 replace a reservation.
  return position === 1 && log.position === 0 ? damage.noNext(0) : undefined;
}
