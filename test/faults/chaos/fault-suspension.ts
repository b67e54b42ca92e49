/**
 * Suspends new faults for steps that need a leader. Overlapping faults can leave the masters
 * without a majority for any length of time, above all while one of them has a wiped disk.
 */
import { suspendAfterMs } from "./limits.js";

export class FaultSuspension {
  /** For each running step, the time from which it suspends faults. */
  readonly #steps = new Set<{ readonly fromMs: number }>();

  /** While true, no fault starts. */
  get isActive(): boolean {
    return [...this.#steps].some(({ fromMs }) => performance.now() >= fromMs);
  }

  /** Runs `step`. If it takes longer than `afterMs`, no fault starts until it ends. */
  async ifSlow<T>(step: () => Promise<T>, afterMs: number = suspendAfterMs): Promise<T> {
    const running = { fromMs: performance.now() + afterMs };
    this.#steps.add(running);
    try {
      return await step();
    } finally {
      this.#steps.delete(running);
    }
  }
}
