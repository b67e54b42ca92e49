/**
 * Reads the fields of a protobuf message. For large and frequent responses, this is faster than the
 * generated decoders, which create new strings and objects each time.
 */

/** Methods throw a RangeError if the message is too short, except `skip` for fixed-size fields. */
export class ProtoBytes {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get at(): number {
    return this.#at;
  }

  get length(): number {
    return this.#bytes.length;
  }

  /** Returns false at `end`, and throws if the last field has crossed it. */
  hasFieldBefore(end: number): boolean {
    if (this.#at > end) throw tooShort();
    return this.#at < end;
  }

  /** Reads a small unsigned number: the tag of a field, or a length. */
  uint(): number {
    const byte = this.#byte();
    return byte < 0x80 ? byte : byte - 0x80 + 0x80 * this.uint();
  }

  /** Reads a varint as a signed integer, as the generated decoders do for int32 and int64. */
  int(): number {
    // Reads the 64 bits in groups of 28, 28 and 8, so that a JavaScript number holds each exactly.
    // `#varintGroup` adds `bits28` (2 ** 28) to a group of 28 bits if another group follows. In
    // negative numbers, the highest bit of the last group is set.
    const low = this.#varintGroup(4);
    if (low < bits28) return low;
    const middle = this.#varintGroup(4);
    if (middle < bits28) return low - bits28 + middle * bits28;
    const high = this.#varintGroup(2);
    const [a, b, c] = [low - bits28, middle - bits28, high % 0x100];
    if (c < 0x80) return a + bits28 * (b + bits28 * c);
    return -(bits28 - 1 - a + bits28 * (bits28 - 1 - b + bits28 * (0xff - c)) + 1);
  }

  bool(): boolean {
    return this.int() !== 0;
  }

  double(): number {
    const value = this.#bytes.readDoubleLE(this.#at);
    this.#at += 8;
    return value;
  }

  /** Reads a length prefix, and returns the position after the message or text. */
  end(): number {
    const length = this.uint();
    if (this.#at + length > this.#bytes.length) throw tooShort();
    return this.#at + length;
  }

  /** Reads a field with a length prefix, without copying it. */
  bytes(): Buffer {
    const end = this.end();
    const from = this.#at;
    this.#at = end;
    return this.#bytes.subarray(from, end);
  }

  /** Returns `guess` if the text equals it, which avoids an allocation. */
  text(guess: string): string {
    const end = this.end();
    const from = this.#at;
    this.#at = end;
    return this.#equalsAscii(guess, from, end) ? guess : this.#bytes.toString("utf8", from, end);
  }

  skip(tag: number): void {
    const wireType = tag % 8;
    if (wireType === 0) this.int();
    else if (wireType === 1) this.#at += 8;
    else if (wireType === 2) this.#at = this.end();
    else if (wireType === 5) this.#at += 4;
    else throw new RangeError(`wire type ${String(wireType)} is not supported`);
  }

  /**
   * Reads up to `countMax` bytes of a varint. If the varint has more bytes, the result has an extra
   * bit set, just above the bits that were read.
   */
  #varintGroup(countMax: number): number {
    let value = 0;
    let factor = 1;
    for (let count = 0; count < countMax; count += 1) {
      const byte = this.#byte();
      value += (byte % 0x80) * factor;
      if (byte < 0x80) return value;
      factor *= 0x80;
    }
    return value + factor;
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw tooShort();
    this.#at += 1;
    return byte;
  }

  #equalsAscii(text: string, from: number, end: number): boolean {
    if (text.length !== end - from) return false;
    for (let at = from; at < end; at += 1) {
      const byte = this.#bytes[at] ?? 0;
      if (byte >= 0x80 || text.charCodeAt(at - from) !== byte) return false;
    }
    return true;
  }
}

const bits28 = 2 ** 28;

function tooShort(): RangeError {
  return new RangeError("the message ends within a field");
}
