/** Measures the heap, so no other test may run in this process. */
import { expect, it } from "vitest";

import { shortened } from "../../../../src/common/base/text.js";
import { collectGarbage } from "../../../support/garbage.js";

it("a shortened text does not keep the original text in memory", async () => {
  const [textsCount, length] = [100, 500_000];
  await collectGarbage();
  const beforeBytes = process.memoryUsage().heapUsed;
  const texts = Array.from({ length: textsCount }, (_, at) =>
    shortened(`${String(at)} ${"x".repeat(length)}`, 500),
  );
  await collectGarbage();
  expect(process.memoryUsage().heapUsed - beforeBytes).toBeLessThan((textsCount * length) / 10);
  expect(texts[7]).toBe(`7 ${"x".repeat(497)}…`);
});
