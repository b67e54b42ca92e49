/** Runs a generator of steps to its end, and counts the points at which it could have paused. */
import type { Steps } from "../../src/base/steps.js";

export function countedSteps<Result>(steps: Steps<Result>): {
  readonly result: Result;
  readonly stepsCount: number;
} {
  for (let stepsCount = 0; ; stepsCount += 1) {
    const step = steps.next();
    if (step.done === true) return { result: step.value, stepsCount };
  }
}
