/**
 * Encodes responses as Smile, Jackson's binary JSON, and converts Smile request bodies to JSON.
 * Each name or value starts with a token byte from the Smile specification, which gives its type
 * and, for short strings, its length.
 */
import type { Steps } from "../../../../common/base/steps.js";
import { httpBodyBytesMax } from "../../../../common/rest/limits.js";
import { ByteReader, JsonWriter, type BinaryEncoding } from "./binary-json.js";
import { magnitudeBytes } from "./binary-numbers.js";

const header = Buffer.from(":)\n");
/** Flags in the fourth byte of the header. */
const flags = { sharedNames: 1, sharedTexts: 2 } as const;
const textEnd = 0xfc;
const [objectStart, objectEnd, listStart, listEnd] = [0xfa, 0xfb, 0xf8, 0xf9] as const;
const backReferenceTableSize = 1024;

function joined(first: number, bytes: Uint8Array, ...last: readonly number[]): Buffer {
  return Buffer.concat([Buffer.of(first), bytes, Buffer.from(last)]);
}

function nameBytes(text: string): Buffer {
  const bytes = Buffer.from(text);
  const { length } = bytes;
  const isAscii = length === text.length;
  if (length === 0) return Buffer.of(0x20);
  if (isAscii && length <= 64) return joined(0x80 + length - 1, bytes);
  if (!isAscii && length <= 57) return joined(0xc0 + length - 2, bytes);
  return joined(0x34, bytes, textEnd);
}

function textBytes(text: string): Buffer {
  const bytes = Buffer.from(text);
  const { length } = bytes;
  const isAscii = length === text.length;
  if (length === 0) return Buffer.of(0x20);
  if (isAscii && length <= 64) return joined(0x40 + length - 1, bytes);
  if (!isAscii && length <= 65) return joined(0x80 + length - 2, bytes);
  return joined(isAscii ? 0xe0 : 0xe4, bytes, textEnd);
}

/**
 * Encodes a variable-length integer: 7 bits in each byte, but 6 in the last, whose top bit is set.
 */
function variableBytes(value: bigint): Buffer {
  const bytes = [0x80 | Number(value & 63n)];
  for (let left = value >> 6n; left > 0n; left >>= 7n) bytes.unshift(Number(left & 127n));
  return Buffer.from(bytes);
}

/** Splits `value` into `count` groups of 7 bits, one per byte, with the lowest bits last. */
function groupsOf(value: bigint, count: number): Buffer {
  const bytes = Buffer.alloc(count);
  for (let at = count - 1, left = value; at >= 0; at -= 1, left >>= 7n) {
    bytes[at] = Number(left & 127n);
  }
  return bytes;
}

function doubleBytes(value: number): Buffer {
  const bits = Buffer.alloc(8);
  bits.writeDoubleBE(value);
  return joined(0x29, groupsOf(bits.readBigUInt64BE(), 10));
}

/**
 * Encodes the number of bytes, and then their bits in groups of 7. The last group can be shorter,
 * and uses the low bits of its byte.
 */
function sevenBitBytes(bytes: Buffer): Buffer {
  const bits = Array.from(bytes, (byte) => byte.toString(2).padStart(8, "0")).join("");
  const groups = (bits.match(/.{1,7}/g) ?? []).map((group) => Number.parseInt(group, 2));
  return Buffer.concat([variableBytes(BigInt(bytes.length)), Buffer.from(groups)]);
}

/** Encodes an integer in two's complement, with the fewest bytes. */
function bigIntegerBytes(value: bigint): Buffer {
  // The zigzag form has the same number of bits, including the one for the sign.
  const bytes = Buffer.alloc(magnitudeBytes(toZigzag(value)).length);
  const low = magnitudeBytes(BigInt.asUintN(bytes.length * 8, value));
  low.copy(bytes, bytes.length - low.length);
  return sevenBitBytes(bytes);
}

function integerBytes(value: bigint): Buffer {
  if (BigInt.asIntN(64, value) !== value) return joined(0x26, bigIntegerBytes(value));
  const zigzag = toZigzag(value);
  if (zigzag < 32n) return Buffer.of(0xc0 + Number(zigzag));
  return joined(BigInt.asIntN(32, value) === value ? 0x24 : 0x25, variableBytes(zigzag));
}

