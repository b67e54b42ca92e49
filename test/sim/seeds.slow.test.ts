import { describe, expect, it } from "vitest";

import { runSeed } from "./batch.js";

describe("the simulator", () => {
  it("produces a different event trace if the seed changes or faults are omitted", async () => {
    const all = await runSeed(1, { dropped: new Set(), isTwice: false });
    const other = await runSeed(2, { dropped: new Set(), isTwice: false });
    const some = await runSeed(1, { dropped: new Set([1, 2, 3]), isTwice: false });
    expect(new Set([all.traceHash, other.traceHash, some.traceHash]).size).toBe(3);
  });
});
