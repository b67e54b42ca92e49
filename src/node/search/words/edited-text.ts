/** Replaces parts of a text, and converts offsets in the result to offsets in the input. */
import type { FilteredText } from "./components.js";

/** An edit has its start and end in the output, and then those in the input. */
const numbersPerEdit = 4;
/** Joining pieces early saves memory if a text has many edits. */
const piecesCountMax = 4096;

export class EditedText {
  readonly #input: string;
  #edits = new Int32Array(4 * numbersPerEdit);
  #editsCount = 0;
  #joined = "";
  #pieces: string[] = [];
  #copiedUntil = 0;
  #addedLength = 0;

  constructor(input: string) {
    this.#input = input;
  }

  /** Negative if the text has become shorter. */
  get addedLength(): number {
    return this.#addedLength;
  }

  /** Edits must come from left to right, and must not overlap. */
  replace(start: number, end: number, replacement: string): void {
    this.#pieces.push(this.#input.slice(this.#copiedUntil, start), replacement);
    this.#copiedUntil = end;
    if (this.#pieces.length >= piecesCountMax) {
      this.#joined += this.#pieces.join("");
      this.#pieces = [];
    }
    if (replacement.length === end - start) return;
    const at = numbersPerEdit * this.#editsCount++;
    if (at === this.#edits.length) {
      const old = this.#edits;
      this.#edits = new Int32Array(2 * at);
      this.#edits.set(old);
    }
    const outputStart = start + this.#addedLength;
    this.#edits.set([outputStart, outputStart + replacement.length, start, end], at);
    this.#addedLength += replacement.length - (end - start);
  }

  result(): FilteredText {
    const text = this.#joined + this.#pieces.join("") + this.#input.slice(this.#copiedUntil);
    return { text, originOf: (offset) => this.#originOf(offset) };
  }

  /** As in OpenSearch, an offset at a removed part moves to the end of that part. */
  #originOf(offset: number): number {
    const numberAt = (edit: number, field: number): number =>
      this.#edits[numbersPerEdit * edit + field] ?? 0;
    let [last, after] = [-1, this.#editsCount];
    while (after - last > 1) {
      const middle = (last + after) >> 1;
      if (numberAt(middle, 0) <= offset) last = middle;
      else after = middle;
    }
    if (last < 0) return offset;
    const [outputEnd, inputEnd] = [numberAt(last, 1), numberAt(last, 3)];
    if (offset >= outputEnd) return inputEnd + offset - outputEnd;
    return Math.min(numberAt(last, 2) + offset - numberAt(last, 0), inputEnd - 1);
  }
}
