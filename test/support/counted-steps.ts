/** Counts the points at which a long computation can pause. */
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
