import { describe, expect, it } from "vitest";

import { Cache, type CacheOptions } from "../../../../src/common/base/cache.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

/** Loads 1, then 2, and so on. Each load takes `costMs`. */
class Source {
  readonly clock = new VirtualClock();
  readonly cache: Cache<number>;
  loadsCount = 0;
  error: Error | undefined;
  readonly #costMs: number;

  constructor(options: CacheOptions, costMs = 0) {
    this.cache = new Cache(this.clock, options);
    this.#costMs = costMs;
  }

  get(key = "a"): Promise<number> {
    return this.cache.get(key, async () => {
      this.loadsCount += 1;
      const value = this.loadsCount;
      await Promise.resolve();
      this.clock.advanceSync(this.#costMs);
      if (this.error !== undefined) throw this.error;
      return value;
    });
  }
}

describe("Cache", () => {
  it("reuses a value until it expires", async () => {
    const source = new Source({ ttlMs: 100 });
    expect(await source.get()).toBe(1);
    source.clock.advanceSync(99);
    expect(await source.get()).toBe(1);
    expect(source.cache.isFresh("a")).toBe(true);
    source.clock.advanceSync(1);
    expect(source.cache.isFresh("a")).toBe(false);
    expect(await source.get()).toBe(2);
  });

  it("reloads a value on every call if its time to live is 0 and loading takes no time", async () => {
    const source = new Source({ ttlMs: 0, loadPercentMax: 5 });
    expect(await source.get()).toBe(1);
    expect(await source.get()).toBe(2);
  });

  it("limits reloading to the configured percentage of elapsed time", async () => {
    const source = new Source({ ttlMs: 0, loadPercentMax: 5 }, 100);
    for (let n = 0; n < 1_000; n += 1) {
      await source.get();
      source.clock.advanceSync(10);
    }
    expect(source.clock.monotonicMs()).toBe(10_000 + source.loadsCount * 100);
    expect(source.loadsCount * 100).toBeLessThanOrEqual(source.clock.monotonicMs() * 0.05 + 100);
    expect(source.loadsCount).toBeGreaterThan(1);
  });

  it("shares one load between concurrent callers", async () => {
    const source = new Source({ ttlMs: 0 }, 100);
    expect(await Promise.all([source.get(), source.get(), source.get()])).toEqual([1, 1, 1]);
    expect(await source.get()).toBe(2);
  });

  it("keeps the previous value instead of the error if a reload fails", async () => {
    const source = new Source({ ttlMs: 100 });
    await source.get();
    source.clock.advanceSync(100);
    source.error = new Error("no leader");
    await expect(source.get()).rejects.toThrow("no leader");
    expect(source.cache.last("a")).toBe(1);
    source.error = undefined;
    expect(await source.get()).toBe(3);
  });

  it("passes an expired value to the function that loads its replacement", async () => {
    const source = new Source({ ttlMs: 0 });
    await source.get();
    expect(await source.cache.get("a", (last) => Promise.resolve((last ?? 0) + 10))).toBe(11);
  });

  it("evicts the oldest value if the number of values exceeds its capacity", async () => {
    const source = new Source({ ttlMs: 100, countMax: 2 });
    for (const key of ["a", "b", "c"]) await source.get(key);
    expect(await source.get("c")).toBe(3);
    expect(await source.get("b")).toBe(2);
    expect(await source.get("a")).toBe(4);
  });

  it("discards the result of a load that started before clear()", async () => {
    const source = new Source({ ttlMs: 100 });
    const before = source.get();
    source.cache.clear();
    expect(source.cache.isFresh("a")).toBe(false);
    expect(await before).toBe(1);
    expect(await source.get()).toBe(2);
  });
});
