/**
 * Gives each different text a code, from 0 on. Building a segment spends most of its time here, so
 * this is not a Map: a short text needs only one access to memory, and rising texts need none.
 */
import { randomInt } from "node:crypto";
import type { Key } from "../fields/keys.js";
import type { Cost } from "./collections.js";

export interface SortedKeys {
  readonly keys: readonly Key[];
  /** The position in `keys` for each code. */
  readonly ordinals: Uint32Array;
}

const bytesPerText = 80;
/** An entry has the code plus 1, a hash, and the last eight characters as two numbers. */
const entryLength = 4;
/** The lowest four bits of the hash have the length, or this value if the entry lacks a part of the text. */
const incomplete = 15;
/** No result depends on the seed. It keeps clients from choosing texts with the same hash. */
const seed = randomInt(2 ** 30);
const noTable = new Int32Array();

export class Codes {
  readonly #cost: Cost;
  readonly #texts: string[] = [];
  /** Empty while the texts rise. */
  #table = noTable;

  constructor(cost: Cost) {
    this.#cost = cost;
  }

  codeOf(text: string): number {
    const texts = this.#texts;
    const count = texts.length;
    if (this.#table === noTable && count > 0) {
      const last = texts[count - 1] ?? "";
      if (text === last) return count - 1;
      if (text < last) this.#createTable();
    }
    const code = this.#table === noTable ? count : this.#findOrAdd(text, count);
    if (code < count) return code;
    texts.push(text);
    this.#cost.bytes += bytesPerText + text.length;
    if (this.#table !== noTable && 3 * entryLength * count > 2 * this.#table.length) this.#grow();
    return code;
  }

  /** Ends the use of the codes. Different texts must have different keys. */
  sorted(keyOf?: (text: string) => Key): SortedKeys {
    const keys = keyOf === undefined ? this.#texts : this.#texts.map(keyOf);
    const order = new Uint32Array(keys.length);
    for (let at = 0; at < order.length; at++) order[at] = at;
    if (keyOf === undefined && this.#table === noTable) return { keys, ordinals: order };
    this.#table = noTable;
    sortByKeys(order, keys);
    const ordinals = new Uint32Array(keys.length);
    for (let at = 0; at < order.length; at++) ordinals[order[at] ?? 0] = at;
    return { keys: keys.map((_, at) => keys[order[at] ?? 0] ?? ""), ordinals };
  }

  #findOrAdd(text: string, newCode: number): number {
    let hash = seed;
    let high = 0;
    let low = 0;
    let allBits = 0;
    for (let at = 0; at < text.length; at++) {
      const unit = text.charCodeAt(at);
      hash = Math.imul(hash ^ (hash >>> 15) ^ unit, 0x9e3779b1);
      high = (high << 8) | (low >>> 24);
      low = (low << 8) | unit;
      allBits |= unit;
    }
    const length = text.length > 8 || allBits > 255 ? incomplete : text.length;
    hash = ((hash ^ (hash >>> 13)) << 4) | length;
    const table = this.#table;
    let at = placeOf(hash, table);
    for (; table[at] !== 0; at = (at + entryLength) & (table.length - 1)) {
      if (table[at + 1] !== hash || table[at + 2] !== high || table[at + 3] !== low) continue;
      const code = (table[at] ?? 0) - 1;
      if (length !== incomplete || this.#texts[code] === text) return code;
    }
    table[at] = newCode + 1;
    table[at + 1] = hash;
    table[at + 2] = high;
    table[at + 3] = low;
    return newCode;
  }

  #createTable(): void {
    this.#table = new Int32Array(entryLength << (33 - Math.clz32(this.#texts.length | 2)));
    for (const [code, text] of this.#texts.entries()) this.#findOrAdd(text, code);
  }

  #grow(): void {
    const old = this.#table;
    const table = new Int32Array(2 * old.length);
    for (let from = 0; from < old.length; from += entryLength) {
      if (old[from] === 0) continue;
      let to = placeOf(old[from + 1] ?? 0, table);
      while (table[to] !== 0) to = (to + entryLength) & (table.length - 1);
      for (let at = 0; at < entryLength; at++) table[to + at] = old[from + at] ?? 0;
    }
    this.#table = table;
  }
}

function placeOf(hash: number, { length }: Int32Array): number {
  return ((hash >>> 4) * entryLength) & (length - 1);
}

/** Compares numbers with the first six bytes, because strings are scattered in memory. */
function sortByKeys(order: Uint32Array, keys: readonly Key[]): void {
  const starts = new Float64Array(keys.length);
  for (let code = 0; code < keys.length; code++) {
    const key = keys[code] ?? "";
    let start = 0;
    for (let at = 0; at < 6; at++) start = 256 * start + (at < key.length ? key.charCodeAt(at) : 0);
    starts[code] = start;
  }
  order.sort((one, other) => {
    if (starts[one] !== starts[other]) return (starts[one] ?? 0) < (starts[other] ?? 0) ? -1 : 1;
    return (keys[one] ?? "") < (keys[other] ?? "") ? -1 : 1;
  });
}
