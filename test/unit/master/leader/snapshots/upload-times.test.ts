/** The correction of the times in records after a jump of a clock. */
import { expect, it } from "vitest";

import { timedUploads } from "../../../../../src/master/leader/snapshots/records/upload-times.js";

const dayMs = 86_400_000;
const startMs = 1_700_000_000_000;

/** The leaders upload every 10 s. Each number is the error of the clock at one upload, in days. */
function errorsAfter(...leaders: number[][]): number[] {
  const uploads = leaders
    .flatMap((errors, epoch) => errors.map((days) => ({ epoch, days })))
    .map(({ epoch, days }, at) => ({
      key: "",
      journal: "",
      snapshotId: "",
      partsCount: 1,
      number: at,
      version: at,
      epoch,
      uptimeMs: at * 10_000 + epoch * 777_000,
      atMs: startMs + at * 10_000 + days * dayMs,
    }));
  const timed = timedUploads(uploads.toReversed(), startMs + uploads.length * 10_000);
  return timed.map(({ atMs, correctionMs }, at) => atMs + correctionMs - startMs - at * 10_000);
}

it.each([
  ["is right", [[0, 0, 0]]],
  ["is ahead for a while", [[0, 1, 1, 0]]],
  ["is behind for a while", [[0, -1, -1, 0]]],
  ["is ahead from the start", [[1, 1, 0]]],
  ["is still ahead at the end", [[0, 0, 1]]],
  ["is right only in between", [[1, 0, 0, 1]]],
  ["jumps twice", [[0, 1, 0, 2, 3, 0]]],
  [
    "is ahead when the next leader takes over",
    [
      [0, 1],
      [0, 0],
    ],
  ],
  [
    "is behind when its leader begins",
    [
      [0, 0],
      [-1, -1, 0],
    ],
  ],
  [
    "is ahead for one leader, and then for a while",
    [
      [0, 1],
      [0, 1, 0],
    ],
  ],
  ["is behind when the next leader takes over", [[0, 0, -1], [0]]],
])("finds the real times if the clock %s", (_, leaders) => {
  expect(errorsAfter(...leaders)).toEqual(leaders.flat().map(() => 0));
});

it("places a leader whose clock was never right just before the next one", () => {
  expect(errorsAfter([0], [1, 1], [0])).toEqual([0, 10_000, 10_000, 0]);
});
