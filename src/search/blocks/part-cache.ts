/** Keeps decoded parts of segments within one limit of memory. Parts never change. */

type PartKey = number | string;

interface Entry {
  readonly owner: Map<PartKey, Entry>;
  readonly key: PartKey;
  readonly value: unknown;
  readonly bytes: number;
  /** True if the entry was used again since it was added or last spared. */
  isUsed: boolean;
}

/** An estimate for an entry and the objects of its value. */
const entryBytes = 500;

export class PartCache {
  readonly #bytesMax: number;
  /** The oldest first. */
  readonly #entries = new Set<Entry>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(entry: Entry): void {
    if (this.#bytes + entry.bytes > this.#bytesMax)
      this.shrinkTo(0.95 * this.#bytesMax - entry.bytes);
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
    for (const entry of this.#entries) {
      if (this.#bytes <= bytes) return;
      if (entry.isUsed) {
        entry.isUsed = false;
        this.#entries.delete(entry);
        this.#entries.add(entry);
      } else this.remove(entry);
    }
  }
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
      known.isUsed = true;
      return known.value as Part;
    }
    const value = load();
    const bytes = entryBytes + bytesOf(value);
    if (bytes !== Infinity)
      this.cache.add({ owner: this.#entries, key, value, bytes, isUsed: false });
    return value;
  }

  clear(): void {
    for (const entry of this.#entries.values()) this.cache.remove(entry);
  }
}
