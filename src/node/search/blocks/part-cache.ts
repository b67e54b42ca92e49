/** Keeps decoded parts of segments within one limit of memory. Parts never change. */
import { createRandom } from "../../../common/base/random.js";
import { Bag, type BagMember } from "../../../common/base/shared-timer.js";

type PartKey = number | string;

interface Entry extends BagMember {
  readonly owner: Map<PartKey, Entry>;
  readonly key: PartKey;
  readonly value: unknown;
  readonly bytes: number;
  /** The entry stays the next so many times that it is selected for removal. */
  chancesCount: number;
}

/** An estimate for an entry and the objects of its value. */
const entryBytes = 500;

/** Small parts, such as the limits of scores, save the most work for each byte. */
const smallBytesMax = 2000;
const chancesCounts = { small: 8, large: 2 };

/**
 * Removes random entries that were not used lately. A search visits all segments in turn, so a
 * cache that removed the oldest entries would never have the next one, if it is a little too small.
 */
export class PartCache {
  bytesMax: number;
  readonly #entries = new Bag<Entry>();
  readonly #random = createRandom(1);
  #bytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  add(entry: Entry): void {
    this.shrinkTo(this.bytesMax - entry.bytes);
    this.#entries.add(entry);
    this.#bytes += entry.bytes;
    entry.owner.set(entry.key, entry);
  }

  remove(entry: Entry): void {
    this.#entries.delete(entry);
    this.#bytes -= entry.bytes;
    entry.owner.delete(entry.key);
  }

  shrinkTo(bytes: number): void {
    while (this.#bytes > bytes && this.#entries.size > 0) {
      const entry = this.#entries.at(this.#random.below(this.#entries.size));
      if (entry !== undefined && entry.chancesCount-- === 0) this.remove(entry);
    }
  }
}

function chancesCountOf(bytes: number): number {
  return bytes <= smallBytesMax ? chancesCounts.small : chancesCounts.large;
}

/** The entries of one owner. */
export class CachedParts {
  readonly cache: PartCache;
  readonly #entries = new Map<PartKey, Entry>();

  constructor(cache: PartCache) {
    this.cache = cache;
  }

  /** A part with an infinite size is not kept. */
  get<Part>(key: PartKey, load: () => Part, bytesOf: (part: Part) => number): Part {
    const known = this.#entries.get(key);
    if (known !== undefined) {
      known.chancesCount = chancesCountOf(known.bytes);
      return known.value as Part;
    }
    const value = load();
    const bytes = entryBytes + bytesOf(value);
    if (bytes !== Infinity)
      this.cache.add({
        owner: this.#entries,
        key,
        value,
        bytes,
        chancesCount: chancesCountOf(bytes) - 1,
        bagPosition: -1,
      });
    return value;
  }

  has(key: PartKey): boolean {
    return this.#entries.has(key);
  }

  clear(): void {
    for (const entry of this.#entries.values()) this.cache.remove(entry);
  }
}
