/**
 * The event loop of one simulated process. All callbacks of the process run through it, so the
 * process can be paused or killed, and its clock can be fast, slow or wrong.
 */
import { assert } from "../../src/common/base/assert.js";
import type { Clock } from "../../src/common/base/clock.js";
import type { Random } from "../../src/common/base/random.js";
import type { World } from "./world.js";

/** Delay until the next iteration of the event loop. */
const turnMs = 0.01;
/** Maximum time by which a timer is late. */
const timerSlackMs = 1;
/** Wall-clock time at the start of every run. */
export const epochWallMs = 1_750_000_000_000;

export interface ClockFaults {
  /** Speed of the clock. 1 is exact. */
  rate: number;
  /** Error of the wall clock. */
  wallOffsetMs: number;
}

export class EventLoop {
  readonly clock: Clock;
  /** Runs the callback in the next iteration. */
  readonly soon: (callback: () => void) => void;
  readonly #world: World;
  readonly #onTouched: () => void;
  readonly #onThrown: (thrown: unknown) => void;
  #state: "running" | "paused" | "ended" = "running";
  #held: (() => void)[] = [];
  #releasing = false;
  #lastTurnMs = 0;
  readonly #startedMs: number;
  #pausedMs = 0;
  #pausedAtMs = 0;

  constructor(
    world: World,
    deps: {
      readonly random: Random;
      readonly faults: ClockFaults;
      /** Called before each callback. */
      readonly onTouched: () => void;
      /** Called with an uncaught exception, which ends a real process. */
      readonly onThrown: (thrown: unknown) => void;
    },
  ) {
    this.#world = world;
    this.#onTouched = deps.onTouched;
    this.#onThrown = deps.onThrown;
    const { random, faults } = deps;
    const startedMs = world.nowMs;
    this.#startedMs = startedMs;
    this.clock = {
      wallMs: () => Math.floor(epochWallMs + world.nowMs * faults.rate + faults.wallOffsetMs),
      monotonicMs: () => (world.nowMs - startedMs) * faults.rate,
      after: (delayMs, callback) => {
        const lateMs = (random.below(1000) / 1000) * timerSlackMs;
        return world.after(Math.max(0, delayMs) / faults.rate + lateMs, () => {
          this.run(callback);
        });
      },
    };
    this.soon = (callback) => {
      // Callbacks run in the order in which they were scheduled.
      this.#lastTurnMs = Math.max(this.#lastTurnMs, world.nowMs) + turnMs / 100;
      world.after(this.#lastTurnMs - world.nowMs + turnMs, () => {
        this.run(callback);
      });
    };
  }

  get isRunning(): boolean {
    return this.#state === "running";
  }

  /** Time for which the process was not paused. */
  get runningMs(): number {
    const nowMs = this.#state === "paused" ? this.#pausedAtMs : this.#world.nowMs;
    return nowMs - this.#startedMs - this.#pausedMs;
  }

  get hasEnded(): boolean {
    return this.#state === "ended";
  }

  /** Runs the callback now, or after a pause. Drops it if the process has ended. */
  run(callback: () => void): void {
    if (this.#state === "ended") return;
    if (this.#state === "paused" || this.#releasing) {
      this.#held.push(callback);
      return;
    }
    this.#call(callback);
  }

  pause(): void {
    if (this.#state !== "running") return;
    this.#state = "paused";
    this.#pausedAtMs = this.#world.nowMs;
  }

  /** Runs the callbacks that became due during the pause, in their order. */
  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    this.#pausedMs += this.#world.nowMs - this.#pausedAtMs;
    this.#release();
  }

  end(): void {
    assert(this.#state !== "ended", "a process ends once");
    this.#state = "ended";
    this.#held = [];
  }

  #call(callback: () => void): void {
    this.#onTouched();
    try {
      callback();
    } catch (thrown) {
      this.#onThrown(thrown);
    }
  }

  /** Runs each held callback in a separate event. */
  #release(): void {
    const next = this.#held.shift();
    this.#releasing = next !== undefined;
    if (next === undefined) return;
    this.#world.after(turnMs, () => {
      if (this.#state !== "running") {
        if (this.#state === "paused") this.#held.unshift(next);
        this.#releasing = false;
        return;
      }
      this.#call(next);
      this.#release();
    });
  }
}
