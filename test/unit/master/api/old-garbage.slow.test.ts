import { setImmediate as turn } from "node:timers/promises";

import { expect, it } from "vitest";

import { isCollectingGarbage } from "../../../../src/master/api/slicer.js";

it("the master detects the start and the end of a major garbage collection", async () => {
  expect(isCollectingGarbage()).toBe(false);
  const kept: object[][] = [];
  const grow = async (until: () => boolean): Promise<void> => {
    while (!until()) {
      kept.push(Array.from({ length: 10_000 }, (_, number) => ({ number })));
      // Nothing would be left to find if all were kept for good.
      if (kept.length > 1_000) kept.splice(0, 500);
      await turn();
    }
  };
  await grow(isCollectingGarbage);
  await grow(() => !isCollectingGarbage());
});
