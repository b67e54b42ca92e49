import { setImmediate as turn } from "node:timers/promises";

import { expect, it } from "vitest";

import { isCollectingGarbage } from "../../../../src/master/api/slicer.js";

it("the master detects the start and the end of a major garbage collection", async () => {
  const kept: object[][] = [];
  const grow = async (until: () => boolean): Promise<void> => {
    while (!until()) {
      kept.push(Array.from({ length: 10_000 }, (_, number) => ({ number })));
      // Nothing would be left to find if all were kept for good.
      if (kept.length > 1_000) kept.splice(0, 500);
      await turn();
    }
  };
  // An earlier file of this process can have started a collection.
  await grow(() => !isCollectingGarbage());
  await grow(isCollectingGarbage);
  await grow(() => !isCollectingGarbage());
  expect(isCollectingGarbage()).toBe(false);
});
