/** Tests the counters of a load, and that everything started is stopped once, in reverse order. */
import { describe, expect, it } from "vitest";

import { Lifetime } from "./lifetime.js";
import { type Call, measure, warmUp } from "./load.js";

describe("a benchmark run", () => {
  it("counts each call", async () => {
    let calls = 0;
    const call = (): Promise<void> => {
      calls += 1;
      return Promise.resolve();
    };
    const result = await measure([call, call], 5);
    expect(result.callsCount).toBe(calls);
    expect(result.figures.perSecond).toBeGreaterThan(0);
  });

  it.each([
    ["a load", (call: Call) => measure([call], 60_000)],
    ["a warm-up", (call: Call) => warmUp([call], 10)],
  ])("fails if one call of %s fails", async (_, run) => {
    const refused = new Error("refused");
    let calls = 0;
    const call = (): Promise<void> => (++calls === 3 ? Promise.reject(refused) : Promise.resolve());
    await expect(run(call)).rejects.toBe(refused);
  });
});

describe("the warm-up of a benchmark", () => {
  it("makes the requested number of calls in total, not per client", async () => {
    let calls = 0;
    const call = (): Promise<void> => {
      calls += 1;
      return Promise.resolve();
    };
    await warmUp([call, call, call], 10);
    expect(calls).toBe(10);
  });
});

describe("the cleanup after a benchmark", () => {
  it("closes each resource once, newest first, even if one of them fails", async () => {
    const closed: string[] = [];
    const lifetime = new Lifetime();
    lifetime.add({ close: () => void closed.push("first") });
    lifetime.add({
      close: () => {
        closed.push("second");
        throw new Error("stuck");
      },
    });
    await expect(lifetime.close()).rejects.toThrow("could not end everything");
    await expect(lifetime.close()).rejects.toThrow("could not end everything");
    expect(closed).toEqual(["second", "first"]);
  });

  it("kills everything that can be killed on a forced stop", () => {
    let killed = 0;
    const lifetime = new Lifetime();
    lifetime.add({ close: () => undefined });
    lifetime.add({ close: () => undefined, killNow: () => void (killed += 1) });
    lifetime.killNow();
    expect(killed).toBe(1);
  });
});
