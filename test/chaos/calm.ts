/**
 * Suspends new faults for steps that need a leader. Overlapping faults can leave the masters
 * without a majority for any length of time, above all while one of them has a wiped disk.
 */
import { calmAfterMs } from "./limits.js";

export class Calm {
  /** The start time of each running step. */
  readonly #steps = new Set<{ readonly startMs: number }>();

  /** While true, no fault starts. */
  get isWanted(): boolean {
    return [...this.#steps].some(({ startMs }) => performance.now() - startMs >= calmAfterMs);
  }

  /** Runs `step`. If it takes longer than `calmAfterMs`, no fault starts until it ends. */
  async ifSlow<T>(step: () => Promise<T>): Promise<T> {
    const running = { startMs: performance.now() };
    this.#steps.add(running);
    try {
      return await step();
    } finally {
      this.#steps.delete(running);
    }
  }
}
