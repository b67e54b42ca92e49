/** Limits the number of steps that run at the same time. They start in the order of the calls. */

export class Slots {
  readonly #waiting = new Set<() => void>();
  #freeCount: number;

  constructor(count: number) {
    this.#freeCount = count;
  }

  /** Rejects at once if the signal is aborted before the step starts. */
  async run<Result>(signal: AbortSignal, step: () => Promise<Result>): Promise<Result> {
    signal.throwIfAborted();
    if (this.#freeCount > 0) this.#freeCount -= 1;
    else await this.#wait(signal);
    try {
      return await step();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#freeCount += 1;
      else next();
    }
  }

  #wait(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        this.#waiting.delete(end);
        signal.removeEventListener("abort", end);
        if (signal.aborted) reject(new Error("the work was cancelled"));
        else resolve();
      };
      this.#waiting.add(end);
      signal.addEventListener("abort", end);
    });
  }
}
