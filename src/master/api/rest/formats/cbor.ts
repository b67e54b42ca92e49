/** Encodes responses as CBOR (RFC 8949), and converts CBOR request bodies to JSON text. */
import type { Steps } from "../../../../common/base/steps.js";
import { ByteReader, JsonWriter, type BinaryEncoding } from "./binary-json.js";
import { magnitudeBytes } from "./binary-numbers.js";

/**
 * Major types: the high three bits of the first byte of a value. The low five bits (`info`) are a
 * number below 24, or 24 to 27 if the number follows in 1, 2, 4 or 8 bytes.
 */
const major = { positive: 0, negative: 1, bytes: 2, text: 3, list: 4, map: 5, tag: 6 } as const;
/** Tags of integers with more than 64 bits. */
const bigTags = { positive: 2, negative: 3 } as const;
/** Tag of a list with an exponent of ten and an integer. */
const decimalTag = 4n;
/** First byte of a list with two items. */
const pairStart = 0x82;
/** Length code of a string, list or map that continues until the byte `breakByte`. */
const indefinite = 31;
const breakByte = 0xff;
const chunksPerStepCount = 64;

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
  const bytes = magnitudeBytes(count);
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
  decimal: ({ digits, exponent }) =>
    Buffer.concat([
      headOf(major.tag, decimalTag),
      Buffer.of(pairStart),
      integerBytes(exponent),
      integerBytes(digits),
    ]),
};

/** @throws RestError `parse_exception` */
export function* cborToJson(bytes: Uint8Array): Steps<string> {
  const reader = new ByteReader(bytes, "CBOR");
  const writer = new JsonWriter();
  yield* writeValue(reader, writer, 0);
  if (!reader.isAtEnd) throw reader.fault("there is more than one value");
  return writer.text();
}

function* writeValue(reader: ByteReader, writer: JsonWriter, level: number): Steps<void> {
  reader.checkLevel(level);
  const first = reader.byte();
  const kind = first >> 5;
  const info = first & 31;
  if (kind === major.list || kind === major.map) {
    yield* writeCollection(reader, writer, first, level + 1);
  } else if (kind === major.bytes || kind === major.text) {
    const bytes = yield* stringOf(reader, first);
    const text = kind === major.text ? reader.decode(bytes) : bytes.toString("base64");
    writer.write(reader.quoted(text));
  } else if (kind === major.tag) {
    yield* writeTagged(reader, writer, countOf(reader, info), level);
  } else {
    const isInteger = kind === major.positive || kind === major.negative;
    writer.write(isInteger ? String(integerOf(reader, first)) : literalOrFloatText(reader, info));
  }
}

function* writeCollection(
  reader: ByteReader,
  writer: JsonWriter,
  first: number,
  level: number,
): Steps<void> {
  const isMap = first >> 5 === major.map;
  const count = (first & 31) === indefinite ? undefined : Number(countOf(reader, first & 31));
  writer.write(isMap ? "{" : "[");
  for (let at = 0; count === undefined ? reader.peek() !== breakByte : at < count; at += 1) {
    if (at > 0) writer.write(",");
    if (isMap) writer.write(`${reader.quoted(yield* keyOf(reader))}:`);
    yield* writeValue(reader, writer, level);
    if (writer.endsStep()) yield;
  }
  if (count === undefined) reader.byte();
  writer.write(isMap ? "}" : "]");
}

/** Like OpenSearch, converts integers and byte strings to text. */
function* keyOf(reader: ByteReader): Steps<string> {
  const first = reader.byte();
  if (first >> 5 <= major.negative) return String(integerOf(reader, first));
  if (first >> 5 > major.text) throw reader.fault("a map key must be a string or an integer");
  return reader.decode(yield* stringOf(reader, first));
}

/** Ignores all tags except those of big integers and decimal fractions. */
function* writeTagged(
  reader: ByteReader,
  writer: JsonWriter,
  tag: bigint,
  level: number,
): Steps<void> {
  if (isBigTag(tag)) {
    writer.write(reader.decimalText({ digits: yield* bigIntegerOf(reader, tag), exponent: 0n }));
  } else if (tag === decimalTag) {
    if (reader.byte() !== pairStart) throw reader.fault(invalidDecimal);
    const exponent = yield* decimalPartOf(reader);
    writer.write(reader.decimalText({ exponent, digits: yield* decimalPartOf(reader) }));
  } else {
    yield* writeValue(reader, writer, level + 1);
  }
}

const invalidDecimal = "a decimal fraction requires a list of two integers";

function* decimalPartOf(reader: ByteReader): Steps<bigint> {
  const first = reader.byte();
  if (first >> 5 <= major.negative) return integerOf(reader, first);
  const tag = first >> 5 === major.tag ? countOf(reader, first & 31) : 0n;
  if (!isBigTag(tag)) throw reader.fault(invalidDecimal);
  return yield* bigIntegerOf(reader, tag);
}

function isBigTag(tag: bigint): boolean {
  return tag === BigInt(bigTags.positive) || tag === BigInt(bigTags.negative);
}

function* bigIntegerOf(reader: ByteReader, tag: bigint): Steps<bigint> {
  const first = reader.byte();
  if (first >> 5 !== major.bytes) throw reader.fault("a bignum tag requires a byte string");
  const count = reader.magnitudeOf(yield* stringOf(reader, first));
  return tag === BigInt(bigTags.negative) ? -1n - count : count;
}

function integerOf(reader: ByteReader, first: number): bigint {
  const count = countOf(reader, first & 31);
  return first >> 5 === major.negative ? -1n - count : count;
}

function literalOrFloatText(reader: ByteReader, info: number): string {
  if (info === 20) return "false";
  if (info === 21) return "true";
  if (info === 22 || info === 23) return "null";
  if (info === 25) return reader.floatText(halfFloatOf(reader.take(2).readUInt16BE()), 32);
  if (info === 26) return reader.floatText(reader.take(4).readFloatBE(), 32);
  if (info === 27) return reader.floatText(reader.take(8).readDoubleBE(), 64);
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
function* stringOf(reader: ByteReader, first: number): Steps<Buffer> {
  if ((first & 31) !== indefinite) return reader.take(Number(countOf(reader, first & 31)));
  const groups: Buffer[] = [];
  const chunks: Buffer[] = [];
  for (let next = reader.byte(); next !== breakByte; next = reader.byte()) {
    if (next >> 5 !== first >> 5) throw reader.fault("a string chunk has the wrong type");
    chunks.push(reader.take(Number(countOf(reader, next & 31))));
    if (chunks.length < chunksPerStepCount) continue;
    groups.push(Buffer.concat(chunks.splice(0)));
    yield;
  }
  return Buffer.concat([...groups, ...chunks]);
}
