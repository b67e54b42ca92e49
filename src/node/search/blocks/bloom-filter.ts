/** A Bloom filter. With 2 bytes for each key, one in 2000 absent keys passes it; with 1.25, one in 100. */
import type { Key } from "../fields/keys.js";
import type { KeyList } from "./key-list.js";

const probesCount = 10;

/** FNV-1a. */
export function hashOfKey(key: Key): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return hash;
}

/** Like {@link hashOfKey}, for each key. */
export function hashesOf(keys: KeyList): Uint32Array {
  const [{ bytes }, hashes] = [keys, new Uint32Array(keys.count)];
  for (let key = 0, at = 0; key < hashes.length; key++) {
    let hash = 0x811c9dc5 | 0;
    for (const end = keys.startAt(key + 1); at < end; at++)
      hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
    hashes[key] = hash;
  }
  return hashes;
}

export function bloomFilterOf(hashes: Uint32Array, bytesPerKey = 2): Uint8Array {
  const filter = new Uint8Array(Math.ceil(bytesPerKey * hashes.length));
  for (const hash of hashes) {
    for (let probe = 0, state = hash | 0; probe < probesCount; probe++) {
      state = mixed(state);
      const at = (state >>> 3) % filter.length;
      filter[at] = (filter[at] ?? 0) | (1 << (state & 7));
    }
  }
  return filter;
}

export function passes(filter: Uint8Array, hash: number): boolean {
  for (let probe = 0, state = hash | 0; probe < probesCount; probe++) {
    state = mixed(state);
    if (((filter[(state >>> 3) % filter.length] ?? 0) & (1 << (state & 7))) === 0) return false;
  }
  return true;
}

function mixed(state: number): number {
  const product = Math.imul(state + 1, 0x9e3779b1);
  return product ^ (product >>> 15);
}
