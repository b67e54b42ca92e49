/**
 * Decides where a new log starts on the Kubernetes API, and how the old one is stopped. A move, its
 * cancellation and a rewrite all start a new log. The functions are pure.
 *
 * An end of the old log is a position after which a master could still write. An intact log has one
 * end, and deleted objects add more. Each end is fenced: the object that its writer needs next gets
 * a higher position, by a conditional write. The fence of the highest end is the first position of
 * the new log (its claim). Masters can continue the new log only once its snapshot exists, and the
 * snapshot is saved after all fences.
 *
 * A claim without a snapshot is an end like any other, because its snapshot can arrive at any later
 * time. So a claim is never overwritten, and of two competing logs only one can be continued.
 */
import type { RecordedBatch } from "./lease-records.js";
import type { RaftMarks } from "./raft-mark.js";
import type { SnapshotPlace } from "./snapshots.js";

/** The content of a claim or fence. The entry of a takeover also counts as a `move`. */
export type Marker =
  { readonly kind: "move"; readonly moveId: number } | { readonly kind: "rewrite" };

export interface SurveyedSlot {
  /** 0 for a reserved object that was never written. */
  readonly position: number;
  readonly uid?: string;
  /** UID of the object that must hold the next position. */
  readonly nextUid?: string | undefined;
  readonly resourceVersion: string;
  /** Undefined if the batch was removed from the object. */
  readonly checksum: number | undefined;
  readonly marker: Marker | undefined;
}

export interface SurveyedMaster {
  readonly nodeId: string;
  readonly grpcAddress: string;
  readonly position: number;
  /** False if it has not renewed its object for a long time. */
  readonly isRunning: boolean;
}

/** All positions that the objects of a cluster record. */
export interface LogSurvey {
  readonly ringSize: number;
  /** By the number of the object in the ring. */
  readonly slots: ReadonlyMap<number, SurveyedSlot>;
  readonly snapshot: SnapshotPlace | undefined;
  readonly leasePosition: number;
  readonly leaseBatch?: RecordedBatch | undefined;
  readonly raftMarks?: RaftMarks | undefined;
  readonly masters: readonly SurveyedMaster[];
}

/** A conditional write. `over` is the expected `resourceVersion`, or undefined to create. */
export interface Fence {
  readonly position: number;
  readonly over: string | undefined;
}

export interface NewLogPlan {
  /** Highest end of the old log. */
  readonly end: number;
  readonly claim: Fence;
  /** Fences of the lower ends. Their positions are below the claim, so the new log reuses them. */
  readonly fences: readonly Fence[];
}

/** Plans a log whose first position is at least `gapCount` above every recorded position. */
export function planNewLog(survey: LogSurvey, gapCount: number): NewLogPlan {
  const { ringSize } = survey;
  const ends = endsOf(survey);
  const highest = Math.max(...ends);
  const first = highest + 1 + Math.ceil(gapCount / ringSize) * ringSize;
  const fenceAt = (position: number): Fence => ({
    position,
    over: slotFor(survey, position)?.resourceVersion,
  });
  const positions = new Set(ends.map((end) => first - ((highest - end) % ringSize)));
  positions.delete(first);
  return {
    end: highest,
    claim: fenceAt(first),
    fences: [...positions].sort((a, b) => b - a).map(fenceAt),
  };
}

/**
 * True if the planned writes have fenced all ends. A write that creates an object also succeeds if
 * another master created that object first, and a user has deleted it since.
 */
export function isFenced(survey: LogSurvey, { end, claim, fences }: NewLogPlan): boolean {
  const planned = new Set([claim, ...fences].map(({ position }) => position));
  const written = [...survey.slots.values()].map(({ position }) => position);
  const hasGrown = [...written, ...reportedBy(survey)].some(
    (one) => one > end && !planned.has(one),
  );
  return !hasGrown && endsOf(survey).every((one) => planned.has(one));
}

function endsOf(survey: LogSurvey): number[] {
  const { position: inSnapshot = 0, base = 0 } = survey.snapshot ?? {};
  // Positions up to `base` belong to earlier logs, which were fenced before this snapshot was saved.
  const written = [...survey.slots.values()].map(({ position }) => position);
  const candidates = [inSnapshot, ...written.filter((one) => one > base), ...reportedBy(survey)];
  return candidates.filter((end) => (slotFor(survey, end + 1)?.position ?? 0) <= end);
}

/** The object for `position`, which may hold an older or a newer position. */
export function slotFor(
  { slots, ringSize }: LogSurvey,
  position: number,
): SurveyedSlot | undefined {
  return slots.get(position % ringSize);
}

/** Positions that masters have applied, according to the Lease and the list of masters. */
export function reportedBy({ leasePosition, masters }: LogSurvey): number[] {
  return [leasePosition, ...masters.map(({ position }) => position)];
}

/** The running master that has applied the most, if it is beyond `position`. */
export function masterBeyond({ masters }: LogSurvey, position: number): SurveyedMaster | undefined {
  const ahead = masters.filter((one) => one.isRunning && one.position > position);
  return ahead.sort((a, b) => b.position - a.position)[0];
}
