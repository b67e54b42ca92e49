/** The collections in which a segment grows. They add estimates of their memory to one total. */
import type { Key } from "../fields/keys.js";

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

export interface SortedKeys {
  readonly keys: readonly Key[];
  /** The position in `keys` for each code. */
  readonly ordinals: Uint32Array;
}

const bytesPerText = 80;

/** Gives each different text a code, from 0 on. */
export class Codes {
  readonly #codes = new Map<string, number>();
  readonly #cost: Cost;

  constructor(cost: Cost) {
    this.#cost = cost;
  }

  codeOf(text: string): number {
    let code = this.#codes.get(text);
    if (code === undefined) {
      code = this.#codes.size;
      this.#codes.set(text, code);
      this.#cost.bytes += bytesPerText + text.length;
    }
    return code;
  }

  /** Ends the use of the codes. Different texts must have different keys. */
  sorted(keyOf: (text: string) => Key = (text) => text): SortedKeys {
    const keys = [...this.#codes.keys()].map(keyOf);
    this.#codes.clear();
    const order = keys.map((_, code) => code);
    order.sort((one, other) => ((keys[one] ?? "") < (keys[other] ?? "") ? -1 : 1));
    const ordinals = new Uint32Array(keys.length);
    for (let at = 0; at < order.length; at++) ordinals[order[at] ?? 0] = at;
    return { keys: order.map((code) => keys[code] ?? ""), ordinals };
  }
}
