/**
 * Orders the uploads of records by their state versions, and corrects the times of wrong clocks.
 *
 * The offset of an upload is its wall clock minus its monotonic clock. One leader keeps its offset,
 * unless its clock jumps, and it uploads a change for each jump.
 *
 * - If a clock returns to an earlier offset, it was wrong in between.
 * - The next leader can also show that return, if it begins soon after.
 * - If it is set back for good, it was ahead until then.
 * - If it is set forward from before the last upload of the previous leader, it was behind.
 * - No upload is later than the next one, or than the present.
 */
import type { StoredUpload } from "../../../../common/repository/records.js";
import { limits } from "../limits.js";

export interface TimedUpload extends StoredUpload {
  /** Must be added to each time in the upload. */
  readonly correctionMs: number;
  /** True if the clock of its leader was never right. The upload can then be much older. */
  readonly isEstimated: boolean;
}

export function timedUploads(uploads: readonly StoredUpload[], nowMs: number): TimedUpload[] {
  const sorted = uploads.toSorted(
    (a, b) =>
      a.version - b.version || a.epoch - b.epoch || a.uptimeMs - b.uptimeMs || b.number - a.number,
  );
  const timed: TimedUpload[][] = [];
  let nextMs = nowMs;
  const leaders = [...Map.groupBy(sorted, ({ epoch }) => epoch).values()];
  for (const [at, ofLeader] of [...leaders.entries()].reverse()) {
    const corrected = correctedUploads(ofLeader, {
      startMs: leaders[at - 1]?.at(-1)?.atMs ?? 0,
      endMs: nextMs,
      hasSuccessor: timed.length > 0,
    });
    const [first] = corrected;
    if (first !== undefined) nextMs = first.atMs + first.correctionMs;
    timed.unshift(corrected);
  }
  return timed.flat();
}

/** Takes the uploads of one leader, which has begun after `startMs`, and stopped before `endMs`. */
function correctedUploads(
  uploads: readonly StoredUpload[],
  { startMs, endMs, hasSuccessor }: { startMs: number; endMs: number; hasSuccessor: boolean },
): TimedUpload[] {
  const given = uploads.map(({ atMs, uptimeMs }) => atMs - uptimeMs);
  const possibleMs = endMs - (uploads.at(-1)?.uptimeMs ?? 0);
  const isPossible = (offsetMs: number): boolean => offsetMs < possibleMs + limits.clockStepMsMin;
  // If the clock was still ahead at the end, an earlier offset is probably the right one.
  let limitMs = given.findLast(isPossible) ?? possibleMs;
  const possible = given.map((offsetMs) => (isPossible(offsetMs) ? offsetMs : limitMs));
  const returnedMs = possible.findLast(
    (offsetMs) => possibleMs - offsetMs < Math.min((offsetMs - limitMs) / 2, limits.handoverMsMax),
  );
  if (hasSuccessor && returnedMs !== undefined) limitMs = returnedMs;
  const offsets = withoutUndoneJumps([...possible, limitMs]).slice(0, -1);
  const lowestMs = startMs - (uploads[0]?.uptimeMs ?? 0) - limits.clockStepMsMin;
  const lastMs = offsets.at(-1) ?? 0;
  const behindCount = offsets.findIndex((offsetMs) => offsetMs >= lowestMs);
  if (lastMs >= lowestMs) offsets.fill(offsets[behindCount] ?? 0, 0, behindCount);
  const isEstimated = !given.some(isPossible);
  const newestFirst = uploads.toReversed().map((upload, back) => {
    const offsetMs = offsets.at(-1 - back) ?? 0;
    if (offsetMs < limitMs + limits.clockStepMsMin) limitMs = offsetMs;
    return { ...upload, correctionMs: limitMs - (upload.atMs - upload.uptimeMs), isEstimated };
  });
  return newestFirst.reverse();
}

function withoutUndoneJumps(offsets: readonly number[]): number[] {
  const corrected = [...offsets];
  /** The last position of each stretch without a jump, the oldest first. */
  const ends: number[] = [];
  for (const [at, offsetMs] of offsets.entries()) {
    const stretch = ends.findIndex(
      (end) => Math.abs((offsets[end] ?? 0) - offsetMs) < limits.clockStepMsMin,
    );
    if (stretch >= 0) corrected.fill(offsetMs, (ends.splice(stretch)[0] ?? 0) + 1, at);
    ends.push(at);
  }
  return corrected;
}
