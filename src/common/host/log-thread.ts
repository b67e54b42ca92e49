/**
 * Sends log lines to a thread that writes them, so that the main thread never waits. If a line
 * cannot be written, or too many are waiting, it is dropped and counted.
 */
import { Worker } from "node:worker_threads";
import { logFlushMs, logQueueLengthMax, logStartMs } from "./limits.js";
import { threadProgram } from "./thread-program.js";
import { standardError } from "./line-writer.js";

/**
 * Positions of the counters in the array that both threads share. The counters have 32 bits and
 * wrap around.
 */
export const logCounter = {
  /** Number of characters that the thread has processed. */
  taken: 0,
  dropped: 1,
  /** 1 after the thread has started. */
  started: 2,
} as const;

export interface LogThreadOptions {
  readonly shared: SharedArrayBuffer;
  readonly fileDescriptor: number;
}

/**
 * The log thread continues to write if the main thread fails. Call `flush` before the process ends.
 */
export class LogThread {
  readonly #counters = new Int32Array(new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT));
  readonly #worker: Worker;
  #sentChars = 0;

  /** @param onRecovered Called with the number of lost lines once writing works again. */
  constructor(onRecovered: (droppedCount: number) => void, fileDescriptor: number = standardError) {
    const { url, options } = threadProgram("log-worker", import.meta.url);
    const workerData: LogThreadOptions = { shared: this.#counters.buffer, fileDescriptor };
    this.#worker = new Worker(url, { ...options, workerData });
    this.#worker.unref();
    this.#worker.on("message", onRecovered);
  }

  get droppedCount(): number {
    return Atomics.load(this.#counters, logCounter.dropped) >>> 0;
  }

  /** Urgent lines are sent even if the queue is full. */
  write(line: string, isUrgent: boolean): void {
    const waiting = (this.#sentChars - Atomics.load(this.#counters, logCounter.taken)) | 0;
    if (waiting + line.length > logQueueLengthMax && !isUrgent) {
      Atomics.add(this.#counters, logCounter.dropped, 1);
      return;
    }
    this.#sentChars = (this.#sentChars + line.length) | 0;
    this.#worker.postMessage(line);
  }

  /**
   * Blocks until all lines are written. Returns false if this takes too long: the thread can hang,
   * and then `process.exit` would wait for it.
   */
  flush(): boolean {
    Atomics.wait(this.#counters, logCounter.started, 0, logStartMs);
    const endMs = performance.now() + logFlushMs;
    for (;;) {
      const taken = Atomics.load(this.#counters, logCounter.taken);
      if (taken === this.#sentChars) return true;
      const leftMs = endMs - performance.now();
      if (leftMs <= 0) return false;
      Atomics.wait(this.#counters, logCounter.taken, taken, leftMs);
    }
  }
}
