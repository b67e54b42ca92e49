/**
 * Virtual time: one heap of events, which run one after the other. All promise callbacks run
 * between two events, so a run depends only on its seed. Each event is added to a hash, which shows
 * whether two runs of a seed were equal.
 */
import { assert } from "../../src/common/base/assert.js";
import type { TimerHandle } from "../../src/common/base/clock.js";
import { endTurn } from "../support/end-turn.js";

/** A scheduled event. */
class Occurrence implements TimerHandle {
  readonly timeMs: number;
  /** Events with equal times run in the order in which they were scheduled. */
  readonly order: number;
  run: (() => void) | undefined;

  constructor(timeMs: number, order: number, run: () => void) {
    this.timeMs = timeMs;
    this.order = order;
    this.run = run;
  }

  cancel(): void {
    this.run = undefined;
  }
}

/** A hash of all events, in two 32-bit halves. */
export class Trace {
  #a = 0x811c9dc5;
  #b = 0x01000193;

  /** Adds a number, with a precision of three decimal places. */
  add(value: number): void {
    const low = Math.floor(value * 1000) | 0;
    this.#a = Math.imul(this.#a ^ low, 0x01000193);
    this.#b = Math.imul(this.#b ^ (low + 0x9e37), 0x85ebca6b);
    this.#b ^= this.#b >>> 15;
  }

  addText(text: string): void {
    for (let at = 0; at < text.length; at += 1) this.add(text.charCodeAt(at) / 1000);
  }

  /** 16 hexadecimal digits. */
  digest(): string {
    const hex = (half: number): string => (half >>> 0).toString(16).padStart(8, "0");
    return hex(this.#a) + hex(this.#b);
  }
}

export class World {
  readonly trace: Trace = new Trace();
  #nowMs = 0;
  #orders = 0;
  #heap: Occurrence[] = [];
  #eventsCount = 0;
  #stopped = false;

  get nowMs(): number {
    return this.#nowMs;
  }

  get eventsCount(): number {
    return this.#eventsCount;
  }

  /** Calls back when `delayMs` have passed. */
  after(delayMs: number, run: () => void): TimerHandle {
    assert(delayMs >= 0, "nothing happens before now");
    const occurrence = new Occurrence(this.#nowMs + delayMs, this.#orders, run);
    this.#orders += 1;
    this.#push(occurrence);
    return occurrence;
  }

  /** Ends {@link run} after the present event. */
  stop(): void {
    this.#stopped = true;
  }

  /**
   * Runs the events up to `untilMs`. Calls `check` after each one, and stops if it returns true.
   */
  run(untilMs: number, check: () => boolean): Promise<void> {
    this.#stopped = false;
    return new Promise((resolve, reject) => {
      // `endTurn` has no effect inside a promise callback, so the events must run outside of one.
      nextTurn(() => {
        try {
          this.#runAll(untilMs, check);
          resolve();
        } catch (thrown) {
          reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
        }
      });
    });
  }

  #runAll(untilMs: number, check: () => boolean): void {
    while (!this.#isStopped()) {
      const next = this.#heap[0];
      if (next === undefined || next.timeMs > untilMs) break;
      this.#pop();
      const { run } = next;
      if (run === undefined) continue;
      assert(next.timeMs >= this.#nowMs, "time never goes back");
      this.#nowMs = next.timeMs;
      this.#eventsCount += 1;
      this.trace.add(next.timeMs);
      run();
      endTurn();
      if (check()) return;
    }
    if (!this.#isStopped()) this.#nowMs = Math.max(this.#nowMs, untilMs);
  }

  #isStopped(): boolean {
    return this.#stopped;
  }

  #push(occurrence: Occurrence): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(occurrence);
    while (at > 0) {
      const up = (at - 1) >> 1;
      const parent = heap[up];
      if (parent === undefined || !isBefore(occurrence, parent)) break;
      heap[at] = parent;
      at = up;
    }
    heap[at] = occurrence;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      const left = 2 * at + 1;
      const leftChild = heap[left];
      if (leftChild === undefined) break;
      const rightChild = heap[left + 1];
      const goesRight = rightChild !== undefined && isBefore(rightChild, leftChild);
      const child = goesRight ? rightChild : leftChild;
      if (!isBefore(child, last)) break;
      heap[at] = child;
      at = goesRight ? left + 1 : left;
    }
    heap[at] = last;
  }
}

function isBefore(a: Occurrence, b: Occurrence): boolean {
  return a.timeMs < b.timeMs || (a.timeMs === b.timeMs && a.order < b.order);
}

/** Saved before `isolated` blocks it. */
const nextTurn: typeof setImmediate = setImmediate;
