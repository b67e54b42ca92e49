/**
 * Orders the uploads of records by their state versions, and corrects the times of wrong clocks.
 *
 * The offset of an upload is its wall clock minus its monotonic clock. One leader keeps its offset,
 * unless its clock jumps, and it uploads a change for each jump.
 *
 * - If a clock returns to an earlier offset, it was wrong in between.
 * - If it is set back for good, it was ahead until then.
 * - No upload is later than the next one, or than the present.
 */
import type { StoredUpload } from "../../../../common/repository/records.js";
import { limits } from "../limits.js";

export interface TimedUpload extends StoredUpload {
  /** Must be added to each time in the upload. */
  readonly correctionMs: number;
}

export function timedUploads(uploads: readonly StoredUpload[], nowMs: number): TimedUpload[] {
  const sorted = uploads.toSorted(
    (a, b) =>
      a.version - b.version || a.epoch - b.epoch || a.uptimeMs - b.uptimeMs || b.number - a.number,
  );
  const timed: TimedUpload[][] = [];
  let nextMs = nowMs;
  for (const ofLeader of [...Map.groupBy(sorted, ({ epoch }) => epoch).values()].reverse()) {
    const corrected = correctedUploads(ofLeader, nextMs);
    const [first] = corrected;
    if (first !== undefined) nextMs = first.atMs + first.correctionMs;
    timed.unshift(corrected);
  }
  return timed.flat();
}

/** Takes the uploads of one leader, which has stopped before `endMs`. */
function correctedUploads(uploads: readonly StoredUpload[], endMs: number): TimedUpload[] {
  const given = uploads.map(({ atMs, uptimeMs }) => atMs - uptimeMs);
  const possibleMs = endMs - (uploads.at(-1)?.uptimeMs ?? 0);
  const isPossible = (offsetMs: number): boolean => offsetMs < possibleMs + limits.clockStepMsMin;
  // If the clock was still ahead at the end, an earlier offset is probably the right one.
  let limitMs = given.findLast(isPossible) ?? possibleMs;
  const offsets = withoutExcursions(
    given.map((offsetMs) => (isPossible(offsetMs) ? offsetMs : limitMs)),
  );
  const newestFirst = uploads.toReversed().map((upload, back) => {
    const offsetMs = offsets.at(-1 - back) ?? 0;
    if (offsetMs < limitMs + limits.clockStepMsMin) limitMs = offsetMs;
    return { ...upload, correctionMs: limitMs - (upload.atMs - upload.uptimeMs) };
  });
  return newestFirst.reverse();
}

function withoutExcursions(offsets: readonly number[]): number[] {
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
