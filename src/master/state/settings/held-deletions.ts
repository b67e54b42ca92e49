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

/** A hold restarts if no leader has seen its end, because the operators may have missed it, too. */
const holdLatenessMsMax = 600_000;
/** The leader needs about this time to end a hold. */
const holdEndingMs = 1000;

/** Wall-clock times. */
export interface DeletionHold {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/**
 * A hold lasts until its entry is removed, by a confirmation or by the leader
 * (leader/restore/hold-keeper.ts). So a jump of the clock ends none.
 */
export function deletionHold(settings: Settings, nowMs: number): DeletionHold | undefined {
  const text = settings[heldDeletionsKey];
  if (text === undefined) return undefined;
  const sinceMs = isValidStart(text, nowMs) ? Number(text) : nowMs;
  return { sinceMs, untilMs: Math.max(sinceMs + deletionHoldMs, nowMs + holdEndingMs) };
}

/** Returns the change of the settings that is due, if any. */
export function dueHoldChange(
  settings: Settings,
  nowMs: number,
): Readonly<Record<string, string | null>> | undefined {
  const text = settings[heldDeletionsKey];
  if (text === undefined) return undefined;
  const lateMs = nowMs - Number(text) - deletionHoldMs;
  if (!isValidStart(text, nowMs) || lateMs > holdLatenessMsMax) return holdEntry(nowMs);
  return lateMs >= 0 ? { [heldDeletionsKey]: null } : undefined;
}

function isValidStart(text: string, nowMs: number): boolean {
  return /^\d+$/.test(text) && Number(text) < nowMs + deletionHoldMs;
}

export function withHeldDeletions(settings: Settings, nowMs: number): Settings {
  return sortedRecord(Object.entries({ ...settings, ...holdEntry(nowMs) }));
}

export function holdEntry(nowMs: number): Settings {
  return { [heldDeletionsKey]: String(Math.round(nowMs)) };
}
