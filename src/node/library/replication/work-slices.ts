/**
 * Shares the main thread among the batches of all primaries. Without pauses between them, the node
 * would respond neither to the masters nor to other nodes.
 */
import type { Clock } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import { workPausePercent, workSliceMs } from "./limits.js";

export class WorkSlices {
  readonly #clock: Clock;
  #usedMs = 0;
  #pause: Promise<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True if no work may run before {@link next} has resolved. */
  get isSpent(): boolean {
    return this.#usedMs >= workSliceMs;
  }

  /** Other work can spend the next slice first, so the caller must check `isSpent` again. */
  next(): Promise<void> {
    this.#pause ??= pause(this.#clock, (this.#usedMs * workPausePercent) / 100).then(() => {
      this.#usedMs = 0;
      this.#pause = undefined;
    });
    return this.#pause;
  }

  run<Result>(work: () => Result): Result {
    const startMs = this.#clock.monotonicMs();
    const result = work();
    this.#usedMs += this.#clock.monotonicMs() - startMs;
    return result;
  }
}
