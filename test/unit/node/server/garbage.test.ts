/** Measures the memory of the process, so no other test may run in it. */
import { readFileSync } from "node:fs";
import { getHeapStatistics } from "node:v8";

import { expect, it } from "vitest";

import { heapGrowthPercents, urgentResidentBytesMin } from "../../../../src/node/server/limits.js";
import {
  limitGarbage,
  limitGarbageOfRequests,
  limitMainGarbage,
} from "../../../../src/node/server/sqlite/garbage.js";
import { collectGarbage } from "../../../support/garbage.js";

it("the memory of many small objects returns to the system", async () => {
  const objects = Array.from({ length: 250_000 }, () => Array<number>(128).fill(0));
  limitGarbage();
  const peakBytes = process.memoryUsage.rss();
  objects.length = 0;
  await collectGarbage();
  limitGarbage();
  expect(peakBytes - process.memoryUsage.rss()).toBeGreaterThan(200 * 2 ** 20);
});

it("the main thread returns memory with incremental collections", async () => {
  const objects = Array.from({ length: 250_000 }, () => Array<number>(128).fill(0));
  await collectGarbage();
  const peakBytes = process.memoryUsage.rss();
  objects.length = 0;
  const freedBytes = (): number => {
    limitMainGarbage(urgentResidentBytesMin);
    return peakBytes - process.memoryUsage.rss();
  };
  expect(freedBytes()).toBeLessThan(100 * 2 ** 20);
  await expect.poll(freedBytes, { timeout: 30_000 }).toBeGreaterThan(200 * 2 ** 20);
});

it("a nearly full node frees what a request still used during the last collection", () => {
  const fullBytes = urgentResidentBytesMin + 1;
  const usedBytes = (): number => getHeapStatistics().used_heap_size;
  limitGarbageOfRequests(fullBytes);
  const objects = Array.from({ length: 125_000 }, () => Array<number>(128).fill(0));
  limitMainGarbage(fullBytes);
  const peakBytes = usedBytes();
  objects.length = 0;
  limitMainGarbage(fullBytes);
  expect(peakBytes - usedBytes()).toBeLessThan(20 * 2 ** 20);
  limitGarbageOfRequests(fullBytes);
  expect(peakBytes - usedBytes()).toBeGreaterThan(100 * 2 ** 20);
});

it("a node that has space again returns to the heap growth that its launcher set", () => {
  const launcher = readFileSync(new URL("../../../../src/bootstrap.mjs", import.meta.url), "utf8");
  expect(launcher).toContain(`"--heap-growing-percent=${heapGrowthPercents.usual}"`);
});
