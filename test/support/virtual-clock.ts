/** A fake clock for tests. By default, time stands still until a test advances it. */
import type { Clock, TimerHandle } from "../../src/common/base/clock.js";
import { endTurn } from "./end-turn.js";

interface Timer {
  readonly dueMs: number;
  readonly callback: () => void;
}

export class VirtualClock implements Clock {
  nowMs = 0; // Monotonic time.
  /** Added to the wall clock only, to imitate a wrong system time. */
  wallOffsetMs = 0;
  /** If true, each `monotonicMs` call takes 1 ms, so that loops with a time limit end. */
  ticksOnRead = false;
  /** Wall time when `nowMs` is 0. The real date keeps certificates and gRPC deadlines valid. */
  #wallStartMs = Date.now();
  #skipsWaits = false;
  #pausedUntilMs = 0;
  /** Sorted by descending due time, so the last one fires next. Ties fire in creation order. */
  readonly #timers: Timer[] = [];
  readonly #deferredCallbacks: (() => void)[] = [];

  /** A clock with a fixed date, for runs that must depend only on their seed. */
  static repeatable(nowMs = 0): VirtualClock {
    const clock = new VirtualClock();
    clock.#wallStartMs = 1_700_000_000_000;
    clock.nowMs = nowMs;
    return clock;
  }

  /** A clock whose timers fire at once, via `setImmediate`, and add their delay to `nowMs`. */
  static skippingWaits(): VirtualClock {
    const clock = new VirtualClock();
    clock.#skipsWaits = true;
    return clock;
  }

  get timersCount(): number {
    return this.#timers.length;
  }

  wallMs(): number {
    return this.#wallStartMs + this.nowMs + this.wallOffsetMs;
  }

  monotonicMs(): number {
    if (this.ticksOnRead) this.advanceSync(1);
    return this.nowMs;
  }

  after(delayMs: number, callback: () => void): TimerHandle {
    if (this.#skipsWaits) return this.#skipWait(delayMs, callback);
    const timer = { dueMs: this.nowMs + Math.max(0, delayMs), callback };
    // Binary search for the position in the sorted list.
    let low = 0;
    let high = this.#timers.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#timers[middle]?.dueMs ?? 0) > timer.dueMs) low = middle + 1;
      else high = middle;
    }
    this.#timers.splice(low, 0, timer);
    return {
      cancel: () => {
        const at = this.#timers.indexOf(timer);
        if (at >= 0) this.#timers.splice(at, 1);
      },
    };
  }

  /** A substitute for `setImmediate`. The callback runs in the next {@link settle}. */
  readonly defer = (callback: () => void): void => {
    this.#deferredCallbacks.push(callback);
  };

  /** Runs deferred callbacks and promise callbacks until none is left. No time passes. */
  async settle(): Promise<void> {
    do {
      for (const callback of this.#deferredCallbacks.splice(0)) callback();
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    } while (this.#deferredCallbacks.length > 0);
  }

  /** Fires the timers that are due within `byMs`, and calls `settle` after each. */
  async advance(byMs: number): Promise<void> {
    await this.advanceUntil(() => false, byMs);
  }

  /** Advances timer by timer until `isDone` is true. Returns false if `limitMs` passes first. */
  async advanceUntil(isDone: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.nowMs + limitMs;
    do {
      await this.settle();
      if (isDone()) return true;
    } while (this.#fireNextTimer(endMs));
    return false;
  }

  /** Like `advanceUntil`, and faster. No real timer fires meanwhile, and no real I/O ends. */
  simulateUntil(isDone: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.nowMs + limitMs;
    return new Promise((resolve, reject) => {
      // `endTurn` has no effect inside a promise callback.
      setImmediate(() => {
        try {
          resolve(this.#runTurns(isDone, endMs));
        } catch (thrown) {
          reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
        }
      });
    });
  }

  #runTurns(isDone: () => boolean, endMs: number): boolean {
    do {
      do {
        for (const callback of this.#deferredCallbacks.splice(0)) callback();
        endTurn();
      } while (this.#deferredCallbacks.length > 0);
      if (isDone()) return true;
    } while (this.#fireNextTimer(endMs));
    return false;
  }

  /** Like `advance`, but no promise callback runs between the timers. */
  advanceSync(byMs: number): void {
    const endMs = this.nowMs + byMs;
    while (this.#fireNextTimer(endMs));
  }

  /** Lets time pass without firing a timer, as in a blocked process. */
  stall(byMs: number): void {
    this.nowMs += byMs;
  }

  /** A clock with the same time, for a simulated process that a test can {@link pause}. */
  readonly pausable: Clock = {
    wallMs: () => this.wallMs(),
    monotonicMs: () => this.monotonicMs(),
    after: (delayMs, callback) => {
      const fire = (): void => {
        if (this.isPaused) timer = this.after(this.#pausedUntilMs - this.nowMs, fire);
        else callback();
      };
      let timer = this.after(delayMs, fire);
      return {
        cancel: () => {
          timer.cancel();
        },
      };
    },
  };

  get isPaused(): boolean {
    return this.nowMs < this.#pausedUntilMs;
  }

  /** Simulates SIGSTOP for `durationMs`. Delays only the timers of {@link pausable}. */
  pause(durationMs: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.nowMs + durationMs);
  }

  /** Resolves 0.01 ms after the pause, so that the delayed timers run first, as in real Node.js. */
  untilResumed(): Promise<void> {
    return new Promise((resolve) => {
      this.pausable.after(this.#pausedUntilMs - this.nowMs + 0.01, resolve);
    });
  }

  /** Fires the next timer. If none is due by `endMs`, advances to `endMs` and returns false. */
  #fireNextTimer(endMs: number): boolean {
    const next = this.#timers.at(-1);
    if (next === undefined || next.dueMs > endMs) {
      this.nowMs = Math.max(this.nowMs, endMs);
      return false;
    }
    this.#timers.pop();
    this.nowMs = Math.max(this.nowMs, next.dueMs);
    next.callback();
    return true;
  }

  #skipWait(delayMs: number, callback: () => void): TimerHandle {
    const immediate = setImmediate(() => {
      this.nowMs += delayMs;
      callback();
    });
    return {
      cancel: () => {
        clearImmediate(immediate);
      },
    };
  }
}

/** Returns a condition for `advanceUntil`: true once `promise` is resolved or rejected. */
export function settledProbe(promise: Promise<unknown>): () => boolean {
  let isSettled = false;
  const onSettled = (): void => {
    isSettled = true;
  };
  promise.then(onSettled, onSettled);
  return () => isSettled;
}
