/** Visits the keys of some groups. It copies only the bytes in which a key differs from the last one. */
import type { Key } from "../fields/keys.js";
import type { ByteReader } from "./bytes.js";
import type { KeyVisitor } from "./dictionary.js";
import { widthOf } from "./key-groups.js";

const plainBytes = new Uint8Array(256).map((_, byte) => byte);

export class KeyScanner {
  readonly #width: number;
  readonly #letters: Uint8Array;
  readonly #start: number;
  readonly #end: number;
  readonly #visit: KeyVisitor;
  #shared = new Uint32Array();
  #lengths = new Uint32Array();
  #key = new Uint8Array(64);

  /** Visits only the ordinals from `start` up to `end`. */
  constructor(alphabet: Key | undefined, start: number, end: number, visit: KeyVisitor) {
    this.#width = alphabet === undefined ? 8 : widthOf(alphabet);
    this.#letters =
      alphabet === undefined ? plainBytes : Uint8Array.from(alphabet, (one) => one.charCodeAt(0));
    this.#start = start;
    this.#end = end;
    this.#visit = visit;
  }

  /** @param first The ordinal of the first key in the group. */
  scan(reader: ByteReader, first: number, count: number): void {
    if (this.#shared.length < count)
      [this.#shared, this.#lengths] = [new Uint32Array(count), new Uint32Array(count)];
    reader.skipList(count);
    reader.skipList(count);
    reader.fill(this.#shared, count);
    const lengths = reader.fill(this.#lengths, count);
    for (let at = 0; at < count; at++)
      if ((lengths[at] ?? 0) > this.#key.length) this.#key = new Uint8Array(2 * (lengths[at] ?? 0));
    this.#visitKeys(reader, first, Math.min(count, this.#end - first));
  }

  #visitKeys({ buffer, at: offset }: ByteReader, first: number, count: number): void {
    const key = this.#key;
    const letters = this.#letters;
    const width = this.#width;
    const mask = (1 << width) - 1;
    const skippedCount = this.#start - first;
    for (let at = 0, from = offset, bits = 0, bitsCount = 0; at < count; at++) {
      const shared = this.#shared[at] ?? 0;
      const length = this.#lengths[at] ?? 0;
      for (let to = shared; to < length; to++, bits >>= width, bitsCount -= width) {
        if (bitsCount < width) {
          bits |= (buffer[from++] ?? 0) << bitsCount;
          bitsCount += 8;
        }
        key[to] = letters[bits & mask] ?? 0;
      }
      if (at >= skippedCount)
        this.#visit(key, at === skippedCount ? 0 : shared, length, first + at);
    }
  }
}