export const smileEncoding: BinaryEncoding = {
  header: Buffer.concat([header, Buffer.of(0)]),
  brackets: {
    "{}": [Buffer.of(objectStart), Buffer.of(objectEnd)],
    "[]": [Buffer.of(listStart), Buffer.of(listEnd)],
  },
  literals: { null: Buffer.of(0x21), false: Buffer.of(0x22), true: Buffer.of(0x23) },
  name: nameBytes,
  text: textBytes,
  integer: integerBytes,
  double: doubleBytes,
  decimal: ({ digits, exponent }) =>
    joined(0x2a, Buffer.concat([variableBytes(toZigzag(-exponent)), bigIntegerBytes(digits)])),
};

/** @throws RestError `parse_exception` */
export function smileToJson(bytes: Uint8Array): Steps<string> {
  return new SmileReader(bytes).document();
}

class SmileReader {
  readonly #input: ByteReader;
  readonly #output = new JsonWriter();
  /**
   * Tables of the field names and short string values read so far, so that a later token (a back
   * reference) can repeat one by its position. A table is undefined if the header disables it.
   */
  #names: string[] | undefined;
  #texts: string[] | undefined;
  /**
   * Total length of the strings that back references have repeated. It is limited, because a small
   * body could otherwise expand to a huge text.
   */
  #referencedLength = 0;

  constructor(bytes: Uint8Array) {
    this.#input = new ByteReader(bytes, "Smile");
  }

  *document(): Steps<string> {
    const start = this.#input.take(header.length);
    if (!start.equals(header)) throw this.#input.fault("the header is missing");
    const options = this.#input.byte();
    if ((options & flags.sharedNames) !== 0) this.#names = [];
    if ((options & flags.sharedTexts) !== 0) this.#texts = [];
    yield* this.#value(0);
    // Some clients add a mark for the end of the document.
    if (this.#input.peek() === 0xff) this.#input.byte();
    if (!this.#input.isAtEnd) throw this.#input.fault("there is more than one value");
    return this.#output.text();
  }

  *#value(level: number): Steps<void> {
    const token = this.#input.byte();
    this.#input.checkLevel(level);
    if (token === objectStart || token === listStart) {
      yield* this.#collection(token === objectStart, level + 1);
      return;
    }
    const text = this.#text(token);
    this.#output.write(text === undefined ? this.#literal(token) : this.#input.quoted(text));
  }

  *#collection(isObject: boolean, level: number): Steps<void> {
    const end = isObject ? objectEnd : listEnd;
    this.#output.write(isObject ? "{" : "[");
    for (let isFirst = true; this.#input.peek() !== end; isFirst = false) {
      if (!isFirst) this.#output.write(",");
      if (isObject) this.#output.write(`${this.#input.quoted(this.#name(this.#input.byte()))}:`);
      yield* this.#value(level);
      if (this.#output.endsStep()) yield;
    }
    this.#input.byte();
    this.#output.write(isObject ? "}" : "]");
  }

  #name(token: number): string {
    if (token === 0x20) return "";
    if (token >= 0x30 && token <= 0x33)
      return this.#backReference(this.#names, this.#longReferenceIndex(token));
    if (token === 0x34) return remember(this.#names, this.#longString());
    if (token >= 0x40 && token <= 0x7f) return this.#backReference(this.#names, token - 0x40);
    if (token >= 0x80 && token <= 0xbf) return this.#shortString(this.#names, token - 0x80 + 1);
    if (token >= 0xc0 && token <= 0xf7) return this.#shortString(this.#names, token - 0xc0 + 2);
    throw this.#input.fault("expected a field name");
  }

  #text(token: number): string | undefined {
    if (token === 0x20) return "";
    if (token >= 0x01 && token <= 0x1f) return this.#backReference(this.#texts, token - 1);
    if (token >= 0xec && token <= 0xef)
      return this.#backReference(this.#texts, this.#longReferenceIndex(token));
    if (token >= 0x40 && token <= 0x7f) return this.#shortString(this.#texts, token - 0x40 + 1);
    if (token >= 0x80 && token <= 0xbf) return this.#shortString(this.#texts, token - 0x80 + 2);
    if (token === 0xe0 || token === 0xe4) return this.#longString();
    if (token === 0xe8) return this.#sevenBitData().toString("base64");
    if (token === 0xfd) return this.#input.take(Number(this.#variableInteger())).toString("base64");
    return undefined;
  }

