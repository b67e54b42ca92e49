/**
 * Converts values to keys. A key is a string with one byte in each character, and keys sort like
 * their values. So one kind of dictionary serves all types. Keys are part of the disk format.
 */
import { Buffer } from "node:buffer";
import ipaddr from "ipaddr.js";

export type Key = string;

/** Sorts after each key. Appended to a key, it sorts after all keys with that start. */
export const afterAllKeys = "\u0100";

/** The keys from `from` up to, but not including, `to`. */
export interface KeyRange {
  readonly from: Key;
  readonly to: Key;
}

/** Returns the lowest key that is higher than this one. */
export function keyAfter(key: Key): Key {
  return `${key}\0`;
}

export function onlyKey(key: Key): KeyRange {
  return { from: key, to: keyAfter(key) };
}

export function keysWithStart(start: Key): KeyRange {
  return { from: start, to: start + afterAllKeys };
}

const nonAscii = /[^\0-\x7f]/;

export function keyOfText(text: string): Key {
  return nonAscii.test(text) ? Buffer.from(text).toString("latin1") : text;
}

export function textOfKey(key: Key): string {
  return nonAscii.test(key) ? Buffer.from(key, "latin1").toString() : key;
}

/** The nearest double below or at a number, and the rest that only a large integer has. */
const parts = new DataView(new ArrayBuffer(10));

/** A bigint must have at most 65 bits. */
export function keyOfNumber(value: number | bigint): Key {
  // Adding 0 turns -0 into 0.
  parts.setFloat64(0, Number(value) + 0);
  let rest = 0;
  if (typeof value === "bigint") {
    if (Number(value) > value) parts.setBigInt64(0, parts.getBigInt64(0) + (value < 0 ? 1n : -1n));
    rest = Number(value - BigInt(parts.getFloat64(0)));
  }
  const sign = parts.getInt32(0) >> 31;
  const high = parts.getInt32(0) ^ (sign | (1 << 31));
  const low = parts.getInt32(4) ^ sign;
  const key = String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 255,
    (high >>> 8) & 255,
    high & 255,
    low >>> 24,
    (low >>> 16) & 255,
    (low >>> 8) & 255,
    low & 255,
    rest >>> 8,
    rest & 255,
  );
  let { length } = key;
  while (key.charCodeAt(length - 1) === 0) length--;
  return key.slice(0, length);
}

/** Returns a bigint for the integers of up to 64 bits that a number cannot count. */
export function numberOfKey(key: Key): number | bigint {
  for (let at = 0; at < parts.byteLength; at++) {
    parts.setUint8(at, at < key.length ? key.charCodeAt(at) : 0);
  }
  return numberOfParts();
}

/** Like {@link numberOfKey}. */
export function numberOfBytes(bytes: Uint8Array, start: number, end: number): number | bigint {
  for (let at = 0; at < 10; at++)
    parts.setUint8(at, start + at < end ? (bytes[start + at] ?? 0) : 0);
  return numberOfParts();
}

function numberOfParts(): number | bigint {
  const sign = ~(parts.getInt32(0) >> 31);
  parts.setInt32(0, parts.getInt32(0) ^ (sign | (1 << 31)));
  parts.setInt32(4, parts.getInt32(4) ^ sign);
  const value = parts.getFloat64(0);
  const isLarge = Math.abs(value) >= 2 ** 53 && Math.abs(value) <= 2 ** 64;
  return isLarge ? BigInt(value) + BigInt(parts.getUint16(8)) : value;
}

/** IPv4 addresses are stored as `::ffff:a.b.c.d`. */
const version4Start = `${"\0".repeat(10)}\xff\xff`;

/** Returns undefined for an invalid address. A zone such as `%eth0` is ignored. */
export function keyOfAddress(text: string): Key | undefined {
  const short = keyOfVersion4(text);
  if (short !== undefined) return short;
  const [, start, end = ""] = /^([\da-f:]{1,40}:)([\da-f.]{0,15})(?:%[^/]*)?$/i.exec(text) ?? [];
  if (start === undefined) return undefined;
  if (end.includes(".")) {
    const [first, last] = [keyOfAddress(`${start}0:0`), keyOfAddress(end)];
    return first && last && first.slice(0, 12) + last.slice(12);
  }
  if (!ipaddr.IPv6.isValid(start + end)) return undefined;
  return String.fromCharCode(...ipaddr.IPv6.parse(start + end).toByteArray());
}

/** A part must have no leading zero. */
function keyOfVersion4(text: string): Key | undefined {
  let bits = 0;
  let at = -1;
  for (let part = 0; part < 4; part++) {
    if (part > 0 && text.charCodeAt(at) !== 0x2e) return undefined;
    const start = ++at;
    let number = 0;
    for (; at < text.length && isDigit(text.charCodeAt(at)); at++)
      number = 10 * number + text.charCodeAt(at) - 0x30;
    const hasLeadingZero = at > start + 1 && text.charCodeAt(start) === 0x30;
    if (at === start || number > 255 || hasLeadingZero) return undefined;
    bits = (bits << 8) | number;
  }
  if (at < text.length) return undefined;
  return (
    version4Start +
    String.fromCharCode(bits >>> 24, (bits >> 16) & 255, (bits >> 8) & 255, bits & 255)
  );
}

function isDigit(code: number): boolean {
  return code >= 0x30 && code <= 0x39;
}

export function addressOfKey(key: Key): string {
  const bytes = [...Buffer.from(key, "latin1")];
  if (key.startsWith(version4Start)) return bytes.slice(version4Start.length).join(".");
  return new ipaddr.IPv6(bytes).toRFC5952String();
}

/** Reads an address, or a network such as `10.1.0.0/16`. */
export function keysOfNetwork(text: string): KeyRange | undefined {
  const [, address = text, length] = /^([^/]*)\/(\d{1,3})$/.exec(text) ?? [];
  const key = keyOfAddress(address);
  if (key === undefined) return undefined;
  if (length === undefined) return onlyKey(key);
  const bitsCount = Number(length) + (address.includes(":") ? 0 : 96);
  if (bitsCount >= 128) return bitsCount === 128 ? onlyKey(key) : undefined;
  const start = key.slice(0, bitsCount >> 3);
  const [byte, free] = [key.charCodeAt(start.length), 255 >> (bitsCount & 7)];
  return {
    from: start + String.fromCharCode(byte & ~free),
    to: start + String.fromCharCode(byte | free) + afterAllKeys,
  };
}
