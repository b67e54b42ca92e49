/** A sleep that can be cancelled. */
import type { CancelSignal } from "../base/cancel-signal.js";
import type { Clock } from "../base/clock.js";

/** Waits for `delayMs`, or until `signal` is aborted. Never rejects. */
export function pause(
  clock: Pick<Clock, "after">,
  delayMs: number,
  signal?: CancelSignal,
): Promise<void> {
  return new Promise((resolve) => {
    if (signal === undefined) {
      clock.after(delayMs, resolve);
      return;
    }
    const end = (): void => {
      timer.cancel();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const timer = clock.after(delayMs, end);
    signal.addEventListener("abort", end, { once: true });
    if (signal.aborted) end();
  });
}

/** Returns undefined if the work has not ended in time. The work itself continues. */
export function within<Result>(
  clock: Pick<Clock, "after">,
  waitMsMax: number,
  work: Promise<Result>,
): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(waitMsMax, () => {
      resolve(undefined);
    });
    const cancel = (): void => {
      timer.cancel();
    };
    work.then(resolve, reject).then(cancel, cancel);
  });
}
