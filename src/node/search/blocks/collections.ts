/** The lists in which a segment grows. */

/** An estimate of the memory that all lists of a segment need. */
export interface Cost {
  bytes: number;
}

/** A list of numbers with up to 32 bits. */
export class NumberList {
  length = 0;
  #values = new Uint32Array(4);

  /** Shares the memory of the list. */
  get values(): Uint32Array {
    return this.#values.subarray(0, this.length);
  }

  push(value: number): void {
    if (this.length === this.#values.length) {
      const larger = new Uint32Array(2 * this.length);
      larger.set(this.#values);
      this.#values = larger;
    }
    this.#values[this.length++] = value;
  }
}
