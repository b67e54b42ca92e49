/** Limits the memory that one kind of work uses in all copies of a node together. */
import { smallWorkBytesMax } from "./limits.js";

export class ByteBudget {
  readonly #bytesMax: number;
  #usedBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Small work has a further quarter of the budget, so that large work cannot block it. */
  hasSpaceFor(bytes: number): boolean {
    return this.#usedBytes < (bytes <= smallWorkBytesMax ? 1.25 : 1) * this.#bytesMax;
  }

  /** Counts the bytes until the work has ended. */
  async holding<Result>(bytes: number, work: () => Promise<Result>): Promise<Result> {
    this.#usedBytes += bytes;
    try {
      return await work();
    } finally {
      this.#usedBytes -= bytes;
    }
  }
}
