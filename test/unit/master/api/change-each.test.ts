import { describe, expect, it } from "vitest";

import { changeEach } from "../../../../src/master/api/opensearch/requests/index-selection.js";
import { indexChangesCountMax, longValidationMs } from "../../../../src/master/api/limits.js";
import type { Clock } from "../../../../src/common/base/clock.js";

/** Returns the longest time that the changes took without a run of the timers. */
async function longestPauseMs(itemsCount: number, changeMs: number): Promise<number> {
  let nowMs = 0;
  let timersRanMs = 0;
  let longestMs = 0;
  let timer: NodeJS.Timeout | undefined;
  const clock = { monotonicMs: () => nowMs } as Clock;
  await changeEach(Array.from({ length: itemsCount }), clock, () => {
    timer ??= setTimeout(() => {
      timer = undefined;
      timersRanMs = nowMs;
    }, 0);
    nowMs += changeMs;
    longestMs = Math.max(longestMs, nowMs - timersRanMs);
    return Promise.resolve();
  });
  clearTimeout(timer);
  return longestMs;
}

describe("a request that changes many indices", () => {
  it.each([1 / 32, 1 / 8, 1, 8])(
    "yields to the event loop regularly if each index takes %f ms to change",
    async (changeMs) => {
      const pauseMs = await longestPauseMs(20 * indexChangesCountMax, changeMs);
      expect(pauseMs).toBeLessThanOrEqual(longValidationMs + changeMs);
    },
  );
});
