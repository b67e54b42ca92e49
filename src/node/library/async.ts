/** The limits on concurrency and the system clock that data nodes use. */
import type { Clock } from "../../common/base/clock.js";

/**
 * Runs asynchronous steps one at a time, in the order of the calls. A step that throws does not
 * stop later steps.
 */
export class Mutex {
  #last: Promise<void> = Promise.resolve();

  run<T>(step: () => Promise<T>): Promise<T> {
    const result = this.#last.then(step);
    this.#last = ended(result);
    return result;
  }

  /** Returns a function that queues `step`. All calls before the start of a run share that run. */
  shared<T>(step: () => Promise<T>): () => Promise<T> {
    let next: Promise<T> | undefined;
    const start = (): Promise<T> => {
      next = undefined;
      return step();
    };
    return () => (next ??= this.run(start));
  }

  idle(): Promise<void> {
    return this.#last;
  }
}

/** Resolves when a step has succeeded or failed. */
export function ended(step: Promise<unknown>): Promise<void> {
  return step.then(
    () => undefined,
    () => undefined,
  );
}

/** The timers of this clock do not keep the process alive: the node's listening socket does. */
export const nodeClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after: (delayMs, callback) => {
    const timer = setTimeout(callback, delayMs).unref();
    return {
      cancel: () => {
        clearTimeout(timer);
      },
    };
  },
};
