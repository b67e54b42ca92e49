/**
 * The documents of a copy as one thread knows them: the segments of one layout, and the recent rows
 * up to some batch. Invariant: each ID has at most one document or marker that is not removed.
 */
import { assert } from "../../base/assert.js";
import { type BlockReader, type Root, type SealedSegment, segmentsOf } from "./layout.js";
import { MarkedSegment, markIn } from "./marked-segment.js";
import { decodeRecentRow, type NumberedDocument, type Page } from "./page.js";
import { CachedParts, type PartCache } from "./part-cache.js";
import type { KeptPage } from "./segment-builder.js";
import { SegmentBytes } from "./segment-bytes.js";
import { Segment } from "./segment.js";

export interface RecentDocument {
  readonly number: number;
  readonly sequence: number;
  readonly isMarker: boolean;
  /** The key of its row, and its position there. */
  readonly key: number;
  readonly at: number;
}

const bytesPerChange = 150;
const bytesPerSegment = 12_000;

export class ShardView {
  root: Root;
  readonly cache: PartCache;
  readonly layout: readonly SealedSegment[];
  readonly sealed: readonly MarkedSegment[];
  /** By ID, without those that are removed. */
  readonly recent: Map<string, RecentDocument> = new Map();
  /** The numbers of the recent documents that are removed, in the order of their removal. */
  readonly removedNumbers: number[] = [];
  /** The documents and removals in the recent rows, and their size without compression. */
  changesCount = 0;
  recentBytes = 0;
  readonly #reader: BlockReader;
  readonly #pages: CachedParts;
  /** The numbers of recent documents are consecutive, so this list is by number. */
  readonly #recentIds: string[] = [];
  #firstRecentNumber = Infinity;
  #idsLength = 0;

  /** Takes over the unchanged segments of an earlier view, and closes it. */
  constructor(reader: BlockReader, cache: PartCache, root: Root, earlier?: ShardView) {
    this.#reader = reader;
    this.#pages = new CachedParts(cache);
    this.cache = cache;
    this.root = { ...root, recentEnd: root.recentStart };
    this.layout = segmentsOf(reader, root);
    const known = new Map(
      earlier?.layout.map(({ extent }, at) => [extent.key, earlier.sealed[at]]),
    );
    this.sealed = this.layout.map((facts) =>
      markedSegmentOf(reader, cache, facts, known.get(facts.extent.key)?.segment),
    );
    earlier?.close(new Set(this.sealed.map(({ segment }) => segment)));
    this.advanceTo(root);
  }

  get memoryBytes(): number {
    return (
      bytesPerChange * this.changesCount + this.#idsLength + bytesPerSegment * this.sealed.length
    );
  }

  canAdvanceTo({ layout, recentEnd }: Root): boolean {
    return layout?.key === this.root.layout?.key && recentEnd >= this.root.recentEnd;
  }

  /** After an error, the view must be closed. */
  advanceTo(root: Root): void {
    assert(this.canAdvanceTo(root), "a view has one layout");
    for (let key = this.root.recentEnd; key < root.recentEnd; key++) {
      const { removedNumbers, page } = decodeRecentRow(this.#reader.recentRow(key));
      for (const number of removedNumbers) this.#remove(number);
      this.#add(key, page);
      this.changesCount += Math.max(removedNumbers.length, page.numbers.length);
      this.recentBytes += page.bytes;
    }
    this.root = root;
  }

  recentDocument({ key, at }: RecentDocument): NumberedDocument {
    return this.#pages
      .get(
        key,
        () => this.recentPage(key),
        ({ memoryBytes }) => memoryBytes,
      )
      .documentAt(at);
  }

  recentPage(key: number): Page {
    return decodeRecentRow(this.#reader.recentRow(key)).page;
  }

  /** Yields the recent documents and markers that are not removed, from this row on. */
  *keptRecentPages(start: number = this.root.recentStart): Generator<KeptPage> {
    const isKept = ({ id, number }: NumberedDocument): boolean =>
      this.recent.get(id)?.number === number;
    for (let key = start; key < this.root.recentEnd; key++) {
      const page = this.recentPage(key);
      yield { page, documents: page.documents().filter(isKept) };
    }
  }

  /** Frees the cached parts. */
  close(kept: ReadonlySet<Segment> = new Set()): void {
    this.#pages.clear();
    for (const { segment } of this.sealed) if (!kept.has(segment)) segment.bytes.clear();
  }

  #remove(number: number): void {
    if (number < this.#firstRecentNumber) markIn(this.sealed, number);
    else {
      this.recent.delete(this.#recentIds[number - this.#firstRecentNumber] ?? "");
      this.removedNumbers.push(number);
    }
  }

  #add(key: number, page: Page): void {
    const { numbers, sequences } = page;
    this.#firstRecentNumber = Math.min(this.#firstRecentNumber, numbers[0] ?? Infinity);
    for (let at = 0; at < numbers.length; at++) {
      const id = page.idAt(at);
      const isMarker = page.isMarkerAt(at);
      this.recent.set(id, {
        number: numbers[at] ?? 0,
        sequence: sequences[at] ?? 0,
        isMarker,
        key,
        at,
      });
      this.#recentIds.push(id);
      this.#idsLength += id.length;
    }
  }
}

/** A function within the constructor would keep the earlier view in memory. */
function markedSegmentOf(
  reader: BlockReader,
  cache: PartCache,
  facts: SealedSegment,
  known: Segment | undefined,
): MarkedSegment {
  const { extent, marks, marksCount } = facts;
  const segment =
    known ?? new Segment(new SegmentBytes(cache, (span) => reader.read(extent, span)), facts);
  return new MarkedSegment(segment, marksCount, () => marks && reader.read(marks));
}
