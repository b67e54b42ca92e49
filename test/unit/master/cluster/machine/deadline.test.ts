/** Tests the deadline of a call: its expiry, waits within it, and the removal of listeners. */
import { describe, expect, it } from "vitest";

import { Deadline, isExpired } from "../../../../../src/master/cluster/machine/deadline.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

function never(): () => void {
  return () => undefined;
}

describe("the deadline of a call", () => {
  it("ends all pending waits at its deadline", async () => {
    const clock = new VirtualClock();
    const deadline = new Deadline({ deadlineMs: 100 }, clock);
    const waits = Promise.all([deadline.wait(never), deadline.wait(never)]);
    clock.advanceSync(99);
    expect(deadline.isOver).toBe(false);
    clock.advanceSync(1);
    expect(deadline.isOver).toBe(true);
    expect((await waits).every(isExpired)).toBe(true);
    expect(isExpired(await deadline.wait(never))).toBe(true);
  });

  it("expires when the caller's signal aborts, before or during a wait", async () => {
    const clock = new VirtualClock();
    const gone = new Deadline({ deadlineMs: undefined, signal: AbortSignal.abort() }, clock);
    expect(gone.isOver).toBe(true);
    const controller = new AbortController();
    const deadline = new Deadline({ deadlineMs: undefined, signal: controller.signal }, clock);
    const wait = deadline.wait(never);
    controller.abort();
    expect(isExpired(await wait)).toBe(true);
  });

  it("ends a pending wait when the caller invokes expire()", async () => {
    const deadline = new Deadline({ deadlineMs: undefined }, new VirtualClock());
    const wait = deadline.wait(never);
    deadline.expire();
    expect(isExpired(await wait)).toBe(true);
  });

  it("lets a wait finish only once, with the first result", async () => {
    const clock = new VirtualClock();
    const deadline = new Deadline({ deadlineMs: 100 }, clock);
    let announce: ((value: number) => void) | undefined;
    let stopped = 0;
    const wait = deadline.wait<number>((resolve) => {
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
    const deadline = new Deadline({ deadlineMs: 100 }, new VirtualClock());
    const wait = deadline.wait<number>((resolve) => {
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
    const deadline = new Deadline({ deadlineMs: 100 }, clock);
    const short = deadline.pause(60);
    clock.advanceSync(60);
    expect(await short).toBe(true);
    const long = deadline.pause(60);
    clock.advanceSync(40);
    expect(await long).toBe(false);
  });

  it("does not expire after close()", () => {
    const clock = new VirtualClock();
    const controller = new AbortController();
    const deadline = new Deadline({ deadlineMs: 100, signal: controller.signal }, clock);
    deadline.close();
    clock.advanceSync(1000);
    controller.abort();
    expect(deadline.isOver).toBe(false);
  });
});
