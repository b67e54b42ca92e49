/** The bounded queue beside a plain array. */
import { describe, expect, it } from "vitest";
import { AssertionError } from "../../../../src/common/base/assert.js";
import { BoundedQueue } from "../../../../src/common/base/bounded-queue.js";

describe("BoundedQueue", () => {
  it("keeps FIFO order after many more pushes than its capacity", () => {
    const queue = new BoundedQueue<number>(100);
    for (let n = 0; n < 100; n += 1) queue.push(n);
    for (let n = 100; n < 10_000; n += 1) {
      expect(queue.shift()).toBe(n - 100);
      expect(queue.push(n)).toBe(true);
    }
    expect(queue.push(0)).toBe(false);
    expect(queue.drain()).toEqual(Array.from({ length: 100 }, (_, n) => 9_900 + n));
    expect(queue.shift()).toBeUndefined();
    expect(queue.size).toBe(0);
  });

  it("rejects a capacity that is not a positive integer", () => {
    for (const capacity of [0, -1, 1.5, Number.NaN]) {
      expect(() => new BoundedQueue(capacity)).toThrow(AssertionError);
    }
    expect(new BoundedQueue(1).capacity).toBe(1);
  });
});
