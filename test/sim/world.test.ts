/** Virtual time, simulated processes, and the isolation of a run. */
import { describe, expect, it } from "vitest";

import { createRandom } from "../../src/common/base/random.js";
import { isolated } from "./guard.js";
import { EventLoop } from "./event-loop.js";
import { World } from "./world.js";

const onward = (): boolean => false;

function loopIn(world: World, rate = 1): EventLoop {
  const faults = { rate, wallOffsetMs: 0 };
  const onTouched = (): void => undefined;
  const onThrown = (thrown: unknown): void => {
    throw thrown;
  };
  return new EventLoop(world, { random: createRandom(1), faults, onTouched, onThrown });
}

describe("the simulator's event loop", () => {
  it("runs events by time, and simultaneous events in the order of scheduling", async () => {
    const world = new World();
    const seen: string[] = [];
    for (const [delayMs, name] of [
      [5, "c"],
      [1, "a"],
      [5, "d"],
      [3, "b"],
    ] as const) {
      world.after(delayMs, () => seen.push(`${name}${String(world.nowMs)}`));
    }
    await world.run(10, onward);
    expect(seen).toEqual(["a1", "b3", "c5", "d5"]);
    expect(world.nowMs).toBe(10);
  });

  it("lets every promise settle before the next event", async () => {
    const world = new World();
    const seen: string[] = [];
    const chain = async (): Promise<void> => {
      for (let at = 0; at < 50; at += 1) await Promise.resolve();
      seen.push("settled");
    };
    world.after(1, () => {
      chain().catch(() => undefined);
    });
    world.after(1, () => seen.push("next"));
    await world.run(2, onward);
    expect(seen).toEqual(["settled", "next"]);
  });

  it("skips cancelled events, and all events after the loop is stopped", async () => {
    const world = new World();
    const seen: number[] = [];
    const cancelled = world.after(1, () => seen.push(1));
    cancelled.cancel();
    world.after(2, () => {
      world.stop();
    });
    world.after(3, () => seen.push(3));
    await world.run(10, onward);
    expect(seen).toEqual([]);
    expect(world.nowMs).toBe(2);
  });

  it("computes the same trace hash for two runs only if their events are the same", async () => {
    const traceOf = async (delaysMs: readonly number[]): Promise<string> => {
      const world = new World();
      for (const delayMs of delaysMs) world.after(delayMs, () => undefined);
      await world.run(100, onward);
      return world.trace.digest();
    };
    expect(await traceOf([1, 2, 3])).toBe(await traceOf([1, 2, 3]));
    expect(await traceOf([1, 2, 3])).not.toBe(await traceOf([1, 2, 3.5]));
  });
});

describe("a simulated process", () => {
  it("queues callbacks while it is paused, then runs them in order, one per event", async () => {
    const world = new World();
    const loop = loopIn(world);
    const seen: string[] = [];
    loop.pause();
    for (const name of ["a", "b", "c"]) {
      loop.run(() => {
        seen.push(name);
        Promise.resolve().then(
          () => seen.push(`${name} settled`),
          () => undefined,
        );
      });
    }
    await world.run(5, onward);
    expect(seen).toEqual([]);
    loop.resume();
    loop.run(() => seen.push("late"));
    await world.run(10, onward);
    expect(seen).toEqual(["a", "a settled", "b", "b settled", "c", "c settled", "late"]);
  });

  it("runs no callback after it has exited", async () => {
    const world = new World();
    const loop = loopIn(world);
    const seen: string[] = [];
    loop.clock.after(1, () => seen.push("timer"));
    loop.soon(() => seen.push("soon"));
    loop.end();
    loop.run(() => seen.push("call"));
    await world.run(10, onward);
    expect(seen).toEqual([]);
  });

  it("has a clock that can run faster than the simulation's global time", async () => {
    const world = new World();
    const loop = loopIn(world, 2);
    let firedMs = 0;
    loop.clock.after(100, () => {
      firedMs = world.nowMs;
    });
    await world.run(200, onward);
    expect(firedMs).toBeGreaterThanOrEqual(50);
    expect(firedMs).toBeLessThan(52);
    expect(loop.clock.monotonicMs()).toBe(400);
  });
});

describe("the simulator's guard against nondeterminism", () => {
  it.each([
    { label: "Date.now", touch: () => Date.now() },
    { label: "Math.random", touch: () => Math.random() },
    { label: "performance.now", touch: () => performance.now() },
    { label: "setTimeout", touch: () => setTimeout(() => undefined, 0) },
    { label: "setImmediate", touch: () => setImmediate(() => undefined) },
    { label: "crypto.randomUUID", touch: () => globalThis.crypto.randomUUID() },
  ])("blocks $label and reports its use", async ({ label, touch }) => {
    const touched: string[] = [];
    const attempt = isolated(
      async () => {
        await Promise.resolve();
        touch();
      },
      (text) => touched.push(text),
    );
    await expect(attempt).rejects.toThrow(label);
    expect(touched).toHaveLength(1);
    expect(touch()).toBeDefined();
  });

  it("reports the error that a real timer's callback throws", async () => {
    const touched: string[] = [];
    await isolated(
      async () => {
        await Promise.resolve();
        try {
          setImmediate(() => {
            throw new Error("the bug");
          });
        } catch {
          return;
        }
      },
      (text) => touched.push(text),
    );
    expect(touched[0]).toContain("the bug");
  });
});
