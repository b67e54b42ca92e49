/** The lists in which a segment grows. */

/** An estimate of the memory that all lists of a segment need. */
export interface Cost {
  bytes: number;
}

/** Each new buffer has a fixed cost, so a short list grows in larger steps. */
export function grownLengthOf(length: number): number {
  return (length < 1024 ? 8 : 2) * length;
}

/** A list of numbers with up to 32 bits. */
export class NumberList {
  length = 0;
  #values: Uint32Array;

  constructor(capacityCount = 4) {
    this.#values = new Uint32Array(capacityCount);
  }

  /** Shares the memory of the list. */
  get values(): Uint32Array {
    return this.#values.subarray(0, this.length);
  }

  at(at: number): number {
    return this.#values[at] ?? 0;
  }

  set(at: number, value: number): void {
    this.#values[at] = value;
  }

  push(value: number): void {
    if (this.length === this.#values.length) {
      const larger = new Uint32Array(grownLengthOf(this.length));
      larger.set(this.#values);
      this.#values = larger;
    }
    this.#values[this.length++] = value;
  }
}
