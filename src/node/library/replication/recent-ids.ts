/**
 * The IDs of the requests in the newest entries of a log. With them, a primary can tell without its
 * engine that a request is not a repetition.
 *
 * Invariant: it has each ID of the entries after `#startPosition`, up to `#endPosition`.
 */
import type { EncodedEntry } from "./messages.js";

const idsCountMax = 128;

export class RecentIds {
  /** The position of the last entry with each ID, the oldest first. */
  readonly #positions = new Map<string, number>();
  #startPosition = -1;
  #endPosition = -1;

  /** Must precede the other calls for each batch. Forgets all IDs if it has missed a change. */
  continueAt(endPosition: number): void {
    if (endPosition !== this.#endPosition) this.#restartAt(endPosition);
  }

  /** True only if no entry after this position has the ID. */
  isUnusedAfter(position: number, id: string): boolean {
    return position >= this.#startPosition && !this.#positions.has(id);
  }

  add(entries: readonly EncodedEntry[]): void {
    for (const { entry } of entries) {
      this.#endPosition = entry.start.position + 1;
      this.#note(entry.request_id);
    }
    for (const [id, position] of this.#positions) {
      if (this.#positions.size <= idsCountMax) break;
      this.#positions.delete(id);
      this.#startPosition = position;
    }
  }

  #note(id: string): void {
    this.#positions.delete(id);
    this.#positions.set(id, this.#endPosition);
  }

  #restartAt(position: number): void {
    this.#positions.clear();
    this.#startPosition = position;
    this.#endPosition = position;
  }
}
