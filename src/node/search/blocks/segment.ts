/** Reads the documents and IDs of a segment. */
import { keyOfNumber, numberOfKey } from "../fields/keys.js";
import { type ByteReader, firstNotBefore, type Span, startAt, toTypedSums } from "./bytes.js";
import { Dictionary } from "./dictionary.js";
import { type NumberedDocument, Page } from "./page.js";
import type { SegmentFacts, SegmentHead } from "./segment-builder.js";
import type { SegmentBytes } from "./segment-bytes.js";
import { byteLengthOf, Column } from "./value-column.js";

interface PageTable {
  readonly slotEnds: Uint32Array;
  readonly byteEnds: Uint32Array;
}

export interface PlacedPage {
  readonly page: Page;
  readonly firstSlot: number;
}

export class Segment {
  readonly bytes: SegmentBytes;
  readonly facts: SegmentFacts;
  #head: SegmentHead | undefined;

  constructor(bytes: SegmentBytes, facts: SegmentFacts) {
    this.bytes = bytes;
    this.facts = facts;
  }

  get head(): SegmentHead {
    return (this.#head ??= JSON.parse(this.bytes.read(this.facts.head).toString()) as SegmentHead);
  }

  get ids(): Column {
    return new Column(this.bytes, this.head.ids);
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
    return Number(numberOfKey(this.#numbers.keyAt(slot)));
  }

  slotOf(number: number): number | undefined {
    return this.#numbers.ordinalOf(keyOfNumber(number));
  }

  slotsCountBefore(number: number): number {
    return this.#numbers.countBefore(keyOfNumber(number));
  }

  documentAt(slot: number): NumberedDocument {
    const table = this.#pageTable;
    const at = pageOf(table, slot);
    const page = this.bytes.decoded(
      spanOf(table, at),
      ({ buffer }) => new Page(buffer),
      ({ cachedBytes }) => cachedBytes,
    );
    return page.documentAt(slot - startAt(table.slotEnds, at));
  }

  /** Reads the pages from the one with this slot on, without the cache. */
  *pages(slot = 0): Generator<PlacedPage> {
    const table = this.#pageTable;
    for (let at = pageOf(table, slot); at < table.slotEnds.length; at++) {
      yield {
        page: new Page(this.bytes.read(spanOf(table, at))),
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

  get #numbers(): Dictionary {
    return new Dictionary(this.bytes, this.head.numbers);
  }

  get #pageTable(): PageTable {
    return this.bytes.decoded(
      this.head.pages,
      pageTableOf,
      ({ slotEnds }) => 2 * slotEnds.byteLength,
    );
  }
}

function pageTableOf(reader: ByteReader): PageTable {
  const count = reader.number();
  const slotEnds = toTypedSums(reader.fill(new Uint32Array(count)));
  return { slotEnds, byteEnds: toTypedSums(reader.fill(new Uint32Array(count))) };
}

function pageOf({ slotEnds }: PageTable, slot: number): number {
  return firstNotBefore(slotEnds.length, (at) => (slotEnds[at] ?? 0) <= slot);
}

function spanOf({ byteEnds }: PageTable, at: number): Span {
  const start = startAt(byteEnds, at);
  return [start, (byteEnds[at] ?? 0) - start];
}
