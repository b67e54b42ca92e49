/** The time that each copy has recently spent in the threads of a pool. */
import { longCallMs, usageHalfLifeMs } from "./limits.js";

interface Usage {
  readonly usedMs: number;
  /** The end and the duration of the last call. */
  readonly endMs: number;
  readonly lastMs: number;
}

export class ThreadUsage {
  /** By path. */
  readonly #usages = new Map<string, Usage>();

  add(path: string, durationMs: number, nowMs: number): void {
    const usedMs = this.usedMs(path, nowMs) + durationMs;
    this.#usages.set(path, { usedMs, endMs: nowMs, lastMs: durationMs });
  }

  usedMs(path: string, nowMs: number): number {
    const usage = this.#usages.get(path);
    return usage === undefined ? 0 : usage.usedMs * 2 ** ((usage.endMs - nowMs) / usageHalfLifeMs);
  }

  hadLongCall(path: string): boolean {
    return (this.#usages.get(path)?.lastMs ?? 0) > longCallMs;
  }

  /**
   * Returns the position of the next call. A copy yields to later calls of other copies, but at most
   * for the time that it has used, so none starves. The calls of one copy keep their order.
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
      const dueMs = sinceMs + this.usedMs(path, nowMs);
      if (dueMs < nextDueMs) [next, nextDueMs] = [at, dueMs];
    }
    return next;
  }

  delete(path: string): void {
    this.#usages.delete(path);
  }
}
