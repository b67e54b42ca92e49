/** Runs a generator to its end. Returns its result, and the number of times that it yielded. */
import type { Steps } from "../../src/common/base/steps.js";

export function countedSteps<Result>(steps: Steps<Result>): {
  readonly result: Result;
  readonly stepsCount: number;
} {
  for (let stepsCount = 0; ; stepsCount += 1) {
    const step = steps.next();
    if (step.done === true) return { result: step.value, stepsCount };
  }
}
