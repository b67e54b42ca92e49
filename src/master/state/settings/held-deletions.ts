/**
 * Masters that may have lost changes can have an older rule than the operator's last one, such as a
 * shorter retention. So their automatic deletions wait for a confirmation, or for a fixed time.
 *
 * The start of that wait is a hidden entry in the record of cluster settings. So a backup of any
 * feature version can have it, and members of older releases store it, too.
 */
import type { ClusterState } from "../../../common/model/model.js";
import { sortedRecord } from "../../../common/base/sorted.js";

type Settings = ClusterState["settings"];

export const heldDeletionsKey = "cluster.metadata.deletions_held_since";

/** Long enough for a weekend. */
export const deletionHoldMs: number = 3 * 24 * 3_600_000;

/** Wall-clock times. */
export interface DeletionHold {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** Returns undefined after the confirmation, and after the end of the wait. */
export function deletionHold(settings: Settings, nowMs: number): DeletionHold | undefined {
  const sinceMs = Number(settings[heldDeletionsKey]);
  const untilMs = sinceMs + deletionHoldMs;
  return nowMs < untilMs ? { sinceMs, untilMs } : undefined;
}

export function withHeldDeletions(settings: Settings, nowMs: number): Settings {
  return sortedRecord(Object.entries({ ...settings, ...holdEntry(nowMs) }));
}

export function holdEntry(nowMs: number): Settings {
  return { [heldDeletionsKey]: String(Math.round(nowMs)) };
}
