/**
 * The term at each position of a log: either a member's log in memory, or its durable part. The
 * entries are stored elsewhere, once for all members.
 */
import { assert } from "../../src/common/base/assert.js";
import type { Entry } from "../../src/master/raft/types.js";

export class LogMirror {
  /** Last position that only a snapshot holds. */
  floor = 0;
  floorTerm = 0;
  #terms: number[] = [];

  get last(): number {
    return this.floor + this.#terms.length;
  }

  get lastTerm(): number {
    return this.#terms.at(-1) ?? this.floorTerm;
  }

  /** Undefined when the position is not held. */
  termAt(logIndex: number): number | undefined {
    if (logIndex === this.floor) return this.floorTerm;
    return this.#terms[logIndex - this.floor - 1];
  }

  /** Appends entries; the first one's position truncates what is held from there on. */
  append(entries: readonly Pick<Entry, "logIndex" | "term">[]): void {
    for (const { logIndex, term } of entries) {
      assert(logIndex > this.floor && logIndex <= this.last + 1, "a log has no gap");
      // Setting the length is slow, even if it does not change.
      if (logIndex <= this.last) this.#terms.length = logIndex - this.floor - 1;
      this.#terms.push(term);
    }
  }

  /** Replaces the whole log with a snapshot. */
  reset(logIndex: number, term: number): void {
    this.floor = logIndex;
    this.floorTerm = term;
    this.#terms = [];
  }

  /** Drops a prefix that is no longer needed. */
  forget(logIndex: number): void {
    if (logIndex <= this.floor || logIndex > this.last) return;
    const term = this.termAt(logIndex) ?? 0;
    this.#terms = this.#terms.slice(logIndex - this.floor);
    this.floor = logIndex;
    this.floorTerm = term;
  }

  copy(): LogMirror {
    const copy = new LogMirror();
    copy.floor = this.floor;
    copy.floorTerm = this.floorTerm;
    copy.#terms = this.#terms.slice();
    return copy;
  }
}
