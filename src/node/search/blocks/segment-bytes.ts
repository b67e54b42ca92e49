/** Reads the parts of one segment, from a disk or from memory. */
import type { Buffer } from "node:buffer";
import { ByteReader, type Span } from "./bytes.js";
import { CachedParts, type PartCache } from "./part-cache.js";

export class SegmentBytes extends CachedParts {
  readonly read: (span: Span) => Buffer;

  static inMemory(cache: PartCache, bytes: Buffer): SegmentBytes {
    return new SegmentBytes(cache, ([start, length]) => bytes.subarray(start, start + length));
  }

  constructor(cache: PartCache, read: (span: Span) => Buffer) {
    super(cache);
    this.read = read;
  }

  /** The span must not be empty, because its start identifies it in the cache. */
  decoded<Part>(
    span: Span,
    decode: (reader: ByteReader) => Part,
    bytesOf: (part: Part) => number,
  ): Part {
    return this.get(span[0], () => decode(new ByteReader(this.read(span))), bytesOf);
  }
}
