/** A queue of keys, sorted by time, for shards and nodes that are due for a check. */
import { assertDefined } from "../../../common/base/assert.js";
import { limits } from "../limits.js";

interface Due {
  readonly key: string;
  readonly atMs: number;
}

/**
 * A min-heap in which `add` never removes a previous entry of the same key. The caller's `isValid`
 * must return true only for the time at which the key is now due. Invalid entries are skipped when
 * they reach the top, or removed by a sweep once the heap has doubled in size since the last sweep.
 */
export class TimeQueue {
  readonly #isValid: (key: string, atMs: number) => boolean;
  #heap: Due[] = [];
  #sweepAtLength = limits.timeQueueSweepCountMin;

  constructor(isValid: (key: string, atMs: number) => boolean) {
    this.#isValid = isValid;
  }

  add(key: string, atMs: number): void {
    if (this.#heap.length >= this.#sweepAtLength) this.#sweep();
    this.#push({ key, atMs });
  }

  /** Removes and returns the keys whose time is `nowMs` or earlier, earliest first. */
  takeDue(nowMs: number): string[] {
    const keys: string[] = [];
    for (let atMs = this.nextMs(); atMs !== undefined && atMs <= nowMs; atMs = this.nextMs()) {
      keys.push(this.#pop().key);
    }
    return keys;
  }

  nextMs(): number | undefined {
    for (let first = this.#heap[0]; first !== undefined; first = this.#heap[0]) {
      if (this.#isValid(first.key, first.atMs)) return first.atMs;
      this.#pop();
    }
    return undefined;
  }

  #sweep(): void {
    const valid = this.#heap.filter(({ key, atMs }) => this.#isValid(key, atMs));
    // A sorted array is a heap.
    this.#heap = valid.sort((a, b) => a.atMs - b.atMs);
    this.#sweepAtLength = Math.max(limits.timeQueueSweepCountMin, 2 * valid.length);
  }

  #push(due: Due): void {
    let at = this.#heap.push(due) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (this.#at(parent).atMs <= due.atMs) break;
      this.#heap[at] = this.#at(parent);
      at = parent;
    }
    this.#heap[at] = due;
  }

  #pop(): Due {
    const first = this.#at(0);
    const last = assertDefined(this.#heap.pop(), "the heap is not empty");
    if (this.#heap.length > 0) this.#sink(last);
    return first;
  }

  #sink(due: Due): void {
    const { length } = this.#heap;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= length) break;
      if (child + 1 < length && this.#at(child + 1).atMs < this.#at(child).atMs) child += 1;
      if (this.#at(child).atMs >= due.atMs) break;
      this.#heap[at] = this.#at(child);
      at = child;
    }
    this.#heap[at] = due;
  }

  #at(position: number): Due {
    return assertDefined(this.#heap[position], "the heap position exists");
  }
}
