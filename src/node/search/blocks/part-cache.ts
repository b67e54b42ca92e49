/** Keeps decoded parts of segments within one limit of memory. Parts never change. */
import { createRandom } from "../../../common/base/random.js";
import { Bag, type BagMember } from "../../../common/base/shared-timer.js";

type PartKey = number | string;

/** Most searches need a `guide` in each segment, if only to learn that they can skip it. */
export type PartKind = "data" | "guide";

interface Entry extends BagMember {
  readonly owner: Map<PartKey, Entry>;
  readonly key: PartKey;
  readonly kind: PartKind;
  readonly value: unknown;
  readonly bytes: number;
  /** The entry stays the next so many times that it is selected for removal. */
  chancesCount: number;
}

/** An estimate for an entry and the objects of its value. */
const entryBytes = 500;
export const guideShareMax: number = 3 / 4;

/** Small parts, such as the limits of scores, save the most work for each byte. */
const smallBytesMax = 2000;
const chancesCounts = { small: 8, large: 2 };

/**
 * Removes random entries that were not used lately. A search visits all segments in turn, so a
 * cache that removed the oldest entries would never have the next one, if it is a little too small.
 * One aggregation can read more data than the cache holds, so it cannot displace the guides.
 */
export class PartCache {
  bytesMax: number;
  readonly #entries = { data: new Bag<Entry>(), guide: new Bag<Entry>() };
  readonly #random = createRandom(1);
  readonly #bytes = { data: 0, guide: 0 };

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get guideBytes(): number {
    return this.#bytes.guide;
  }

  add(entry: Entry): void {
    this.shrinkTo(this.bytesMax - entry.bytes);
    this.#entries[entry.kind].add(entry);
    this.#bytes[entry.kind] += entry.bytes;
    entry.owner.set(entry.key, entry);
  }

  remove(entry: Entry): void {
    this.#entries[entry.kind].delete(entry);
    this.#bytes[entry.kind] -= entry.bytes;
    entry.owner.delete(entry.key);
  }

  shrinkTo(bytes: number): void {
    const used = this.#bytes;
    while (used.data + used.guide > Math.max(0, bytes)) {
      const hasSpareGuides = used.data === 0 || used.guide > guideShareMax * this.bytesMax;
      const entries = this.#entries[hasSpareGuides ? "guide" : "data"];
      const entry = entries.at(this.#random.below(entries.size));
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
  get<Part>(
    key: PartKey,
    load: () => Part,
    bytesOf: (part: Part) => number,
    kind: PartKind = "data",
  ): Part {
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
        kind,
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
