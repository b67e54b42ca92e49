import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";

import { emptyRules } from "../../../../src/node/search/fields/index-rules.js";
import {
  burstBlockMsMax,
  burstBlocksCountMax,
  recentBlocksCountMax,
  searchedBlocksCountMax,
} from "../../../../src/node/server/limits.js";
import { sizingOf } from "../../../../src/node/server/sizing.js";
import {
  Maintenance,
  noBacklog,
  SharedMaintenance,
} from "../../../../src/node/server/sqlite/maintenance.js";
import { ParsedRules } from "../../../../src/node/server/sqlite/parsed-rules.js";

const rules = new ParsedRules(emptyRules);

class Copy {
  readonly maintenance: Maintenance;
  blocks = 0;

  constructor(shared = new SharedMaintenance()) {
    this.maintenance = new Maintenance({
      shared,
      rules: () => Promise.resolve(rules),
      rebuild: () => {
        this.add(-this.blocks);
        return Promise.resolve(0);
      },
      shrink: () => Promise.resolve(),
      onError: (error) => expect.unreachable(String(error)),
    });
  }

  add(blocks: number): this {
    this.blocks += blocks;
    this.maintenance.noteBacklog({ ...noBacklog, recentBlocks: this.blocks });
    return this;
  }
}

it("a fast load is sealed when it fills a large segment, or when it pauses", async () => {
  const [large, paused] = [new Copy().add(burstBlocksCountMax + 1), new Copy().add(2)];
  await setImmediate();
  expect([large.blocks, paused.blocks]).toEqual([0, 2]);
  await expect.poll(() => paused.blocks, { timeout: 20_000 }).toBe(0);
});

it("a load that waits for a rebuild still fills its next segment", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const copy = new Copy().add(recentBlocksCountMax + 2);
  vi.advanceTimersByTime(2 * burstBlockMsMax);
  copy.add(-burstBlocksCountMax);
  await setImmediate();
  expect(copy.blocks).toBe(recentBlocksCountMax + 2 - burstBlocksCountMax);
  copy.maintenance.close();
});

it("a copy with searches seals each block at once", async () => {
  const copy = new Copy();
  copy.maintenance.noteSearch(rules);
  copy.add(1);
  await setImmediate();
  expect(copy.blocks).toBe(0);
});

it("the recent rows of all copies have one limit, which only delays the large ones", async () => {
  const shared = new SharedMaintenance();
  const small = new Copy(shared).add(0.5);
  const large = Array.from({ length: recentBlocksCountMax }, () => new Copy(shared).add(3));
  expect(small.maintenance.isBehind).toBe(false);
  expect(large.every(({ maintenance }) => maintenance.isBehind)).toBe(true);
  await Promise.all(large.map(({ maintenance }) => maintenance.untilCaughtUp()));
  expect(shared.laterBlocks).toBeLessThanOrEqual(recentBlocksCountMax);
  for (const { maintenance } of [small, ...large]) maintenance.close();
  expect([shared.firstBlocks, shared.laterBlocks]).toEqual([0, 0]);
});

it.each([
  [256, 4.5],
  [512, 18],
  [1024, 36],
  [8192, 36],
])("with %i MiB, a fast load is sealed before it waits at %d blocks", async (mib, blocks) => {
  const { segmentShare } = sizingOf({ memoryBytes: mib * 2 ** 20, threadsCount: 1 });
  const copy = new Copy(new SharedMaintenance(1, segmentShare)).add(blocks + 1);
  expect(copy.maintenance.isBehind).toBe(false);
  await setImmediate();
  expect(copy.blocks).toBe(0);
  expect(copy.add(blocks + 1.1).maintenance.isBehind).toBe(true);
  copy.maintenance.close();
});

it("a copy with less than an equal share of the recent rows does not wait for a larger one", () => {
  const shared = new SharedMaintenance();
  const copies = [4, 2 * recentBlocksCountMax].map((blocks) => new Copy(shared).add(blocks));
  expect(copies.map(({ maintenance }) => maintenance.isBehind)).toEqual([false, true]);
});

it.each([
  [2, 0.5],
  [4 * searchedBlocksCountMax, 0],
])("of %i busy copies with half a block, each keeps %d", async (length, blocks) => {
  const shared = new SharedMaintenance();
  const copies = Array.from({ length }, () => new Copy(shared).add(0.5));
  for (const { maintenance } of copies) maintenance.tick();
  await setImmediate();
  expect(copies.map((copy) => copy.blocks)).toEqual(Array(length).fill(blocks));
});

it("a closed copy starts no rebuild for an expunge", async () => {
  const { maintenance } = new Copy();
  maintenance.close();
  await expect(maintenance.expunge()).rejects.toThrow("the copy was closed");
});
