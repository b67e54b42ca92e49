/** Counts the words that one part of an analyzer creates for one text. */
import { gramsPerTextMax, gramUnitsPerTextMax } from "./limits.js";

export class OutputLimit {
  #count = 0;
  #units = 0;

  get isExceeded(): boolean {
    return this.#count > gramsPerTextMax || this.#units > gramUnitsPerTextMax;
  }

  /** Counts a word. Returns false if it and all further words must be omitted. */
  admits(length: number): boolean {
    this.#count += 1;
    this.#units += length;
    return !this.isExceeded;
  }
}
