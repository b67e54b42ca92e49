/** The copies of one node that have open scrolls or points in time. A move would end those. */
import { limits } from "../limits.js";

export class OpenPoints {
  /** By allocation ID: the monotonic time since which each response has listed the copy. */
  #sinceMs: ReadonlyMap<string, number> = new Map();
  #awaitedUntilMs = -Infinity;

  /** Until the next response, or for a short time, each copy counts as having points. */
  awaitResponse(nowMs: number): void {
    this.#awaitedUntilMs = nowMs + limits.pointsResponseMs;
  }

  noteResponse(allocationIds: readonly string[], nowMs: number): void {
    this.#awaitedUntilMs = -Infinity;
    if (allocationIds.length + this.#sinceMs.size === 0) return;
    this.#sinceMs = new Map(allocationIds.map((id) => [id, this.#sinceMs.get(id) ?? nowMs]));
  }

  /** Returns the time after which a move for balance can ask again, or 0 if it may start. */
  waitMs(allocationId: string, nowMs: number): number {
    const sinceMs = this.#sinceMs.get(allocationId) ?? -Infinity;
    if (nowMs - sinceMs < limits.pointsWaitMsMax) return limits.pointsRecheckMs;
    return Math.max(0, this.#awaitedUntilMs - nowMs);
  }
}
