/**
 * Builds segments. A segment is a sequence of bytes that never changes: pages of documents, their
 * columns, and a head in JSON with the places of these parts.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { keyOfNumber, keyOfText } from "../fields/keys.js";
import type { Mapping } from "../fields/mapping.js";
import { type BlockSizes, slotsMax } from "../limits.js";
import { parsedSourceOf } from "./body.js";
import { type Span, SegmentWriter, type SegmentFormat, ByteWriter } from "./bytes.js";
import { type Cost, NumberList } from "./collections.js";
import { type DictionaryHead } from "./dictionary.js";
import { FieldsBuilder, type FieldsHead } from "./fields-builder.js";
import { hashOfKey, bloomFilterOf } from "./bloom-filter.js";
import { bytesOf, encodePage, type NumberedDocument, type Page } from "./page.js";
import { type ColumnHead, ValueColumnBuilder } from "./value-column.js";
import { writeDictionary } from "./key-dictionary.js";
import { writeNumbers } from "./number-dictionary.js";
import { compressed } from "./compression.js";

export interface SegmentHead extends FieldsHead {
  /** The number of pages, the number of slots in each, and the length of each. Pages come first. */
  readonly pages: Span;
  /** In format 3: the first sources, compressed. They are the zstd dictionary of later pages. */
  readonly sample?: Span | undefined;
  /** The numbers of the documents. They rise, so their ordinals are the slots. */
  readonly numbers: DictionaryHead;
  /** Its dictionary has the slot of each ID. */
  readonly ids: ColumnHead;
  readonly idFilter: Span;
  readonly sequences: ColumnHead;
  /** The sequence numbers of the markers. */
  readonly markers: ColumnHead | undefined;
}

export interface SegmentFacts {
  readonly head: Span;
  readonly slotsCount: number;
  /** All slots with a lower number are marked. It rises when a rewrite has moved the first ones. */
  readonly firstNumber: number;
  /** An estimate of the memory that building it needs. */
  readonly costBytes: number;
  /** Omitted for format 2. */
  readonly format?: SegmentFormat;
}

export interface BuiltSegment extends SegmentFacts {
  readonly bytes: Uint8Array;
}

export interface KeptPage {
  readonly page: Page;
  /** The documents of the page that the new segment gets. */
  readonly documents: readonly NumberedDocument[];
}

export interface BuildResult<Kept> {
  /** Undefined if the pages have no documents. */
  readonly segment: BuiltSegment | undefined;
  /** The first page for which the segment had no space. */
  readonly rest: Kept | undefined;
}

/** Builds at most one segment, which limits the time and the memory of a call. */
export function buildSegment<Kept extends KeptPage>(
  pages: Iterable<Kept>,
  mapping: Mapping,
  sizes: BlockSizes,
  format?: SegmentFormat,
): BuildResult<Kept> {
  let builder: SegmentBuilder | undefined;
  for (const kept of pages) {
    if (kept.documents.length === 0) continue;
    if (builder?.hasSpaceFor(kept) === false) return { segment: builder.finish(), rest: kept };
    (builder ??= new SegmentBuilder(mapping, sizes, new SegmentWriter(format))).add(kept);
  }
  return { segment: builder?.finish(), rest: undefined };
}

class SegmentBuilder {
  readonly #sizes: BlockSizes;
  readonly #cost: Cost = { bytes: 0 };
  readonly #writer: SegmentWriter;
  readonly #fields: FieldsBuilder;
  readonly #ids = new ValueColumnBuilder(this.#cost);
  readonly #sequences = new ValueColumnBuilder(this.#cost);
  readonly #markers = new ValueColumnBuilder(this.#cost);
  readonly #idHashes = new NumberList();
  readonly #numbers: number[] = [];
  readonly #pageCounts: number[] = [];
  readonly #pageLengths: number[] = [];
  /** The documents for the next page. */
  #waiting: NumberedDocument[] = [];
  #waitingBytes = 0;
  readonly #firstBodies = new ByteWriter();
  #sourcesBytes = 0;
  #sample: Buffer | undefined;

  constructor(mapping: Mapping, sizes: BlockSizes, writer: SegmentWriter) {
    this.#writer = writer;
    this.#sizes = sizes;
    this.#fields = new FieldsBuilder(mapping, this.#cost, sizes.outsidePathsMax);
  }

