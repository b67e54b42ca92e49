/**
 * The lifetime of a simulated process. After it ends, its timers never fire and the promises from
 * `whileAlive` never settle, so the interrupted code cannot continue.
 */
import { status } from "@grpc/grpc-js";

import type { Clock, TimerHandle } from "../../../src/common/base/clock.js";
import { CallError } from "../../../src/node/library/call-error.js";
import { errorOf } from "../limited-call.js";

export class ProcessLifetime {
  /** A clock whose timers are cancelled when the process ends. */
  readonly clock: Clock;
  readonly #timers = new Set<TimerHandle>();
  /** The `reject` function of each unfinished incoming call. */
  readonly #pendingRejects = new Set<(error: Error) => void>();
  #hasEnded = false;

  constructor(baseClock: Clock) {
    this.clock = {
      wallMs: () => baseClock.wallMs(),
      monotonicMs: () => baseClock.monotonicMs(),
      after: (delayMs, callback) => this.#after(baseClock, delayMs, callback),
    };
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Wraps a promise that the process awaits. The wrapper never settles after `end`. */
  whileAlive<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      promise.then(
        (value) => {
          if (!this.#hasEnded) resolve(value);
        },
        (error: unknown) => {
          if (!this.#hasEnded) reject(errorOf(error));
        },
      );
    });
  }

  /** Wraps an incoming call, so that its caller gets a connection reset if the process ends. */
  rejectOnEnd<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pendingRejects.add(reject);
      const forget = (): boolean => this.#pendingRejects.delete(reject);
      work.then(resolve, reject).then(forget, forget);
    });
  }

  end(): void {
    this.#hasEnded = true;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
    for (const reject of this.#pendingRejects) {
      reject(new CallError(status.UNAVAILABLE, "the connection was reset"));
    }
    this.#pendingRejects.clear();
  }

  #after(baseClock: Clock, delayMs: number, callback: () => void): TimerHandle {
    if (this.#hasEnded) return { cancel: () => undefined };
    const baseTimer = baseClock.after(delayMs, () => {
      this.#timers.delete(handle);
      callback();
    });
    const handle = {
      cancel: () => {
        this.#timers.delete(handle);
        baseTimer.cancel();
      },
    };
    this.#timers.add(handle);
    return handle;
  }
}
