/** Limits the speed of all recoveries of a node together. */
import type { Clock } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";

export class SpeedLimit {
  readonly #clock: Clock;
  readonly #bytesPerSec: number;
  /** The time at which all received bytes are within the limit. */
  #freeMs = -Infinity;

  /** 0 means no limit. */
  constructor(clock: Clock, bytesPerSec: number) {
    this.#clock = clock;
    this.#bytesPerSec = bytesPerSec;
  }

  /** Waits until more may follow these bytes, or until the signal is aborted. */
  async take(bytes: number, signal: AbortSignal): Promise<void> {
    if (this.#bytesPerSec === 0) return;
    const nowMs = this.#clock.monotonicMs();
    const costMs = (1000 * bytes) / this.#bytesPerSec;
    // The time in which the bytes were fetched and stored counts, too.
    this.#freeMs = Math.max(this.#freeMs + costMs, nowMs);
    if (this.#freeMs > nowMs) await pause(this.#clock, this.#freeMs - nowMs, signal);
  }
}
