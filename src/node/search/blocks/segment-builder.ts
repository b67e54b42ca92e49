/**
 * Builds segments. A segment is a sequence of bytes that never changes: pages of documents, their
 * columns, and a head in JSON with the places of these parts.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { keyOfNumber, keyOfText } from "../fields/keys.js";
import type { Mapping } from "../fields/mapping.js";
import { type BlockSizes, slotsMax } from "../limits.js";
import { sourceTextOf } from "./body.js";
import { type Span, SegmentWriter, type SegmentFormat, ByteWriter } from "./bytes.js";
import { type Cost, NumberList } from "./collections.js";
import { type DictionaryHead } from "./dictionary.js";
import { type Copying, FieldsBuilder, type FieldsHead } from "./fields-builder.js";
import type { IndexedFields, NewSlots } from "./indexed-fields.js";
import { keepShapeOf } from "./kept-shapes.js";
import { KeyList } from "./key-list.js";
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
  /** The same object for all pages of an earlier segment. */
  readonly indexed?: IndexedFields | undefined;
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

/** The earlier segment from which the last page came. */
interface Origin {
  readonly indexed: IndexedFields;
  readonly copying: Copying;
  readonly newSlots: NewSlots;
  readonly firstSlot: number;
}

/**
 * A full segment exceeds the limit of memory by its last page. One that a larger node has built can
 * exceed it several times. It is then divided, and its columns are built from the sources.
 */
const fullSegmentShareMax = 1.5;

const noCopying: Copying = { costBytes: 0, needsSources: true, finish: () => undefined };

class SegmentBuilder {
  readonly #sizes: BlockSizes;
  readonly #cost: Cost = { bytes: 0 };
  readonly #writer: SegmentWriter;
  readonly #fields: FieldsBuilder;
  readonly #ids = new ValueColumnBuilder(this.#cost);
  readonly #sequences = new ValueColumnBuilder(this.#cost);
  readonly #markers = new ValueColumnBuilder(this.#cost);
  readonly #idHashes = new NumberList();
  #origin: Origin | undefined;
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
    this.#fields = new FieldsBuilder(mapping, this.#cost, sizes);
    keepShapeOf(SegmentBuilder, () => new SegmentBuilder(mapping, sizes, new SegmentWriter()));
  }

  hasSpaceFor({ documents, indexed }: KeptPage): boolean {
    const { segmentSlotsMax, segmentCostBytesMax } = this.#sizes;
    if (indexed !== this.#origin?.indexed) this.#copyColumns();
    // The list of paths is already that of all its documents.
    if (this.#origin?.copying.needsSources === false) return true;
    const draft = indexed?.isDraft === true && this.#origin === undefined ? indexed : undefined;
    const slotsCount = this.#numbers.length + (draft?.slotsCount ?? documents.length);
    const costBytes = this.#cost.bytes + (draft?.costBytes ?? this.#uncopiedBytes);
    return slotsCount <= segmentSlotsMax && costBytes <= segmentCostBytesMax;
  }

  add({ page, documents, indexed }: KeptPage): void {
    const { pageBytesTarget } = this.#sizes;
    if (indexed !== undefined) this.#origin ??= this.#originOf(indexed);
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
    this.#copyColumns();
    this.#writeWaiting();
    const writer = this.#writer;
    const [slotsCount, sample] = [this.#numbers.length, this.#sample];
    assert(slotsCount <= slotsMax, "a slot has 16 bits");
    const [isOld, numbers] = [writer.format === 2, KeyList.of(this.#numbers.map(keyOfNumber))];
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

  #originOf(indexed: IndexedFields): Origin {
    const { segmentSlotsMax, segmentCostBytesMax } = this.#sizes;
    const firstSlot = this.#numbers.length;
    // The cost of copied columns is known only afterwards, so all of them must fit.
    const costBytesMax = (firstSlot === 0 ? fullSegmentShareMax : 1) * segmentCostBytesMax;
    const mayCopy = this.#cost.bytes + indexed.costBytes <= costBytesMax;
    const isWhole = !indexed.hasGaps && firstSlot + indexed.slotsCount <= segmentSlotsMax;
    const copying = mayCopy ? this.#fields.copyFrom(indexed, isWhole) : noCopying;
    const newSlots = new Int32Array(indexed.slotsCount).fill(-1);
    return { indexed, copying, newSlots, firstSlot };
  }

  get #uncopiedBytes(): number {
    if (this.#origin === undefined) return 0;
    const { copying, indexed, firstSlot } = this.#origin;
    return (copying.costBytes * (this.#numbers.length - firstSlot)) / indexed.slotsCount;
  }

  #copyColumns(): void {
    this.#origin?.copying.finish(this.#origin.newSlots);
    this.#origin = undefined;
  }

  #index({ number, id, sequence, body }: NumberedDocument): void {
    const slot = this.#numbers.length;
    const key = keyOfText(id);
    assert(number > (this.#numbers.at(-1) ?? -1), "the numbers of a segment rise");
    this.#numbers.push(number);
    if (this.#origin !== undefined)
      this.#origin.newSlots[this.#origin.indexed.slotOf(number)] = slot;
    // Sources need no memory here, but they limit the time of a rebuild.
    this.#cost.bytes += (body?.length ?? 0) >> 2;
    this.#ids.add(slot, key);
    this.#idHashes.push(hashOfKey(key));
    this.#sequences.add(slot, keyOfNumber(sequence));
    if (body === undefined) this.#markers.add(slot, keyOfNumber(sequence));
    else this.#addBody(slot, body);
  }

  #addBody(slot: number, body: Uint8Array): void {
    if (this.#origin?.copying.needsSources !== false)
      this.#fields.addValid(slot, sourceTextOf(body));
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
    this.#cost.bytes += 2 * encoded.length;
    this.#pageCounts.push(count);
    this.#pageLengths.push(encoded.length);
  }
}
