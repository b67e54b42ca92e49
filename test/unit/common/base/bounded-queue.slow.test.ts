/** Compares the bounded queue with an array under random operations. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BoundedQueue } from "../../../../src/common/base/bounded-queue.js";

describe("BoundedQueue", () => {
  it("behaves like an array with a maximum length under random operations", async () => {
    const operation = fc.constantFrom("push", "push", "push", "shift", "shift", "drain");
    await fc.assert(
      fc.property(
        fc.array(operation, { maxLength: 400, size: "max" }),
        fc.integer({ min: 1, max: 150 }),
        (operations, capacity) => {
          const queue = new BoundedQueue<number>(capacity);
          let plain: number[] = [];
          for (const [n, each] of operations.entries()) {
            if (each === "push") {
              const fits = plain.length < capacity;
              expect(queue.push(n)).toBe(fits);
              if (fits) plain.push(n);
            } else if (each === "shift") {
              expect(queue.shift()).toBe(plain.shift());
            } else if (n % 50 === 0) {
              expect(queue.drain()).toEqual(plain);
              plain = [];
            }
            expect(queue.size).toBe(plain.length);
          }
        },
      ),
      { numRuns: 200, seed: 9 },
    );
  });
});
