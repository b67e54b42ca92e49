import { describe, expect, it } from "vitest";

import { RateMeter } from "../../../../src/node/library/meters.js";
import { RecoveryPace, type PaceRules } from "../../../../src/node/devnode/simulated-hardware.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const { signal } = new AbortController();

function paceOf(rules: Partial<PaceRules>): { clock: VirtualClock; pace: RecoveryPace } {
  const clock = VirtualClock.repeatable();
  const all = { minMs: 0, bytesPerSec: 0, extraBytes: 0, failPercent: undefined, ...rules };
  return { clock, pace: new RecoveryPace(clock, all) };
}

/** The time at which a slow promise resolved, or its error. */
async function doneAt(clock: VirtualClock, work: Promise<void>): Promise<number | string> {
  let done: number | string | undefined;
  work.then(
    () => (done = clock.monotonicMs()),
    (error: unknown) => (done = String(error)),
  );
  await clock.advanceUntil(() => done !== undefined, 1_000_000);
  return done ?? "never";
}

describe("the simulation of slow shard recoveries", () => {
  it("adds no delay by default", async () => {
    const { clock, pace } = paceOf({});
    expect(await doneAt(clock, pace.advance(5, 10, signal))).toBe(0);
    expect(await doneAt(clock, pace.finish(signal))).toBe(0);
    expect(pace.share).toBe(1);
  });

  it("derives the duration from the simulated shard size and the byte rate", async () => {
    const { clock, pace } = paceOf({ bytesPerSec: 100, extraBytes: 900 });
    expect(pace.share).toBe(0);
    // 1000 bytes at 100 per second: a quarter of the stream is due after a quarter of 10 s.
    expect(await doneAt(clock, pace.advance(25, 100, signal))).toBe(2_500);
    expect(pace.share).toBeCloseTo(0.25);
    expect(await doneAt(clock, pace.advance(75, 100, signal))).toBe(10_000);
    expect(pace.share).toBe(1);
  });

  it("enforces a configured minimum duration even if there is nothing to copy", async () => {
    const { clock, pace } = paceOf({ minMs: 700, bytesPerSec: 1_000_000 });
    expect(await doneAt(clock, pace.finish(signal))).toBe(700);
  });

  it("adds no delay to a recovery that is already slow enough", async () => {
    const { clock, pace } = paceOf({ minMs: 500 });
    await clock.advance(2_000);
    expect(await doneAt(clock, pace.advance(1, 1, signal))).toBe(2_000);
  });

  it("injects a failure at the configured percentage of progress", async () => {
    const { clock, pace } = paceOf({ minMs: 1_000, failPercent: 40 });
    expect(await doneAt(clock, pace.advance(30, 100, signal))).toBe(300);
    expect(await doneAt(clock, pace.advance(30, 100, signal))).toContain("at 40 %");
    expect(clock.monotonicMs()).toBe(400);
    const late = paceOf({ failPercent: 100 });
    expect(await doneAt(late.clock, late.pace.advance(99, 100, signal))).toBe(0);
    expect(await doneAt(late.clock, late.pace.finish(signal))).toContain("at 100 %");
  });

  it("stops advancing the reported progress when a recovery is aborted", async () => {
    const { clock, pace } = paceOf({ minMs: 1_000 });
    const controller = new AbortController();
    const work = pace.finish(controller.signal);
    await clock.advance(250);
    controller.abort();
    await expect(work).rejects.toThrow("abort");
    pace.freeze();
    await clock.advance(5_000);
    expect(pace.share).toBe(0.25);
  });
});

describe("RateMeter", () => {
  it("converges to the events per second, and decays without events", () => {
    const meter = new RateMeter();
    for (let nowMs = 0; nowMs < 100_000; nowMs += 20) meter.note(nowMs);
    expect(meter.perSecond(100_000)).toBeCloseTo(50, 0);
    expect(meter.perSecond(110_000)).toBeCloseTo(50 / Math.E, 0);
    expect(meter.perSecond(400_000)).toBeLessThan(1e-9);
  });

  it("returns 0 before the first event", () => {
    expect(new RateMeter().perSecond(12_345)).toBe(0);
  });
});
