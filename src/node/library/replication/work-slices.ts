/**
 * Shares the main thread among the batches of all primaries. Without pauses between them, the node
 * would respond neither to the masters nor to other nodes.
 */
import type { Clock } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import { shortBatchMsMax, workPausePercent, workSliceMs } from "./limits.js";

export class WorkSlices {
  readonly #clock: Clock;
  readonly #batchesMs = new WeakMap<object, number>();
  #usedMs = 0;
  #pause: Promise<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * True if this batch must wait for {@link next}. One that has needed little time so far gets a
   * second slice, because a long batch would spend each new one first.
   */
  isSpentFor(batch: object): boolean {
    const isShort = (this.#batchesMs.get(batch) ?? 0) < shortBatchMsMax;
    return this.#usedMs >= (isShort ? 2 : 1) * workSliceMs;
  }

  /** Other work can spend the next slice first, so the caller must check again. */
  next(): Promise<void> {
    this.#pause ??= pause(this.#clock, (this.#usedMs * workPausePercent) / 100).then(() => {
      this.#usedMs = 0;
      this.#pause = undefined;
    });
    return this.#pause;
  }

  run<Result>(batch: object, work: () => Result): Result {
    const startMs = this.#clock.monotonicMs();
    const result = work();
    const durationMs = this.#clock.monotonicMs() - startMs;
    this.#usedMs += durationMs;
    const batchMs = this.#batchesMs.get(batch) ?? 0;
    if (batchMs < shortBatchMsMax) this.#batchesMs.set(batch, batchMs + durationMs);
    return result;
  }
}