  #longReferenceIndex(token: number): number {
    return ((token & 3) << 8) | this.#input.byte();
  }

  #shortString(known: string[] | undefined, bytesCount: number): string {
    return remember(known, this.#input.decode(this.#input.take(bytesCount)));
  }

  #longString(): string {
    return this.#input.decode(this.#input.takeUntil(textEnd));
  }

  #backReference(known: readonly string[] | undefined, number: number): string {
    const text = known?.[number];
    if (text === undefined) throw this.#input.fault("invalid back reference to a string");
    this.#referencedLength += text.length;
    if (this.#referencedLength > httpBodyBytesMax)
      throw this.#input.fault("back references expand beyond the body size limit");
    return text;
  }

  #literal(token: number): string {
    if (token === 0x21) return "null";
    if (token === 0x22) return "false";
    if (token === 0x23) return "true";
    if (token === 0x24 || token === 0x25) return String(fromZigzag(this.#variableInteger()));
    if (token === 0x28) return this.#input.floatText(this.#bits(5, 4).readFloatBE(), 32);
    if (token === 0x29) return this.#input.floatText(this.#bits(10, 8).readDoubleBE(), 64);
    if (token === 0x26) return this.#decimal(0n);
    if (token === 0x2a) return this.#decimal(-fromZigzag(this.#variableInteger()));
    if (token >= 0xc0 && token <= 0xdf) return String(fromZigzag(BigInt(token - 0xc0)));
    throw this.#input.fault("unknown value type");
  }

  /** Reads the digits of a big number, which are an integer in two's complement. */
  #decimal(exponent: bigint): string {
    const bytes = this.#sevenBitData();
    const digits = BigInt.asIntN(bytes.length * 8, this.#input.magnitudeOf(bytes));
    return this.#input.decimalText({ digits, exponent });
  }

  /** Reads the format of {@link sevenBitBytes}. */
  #sevenBitData(): Buffer {
    const bitsCount = Number(this.#variableInteger()) * 8;
    const groups = this.#input.take(Math.ceil(bitsCount / 7));
    const bytes = Buffer.alloc(bitsCount / 8);
    for (let at = 0, written = 0, bits = 0, heldCount = 0; at < groups.length; at += 1) {
      const width = Math.min(7, bitsCount - at * 7);
      bits = (bits << width) | ((groups[at] ?? 0) & ((1 << width) - 1));
      heldCount += width;
      if (heldCount < 8) continue;
      heldCount -= 8;
      bytes[written] = bits >> heldCount;
      written += 1;
    }
    return bytes;
  }

  #variableInteger(): bigint {
    let value = 0n;
    for (let count = 0; count < 10; count += 1) {
      const byte = this.#input.byte();
      if (byte >= 0x80) return (value << 6n) | BigInt(byte & 63);
      value = (value << 7n) | BigInt(byte);
    }
    throw this.#input.fault("the number is too long");
  }

  /** Reads `groupsCount` groups of 7 bits as one number, and returns its low `bytesCount` bytes. */
  #bits(groupsCount: number, bytesCount: number): Buffer {
    let value = 0n;
    for (const byte of this.#input.take(groupsCount)) value = (value << 7n) | BigInt(byte & 127);
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(BigInt.asUintN(64, value));
    return bytes.subarray(8 - bytesCount);
  }
}

function toZigzag(value: bigint): bigint {
  return value < 0n ? (-value << 1n) - 1n : value << 1n;
}

function fromZigzag(zigzag: bigint): bigint {
  return (zigzag & 1n) === 0n ? zigzag >> 1n : -(zigzag >> 1n) - 1n;
}

/** Adds the text to a table for back references, after emptying the table if it is full. */
function remember(known: string[] | undefined, text: string): string {
  if (known?.length === backReferenceTableSize) known.length = 0;
  known?.push(text);
  return text;
}
