/** Tests the time budget of a call: its expiry, waits within it, and the removal of listeners. */
import { describe, expect, it } from "vitest";

import { Budget, isExpired } from "../../../../../src/master/cluster/machine/budget.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

function never(): () => void {
  return () => undefined;
}

describe("the time budget of a call", () => {
  it("ends all pending waits at its deadline", async () => {
    const clock = new VirtualClock();
    const budget = new Budget({ deadlineMs: 100 }, clock);
    const waits = Promise.all([budget.wait(never), budget.wait(never)]);
    clock.advanceSync(99);
    expect(budget.isOver).toBe(false);
    clock.advanceSync(1);
    expect(budget.isOver).toBe(true);
    expect((await waits).every(isExpired)).toBe(true);
    expect(isExpired(await budget.wait(never))).toBe(true);
  });

  it("expires when the caller's signal aborts, before or during a wait", async () => {
    const clock = new VirtualClock();
    const gone = new Budget({ deadlineMs: undefined, signal: AbortSignal.abort() }, clock);
    expect(gone.isOver).toBe(true);
    const controller = new AbortController();
    const budget = new Budget({ deadlineMs: undefined, signal: controller.signal }, clock);
    const wait = budget.wait(never);
    controller.abort();
    expect(isExpired(await wait)).toBe(true);
  });

  it("ends a pending wait when the caller invokes expire()", async () => {
    const budget = new Budget({ deadlineMs: undefined }, new VirtualClock());
    const wait = budget.wait(never);
    budget.expire();
    expect(isExpired(await wait)).toBe(true);
  });

  it("lets a wait finish only once, with the first result", async () => {
    const clock = new VirtualClock();
    const budget = new Budget({ deadlineMs: 100 }, clock);
    let announce: ((value: number) => void) | undefined;
    let stopped = 0;
    const wait = budget.wait<number>((resolve) => {
      announce = resolve;
      return () => {
        stopped += 1;
      };
    });
    announce?.(7);
    announce?.(8);
    clock.advanceSync(200);
    expect(await wait).toBe(7);
    expect(stopped).toBe(1);
  });

  it("lets a wait finish at once if the result is already available", async () => {
    let stopped = 0;
    const budget = new Budget({ deadlineMs: 100 }, new VirtualClock());
    const wait = budget.wait<number>((resolve) => {
      resolve(3);
      return () => {
        stopped += 1;
      };
    });
    expect(await wait).toBe(3);
    expect(stopped).toBe(1);
  });

  it("reports whether a sleep finished or was cut short by the deadline", async () => {
    const clock = new VirtualClock();
    const budget = new Budget({ deadlineMs: 100 }, clock);
    const short = budget.pause(60);
    clock.advanceSync(60);
    expect(await short).toBe(true);
    const long = budget.pause(60);
    clock.advanceSync(40);
    expect(await long).toBe(false);
  });

  it("does not expire after close()", () => {
    const clock = new VirtualClock();
    const controller = new AbortController();
    const budget = new Budget({ deadlineMs: 100, signal: controller.signal }, clock);
    budget.close();
    clock.advanceSync(1000);
    controller.abort();
    expect(budget.isOver).toBe(false);
  });
});
