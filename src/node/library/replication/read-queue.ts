/**
 * The reads, or the searches, of one primary. Only a few of them are in the engine at a time, so
 * that writes do not wait behind all of them. The size of a result is unknown in advance, so the
 * median of the last few results serves as an estimate for those that wait.
 */
import type { Clock } from "../../../common/base/clock.js";
import { overloadedNode } from "../call-error.js";
import { busyMsMax, queuedReadBytesMax, runningReadsCountMax } from "./limits.js";

const sampledReadsCount = 5;

export class ReadQueue {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  readonly #runningCountMax: number;
  #runningCount = 0;
  readonly #lastSizes = Array.from({ length: sampledReadsCount }, () => 0);

  constructor(clock: Clock, runningCountMax: number = runningReadsCountMax) {
    this.#runningCountMax = runningCountMax;
    this.#clock = clock;
  }

  /** @throws CallError `RESOURCE_EXHAUSTED` if too much work waits, or this has waited too long. */
  async run<Result>(
    read: () => Promise<Result>,
    bytesOf: (result: Result) => number,
  ): Promise<Result> {
    if (this.#runningCount < this.#runningCountMax) this.#runningCount += 1;
    else await this.#turn();
    try {
      const waitingBytes = this.#waiting.size * this.#medianBytes;
      if (waitingBytes > queuedReadBytesMax) throw overloadedNode();
      const result = await read();
      this.#lastSizes.shift();
      this.#lastSizes.push(bytesOf(result));
      return result;
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#runningCount -= 1;
      next?.();
    }
  }

  get #medianBytes(): number {
    return this.#lastSizes.toSorted((a, b) => a - b)[Math.floor(sampledReadsCount / 2)] ?? 0;
  }

  #turn(): Promise<void> {
    return new Promise((resolve, reject) => {
      const start = (): void => {
        timer.cancel();
        this.#waiting.delete(start);
        resolve();
      };
      const timer = this.#clock.after(busyMsMax, () => {
        this.#waiting.delete(start);
        reject(overloadedNode());
      });
      this.#waiting.add(start);
    });
  }
}
