/** The clock of a process that can be paused: its timers wait, while time passes. */
import type { Clock, TimerHandle } from "../../../src/base/clock.js";

export class PausableClock implements Clock {
  readonly #clock: Clock;
  #pausedUntilMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isPaused(): boolean {
    return this.monotonicMs() < this.#pausedUntilMs;
  }

  pause(lastsMs: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.monotonicMs() + lastsMs);
  }

  /** Ends after the timers that the pause has delayed, because Node.js runs those first. */
  untilResumed(): Promise<void> {
    return new Promise((resolve) => {
      this.after(this.#pausedUntilMs - this.monotonicMs() + 0.01, resolve);
    });
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  after(delayMs: number, callback: () => void): TimerHandle {
    const fire = (): void => {
      if (this.isPaused) timer = this.#clock.after(this.#pausedUntilMs - this.monotonicMs(), fire);
      else callback();
    };
    let timer = this.#clock.after(delayMs, fire);
    return {
      cancel: () => {
        timer.cancel();
      },
    };
  }
}
