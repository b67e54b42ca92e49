/**
 * The key-value store that the state store and the process lock use. A batch is written completely
 * or not at all. Without `sync`, a power cut can lose any batch since the last synced one, even if
 * later batches survive. The store may not notice damage, so its users must check the data.
 */
export type KeyValuePair = readonly [key: string, value: string];

/**
 * Each key is in at most one of the two lists. The lists are iterated once, while the batch is
 * written.
 */
export interface KeyValueChanges {
  readonly puts: Iterable<KeyValuePair>;
  readonly deletes: readonly string[];
}

/** Calls must not overlap. Each call rejects if the disk fails. */
export interface KeyValueStore {
  /** The results are in the order of `keys`. */
  hasMany(keys: readonly string[]): Promise<readonly boolean[]>;
  /** Returns all pairs, sorted by key, in pages. */
  pages(pairsCountMax: number): AsyncIterable<readonly KeyValuePair[]>;
  /** With `sync`, this batch and all earlier ones are durable when the promise resolves. */
  write(changes: KeyValueChanges, options: { readonly sync: boolean }): Promise<void>;
  close(): Promise<void>;
}

/** `create` fails if the store exists, and `existing` fails if it does not. */
export type KeyValueMode = "create" | "existing" | "either";

/**
 * Opens the store in the directory `path`, and locks it until it is closed or the process ends.
 * Rejects with {@link KeyValueLocked} if another process has the lock.
 */
export type OpenKeyValue = (path: string, mode: KeyValueMode) => Promise<KeyValueStore>;

export class KeyValueLocked extends Error {
  override readonly name = "KeyValueLocked";
}
