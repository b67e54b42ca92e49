/** A Bloom filter for the IDs of a segment. About one in 2000 absent IDs passes it. */
import type { Key } from "../fields/keys.js";

const bytesPerId = 2;
const probesCount = 10;

/** FNV-1a. */
export function hashOfId(id: Key): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < id.length; at++) hash = Math.imul(hash ^ id.charCodeAt(at), 0x01000193);
  return hash;
}

export function idFilterOf(hashes: Uint32Array): Uint8Array {
  const filter = new Uint8Array(bytesPerId * hashes.length);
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
