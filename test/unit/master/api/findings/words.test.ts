/** Counts in the texts of findings. */
import { expect, it, onTestFinished, vi } from "vitest";
import { counted } from "../../../../../src/master/api/words.js";

it("a count in a message has thousands separators, as in '12,345 shards'", () => {
  const counts = [0, 2, 999, 1000, 12_345, 100_000, 1_234_567];
  const expected = counts.map((count) => `${count.toLocaleString("en-US")} shards`);
  const localized = vi.spyOn(Number.prototype, "toLocaleString");
  onTestFinished(() => {
    localized.mockRestore();
  });
  expect(counts.map((count) => counted(count, "shard"))).toEqual(expected);
  expect(localized).not.toHaveBeenCalled();
});
