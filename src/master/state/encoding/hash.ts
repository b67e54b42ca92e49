/**
 * The hash by which the masters compare their cluster states. It is the sum of the hashes of all
 * items (the key-value pairs into which items.ts splits the state), modulo 2^128, so that an update
 * of the sum needs only the hashes of the changed items. The hash detects damage and divergence,
 * but not attacks.
 */
import type { ClusterState } from "../../../common/model/model.js";
import { itemsOf, type ItemDelta } from "./items.js";

/** 32 lower-case hexadecimal digits. */
export type StateHash = string;

/** Hashes a text to an unsigned integer below 2^128. */
export type TextHash = (text: string) => bigint;

export function hashState(state: ClusterState, hashText: TextHash): StateHash {
  return hashItems(itemsOf(state), hashText);
}

/** Returns the hash of items from a store or a snapshot, in any order. */
export function hashItems(
  items: Iterable<readonly [string, string]>,
  hashText: TextHash,
): StateHash {
  const sum = new ItemSum(hashText);
  for (const [key, value] of items) sum.add(key, value);
  return sum.hash;
}

export class ItemSum {
  readonly #hashText: TextHash;
  #sum: bigint;

  constructor(hashText: TextHash, start: StateHash = "0") {
    this.#hashText = hashText;
    this.#sum = BigInt(`0x${start}`);
  }

  subtract(key: string, value: string): void {
    this.#sum -= itemHash(key, value, this.#hashText);
  }

  add(key: string, value: string): void {
    this.#sum += itemHash(key, value, this.#hashText);
  }

  get hash(): StateHash {
    return BigInt.asUintN(128, this.#sum).toString(16).padStart(32, "0");
  }
}

export function updateHash(hash: StateHash, delta: ItemDelta, hashText: TextHash): StateHash {
  const sum = new ItemSum(hashText, hash);
  for (const [key, value] of delta.previous) sum.subtract(key, value);
  for (const [key, value] of delta.puts) sum.add(key, value);
  return sum.hash;
}

/** Keys contain no control characters, so the separator cannot occur in a key. */
function itemHash(key: string, value: string, hashText: TextHash): bigint {
  return hashText(`${key}\0${value}`);
}
