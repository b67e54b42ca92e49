/** Runs all timers and callbacks of a simulated process, so that a test can pause or kill it. */
import type { Clock } from "../../../src/base/clock.js";

export class ProcessLoop {
  readonly clock: Clock;
  #state: "running" | "paused" | "ended" = "running";
  #delayed: (() => void)[] = [];

  constructor(clock: Clock) {
    this.clock = {
      wallMs: () => clock.wallMs(),
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, callback) =>
        clock.after(delayMs, () => {
          this.run(callback);
        }),
    };
  }

  get isRunning(): boolean {
    return this.#state === "running";
  }

  get hasEnded(): boolean {
    return this.#state === "ended";
  }

  /** Runs the callback now or, if paused, on `resume`. Drops it if the process has ended. */
  run(callback: () => void): void {
    if (this.#state === "running") callback();
    else if (this.#state === "paused") this.#delayed.push(callback);
  }

  /** Runs the callback in the next iteration of the event loop. */
  readonly soon = (callback: () => void): void => {
    setImmediate(() => {
      this.run(callback);
    });
  };

  pause(): void {
    this.#state = "paused";
  }

  /** Runs the timers and messages that the pause has delayed, in their original order. */
  resume(): void {
    this.#state = "running";
    const delayed = this.#delayed;
    this.#delayed = [];
    for (const callback of delayed) this.run(callback);
  }

  end(): void {
    this.#state = "ended";
    this.#delayed = [];
  }
}
