/**
 * The reads, or the searches, of one primary. Only a few of them are in the engine at a time, so
 * that writes do not wait behind all of them. The size of a result is unknown in advance, so the
 * last result serves as an estimate for those that wait.
 */
import type { Clock } from "../../base/clock.js";
import { overloadedNode } from "../call-error.js";
import { busyMsMax, queuedReadBytesMax, runningReadsCountMax } from "./limits.js";

export class ReadQueue {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  #runningCount = 0;
  #lastBytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws CallError `RESOURCE_EXHAUSTED` if too much work waits, or this has waited too long. */
  async run<Result>(
    read: () => Promise<Result>,
    bytesOf: (result: Result) => number,
  ): Promise<Result> {
    const startMs = this.#clock.monotonicMs();
    if (this.#runningCount < runningReadsCountMax) this.#runningCount += 1;
    else await new Promise<void>((start) => this.#waiting.push(start));
    try {
      const isLate = this.#clock.monotonicMs() - startMs > busyMsMax;
      const isFull = this.#waiting.length * this.#lastBytes > queuedReadBytesMax;
      if (isLate || isFull) throw overloadedNode();
      const result = await read();
      this.#lastBytes = bytesOf(result);
      return result;
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#runningCount -= 1;
      next?.();
    }
  }
}
