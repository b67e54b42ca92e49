/** Reads the documents and IDs of a segment. */
import { keyOfNumber } from "../fields/keys.js";
import { type ByteReader, firstNotBefore, type Span, startAt, toTypedSums } from "./bytes.js";
import { type NumberedDocument, Page } from "./page.js";
import type { SegmentFacts, SegmentHead } from "./segment-builder.js";
import type { SegmentBytes } from "./segment-bytes.js";
import { byteLengthOf, Column, dictionaryOf } from "./value-column.js";
import type { Dictionary } from "./dictionary.js";
import { decompressed } from "./compression.js";

interface PageTable {
  /** For each page: the count of reads at which a hit last needed it. */
  readonly readAt: Float64Array;
  readonly slotEnds: Uint32Array;
  readonly byteEnds: Uint32Array;
}

export interface PlacedPage {
  readonly page: Page;
  readonly firstSlot: number;
}

const batchBytesTarget = 2 ** 18;
const recentReadsCount = 2000;
/** Counts the pages that this thread has read for hits. No page is recent at the start. */
let readsCount = recentReadsCount;

export class Segment {
  readonly bytes: SegmentBytes;
  readonly facts: SegmentFacts;
  #head: SegmentHead | undefined;
  #numberKeys: Dictionary | undefined;

  constructor(bytes: SegmentBytes, facts: SegmentFacts) {
    this.bytes = bytes;
    this.facts = facts;
  }

  get head(): SegmentHead {
    return (this.#head ??= JSON.parse(this.bytes.read(this.facts.head).toString()) as SegmentHead);
  }

  get ids(): Column {
    return new Column(this.bytes, this.head.ids, "slots");
  }

  get sequences(): Column {
    return new Column(this.bytes, this.head.sequences);
  }

  get markers(): Column | undefined {
    const { markers } = this.head;
    return markers && new Column(this.bytes, markers);
  }

  idFilter(): Uint8Array {
    return this.bytes.decoded(
      this.head.idFilter,
      ({ buffer }) => new Uint8Array(buffer),
      byteLengthOf,
    );
  }

  numberAt(slot: number): number {
    return this.numberReader()(slot);
  }

  numberReader(): (slot: number) => number {
    return this.#numbers.numberReader();
  }

  slotOf(number: number): number | undefined {
    if (this.head.numbers.kind !== "numbers") return this.#numbers.ordinalOf(keyOfNumber(number));
    const [numberAt, { slotsCount }] = [this.#numbers.numberReader(), this.facts];
    const slot = firstNotBefore(slotsCount, (at) => numberAt(at) < number);
    return slot < slotsCount && numberAt(slot) === number ? slot : undefined;
  }

  slotsCountBefore(number: number): number {
    return this.#numbers.countBefore(keyOfNumber(number));
  }

  documentAt(slot: number): NumberedDocument {
    const table = this.#pageTable;
    const at = pageOf(table, slot);
    return this.#cachedPage(spanOf(table, at)).documentAt(slot - startAt(table.slotEnds, at));
  }

  /**
   * Returns the pages of the first slot and of some further ones, because a change of the segment
   * costs more than a page. Most hits are never read again, so only a page that was needed a short
   * time ago enters the cache.
   */
  pagesOf(slots: readonly number[]): PlacedPage[] {
    const [table, placed] = [this.#pageTable, new Array<PlacedPage>()];
    let plainBytes = 0;
    for (const at of new Set(slots.map((slot) => pageOf(table, slot)))) {
      if (plainBytes >= batchBytesTarget) break;
      const span = spanOf(table, at);
      const isRecent = readsCount - (table.readAt[at] ?? 0) < recentReadsCount;
      const isCached = isRecent || this.bytes.has(span[0]);
      if (!isCached) table.readAt[at] = ++readsCount;
      const page = isCached
        ? this.#cachedPage(span)
        : new Page(this.bytes.read(span), this.#sample);
      plainBytes += page.bytes;
      placed.push({ page, firstSlot: startAt(table.slotEnds, at) });
    }
    return placed;
  }

  /** Reads the pages from the one with this slot on, without the cache. */
  *pages(slot = 0): Generator<PlacedPage> {
    const table = this.#pageTable;
    for (let at = pageOf(table, slot); at < table.slotEnds.length; at++) {
      yield {
        page: new Page(this.bytes.read(spanOf(table, at)), this.#sample),
        firstSlot: startAt(table.slotEnds, at),
      };
    }
  }

  /** Selects evenly spaced bytes. Returns the first slots of their pages, and how many each has. */
  pagesByBytes(count: number): Map<number, number> {
    const { slotEnds, byteEnds } = this.#pageTable;
    const counts = new Map<number, number>();
    for (let sample = 0; sample < count; sample++) {
      const byte = ((sample + 0.5) / count) * (byteEnds.at(-1) ?? 0);
      const page = firstNotBefore(byteEnds.length, (at) => (byteEnds[at] ?? 0) <= byte);
      const slot = startAt(slotEnds, page);
      counts.set(slot, (counts.get(slot) ?? 0) + 1);
    }
    return counts;
  }

  #cachedPage(span: Span): Page {
    return this.bytes.decoded(
      span,
      ({ buffer }) => new Page(buffer, this.#sample),
      ({ cachedBytes }) => cachedBytes,
    );
  }

  get #sample(): Buffer | undefined {
    const { sample } = this.head;
    return sample && this.bytes.decoded(sample, ({ buffer }) => decompressed(buffer), byteLengthOf);
  }

  get #numbers(): Dictionary {
    return (this.#numberKeys ??= dictionaryOf(this.bytes, this.head.numbers));
  }

  get #pageTable(): PageTable {
    return this.bytes.decoded(
      this.head.pages,
      pageTableOf,
      ({ slotEnds }) => 4 * slotEnds.byteLength,
    );
  }
}

function pageTableOf(reader: ByteReader): PageTable {
  const count = reader.number();
  const slotEnds = toTypedSums(reader.fill(new Uint32Array(count)));
  return {
    readAt: new Float64Array(count),
    slotEnds,
    byteEnds: toTypedSums(reader.fill(new Uint32Array(count))),
  };
}

function pageOf({ slotEnds }: PageTable, slot: number): number {
  return firstNotBefore(slotEnds.length, (at) => (slotEnds[at] ?? 0) <= slot);
}

function spanOf({ byteEnds }: PageTable, at: number): Span {
  const start = startAt(byteEnds, at);
  return [start, (byteEnds[at] ?? 0) - start];
}
