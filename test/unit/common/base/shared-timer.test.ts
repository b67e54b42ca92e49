/** Many alarms on one timer: order, cancelling, and that a later one never delays an earlier one. */
import { describe, expect, it } from "vitest";

import { SharedTimer } from "../../../../src/common/base/shared-timer.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

function harness(): { readonly clock: VirtualClock; readonly timer: SharedTimer; fired: string[] } {
  const clock = new VirtualClock();
  return { clock, timer: new SharedTimer(clock), fired: [] };
}

describe("a timer that is shared by many callbacks", () => {
  it("runs each callback on time, regardless of the order of scheduling", () => {
    const { clock, timer, fired } = harness();
    for (const ms of [8000, 50, 300]) timer.after(ms, () => fired.push(String(ms)));
    clock.advanceSync(49);
    expect(fired).toEqual([]);
    clock.advanceSync(1);
    expect(fired).toEqual(["50"]);
    clock.advanceSync(250);
    expect(fired).toEqual(["50", "300"]);
    clock.advanceSync(7700);
    expect(fired).toEqual(["50", "300", "8000"]);
  });

  it("skips a callback that was cancelled, even by another that was due at the same time", () => {
    const { clock, timer, fired } = harness();
    timer.after(10, () => {
      fired.push("first");
      second.cancel();
    });
    const second = timer.after(10, () => fired.push("second"));
    timer.after(5, () => fired.push("gone")).cancel();
    clock.advanceSync(20);
    expect(fired).toEqual(["first"]);
  });

  it("runs a callback that another callback scheduled", () => {
    const { clock, timer, fired } = harness();
    timer.after(10, () => {
      timer.after(5, () => fired.push("from within"));
    });
    timer.after(100, () => fired.push("late"));
    clock.advanceSync(15);
    expect(fired).toEqual(["from within"]);
    clock.advanceSync(100);
    timer.after(1, () => fired.push("again"));
    clock.advanceSync(1);
    expect(fired).toEqual(["from within", "late", "again"]);
  });
});
