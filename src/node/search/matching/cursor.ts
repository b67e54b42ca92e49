/** Moves forward through the documents of a word, and through its positions in one of them. */
import type { WordList } from "../blocks/word-column.js";
import { seek } from "./slots.js";

export class Cursor {
  readonly list: WordList;
  /** The remaining occurrences in the present document. */
  next = 0;
  end = 0;
  readonly #offset: number;
  #positions: Uint32Array | undefined;
  #document = 0;

  /** @param offset The position of the word in the phrase. */
  constructor(list: WordList, offset: number) {
    this.list = list;
    this.#offset = offset;
  }

  /** The position at which the phrase would begin, for the next occurrence. */
  get start(): number {
    return ((this.#positions ??= this.list.positions())[this.next] ?? 0) - this.#offset;
  }

  /** The position of the next occurrence. */
  get position(): number {
    return this.start + this.#offset;
  }

  /** The document must have the word. */
  moveTo(slot: number): void {
    const { slots, ends } = this.list;
    const at = seek(slots, slot, this.#document);
    this.#document = at + 1;
    this.next = at === 0 ? 0 : (ends[at - 1] ?? 0);
    this.end = ends[at] ?? 0;
  }

  reaches(start: number): boolean {
    while (this.next < this.end && this.start < start) this.next++;
    return this.next < this.end && this.start === start;
  }
}
