/**
 * Caches encoded parts of `/_cluster/state`, so that they are generated once for all clients. A
 * part is valid as long as the immutable records from which it was generated are the same objects.
 * A part is removed if no client requests it for a whole period of `textsKeptMs`. If the cache is
 * full, new parts are generated for each request.
 */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { keptTextsLengthMax, textsKeptMs } from "../limits.js";

interface CacheEntry {
  readonly records: readonly unknown[];
  readonly bytes: Uint8Array;
}

/**
 * Unlike `Buffer.from`, this encoder allocates separate memory for each text. Small Buffers share a
 * block of memory, so one cached Buffer would keep the whole block allocated.
 */
const encoder = new TextEncoder();

export class TextCache {
  readonly #clock: Clock;
  /** Parts that were requested in the current period, by name. */
  #recent = new Map<string, CacheEntry>();
  /** Parts that were requested in the previous period, but not in this one. */
  #older = new Map<string, CacheEntry>();
  #recentBytes = 0;
  #olderBytes = 0;
  #timer: TimerHandle | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the cached part `name`, or calls `generate`, whose result must depend only on
   * `records`.
   */
  get(name: string, records: readonly unknown[], generate: () => string): Uint8Array {
    const recent = this.#recent.get(name);
    if (recent !== undefined && areSame(recent.records, records)) return recent.bytes;
    const older = this.#older.get(name);
    const isOlderValid = older !== undefined && areSame(older.records, records);
    const entry = isOlderValid ? older : { records, bytes: encoder.encode(generate()) };
    if (recent !== undefined) this.#recentBytes -= recent.bytes.length;
    if (older !== undefined) this.#olderBytes -= older.bytes.length;
    this.#recent.delete(name);
    this.#older.delete(name);
    const { length } = entry.bytes;
    if (this.#recentBytes + this.#olderBytes + length <= keptTextsLengthMax) {
      this.#recent.set(name, entry);
      this.#recentBytes += length;
      this.#timer ??= this.#clock.after(textsKeptMs, () => {
        this.#startNextPeriod();
      });
    }
    return entry.bytes;
  }

  close(): void {
    this.#timer?.cancel();
  }

  #startNextPeriod(): void {
    this.#older = this.#recent;
    this.#olderBytes = this.#recentBytes;
    this.#recent = new Map();
    this.#recentBytes = 0;
    this.#timer = undefined;
    if (this.#older.size === 0) return;
    this.#timer = this.#clock.after(textsKeptMs, () => {
      this.#startNextPeriod();
    });
  }
}

function areSame(one: readonly unknown[], other: readonly unknown[]): boolean {
  return one.length === other.length && one.every((record, at) => record === other[at]);
}
