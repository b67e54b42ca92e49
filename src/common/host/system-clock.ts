/** The clock of the operating system. */
import type { Clock, TimerHandle } from "../base/clock.js";

export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after: (delayMs, callback): TimerHandle => {
    const timer = setTimeout(callback, delayMs);
    return {
      cancel: () => {
        clearTimeout(timer);
      },
    };
  },
};

/** Runs the callback in the next iteration of the event loop. */
export function soon(callback: () => void): void {
  setImmediate(callback);
}
