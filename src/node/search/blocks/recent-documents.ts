/** The documents and markers in the recent rows of a view. */
import type { Key } from "../fields/keys.js";
import { firstNotBefore, startAt } from "./bytes.js";
import { Codes } from "./codes.js";
import { NumberList } from "./collections.js";
import { documentsCountOf, indexedDraftOf } from "./drafts.js";
import type { IndexedFields } from "./indexed-fields.js";
import { bytesOfKey } from "./key-list.js";
import type { BlockReader } from "./layout.js";
import { type NumberedDocument, Page } from "./page.js";
import { CachedParts, type PartCache } from "./part-cache.js";
import { decodeRecentRow, type RecentRow, type RowSummary } from "./recent-row.js";
import type { KeptPage } from "./segment-builder.js";

export interface RecentPage extends KeptPage {
  /** The first row that is needed again if this page is. */
  readonly key: number;
  /** The key after its own row, and true if a draft continues there. */
  readonly endKey: number;
  readonly isWithinDraft: boolean;
}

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
  readonly #ids = new Codes({ bytes: 0 });
  /** By the code of an ID: its highest number, after {@link firstNumber}. */
  readonly #offsets = new NumberList();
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

  /** Returns undefined if the ID has no document or marker here that is not removed. */
  numberOf(id: Key): number | undefined {
    if (this.#numberedRowsCount < this.#rows.length) this.#addIds();
    const code = this.#ids.find(id);
    return code < 0 ? undefined : this.#keptNumberAt(code);
  }

  /** Yields those that are not removed, in any order. */
  *numbersById(): Generator<readonly [Key, number]> {
    this.#addIds();
    for (let code = 0; code < this.#offsets.length; code++) {
      const number = this.#keptNumberAt(code);
      if (number !== undefined) yield [this.#ids.keys.keyAt(code), number];
    }
  }

  document(number: number): NumberedDocument {
    const key = this.#keyOf(number);
    const page = this.#pages.get(
      key,
      () => new Page(this.#row(key).encodedPage),
      ({ cachedBytes }) => cachedBytes,
    );
    return page.documentAt(number - (page.numbers[0] ?? 0));
  }

  /** Yields those that are not removed, from the page with this number on. */
  keptPages(from = 0): Generator<RecentPage> {
    const key = from <= this.firstNumber ? this.#firstKey : this.#keyOf(from);
    return this.pagesFrom(key, this.removed);
  }

  *pagesFrom(startKey: number, omitted: ReadonlySet<number> = new Set()): Generator<RecentPage> {
    let indexed: IndexedFields | undefined;
    let draftEnd = 0;
    for (let key = startKey, neededKey = key; key < this.#firstKey + this.#rows.length; key++) {
      const { encodedPage, draft, firstNumber, idEnds } = this.#row(key);
      if (draft !== undefined) {
        draftEnd = firstNumber + documentsCountOf(draft);
        indexed = indexedDraftOf(draft, firstNumber, hasSome(omitted, firstNumber, draftEnd));
        continue;
      }
      if (firstNumber >= draftEnd) indexed = undefined;
      const page = new Page(encodedPage);
      const documents = page.documents().filter(({ number }) => !omitted.has(number));
      const isWithinDraft = firstNumber + idEnds.length < draftEnd;
      yield { page, documents, indexed, key: neededKey, endKey: key + 1, isWithinDraft };
      neededKey = key + 1;
    }
  }

  close(): void {
    this.#pages.clear();
  }

  #row(key: number): RecentRow {
    return decodeRecentRow(this.#reader.recentRow(key));
  }

  #addIds(): void {
    for (const { firstNumber, ids, idEnds } of this.#rows.slice(this.#numberedRowsCount)) {
      const bytes = bytesOfKey(ids);
      for (let at = 0; at < idEnds.length; at++) {
        const code = this.#ids.codeOfBytes(bytes, startAt(idEnds, at), idEnds[at] ?? 0);
        if (code === this.#offsets.length) this.#offsets.push(0);
        this.#offsets.set(code, firstNumber + at - this.firstNumber);
      }
    }
    this.#numberedRowsCount = this.#rows.length;
  }

  #keptNumberAt(code: number): number | undefined {
    const number = this.firstNumber + this.#offsets.at(code);
    return this.removed.has(number) ? undefined : number;
  }

  #keyOf(number: number): number {
    const rows = this.#rows;
    const count = firstNotBefore(rows.length, (at) => (rows[at]?.firstNumber ?? 0) <= number);
    return this.#firstKey + Math.max(0, count - 1);
  }
}

function hasSome(numbers: ReadonlySet<number>, start: number, end: number): boolean {
  if (numbers.size === 0) return false;
  for (let number = start; number < end; number++) if (numbers.has(number)) return true;
  return false;
}
