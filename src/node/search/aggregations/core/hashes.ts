/** Hashes of keys. All nodes must compute the same ones. */
import { Buffer } from "node:buffer";
import type { Key } from "../../fields/keys.js";

export const lowBitsRange: number = 2 ** 20;

const seeds = { low: 0x5bd1e995, high: 0x1b56c4e9 };

/** Returns a positive integer of 52 bits. */
export function hashOf(key: Key): number {
  return hashOfBytes(Buffer.from(key, "latin1"), key.length);
}

/** Computes MurmurHash3 with two seeds in one pass. */
export function hashOfBytes(bytes: Uint8Array, end: number): number {
  let { low, high } = seeds;
  let at = 0;
  for (; at + 4 <= end; at += 4) {
    const block = scrambled(
      (bytes[at] ?? 0) |
        ((bytes[at + 1] ?? 0) << 8) |
        ((bytes[at + 2] ?? 0) << 16) |
        ((bytes[at + 3] ?? 0) << 24),
    );
    low = withBlock(low, block);
    high = withBlock(high, block);
  }
  let rest = 0;
  for (let shift = 0; at < end; at++, shift += 8) rest |= (bytes[at] ?? 0) << shift;
  const last = scrambled(rest) ^ end;
  return (
    (finished(high ^ last) >>> 0) * lowBitsRange + (finished(low ^ last) & (lowBitsRange - 1)) || 1
  );
}

/** MurmurHash3 with 32 bits. The result has a sign. */
export function murmurOf(key: Key, seed: number): number {
  let hash = seed;
  let block = 0;
  for (let at = 0; at < key.length; at++) {
    block |= key.charCodeAt(at) << (8 * (at & 3));
    if ((at & 3) < 3) continue;
    hash = withBlock(hash, scrambled(block));
    block = 0;
  }
  return finished(hash ^ scrambled(block) ^ key.length);
}

function withBlock(hash: number, block: number): number {
  return (Math.imul(rotated(hash ^ block, 13), 5) + 0xe6546b64) | 0;
}

function finished(given: number): number {
  let hash = Math.imul(given ^ (given >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

function scrambled(block: number): number {
  return Math.imul(rotated(Math.imul(block, 0xcc9e2d51), 15), 0x1b873593);
}

function rotated(value: number, bitsCount: number): number {
  return (value << bitsCount) | (value >>> (32 - bitsCount));
}

/** Stafford's ninth mixing function for 64 bits. The result has a sign. */
export function mixed(value: bigint): bigint {
  let bits = BigInt.asUintN(64, value);
  bits = BigInt.asUintN(64, (bits ^ (bits >> 32n)) * 0x4cd6944c5cc20b6dn);
  bits = BigInt.asUintN(64, (bits ^ (bits >> 29n)) * 0xfc12c5b19d3259e9n);
  return BigInt.asIntN(64, bits ^ (bits >> 32n));
}