  hasSpaceFor({ documents }: KeptPage): boolean {
    const { segmentSlotsMax, segmentCostBytesMax } = this.#sizes;
    const slotsCount = this.#numbers.length + documents.length;
    return slotsCount <= segmentSlotsMax && this.#cost.bytes <= segmentCostBytesMax;
  }

  add({ page, documents }: KeptPage): void {
    const { pageBytesTarget } = this.#sizes;
    for (const document of documents) this.#index(document);
    if (documents.length === page.numbers.length && 2 * page.bytes >= pageBytesTarget) {
      this.#writeWaiting();
      this.#writePage(page.encodedWith(this.#usedSample()), documents.length);
      return;
    }
    for (const document of documents) {
      this.#waiting.push(document);
      this.#waitingBytes += bytesOf(document);
      if (this.#waitingBytes >= pageBytesTarget) this.#writeWaiting();
    }
  }

  finish(): BuiltSegment {
    this.#writeWaiting();
    const writer = this.#writer;
    const [slotsCount, sample] = [this.#numbers.length, this.#sample];
    assert(slotsCount <= slotsMax, "a slot has 16 bits");
    const [isOld, numbers] = [writer.format === 2, this.#numbers.map(keyOfNumber)];
    const parts: SegmentHead = {
      pages: writer.spanOf(() => {
        writer.number(this.#pageCounts.length);
        writer.list(this.#pageCounts);
        writer.list(this.#pageLengths);
      }),
      sample:
        sample &&
        writer.spanOf(() => {
          writer.bytes(compressed(sample));
        }),
      numbers:
        (isOld ? undefined : writeNumbers(writer, numbers)) ??
        writeDictionary(writer, numbers, () => 0),
      ids: assertDefined(this.#ids.write(writer, slotsCount, "slots"), "a segment is not empty"),
      idFilter: writer.spanOf(() => {
        writer.bytes(bloomFilterOf(this.#idHashes.values));
      }),
      sequences: assertDefined(
        this.#sequences.write(writer, slotsCount, "numbers"),
        "a segment is not empty",
      ),
      markers: this.#markers.write(writer, slotsCount, "numbers"),
      ...this.#fields.write(writer, slotsCount),
    };
    const head = writer.spanOf(() => {
      writer.json(parts);
    });
    const bytes = new Uint8Array(writer.written);
    return {
      bytes,
      head,
      slotsCount,
      firstNumber: this.#numbers[0] ?? 0,
      costBytes: this.#cost.bytes,
      ...(!isOld && { format: writer.format }),
    };
  }

  #index({ number, id, sequence, body }: NumberedDocument): void {
    const slot = this.#numbers.length;
    const key = keyOfText(id);
    assert(number > (this.#numbers.at(-1) ?? -1), "the numbers of a segment rise");
    this.#numbers.push(number);
    this.#cost.bytes += 2 * (body?.length ?? 0);
    this.#ids.add(slot, key);
    this.#idHashes.push(hashOfKey(key));
    this.#sequences.add(slot, keyOfNumber(sequence));
    if (body === undefined) this.#markers.add(slot, keyOfNumber(sequence));
    else this.#addBody(slot, body);
  }

  #addBody(slot: number, body: Uint8Array): void {
    this.#fields.add(slot, parsedSourceOf(body));
    const missingBytes = this.#sizes.sampleBytes - this.#sourcesBytes;
    if (missingBytes > 0) this.#firstBodies.bytes(body.subarray(0, missingBytes));
    this.#sourcesBytes += body.length;
  }

  /** A small segment would not save the space of its sample. */
  #usedSample(): Buffer | undefined {
    const { sampleBytes } = this.#sizes;
    if (this.#writer.format === 2 || sampleBytes === 0 || this.#sourcesBytes < 4 * sampleBytes)
      return undefined;
    return (this.#sample ??= this.#firstBodies.written);
  }

  #writeWaiting(): void {
    if (this.#waiting.length > 0)
      this.#writePage(encodePage(this.#waiting, this.#usedSample()), this.#waiting.length);
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  #writePage(encoded: Uint8Array, count: number): void {
    this.#writer.bytes(encoded);
    this.#pageCounts.push(count);
    this.#pageLengths.push(encoded.length);
  }
}
