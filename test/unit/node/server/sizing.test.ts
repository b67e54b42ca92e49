import { expect, it } from "vitest";

import {
  type LoadedConfig,
  loadNodeConfig,
} from "../../../../src/node/server/config/node-config.js";
import { sizingOf } from "../../../../src/node/server/sizing.js";
import { blockSizesOf } from "../../../../src/node/server/sqlite/block-sizes.js";

const gib = 2 ** 30;

/** Returns the memory in GiB, the threads and the warnings. */
function picked(
  flags: string,
  totalGib: number,
  coresCount: number,
  cgroupGib = Infinity,
): unknown[] {
  const argv = `--master m ${flags}`.trim().split(" ");
  const sources = { argv, env: {}, readFile: () => undefined, mayEnter: () => true, hostname: "h" };
  const machine = { totalBytes: totalGib * gib, cgroupBytes: cgroupGib * gib, coresCount };
  const { config, warnings } = loadNodeConfig(sources, "1", machine) as LoadedConfig;
  const { memoryBytes, threadsCount } = config.resources;
  return [memoryBytes / gib, threadsCount, ...warnings.map(({ text }) => text)];
}

it("the default memory is the limit of the cgroup, or a quarter of the machine", () => {
  expect(picked("", 64, 16)).toEqual([16, 16]);
  expect(picked("", 64, 64)).toEqual([16, 32]);
  expect(picked("", 2, 4)).toEqual([1, 2]);
  expect(picked("", 0.5, 1)).toEqual([1, 1]);
  expect(picked("", 64, 16, 40)).toEqual([40, 16]);
  expect(picked("--memory 0", 64, 16, 0.5)).toEqual([0.5, 1]);
  expect(picked("", 64, 16, 0.125)).toEqual([0.125, 1]);
});

it("a doubtful memory or number of threads gets a warning", () => {
  expect(picked("--memory 4GiB --threads 3", 64, 2)).toEqual([4, 3]);
  expect(picked("--memory 8GiB", 64, 16, 2)).toEqual([
    2,
    4,
    "memory: the node uses 2GiB, because it cannot get more here",
  ]);
  expect(picked("--memory 8", 64, 16)).toEqual([
    0.25,
    1,
    "memory: the node uses 256MiB, because it needs that much",
  ]);
  expect(picked("--memory 1GiB --threads 16", 64, 16)).toEqual([
    1,
    16,
    "threads: 16 threads can need 8GiB; raise memory, or use fewer",
  ]);
});

it("1 GiB and two threads give the sizes of release 0.7", () => {
  expect(sizingOf({ memoryBytes: gib, threadsCount: 2 })).toMatchObject({
    share: 1,
    pools: { writer: 2, searcher: 2, builder: 1 },
    cacheBytes: 40 * 2 ** 20,
    searchCacheBytes: 64 * 2 ** 20,
  });
});

it.each([0.25, 0.5, 1, 2, 8, 16, 256])(
  "with %d GiB, the caches of searches use at most half",
  (size) => {
    for (let threadsCount = 1; threadsCount <= Math.max(1, 2 * size); threadsCount *= 2) {
      const { pools, searchCacheBytes } = sizingOf({ memoryBytes: size * gib, threadsCount });
      expect(pools.searcher * searchCacheBytes).toBeLessThanOrEqual((size * gib) / 2);
    }
  },
);

it.each([0.25, 0.5, 0.75, 1, 8])("with %d GiB, a new segment needs at most an eighth", (size) => {
  const blockSizes = blockSizesOf(sizingOf({ memoryBytes: size * gib, threadsCount: 1 }));
  expect(blockSizes.segmentCostBytesMax).toBeLessThanOrEqual((size * gib) / 8);
});

it("with 256 MiB, a new segment needs at most a sixteenth, because the threads need half", () => {
  const blockSizes = blockSizesOf(sizingOf({ memoryBytes: gib / 4, threadsCount: 1 }));
  expect(blockSizes.segmentCostBytesMax).toBeLessThanOrEqual(gib / 4 / 16);
});
