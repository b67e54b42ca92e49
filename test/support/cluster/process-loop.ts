/** Runs all timers and callbacks of a simulated process, so that a test can pause or kill it. */
import type { Clock } from "../../../src/common/base/clock.js";

export class ProcessLoop {
  /** Wraps the given clock, so that timers go through `run`. */
  readonly clock: Clock;
  #state: "running" | "paused" | "ended" = "running";
  #heldCallbacks: (() => void)[] = [];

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
    else if (this.#state === "paused") this.#heldCallbacks.push(callback);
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

  /** Runs the callbacks that became due during the pause, in their original order. */
  resume(): void {
    this.#state = "running";
    const held = this.#heldCallbacks;
    this.#heldCallbacks = [];
    for (const callback of held) this.run(callback);
  }

  end(): void {
    this.#state = "ended";
    this.#heldCallbacks = [];
  }
}
