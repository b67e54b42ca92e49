/** Keys as bytes in one buffer. Millions of strings would keep the garbage collector busy. */
import type { Key } from "../fields/keys.js";
import { bufferOf } from "./bytes.js";
import { grownLengthOf, NumberList } from "./collections.js";

export class KeyList {
  /** Replaced when it grows. */
  bytes: Uint8Array;
  readonly #starts: NumberList;

  static of(keys: readonly Key[]): KeyList {
    const list = new KeyList();
    for (const key of keys) list.add(bytesOfKey(key), 0, key.length);
    return list;
  }

  /** Shares the memory of `bytes`, which has the keys one after the other. */
  static in(bytes: Uint8Array, lengths: Uint32Array): KeyList {
    const list = new KeyList(lengths.length, 0);
    list.bytes = bytes;
    for (let at = 0, end = 0; at < lengths.length; at++)
      list.#starts.push((end += lengths[at] ?? 0));
    return list;
  }

  constructor(capacityCount = 3, capacityBytes = 32) {
    this.bytes = new Uint8Array(capacityBytes);
    this.#starts = new NumberList(capacityCount + 1);
    this.#starts.push(0);
  }

  get count(): number {
    return this.#starts.length - 1;
  }

  /** A key ends at the start of the next one. The last key, too. */
  startAt(at: number): number {
    return this.#starts.at(at);
  }

  add(source: Uint8Array, start: number, end: number): void {
    let to = this.startAt(this.count);
    if (to + end - start > this.bytes.length) {
      const larger = new Uint8Array(grownLengthOf(to) + end - start);
      larger.set(this.bytes.subarray(0, to));
      this.bytes = larger;
    }
    const { bytes } = this;
    for (let from = start; from < end; from++) bytes[to++] = source[from] ?? 0;
    this.#starts.push(to);
  }

  addFrom(other: KeyList, at: number): void {
    this.add(other.bytes, other.startAt(at), other.startAt(at + 1));
  }

  keyAt(at: number): Key {
    return bufferOf(this.bytes).toString("latin1", this.startAt(at), this.startAt(at + 1));
  }

  /** Negative if the key at this position is lower than the other one. */
  compareAt(at: number, other: Uint8Array, start: number, end: number): number {
    const { bytes } = this;
    const ownEnd = this.startAt(at + 1);
    let own = this.startAt(at);
    let from = start;
    for (; own < ownEnd && from < end; own++, from++) {
      const difference = (bytes[own] ?? 0) - (other[from] ?? 0);
      if (difference !== 0) return difference;
    }
    return ownEnd - own - (end - from);
  }
}

const reused = new Uint8Array(1024);

/** The key is the start of the result, which the next call can overwrite. */
export function bytesOfKey(key: Key): Uint8Array {
  const bytes = key.length > reused.length ? new Uint8Array(key.length) : reused;
  for (let at = 0; at < key.length; at++) bytes[at] = key.charCodeAt(at);
  return bytes;
}

/** Like {@link bytesOfKey}. Returns undefined for other characters, and for a long text. */
export function bytesOfAscii(text: string): Uint8Array | undefined {
  if (text.length > reused.length) return undefined;
  let bits = 0;
  for (let at = 0; at < text.length; at++) bits |= reused[at] = text.charCodeAt(at);
  return bits < 0x80 ? reused : undefined;
}
