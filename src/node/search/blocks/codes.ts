/**
 * Gives each different key a code, from 0 on. Building a segment spends much of its time here, so
 * this is not a Map: it keeps no strings, and rising keys need no table.
 */
import { randomInt } from "node:crypto";
import { type Key, keyOfText } from "../fields/keys.js";
import type { Cost } from "./collections.js";
import { bytesOfAscii, bytesOfKey, KeyList } from "./key-list.js";
import { orderOf } from "./key-order.js";

export interface SortedKeys {
  readonly keys: KeyList;
  /** The position in `keys` for each code. */
  readonly ordinals: Uint32Array;
}

/** For its entry in the table, its start, and its last slot. Lists are often half empty. */
export const bytesPerKey = 32;
/** An entry has the code plus 1, and a hash. */
const entryLength = 2;
/** No result depends on the seed. It keeps clients from choosing keys with the same hash. */
const seed = randomInt(2 ** 30);
const noTable = new Int32Array();

export class Codes {
  /** By code. */
  readonly keys: KeyList = new KeyList();
  readonly #cost: Cost;
  /** Empty while the keys rise. */
  #table = noTable;

  constructor(cost: Cost) {
    this.#cost = cost;
  }

  codeOf(key: Key): number {
    return this.codeOfBytes(bytesOfKey(key), 0, key.length);
  }

  /** Like {@link codeOf} for the key of a text. */
  codeOfText(text: string): number {
    const bytes = bytesOfAscii(text);
    return bytes === undefined
      ? this.codeOf(keyOfText(text))
      : this.codeOfBytes(bytes, 0, text.length);
  }

  codeOfBytes(bytes: Uint8Array, start: number, end: number): number {
    const { keys } = this;
    const { count } = keys;
    if (this.#table === noTable && count > 0) {
      const order = keys.compareAt(count - 1, bytes, start, end);
      if (order === 0) return count - 1;
      if (order > 0) this.#createTable();
    }
    const code = this.#table === noTable ? count : this.#findOrAdd(bytes, start, end, count);
    if (code < count) return code;
    keys.add(bytes, start, end);
    this.#cost.bytes += bytesPerKey + 2 * (end - start);
    if (this.#table !== noTable && 3 * entryLength * count > 2 * this.#table.length) this.#grow();
    return code;
  }

  /** Returns -1 for an unknown key. */
  find(key: Key): number {
    if (this.#table === noTable) this.#createTable();
    return this.#findOrAdd(bytesOfKey(key), 0, key.length, -1);
  }

  /** Returns a function from a position in these keys to a code. It adds only the requested keys. */
  translatorOf(keys: KeyList): (at: number) => number {
    const codes = new Int32Array(keys.count).fill(-1);
    return (at) => {
      const known = codes[at] ?? 0;
      if (known >= 0) return known;
      return (codes[at] = this.codeOfBytes(keys.bytes, keys.startAt(at), keys.startAt(at + 1)));
    };
  }

  /** Ends the use of the codes. */
  sorted(): SortedKeys {
    const { keys } = this;
    const ordinals = new Uint32Array(keys.count);
    if (this.#table === noTable) {
      for (let at = 0; at < ordinals.length; at++) ordinals[at] = at;
      return { keys, ordinals };
    }
    this.#table = noTable;
    const [order, sorted] = [orderOf(keys), new KeyList(keys.count, keys.startAt(keys.count))];
    for (let at = 0; at < order.length; at++) {
      ordinals[order[at] ?? 0] = at;
      sorted.addFrom(keys, order[at] ?? 0);
    }
    return { keys: sorted, ordinals };
  }

  #findOrAdd(bytes: Uint8Array, start: number, end: number, newCode: number): number {
    const hash = hashOf(bytes, start, end);
    const table = this.#table;
    let at = placeOf(hash, table);
    for (; table[at] !== 0; at = (at + entryLength) & (table.length - 1)) {
      const code = (table[at] ?? 0) - 1;
      if (table[at + 1] === hash && this.keys.compareAt(code, bytes, start, end) === 0) return code;
    }
    // With the code -1, the entry stays free.
    table[at] = newCode + 1;
    table[at + 1] = hash;
    return newCode;
  }

  #createTable(): void {
    const { keys } = this;
    this.#table = new Int32Array(entryLength << (33 - Math.clz32(keys.count | 2)));
    for (let code = 0; code < keys.count; code++)
      this.#findOrAdd(keys.bytes, keys.startAt(code), keys.startAt(code + 1), code);
  }

  #grow(): void {
    const old = this.#table;
    const table = new Int32Array((old.length < 1024 ? 4 : 2) * old.length);
    for (let from = 0; from < old.length; from += entryLength) {
      if (old[from] === 0) continue;
      let to = placeOf(old[from + 1] ?? 0, table);
      while (table[to] !== 0) to = (to + entryLength) & (table.length - 1);
      table[to] = old[from] ?? 0;
      table[to + 1] = old[from + 1] ?? 0;
    }
    this.#table = table;
  }
}

/** Each step waits for the one before it, so it takes four bytes. */
function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = seed ^ (end - start);
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const low = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
    const high = (bytes[at + 2] ?? 0) | ((bytes[at + 3] ?? 0) << 8);
    // With one product for all four, a change of the highest bit would not depend on the seed.
    hash =
      (Math.imul(hash ^ (hash >>> 15) ^ low, 0x9e3779b1) + Math.imul(high ^ seed, 0x85ebca6b)) | 0;
  }
  for (; at < end; at++) hash = Math.imul(hash ^ (hash >>> 15) ^ (bytes[at] ?? 0), 0x9e3779b1);
  hash = Math.imul(hash ^ (hash >>> 15), 0x9e3779b1);
  return hash ^ (hash >>> 16);
}

function placeOf(hash: number, { length }: Int32Array): number {
  return (hash << 1) & (length - 1);
}
