/** The time that each copy has recently spent in the threads of a pool. */
import { usageHalfLifeMs } from "./limits.js";

interface Usage {
  /** Older calls count less in both. */
  readonly usedMs: number;
  readonly callsCount: number;
  /** The end and the duration of the last call. */
  readonly endMs: number;
  readonly lastMs: number;
}

export class ThreadUsage {
  /** By path. */
  readonly #usages = new Map<string, Usage>();

  add(path: string, durationMs: number, nowMs: number): void {
    const { usedMs, callsCount } = this.#at(path, nowMs);
    const sums = { usedMs: usedMs + durationMs, callsCount: callsCount + 1 };
    this.#usages.set(path, { ...sums, endMs: nowMs, lastMs: durationMs });
  }

  /** The mean duration of its recent calls. It falls to 0 while the copy has none. */
  meanCallMs(path: string, nowMs: number): number {
    const { usedMs, callsCount } = this.#at(path, nowMs);
    return usedMs / Math.max(1, callsCount);
  }

  lastCallMs(path: string): number {
    return this.#usages.get(path)?.lastMs ?? 0;
  }

  /**
   * Returns the position of the next call. A copy yields to later calls of other copies, but at
   * most for the time that it has used, so none starves. The calls of one copy keep their order.
   *
   * @param waiting In the order of their arrival.
   */
  nextOf(waiting: readonly { path: string; addedAtMs: number }[], nowMs: number): number {
    let [next, nextDueMs] = [0, Infinity];
    const seen = new Set<string>();
    for (const [at, { path, addedAtMs }] of waiting.entries()) {
      if (addedAtMs >= nextDueMs) break;
      if (seen.has(path)) continue;
      seen.add(path);
      const sinceMs = Math.max(addedAtMs, this.#usages.get(path)?.endMs ?? 0);
      const dueMs = sinceMs + this.#at(path, nowMs).usedMs;
      if (dueMs < nextDueMs) [next, nextDueMs] = [at, dueMs];
    }
    return next;
  }

  delete(path: string): void {
    this.#usages.delete(path);
  }

  forgetIdle(nowMs: number): void {
    for (const [path, { endMs }] of this.#usages)
      if (nowMs - endMs > 10 * usageHalfLifeMs) this.#usages.delete(path);
  }

  #at(path: string, nowMs: number): Pick<Usage, "usedMs" | "callsCount"> {
    const { usedMs = 0, callsCount = 0, endMs = nowMs } = this.#usages.get(path) ?? {};
    const weight = 2 ** ((endMs - nowMs) / usageHalfLifeMs);
    return { usedMs: weight * usedMs, callsCount: weight * callsCount };
  }
}
