/** The wait of a move for balance. The mode `documents` of the simulator has real scrolls. */
import { expect, it } from "vitest";

import { OpenPoints } from "../../../../src/master/leader/health/open-points.js";

const hourMs = 3_600_000;

it("lasts until the scrolls of the copy end, or for six hours without a break", () => {
  const points = new OpenPoints();
  const waits = (hours: number): boolean[] =>
    ["a", "b", "c"].map((id) => points.waitMs(id, hours * hourMs) > 0);
  points.noteResponse(["a", "b"], 0);
  points.noteResponse(["a"], hourMs);
  expect(waits(1)).toEqual([true, false, false]);
  points.noteResponse(["a", "b"], 5 * hourMs);
  expect(waits(5.9)).toEqual([true, true, false]);
  expect(waits(6)).toEqual([false, true, false]);
});

it("includes a short wait for a current response, which can stay away", () => {
  const points = new OpenPoints();
  points.awaitResponse(1000);
  expect([1000, 2000].map((nowMs) => points.waitMs("a", nowMs))).toEqual([250, 0]);
  points.noteResponse([], 1010);
  expect(points.waitMs("a", 1010)).toBe(0);
});
