/** Runs long work in slices, so that one request delays neither heartbeats nor other requests. */
import { setImmediate as nextIteration } from "node:timers/promises";

import type { Clock } from "../../../common/base/clock.js";
import type { Steps } from "../../../common/base/steps.js";
import { Mutex } from "../../library/async.js";
import { itemsPerSliceCount, sliceMs } from "../limits.js";

const largeWork = new Mutex();

/**
 * Resolves in its own iteration of the event loop. Must precede work on a large text that cannot be
 * sliced: otherwise, that work for many requests could add up to one long pause.
 */
export function largeTurn(): Promise<void> {
  return largeWork.run(() => nextIteration());
}

/** @param isLarge If true, no other large work runs meanwhile, which limits their memory. */
export function runSliced<Result>(
  steps: Steps<Result>,
  clock: Pick<Clock, "monotonicMs">,
  isLarge = false,
): Promise<Result> {
  if (!isLarge) return runSlices(steps, clock);
  return largeWork.run(() => nextIteration().then(() => runSlices(steps, clock)));
}

async function runSlices<Result>(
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

/** For work that takes microseconds for each item. */
export async function forEachSliced<Item>(
  items: readonly Item[],
  use: (item: Item, position: number) => void,
): Promise<void> {
  for (const [at, item] of items.entries()) {
    if (at > 0 && at % itemsPerSliceCount === 0) await nextIteration();
    use(item, at);
  }
}
