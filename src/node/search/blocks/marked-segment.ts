/** A segment with the marks of its replaced and removed documents. */
import { assertDefined } from "../../../common/base/assert.js";
import { firstNotBefore } from "./bytes.js";
import { bytesOf } from "./page.js";
import type { KeptPage } from "./segment-builder.js";
import type { PlacedPage, Segment } from "./segment.js";

const sampledPagesCount = 32;

export function hasBit(bits: Uint8Array, slot: number): boolean {
  return ((bits[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0;
}

function setBit(bits: Uint8Array, slot: number): void {
  bits[slot >> 3] = (bits[slot >> 3] ?? 0) | (1 << (slot & 7));
}

export class MarkedSegment {
  readonly segment: Segment;
  marksCount: number;
  readonly #storedMarks: () => Uint8Array | undefined;
  #marks: Uint8Array | undefined;
  #markers: Uint8Array | undefined;

  constructor(
    segment: Segment,
    marksCount = 0,
    storedMarks: () => Uint8Array | undefined = () => undefined,
  ) {
    this.segment = segment;
    this.marksCount = marksCount;
    this.#storedMarks = storedMarks;
  }

  get marks(): Uint8Array {
    return (this.#marks ??= new Uint8Array(this.#storedMarks() ?? this.#noBits()));
  }

  /** One bit for each slot, which is set for a marker. Undefined if the segment has none. */
  get markers(): Uint8Array | undefined {
    const column = this.#markers === undefined ? this.segment.markers : undefined;
    if (column !== undefined) {
      const [bits, slots] = [this.#noBits(), column.slots()];
      for (let at = 0; at < column.head.length; at++) setBit(bits, slots?.[at] ?? at);
      this.#markers = bits;
    }
    return this.#markers;
  }

  isMarked(slot: number): boolean {
    return this.marksCount > 0 && hasBit(this.marks, slot);
  }

  isMarker(slot: number): boolean {
    const { markers } = this;
    return markers !== undefined && hasBit(markers, slot);
  }

  /** A rewrite can have dropped the document already. */
  mark(number: number): void {
    const slot = this.segment.slotOf(number);
    if (slot === undefined || this.isMarked(slot)) return;
    setBit(this.marks, slot);
    this.marksCount++;
  }

  /** Yields the unmarked documents and markers, from the page with this slot on. */
  *keptPages(slot = 0): Generator<KeptPage & PlacedPage> {
    if (this.marksCount === this.segment.facts.slotsCount) return;
    for (const { page, firstSlot } of this.segment.pages(slot)) {
      const documents = page.documents().filter((_, at) => !this.isMarked(firstSlot + at));
      yield { page, documents, firstSlot };
    }
  }

  /** Returns a copy of the marks in which all slots before this one are marked, too. */
  marksWithStart(endSlot: number): { readonly bits: Uint8Array; readonly count: number } {
    const bits = this.marks.slice();
    let count = this.marksCount;
    for (let slot = 0; slot < endSlot; slot++) {
      if (!hasBit(bits, slot)) count++;
      setBit(bits, slot);
    }
    return { bits, count };
  }

  /** Estimates the share of the stored bytes that belongs to marked documents, from some pages. */
  markedBytesShare(): number {
    if (this.marksCount === 0) return 0;
    let sum = 0;
    for (const [slot, weight] of this.segment.pagesByBytes(sampledPagesCount)) {
      const [first] = this.segment.pages(slot);
      const { page } = assertDefined(first, "each slot has a page");
      let [allBytes, markedBytes] = [0, 0];
      for (const [at, document] of page.documents().entries()) {
        allBytes += bytesOf(document);
        if (this.isMarked(slot + at)) markedBytes += bytesOf(document);
      }
      sum += (weight * markedBytes) / allBytes;
    }
    return sum / sampledPagesCount;
  }

  #noBits(): Uint8Array {
    return new Uint8Array(Math.ceil(this.segment.facts.slotsCount / 8));
  }
}

/** The segments must be in the order of their numbers. */
export function markIn(segments: readonly MarkedSegment[], number: number): void {
  const count = firstNotBefore(
    segments.length,
    (at) => (segments[at]?.segment.facts.firstNumber ?? 0) <= number,
  );
  if (count > 0) segments[count - 1]?.mark(number);
}
