/**
 * Lends memory for the bytes of a call. A message copies other memory twice, and both copies are
 * garbage that causes whole collections. The system provides a page only when it is first written.
 */
import { bufferOf } from "../../search/blocks/bytes.js";
import { sharedBufferBytes, sharedMessageBytesMin } from "../limits.js";

/** Returns the next bytes. They are valid until the loan ends. */
export type Allocate = (length: number) => Buffer;

export const allocateOwn: Allocate = (length) => Buffer.allocUnsafeSlow(length);

export class SharedBuffers {
  readonly #free: SharedArrayBuffer[] = [];
  #uncreatedCount: number;

  constructor(countMax: number) {
    this.#uncreatedCount = countMax;
  }

  /** `use` must settle only when no thread reads the bytes any more. */
  async lending<Result>(
    totalBytes: number,
    use: (allocate: Allocate) => Promise<Result>,
  ): Promise<Result> {
    const isSuitable = totalBytes >= sharedMessageBytesMin && totalBytes <= sharedBufferBytes;
    const memory = isSuitable ? this.#take() : undefined;
    if (memory === undefined) return use(allocateOwn);
    let end = 0;
    try {
      return await use((length) => Buffer.from(memory, (end += length) - length, length));
    } finally {
      this.#free.push(memory);
    }
  }

  #take(): SharedArrayBuffer | undefined {
    if (this.#free.length > 0 || this.#uncreatedCount === 0) return this.#free.pop();
    this.#uncreatedCount--;
    return new SharedArrayBuffer(sharedBufferBytes);
  }
}

/** Returns the parts one after the other. */
export function joined(parts: readonly (Uint8Array | undefined)[], allocate: Allocate): Buffer {
  const bytes = allocate(lengthOf(parts));
  let end = 0;
  // For shared memory, `set` copies one byte at a time.
  for (const part of parts) if (part !== undefined) end += bufferOf(part).copy(bytes, end);
  return bytes;
}

export function lengthOf(parts: readonly (Uint8Array | undefined)[]): number {
  return parts.reduce((sum, part) => sum + (part?.length ?? 0), 0);
}
