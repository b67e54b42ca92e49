/** Exponential backoff without jitter. */

/** Doubles `ms` a number of times, and limits the result to `maxMs`. */
export function doubledMs(ms: number, doublingsCount: number, maxMs: number = Infinity): number {
  return Math.min(ms * 2 ** doublingsCount, maxMs);
}

/**
 * Doubles the delay after each consecutive failure, from `minMs` to `maxMs`. A longer `Retry-After`
 * time of the server takes precedence.
 */
export class Backoff {
  readonly #minMs: number;
  readonly #maxMs: number;
  #failuresCount = 0;

  constructor({ minMs, maxMs }: { readonly minMs: number; readonly maxMs: number }) {
    this.#minMs = minMs;
    this.#maxMs = maxMs;
  }

  /** Counts a failure, and returns the delay before the next attempt. */
  nextMs(retryAfterMs = 0): number {
    const delayMs = doubledMs(this.#minMs, this.#failuresCount, this.#maxMs);
    this.#failuresCount += 1;
    return Math.max(delayMs, retryAfterMs);
  }

  reset(): void {
    this.#failuresCount = 0;
  }
}
