/**
 * The format in which state-store.ts keeps the items (key-value pairs) of the cluster state. Each
 * item is sealed: its value starts with a checksum of the key and the value. One more record, under
 * `appliedKey`, contains the applied position and the number of items.
 */
import { assert, assertDefined } from "../../common/base/assert.js";
import { checksum } from "./bytes.js";
import type { KeyValuePair, KeyValueStore } from "../../common/host/key-value.js";
import { statePagePairsCount } from "./limits.js";

export interface AppliedState {
  readonly logIndex: number;
  readonly term: number;
  /** Hash of all items, which the user of the state store computes. */
  readonly hash: string;
  /** Other data that is stored with the position, such as the membership. */
  readonly meta: string;
}

export const itemPrefix = "i:";
export const appliedKey = "applied";
const crcDigits = 8;

/**
 * Thrown if the contents of the store cannot be trusted. The message is the reason to rebuild the
 * store.
 */
export class UntrustedStoreError extends Error {
  override readonly name = "UntrustedStoreError";
}

export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? `${error.message}: ${error.cause.message}` : error.message;
}

export interface AppliedRecord {
  readonly applied: AppliedState;
  readonly count: number;
}

export interface ItemPass {
  /** If the items are unreadable or damaged, throws an error and also stores it in `failure`. */
  pages(): AsyncIterable<readonly KeyValuePair[]>;
  readonly failure: unknown;
  /** The record under `appliedKey`, available after all items were read. */
  readonly record: AppliedRecord;
  /** The hash of the items, if this pass computes it, available after all items were read. */
  readonly hash?: string;
}

/**
 * Reads the items, checks the checksum of each, and checks their number at the end. With
 * `isHashed`, the checksums of items are skipped, because the caller computes and compares the hash
 * of all items.
 */
export class ItemReading implements ItemPass {
  readonly #store: KeyValueStore;
  readonly #isHashed: boolean;
  #record: AppliedRecord | undefined;
  #count = 0;
  #isComplete = false;
  failure: unknown = undefined;

  constructor(store: KeyValueStore, { isHashed }: { readonly isHashed: boolean }) {
    this.#store = store;
    this.#isHashed = isHashed;
  }

  get record(): AppliedRecord {
    assert(this.#isComplete, "all items were read");
    return assertDefined(this.#record, "a complete scan has found the applied position");
  }

  async *pages(): AsyncGenerator<readonly KeyValuePair[], undefined> {
    assert(!this.#isComplete, "an item scan runs once");
    assert(this.#count === 0, "a scan begins with the first item");
    try {
      for await (const page of this.#store.pages(statePagePairsCount)) yield this.#decodePage(page);
      this.#end();
    } catch (error) {
      this.failure = error;
      throw error;
    }
    return undefined;
  }

  #decodePage(page: readonly KeyValuePair[]): readonly KeyValuePair[] {
    assert(!this.#isComplete, "no page follows the last one");
    const items: KeyValuePair[] = [];
    for (const [key, stored] of page) {
      if (key === appliedKey) this.#record = parseApplied(unsealed(appliedKey, stored));
      else if (!key.startsWith(itemPrefix)) throw new UntrustedStoreError(`unknown key ${key}`);
      else {
        const name = key.slice(itemPrefix.length);
        items.push([name, this.#isHashed ? stored.slice(crcDigits) : unsealed(name, stored)]);
      }
    }
    assert(items.length <= page.length, "items never outnumber keys");
    this.#count += items.length;
    return items;
  }

  #end(): void {
    assert(!this.#isComplete, "an item scan ends once");
    if (this.#record === undefined)
      throw new UntrustedStoreError("the applied position is missing");
    const { count } = this.#record;
    if (count !== this.#count) {
      throw new UntrustedStoreError(`${count} items were recorded, but ${this.#count} were found`);
    }
    this.#isComplete = true;
  }
}

export function sealedItem([key, value]: readonly [string, string]): KeyValuePair {
  const stored = sealed(key, value);
  assert(stored.length === value.length + crcDigits, "a checksum has a fixed length");
  return [itemPrefix + key, stored];
}

/** Seals a long value piece by piece. The result equals that of {@link sealedItem}. */
export class GrowingItem {
  readonly #key: string;
  #sum: number;
  #value = "";

  constructor(key: string) {
    this.#key = key;
    this.#sum = checksum(key, 0);
  }

  get length(): number {
    return this.#value.length;
  }

  /** A piece must not end inside a surrogate pair. */
  add(piece: string): void {
    this.#sum = checksum(piece, this.#sum);
    this.#value += piece;
  }

  sealed(): KeyValuePair {
    return [itemPrefix + this.#key, digitsOf(this.#sum) + this.#value];
  }
}

function sealed(key: string, value: string): string {
  assert(appliedKey !== key || value.startsWith("{"), "the applied record is an object");
  return checksumText(key, value) + value;
}

function unsealed(key: string, stored: string): string {
  const value = stored.slice(crcDigits);
  if (stored.slice(0, crcDigits) !== checksumText(key, value)) {
    throw new UntrustedStoreError(`the checksum of ${key} is wrong`);
  }
  return value;
}

function checksumText(key: string, value: string): string {
  return digitsOf(checksum(value, checksum(key, 0)));
}

function digitsOf(sum: number): string {
  const text = sum.toString(16).padStart(crcDigits, "0");
  assert(text.length === crcDigits, "a checksum has a fixed length");
  return text;
}

export function sealedApplied(applied: AppliedState, count: number): string {
  return sealed(appliedKey, JSON.stringify({ ...applied, count }));
}

function parseApplied(text: string): AppliedRecord {
  assert(text.startsWith("{"), "the applied record is an object");
  const { count, ...applied } = JSON.parse(text) as AppliedState & { count: number };
  return { applied, count };
}
