/** Encodes responses as CBOR (RFC 8949), and converts CBOR request bodies to JSON text. */
import { ByteReader, type BinaryEncoding } from "./binary-json.js";

/**
 * Major types: the high three bits of the first byte of a value. The low five bits (`info`) are a
 * number below 24, or 24 to 27 if the number follows in 1, 2, 4 or 8 bytes.
 */
const major = { positive: 0, negative: 1, bytes: 2, text: 3, list: 4, map: 5, tag: 6 } as const;
/** Tags of integers with more than 64 bits. */
const bigTags = { positive: 2, negative: 3 } as const;
/** Length code of a string, list or map that continues until the byte `breakByte`. */
const indefinite = 31;
const breakByte = 0xff;

/** Encodes a major type with its number: an integer value, a length or a tag. */
function headOf(kind: number, count: bigint): Buffer {
  const first = kind << 5;
  if (count < 24n) return Buffer.of(first | Number(count));
  // The number follows in 2 ** power bytes: the fewest of 1, 2, 4 or 8 that can hold it.
  const power = [8n, 16n, 32n].filter((bits) => count >> bits > 0n).length;
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(count);
  return Buffer.concat([Buffer.of(first | (24 + power)), bytes.subarray(8 - 2 ** power)]);
}

function textBytes(text: string): Buffer {
  const bytes = Buffer.from(text);
  return Buffer.concat([headOf(major.text, BigInt(bytes.length)), bytes]);
}

function integerBytes(value: bigint): Buffer {
  const isNegative = value < 0n;
  const count = isNegative ? -1n - value : value;
  if (count >> 64n === 0n) return headOf(isNegative ? major.negative : major.positive, count);
  const digits = count.toString(16);
  const bytes = Buffer.from(digits.padStart(digits.length + (digits.length % 2), "0"), "hex");
  const tag = isNegative ? bigTags.negative : bigTags.positive;
  return Buffer.concat([
    headOf(major.tag, BigInt(tag)),
    headOf(major.bytes, BigInt(bytes.length)),
    bytes,
  ]);
}

export const cborEncoding: BinaryEncoding = {
  header: Buffer.alloc(0),
  brackets: {
    "{}": [Buffer.of(0xbf), Buffer.of(breakByte)],
    "[]": [Buffer.of(0x9f), Buffer.of(breakByte)],
  },
  literals: { false: Buffer.of(0xf4), true: Buffer.of(0xf5), null: Buffer.of(0xf6) },
  name: textBytes,
  text: textBytes,
  integer: integerBytes,
  double: (value) => {
    const bytes = Buffer.of(0xfb, 0, 0, 0, 0, 0, 0, 0, 0);
    bytes.writeDoubleBE(value, 1);
    return bytes;
  },
};

/** @throws RestError `parse_exception` */
export function cborToJson(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes, "CBOR");
  const text = valueText(reader, 0);
  if (!reader.isAtEnd) throw reader.fault("there is more than one value");
  return text;
}

function valueText(reader: ByteReader, level: number): string {
  reader.checkLevel(level);
  const first = reader.byte();
  const kind = first >> 5;
  const info = first & 31;
  switch (kind) {
    case major.positive:
      return String(countOf(reader, info));
    case major.negative:
      return String(-1n - countOf(reader, info));
    case major.bytes:
      return JSON.stringify(stringOf(reader, kind, info).toString("base64"));
    case major.text:
      return JSON.stringify(stringOf(reader, kind, info).toString());
    case major.list:
      return `[${membersOf(reader, info, () => valueText(reader, level + 1)).join(",")}]`;
    case major.map:
      return `{${membersOf(reader, info, () => memberText(reader, level + 1)).join(",")}}`;
    case major.tag:
      return taggedText(reader, countOf(reader, info), level);
    default:
      return literalOrFloatText(reader, info);
  }
}

function memberText(reader: ByteReader, level: number): string {
  if ((reader.peek() ?? 0) >> 5 !== major.text) throw reader.fault("a map key must be a string");
  return `${valueText(reader, level)}:${valueText(reader, level)}`;
}

/** Ignores all tags except those of big integers. */
function taggedText(reader: ByteReader, tag: bigint, level: number): string {
  const isBig = tag === BigInt(bigTags.positive) || tag === BigInt(bigTags.negative);
  if (!isBig) return valueText(reader, level + 1);
  const first = reader.byte();
  if (first >> 5 !== major.bytes) throw reader.fault("a bignum tag requires a byte string");
  const digits = stringOf(reader, major.bytes, first & 31).toString("hex");
  const count = BigInt(`0x${digits === "" ? "0" : digits}`);
  return String(tag === BigInt(bigTags.negative) ? -1n - count : count);
}

function literalOrFloatText(reader: ByteReader, info: number): string {
  if (info === 20) return "false";
  if (info === 21) return "true";
  if (info === 22 || info === 23) return "null";
  if (info === 25) return reader.doubleText(halfFloatOf(reader.take(2).readUInt16BE()));
  if (info === 26) return reader.doubleText(reader.take(4).readFloatBE());
  if (info === 27) return reader.doubleText(reader.take(8).readDoubleBE());
  throw reader.fault("unknown value type");
}

function halfFloatOf(bits: number): number {
  const sign = bits >> 15 === 1 ? -1 : 1;
  const exponent = (bits >> 10) & 31;
  const fraction = bits & 1023;
  if (exponent === 31) return fraction === 0 ? sign * Infinity : NaN;
  return exponent === 0
    ? sign * fraction * 2 ** -24
    : sign * (1024 + fraction) * 2 ** (exponent - 25);
}

function countOf(reader: ByteReader, info: number): bigint {
  if (info < 24) return BigInt(info);
  if (info > 27) throw reader.fault("invalid length encoding");
  return BigInt(`0x${reader.take(2 ** (info - 24)).toString("hex")}`);
}

/** Returns a text or byte string, which consists of several chunks if its length is indefinite. */
function stringOf(reader: ByteReader, kind: number, info: number): Buffer {
  if (info !== indefinite) return reader.take(Number(countOf(reader, info)));
  const parts: Buffer[] = [];
  for (let first = reader.byte(); first !== breakByte; first = reader.byte()) {
    if (first >> 5 !== kind) throw reader.fault("a string chunk has the wrong type");
    parts.push(reader.take(Number(countOf(reader, first & 31))));
  }
  return Buffer.concat(parts);
}

function membersOf(reader: ByteReader, info: number, next: () => string): readonly string[] {
  const members: string[] = [];
  if (info !== indefinite) {
    for (let left = countOf(reader, info); left > 0n; left -= 1n) members.push(next());
    return members;
  }
  while (reader.peek() !== breakByte) members.push(next());
  reader.byte();
  return members;
}
