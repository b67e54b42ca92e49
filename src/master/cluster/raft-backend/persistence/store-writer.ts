/** Collects the changed items of the state, and writes them to the state store in batches. */
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import type { AppliedState } from "../../../storage/sealed-items.js";
import type { StateChange, StateStore } from "../../../storage/state-store.js";
import { storeFlushDelayMs } from "../../limits.js";
import type { ItemsToStore } from "../../machine/rolling-hash.js";

export type ItemStore = Pick<StateStore, "write">;

interface StoreWriterDeps {
  readonly clock: Clock;
  /**
   * Calls `use` with the position that is applied now, at once or later. At that call,
   * {@link StoreWriter.onItems} must have received exactly the changes up to that position.
   */
  readonly withMark: (use: (mark: AppliedState) => void) => void;
  readonly onError: (error: unknown) => void;
}

/**
 * Writes applied changes to the state store with a short delay. Each batch contains all items
 * (key-value pairs) changed since the last one, and an {@link AppliedState}: the applied position
 * and the state hash. Batches are written one at a time. A crash may lose the last
 * batches; they are restored from the log.
 */
export class StoreWriter {
  readonly #store: ItemStore;
  readonly #deps: StoreWriterDeps;
  /** A changed key is either in `#puts` or in `#deletes`, never in both. */
  #puts = new Map<string, ItemsToStore["puts"][number][1]>();
  #deletes = new Set<string>();
  #dirty = false;
  #timer: TimerHandle | undefined;
  #writing: Promise<void> = Promise.resolve();
  #paused = false;
  /** Lets {@link replaceAll} detect a later {@link suspend}, after which it must not resume. */
  #suspensionsCount = 0;
  #closed = false;
  /** Number of batches whose changes are still being hashed. */
  #unmarkedCount = 0;

  constructor(store: ItemStore, deps: StoreWriterDeps) {
    this.#store = store;
    this.#deps = deps;
  }

  onItems(items: ItemsToStore): void {
    for (const [key, value] of items.puts) {
      this.#puts.set(key, value);
      this.#deletes.delete(key);
    }
    for (const key of items.deletes) {
      this.#puts.delete(key);
      this.#deletes.add(key);
    }
  }

  onApplied(): void {
    this.#dirty = true;
    if (this.#paused || this.#closed || this.#timer !== undefined) return;
    this.#timer = this.#deps.clock.after(storeFlushDelayMs, () => {
      this.#timer = undefined;
      if (this.#unmarkedCount > 0) this.onApplied();
      else this.#enqueue({ sync: false });
    });
  }

  /** With `sync`, resolves once all applied changes are durable. */
  async flush(options: { readonly sync: boolean }): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#enqueue(options);
    await this.#writing;
  }

  /**
   * Writes the remaining changes, unless the store waits for {@link replaceAll}. No more writes are
   * scheduled afterwards.
   */
  async close(): Promise<void> {
    this.#closed = true;
    // Waits for a running `replaceAll`, because no changes can be written before it has finished.
    await this.#writing.catch(() => undefined);
    await this.flush({ sync: true });
  }

  /**
   * Stops writing until {@link replaceAll}, and drops the collected changes, because a snapshot has
   * replaced the state that they belong to.
   */
  suspend(): void {
    this.#paused = true;
    this.#suspensionsCount += 1;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#takeChanges();
  }

  /** No batch is written until `replace` has finished rewriting the store. */
  async replaceAll(replace: () => Promise<void>): Promise<void> {
    if (this.#closed) return;
    this.suspend();
    const suspension = this.#suspensionsCount;
    this.#writing = this.#writing.then(replace);
    try {
      await this.#writing;
    } finally {
      this.#paused = suspension !== this.#suspensionsCount;
      if (this.#dirty) this.onApplied();
    }
  }

  #enqueue(options: { readonly sync: boolean }): void {
    if (this.#paused || (!this.#dirty && !options.sync)) return;
    this.#dirty = false;
    const batch = this.#nextBatch();
    this.#writing = Promise.all([batch, this.#writing])
      .then(([taken]) => taken && this.#store.write(taken, options))
      .catch(this.#deps.onError);
  }

  /** Resolves with undefined if a snapshot has replaced the state while it was hashed. */
  #nextBatch(): Promise<StateChange | undefined> {
    const suspension = this.#suspensionsCount;
    this.#unmarkedCount += 1;
    return new Promise((resolve) => {
      this.#deps.withMark((applied) => {
        this.#unmarkedCount -= 1;
        const isCurrent = suspension === this.#suspensionsCount;
        resolve(isCurrent ? { ...this.#takeChanges(), applied } : undefined);
      });
    });
  }

  #takeChanges(): Omit<StateChange, "applied"> {
    const taken = { puts: this.#puts, deletes: [...this.#deletes] };
    this.#puts = new Map();
    this.#deletes = new Set();
    return taken;
  }
}
