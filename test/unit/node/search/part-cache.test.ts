import { expect, it } from "vitest";

import { CachedParts, PartCache } from "../../../../src/node/search/blocks/part-cache.js";

const partBytes = 100_000;

/** Reads each part once in each of eight rounds. Returns the number of loads in the last round. */
function loadsCount(parts: CachedParts, partsCount: number): number {
  let count = 0;
  for (let round = 0; round < 8; round++) {
    count = 0;
    for (let key = 0; key < partsCount; key++)
      parts.get(
        key,
        () => count++,
        () => partBytes,
      );
  }
  return count;
}

it.each([105, 120])(
  "a cache for 100 parts keeps most of %i parts that are read in turn",
  (count) => {
    const loaded = loadsCount(new CachedParts(new PartCache(100 * partBytes)), count);
    expect(loaded).toBeGreaterThanOrEqual(count - 100);
    expect(loaded).toBeLessThan(count / 2);
  },
);

it("a full cache replaces the parts of an earlier search", () => {
  const cache = new PartCache(100 * partBytes);
  loadsCount(new CachedParts(cache), 99);
  expect(loadsCount(new CachedParts(cache), 80)).toBe(0);
});

it.each([
  [70, 70],
  [90, 74],
])("a flood of data leaves of %i guides about %i", (count, keptCount) => {
  const cache = new PartCache(100 * partBytes);
  const guides = new CachedParts(cache);
  const keys = Array.from({ length: count }, (_, key) => key);
  for (const key of keys) guides.get(key, Object, () => partBytes, "guide");
  loadsCount(new CachedParts(cache), 1000);
  expect(keys.filter((key) => guides.has(key))).toHaveLength(keptCount);
});
