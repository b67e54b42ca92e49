/** Runs long work in slices, so that one request delays neither heartbeats nor other requests. */
import { setImmediate as nextIteration } from "node:timers/promises";

import type { Clock } from "../../base/clock.js";
import type { Steps } from "../../base/steps.js";
import { sliceMs } from "../limits.js";

export async function runSliced<Result>(
  steps: Steps<Result>,
  clock: Pick<Clock, "monotonicMs">,
): Promise<Result> {
  for (;;) {
    const endMs = clock.monotonicMs() + sliceMs;
    do {
      const step = steps.next();
      if (step.done === true) return step.value;
    } while (clock.monotonicMs() < endMs);
    await nextIteration();
  }
}
