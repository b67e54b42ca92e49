/** The documents and markers in the recent rows of a view. */
import type { Key } from "../fields/keys.js";
import { firstNotBefore, startAt } from "./bytes.js";
import type { BlockReader } from "./layout.js";
import { type NumberedDocument, Page } from "./page.js";
import { CachedParts, type PartCache } from "./part-cache.js";
import { decodeRecentRow, type RecentRow, type RowSummary } from "./recent-row.js";
import type { KeptPage } from "./segment-builder.js";

const bytesPerChange = 100;
const bytesPerRow = 150;

export class RecentDocuments {
  /** The numbers of those that a later row has removed, in the order of their removal. */
  readonly removed: Set<number> = new Set();
  /** By number: the sequence numbers of the markers that are not removed. */
  readonly markers: Map<number, number> = new Map();
  /** The number of documents or removals, and their size without compression. */
  changesCount = 0;
  bytes = 0;
  memoryBytes = 0;
  readonly #reader: BlockReader;
  readonly #pages: CachedParts;
  readonly #firstKey: number;
  readonly #rows: RowSummary[] = [];
  /** Filled only in a thread that looks up IDs. */
  readonly #numbers = new Map<Key, number>();
  #numberedRowsCount = 0;

  constructor(reader: BlockReader, cache: PartCache, firstKey: number) {
    this.#reader = reader;
    this.#pages = new CachedParts(cache);
    this.#firstKey = firstKey;
  }

  /** Lower numbers belong to sealed segments. */
  get firstNumber(): number {
    return this.#rows[0]?.firstNumber ?? Infinity;
  }

  add({ firstNumber, ids, idEnds, markers, removedNumbers, bytes }: RecentRow): void {
    const changesCount = Math.max(removedNumbers.length, idEnds.length);
    this.#rows.push({ firstNumber, ids, idEnds });
    for (const [number, sequence] of markers) this.markers.set(number, sequence);
    this.changesCount += changesCount;
    this.bytes += bytes;
    this.memoryBytes += bytesPerRow + ids.length + bytesPerChange * changesCount;
  }

  remove(number: number): void {
    this.removed.add(number);
    this.markers.delete(number);
  }

  /** Returns the highest number of each ID, which can be in {@link removed}. */
  numbersById(): ReadonlyMap<Key, number> {
    for (const { firstNumber, ids, idEnds } of this.#rows.slice(this.#numberedRowsCount)) {
      for (let at = 0; at < idEnds.length; at++) {
        this.#numbers.set(ids.slice(startAt(idEnds, at), idEnds[at]), firstNumber + at);
      }
    }
    this.#numberedRowsCount = this.#rows.length;
    return this.#numbers;
  }

  document(number: number): NumberedDocument {
    const key = this.#keyOf(number);
    const page = this.#pages.get(
      key,
      () => this.page(key),
      ({ cachedBytes }) => cachedBytes,
    );
    return page.documentAt(number - (page.numbers[0] ?? 0));
  }

  page(key: number): Page {
    return new Page(decodeRecentRow(this.#reader.recentRow(key)).encodedPage);
  }

  /** Yields those that are not removed, from the page with this number on. */
  *keptPages(from = 0): Generator<KeptPage & { readonly key: number }> {
    for (let key = this.#keyOf(from); key < this.#firstKey + this.#rows.length; key++) {
      const page = this.page(key);
      const documents = page.documents().filter(({ number }) => !this.removed.has(number));
      yield { page, documents, key };
    }
  }

  close(): void {
    this.#pages.clear();
  }

  #keyOf(number: number): number {
    const rows = this.#rows;
    const count = firstNotBefore(rows.length, (at) => (rows[at]?.firstNumber ?? 0) <= number);
    return this.#firstKey + Math.max(0, count - 1);
  }
}
