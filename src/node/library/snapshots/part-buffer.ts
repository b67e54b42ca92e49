/**
 * Collects the pages of one part of a base at a time. A list of pages would live long enough to
 * need major garbage collections, which delay writes.
 */
import { encodeItems } from "./chain-format.js";

export class PartBuffer {
  #bytes = Buffer.alloc(0);
  #length = 0;

  /** The concatenation of two messages is a message with the items of both. */
  add(page: Uint8Array): void {
    const message = encodeItems([page]);
    const length = this.#length + message.length;
    if (length > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * length);
    this.#bytes.set(message, this.#length);
    this.#length = length;
  }

  /** The next call of {@link add} overwrites the result. */
  take(): Uint8Array {
    const content = this.#bytes.subarray(0, this.#length);
    this.#length = 0;
    return content;
  }
}
