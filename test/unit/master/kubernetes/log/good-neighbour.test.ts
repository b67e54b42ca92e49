/** Tests the load that a member puts on a shared API server, and when it backs off. */
import { describe, expect, it } from "vitest";
import {
  busyBatchesCount,
  busyMs,
  burstBytesMax,
  logReservedBytes,
  bytesPerSecond,
  deferMs,
} from "../../../../../src/master/kubernetes/limits.js";
import { OtherWriters } from "../../../../../src/master/kubernetes/log/log-writer.js";
import { RateBudget, WriteLimits } from "../../../../../src/master/kubernetes/log/write-limits.js";
import { ServerTime } from "../../../../../src/master/kubernetes/log/server-time.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

describe("a rate limiter", () => {
  it("allows an initial burst, and then only a fixed rate", () => {
    const clock = new VirtualClock();
    const budget = new RateBudget(clock, { perSecond: 10, burst: 5 });
    for (let no = 0; no < 5; no += 1) {
      expect(budget.waitMs()).toBe(0);
      budget.take(1);
    }
    expect(budget.waitMs()).toBeGreaterThan(0);
    budget.take(1);
    expect(budget.waitMs()).toBe(100);
    clock.advanceSync(101);
    expect(budget.waitMs()).toBe(0);
    clock.advanceSync(60_000);
    expect(budget.waitMs(4.9)).toBe(0);
    expect(budget.waitMs(5)).toBeGreaterThan(0);
  });
});

describe("a master's rate limit for writes to the API server", () => {
  it("temporarily rejects writes after too many bytes were sent", () => {
    const clock = new VirtualClock();
    const limits = new WriteLimits(clock);
    expect([limits.refusal, limits.waitMs]).toEqual([undefined, 0]);
    limits.onBatch(burstBytesMax + 2 * bytesPerSecond);
    expect(limits.refusal).toMatch(/1000000 bytes a second; try again in 2 s/);
    expect(limits.waitMs).toBe(2000);
    clock.advanceSync(2001);
    expect([limits.refusal, limits.waitMs]).toEqual([undefined, 0]);
  });

  it("allows 50 writes per second after an initial burst", () => {
    const clock = new VirtualClock();
    const limits = new WriteLimits(clock);
    let count = 0;
    for (let ms = 0; ms < 2000; ms += 1) {
      while (limits.waitMs === 0) {
        limits.onBatch(100);
        count += 1;
      }
      clock.advanceSync(1);
    }
    expect(count).toBeGreaterThan(115);
    expect(count).toBeLessThanOrEqual(126);
  });

  it("gives priority to a snapshot that blocks log writes", async () => {
    const clock = new VirtualClock();
    const limits = new WriteLimits(clock);
    await limits.beforeSnapshotBytes(burstBytesMax - logReservedBytes, false);
    const order: string[] = [];
    const patient = limits.beforeSnapshotBytes(1, false).then(() => order.push("patient"));
    await limits.beforeSnapshotBytes(1, true).then(() => order.push("urgent"));
    clock.advanceSync(10);
    await patient;
    expect(order).toEqual(["urgent", "patient"]);
  });
});

describe("a master's estimate of the API server's time", () => {
  const wallMs = 1_700_000_000_400;
  const second = (ms: number): number => Math.floor(ms / 1000) * 1000;

  it("is accurate to 150 ms from Date headers, even if the local clock is wrong", () => {
    const clock = new VirtualClock();
    const startMs = clock.monotonicMs();
    const time = new ServerTime(clock);
    for (let no = 0; no < 50; no += 1) {
      const askedMs = clock.monotonicMs();
      clock.advanceSync(7);
      const dateMs = second(wallMs + clock.monotonicMs() - startMs);
      clock.advanceSync(6);
      time.onResponse(dateMs, askedMs);
      clock.advanceSync(131);
    }
    const trueMs = wallMs + clock.monotonicMs() - startMs;
    expect(Math.abs(time.wallMs() - trueMs)).toBeLessThan(150);
  });

  it("is not adjusted by a matching Date header", () => {
    const clock = new VirtualClock();
    const time = new ServerTime(clock);
    const before = time.wallMs();
    time.onResponse(second(before), clock.monotonicMs());
    expect(time.wallMs()).toBe(before);
  });
});

describe("a follower master", () => {
  it("leaves writing to the shared log to a busy leader for up to 1 s", () => {
    const clock = new VirtualClock();
    let isLeaderElsewhere = true;
    const others = new OtherWriters(clock, () => isLeaderElsewhere);
    for (let no = 1; no < busyBatchesCount; no += 1) others.onBatch();
    expect(others.isLeaderBusy).toBe(false);
    others.onBatch();
    expect([others.isLeaderBusy, others.mustLeaveToLeader]).toEqual([true, false]);
    others.leaveToLeader();
    expect(others.mustLeaveToLeader).toBe(true);
    isLeaderElsewhere = false;
    expect(others.mustLeaveToLeader).toBe(false);
    isLeaderElsewhere = true;
    clock.advanceSync(busyMs);
    expect([others.isLeaderBusy, others.mustLeaveToLeader]).toEqual([false, false]);
    expect(others.wroteWithin(busyMs + 1)).toBe(true);
    expect(others.wroteWithin(busyMs)).toBe(false);
    for (let no = 0; no < busyBatchesCount; no += 1) others.onBatch();
    expect(others.mustLeaveToLeader).toBe(true);
    clock.advanceSync(deferMs);
    for (let no = 0; no < busyBatchesCount; no += 1) others.onBatch();
    expect(others.mustLeaveToLeader).toBe(false);
  });
});
