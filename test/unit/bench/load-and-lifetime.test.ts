/** Tests the counters of a load, and that everything started is stopped once, in reverse order. */
import { describe, expect, it } from "vitest";

import { Lifetime } from "../../bench/lifetime.js";
import { measure, warmUp } from "../../bench/load.js";

describe("a benchmark run", () => {
  it("counts failed calls separately from successful calls", async () => {
    let calls = 0;
    const result = await measure(
      [
        () => {
          calls += 1;
          return calls % 2 === 0 ? Promise.reject(new Error("even")) : Promise.resolve();
        },
      ],
      5,
    );
    expect(result.failedCount).toBe(Math.floor(calls / 2));
    expect(result.figures.perSecond).toBeGreaterThan(0);
  });

  it("fails with the error of the last call if no call succeeds", async () => {
    const refused = new Error("refused");
    const load = measure([() => Promise.reject(refused)], 5);
    await expect(load).rejects.toMatchObject({ message: "no call succeeded", cause: refused });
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
