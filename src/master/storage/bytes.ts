/**
 * Reads and writes little-endian numbers and checksums for the file formats in this folder. 64-bit
 * fields contain only safe integers. A larger value on disk means damage and is read as NaN, so
 * that every comparison with it fails.
 */
import { crc32 } from "node:zlib";
import { assert } from "../../common/base/assert.js";

const wordRange = 2 ** 32;
const highWordMax = 2 ** 21;

export function viewOf(bytes: Uint8Array): DataView {
  assert(
    bytes.byteOffset + bytes.byteLength <= bytes.buffer.byteLength,
    "a view is inside its buffer",
  );
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function putUint64(view: DataView, offset: number, value: number): void {
  assert(offset + 8 <= view.byteLength, "the field is inside the buffer");
  assert(Number.isSafeInteger(value) && value >= 0, "only safe integers are stored");
  view.setUint32(offset, value % wordRange, true);
  view.setUint32(offset + 4, Math.floor(value / wordRange), true);
}

export function getUint64(view: DataView, offset: number): number {
  assert(offset + 8 <= view.byteLength, "the field is inside the buffer");
  const high = view.getUint32(offset + 4, true);
  if (high >= highWordMax) return Number.NaN;
  return high * wordRange + view.getUint32(offset, true);
}

/** For the same bytes, different seeds (initial values) never give the same checksum. */
export function checksum(bytes: Uint8Array | string, seed: number): number {
  return crc32(bytes, seed);
}

export function hex32(value: number): string {
  assert(Number.isInteger(value), "a checksum is a whole number");
  return `0x${(value >>> 0).toString(16).padStart(8, "0")}`;
}

/** Always 16 hexadecimal digits, so that file names sort like their numbers. */
export function hex64(value: number): string {
  assert(Number.isSafeInteger(value) && value >= 0, "a name contains safe integers");
  const text = value.toString(16).padStart(16, "0");
  assert(text.length === 16, "a number in a name has 16 digits");
  assert(Number.parseInt(text, 16) === value, "a number in a name can be parsed");
  return text;
}

export function parseHex64(text: string): number | undefined {
  if (!/^[0-9a-f]{16}$/.test(text)) return undefined;
  const value = Number.parseInt(text, 16);
  if (!Number.isSafeInteger(value)) return undefined;
  assert(hex64(value) === text, "a number in a name is in canonical form");
  return value;
}

export function isZero(bytes: Uint8Array): boolean {
  assert(zeros[0] === 0, "shared zeros stay unmodified");
  for (let at = 0; at < bytes.byteLength; at += zeros.byteLength) {
    const part = bytes.subarray(at, at + zeros.byteLength);
    if (Buffer.compare(part, zeros.subarray(0, part.byteLength)) !== 0) return false;
  }
  return true;
}

const zeros = new Uint8Array(64 * 1024);
