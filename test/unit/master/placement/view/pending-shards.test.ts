/** Tests when shards become due, and that waiting shards cost nothing. */
import { describe, expect, it } from "vitest";
import { limits } from "../../../../../src/master/placement/limits.js";
import {
  anyCapacity,
  PendingShards,
} from "../../../../../src/master/placement/view/pending-shards.js";
import { createRandom } from "../../../../../src/common/base/random.js";

const asleep = { waitsFor: [], atMs: undefined };

function drain(pending: PendingShards): string[] {
  const keys: string[] = [];
  for (let key = pending.next(); key !== undefined; key = pending.next()) {
    keys.push(key);
    pending.park(key, asleep);
  }
  return keys;
}

describe("the queue of shards to allocate", () => {
  it("returns shards by urgency, and in order of arrival if equally urgent", () => {
    const pending = new PendingShards();
    pending.touch("safe/0", 3);
    pending.touch("b/0", 1);
    pending.touch("lost/0", 0);
    pending.touch("a/0", 1);
    pending.touch("two/0", 2);
    expect(drain(pending)).toEqual(["lost/0", "b/0", "a/0", "two/0", "safe/0"]);
    expect(pending.hasReady).toBe(false);
  });

  it("reorders shards when their urgency changes", () => {
    const pending = new PendingShards();
    pending.touch("a/0", 2);
    pending.touch("b/0", 1);
    pending.touch("a/0", 0);
    expect(drain(pending)).toEqual(["a/0", "b/0"]);
  });

  it("returns each shard once, the most urgent first, after all shards are requeued", () => {
    const pending = new PendingShards();
    for (const key of ["a/0", "b/0", "c/0"]) pending.touch(key, 1);
    pending.touch("p/0", 0);
    drain(pending);
    pending.touchAll();
    pending.touch("c/0");
    expect(drain(pending)).toEqual(["p/0", "c/0", "a/0", "b/0"]);
    pending.touchAll();
    pending.forget("b/0");
    expect(drain(pending).sort()).toEqual(["a/0", "c/0", "p/0"]);
  });

  it("releases only a limited number of waiting shards when a node gains capacity", () => {
    const pending = new PendingShards();
    const keys = Array.from({ length: 20 }, (_, i) => `i/${String(i)}`);
    for (const key of keys) {
      pending.touch(key, 1);
      pending.park(key, { waitsFor: ["n1", "n2"], atMs: undefined });
    }
    pending.release("n3");
    expect(pending.hasReady).toBe(false);
    pending.release("n2");
    const first = drain(pending);
    expect(first).toEqual(keys.slice(0, limits.releasedPerRoomCountMax));
    pending.release("n1");
    expect(drain(pending)).toEqual(
      keys.slice(limits.releasedPerRoomCountMax, 2 * limits.releasedPerRoomCountMax),
    );
    pending.touch("x/0", 1);
    pending.park("x/0", { waitsFor: [anyCapacity], atMs: undefined });
    pending.release(anyCapacity);
    expect(drain(pending)).toEqual(["x/0"]);
  });

  it("releases a waiting shard at its retry time", () => {
    const pending = new PendingShards();
    for (const [key, atMs] of [
      ["a/0", 30],
      ["b/0", 10],
      ["c/0", 20],
    ] as const) {
      pending.touch(key, 1);
      pending.park(key, { waitsFor: [], atMs });
    }
    expect(pending.nextDueMs()).toBe(10);
    pending.touch("b/0");
    drain(pending);
    expect(pending.nextDueMs()).toBe(20);
    pending.releaseDue(30);
    expect(drain(pending)).toEqual(["c/0", "a/0"]);
    expect(pending.nextDueMs()).toBeUndefined();
  });

  it("retries every waiting shard periodically, whatever the shard waits for", () => {
    const pending = new PendingShards();
    const keys = Array.from({ length: 30 }, (_, i) => `i/${String(i)}`);
    for (const key of keys) pending.touch(key, 1);
    drain(pending);
    const seen = new Set<string>();
    for (let round = 0; round < 4; round += 1) {
      pending.releaseOldest();
      const looked = drain(pending);
      expect(looked.length).toBeLessThanOrEqual(limits.releasedPerRoomCountMax);
      for (const key of looked) seen.add(key);
    }
    expect(seen.size).toBe(30);
  });

  it("reports the earliest retry time of its shards after random changes", () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const random = createRandom(seed);
      const pending = new PendingShards();
      const times = new Map<string, number>();
      for (let step = 0; step < 500; step += 1) {
        const key = `i/${String(random.below(40))}`;
        const atMs = random.below(1_000);
        if (random.below(5) === 0) {
          pending.forget(key);
          times.delete(key);
        } else {
          pending.touch(key, 1);
          pending.park(key, { waitsFor: [], atMs });
          times.set(key, atMs);
        }
        const least = Math.min(...times.values());
        expect(pending.nextDueMs()).toBe(times.size === 0 ? undefined : least);
      }
      pending.releaseDue(500);
      const due = [...times].filter(([, atMs]) => atMs <= 500).map(([key]) => key);
      expect(drain(pending).sort()).toEqual(due.sort());
    }
  });
});
