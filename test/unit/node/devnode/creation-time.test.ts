/** The newest of the copies with one name is used, whatever the clocks showed at their creation. */
import { expect, it } from "vitest";
import { creationMs } from "../../../../src/node/library/copies/shard-requests.js";

it("a node's newest shard copy gets the latest creation time, even if the clock went back", () => {
  expect(creationMs(1000, [])).toBe(1000);
  expect(creationMs(1000, [{ createdAtMs: 400 }, { createdAtMs: 900 }])).toBe(1000);
  expect(creationMs(1000, [{ createdAtMs: 86_400_000 }, { createdAtMs: 900 }])).toBe(86_400_001);
});
