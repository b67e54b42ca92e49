/** Caches the results of asynchronous loads for a limited time. */
import type { Clock } from "./clock.js";

export interface CacheOptions {
  readonly ttlMs: number;
  /**
   * Maximum percentage of time spent on reloading one value: with 5, a value that took 1 s to load
   * is reused for 19 s, even if `ttlMs` is shorter. Default: 100.
   */
  readonly loadPercentMax?: number;
  /**
   * Maximum number of values, beyond which the one that was loaded first is dropped. Default: 1.
   */
  readonly countMax?: number;
}

interface Entry<T> {
  readonly loading: Promise<T>;
  /** The last value that was loaded, kept while a reload is running and after it has failed. */
  last: T | undefined;
  /** Monotonic time at which the value expires. Infinity while it is loading. */
  expiresAtMs: number;
}

/** Callers that need the same value at the same time share a load. */
export class Cache<T> {
  readonly #clock: Clock;
  readonly #options: Required<CacheOptions>;
  readonly #entries = new Map<string, Entry<T>>();

  constructor(clock: Clock, options: CacheOptions) {
    this.#clock = clock;
    this.#options = { loadPercentMax: 100, countMax: 1, ...options };
  }

  /**
   * Returns the cached value, or calls `load` with the expired value, if any. If the load fails,
   * all waiting callers get the error, and the next call tries again.
   */
  get(
    key: string,
    load: (last: T | undefined) => Promise<T>,
    ttlMs: number = this.#options.ttlMs,
  ): Promise<T> {
    const startedMs = this.#clock.monotonicMs();
    const known = this.#entries.get(key);
    if (known !== undefined && startedMs < known.expiresAtMs) return known.loading;
    const last = known?.last;
    const entry: Entry<T> = { loading: load(last), last, expiresAtMs: Infinity };
    entry.loading.then(
      (value) => {
        const { loadPercentMax } = this.#options;
        const endedMs = this.#clock.monotonicMs();
        const reloadPauseMs = ((endedMs - startedMs) * (100 - loadPercentMax)) / loadPercentMax;
        entry.last = value;
        entry.expiresAtMs = endedMs + Math.max(ttlMs, reloadPauseMs);
      },
      () => {
        entry.expiresAtMs = -Infinity;
      },
    );
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= this.#options.countMax) break;
      this.#entries.delete(oldest);
    }
    return entry.loading;
  }

  /** The last value that was loaded for `key`, even if it has expired. */
  last(key: string): T | undefined {
    return this.#entries.get(key)?.last;
  }

  /** True if the value for `key` is loaded and has not expired. */
  isFresh(key: string): boolean {
    const expiresAtMs = this.#entries.get(key)?.expiresAtMs ?? -Infinity;
    return expiresAtMs !== Infinity && this.#clock.monotonicMs() < expiresAtMs;
  }

  /** The next `get` starts a new load, even if one is running. Keeps the last value. */
  expire(key: string): void {
    const entry = this.#entries.get(key);
    if (entry !== undefined) this.#entries.set(key, { ...entry, expiresAtMs: -Infinity });
  }

  /** Removes all values, and does not cache the results of loads that are still running. */
  clear(): void {
    this.#entries.clear();
  }
}
