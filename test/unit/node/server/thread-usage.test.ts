import { expect, it } from "vitest";

import { ThreadUsage } from "../../../../src/node/server/sqlite/thread-usage.js";
import { diceOf } from "../../../support/node/dice.js";

const durationsMs: Readonly<Record<string, number>> = { heavy: 400, medium: 40, light: 2 };

it.each([1, 2, 3])(
  "each copy keeps its order and gets its turn in a full queue (seed %i)",
  (seed) => {
    const { pick } = diceOf(seed);
    const usage = new ThreadUsage();
    const paths = Object.keys(durationsMs);
    const waiting = Array.from({ length: 30 }, () => ({ path: pick(paths), addedAtMs: 0 }));
    const usedMs = new Map<string, number>();
    for (let nowMs = 0; nowMs < 200_000;) {
      const at = usage.nextOf(waiting, nowMs);
      const { path } = waiting[at] ?? expect.unreachable();
      expect(waiting.findIndex((one) => one.path === path)).toBe(at);
      const durationMs = durationsMs[path] ?? 0;
      nowMs += durationMs;
      usage.add(path, durationMs, nowMs);
      usedMs.set(path, (usedMs.get(path) ?? 0) + durationMs);
      waiting.splice(at, 1);
      waiting.push({ path, addedAtMs: nowMs });
    }
    // In the order of arrival, the light copy would get less than 1 % of the time.
    for (const path of paths) expect(usedMs.get(path)).toBeGreaterThan(200_000 / 5);
  },
);
