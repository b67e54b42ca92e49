/** Stores the documents of a batch as recent rows. It parses no source, and changes no segment. */
import type { StoreBatch, StoredDocument } from "../../library/engine.js";
import { keyAfter, keyOfNumber } from "../fields/keys.js";
import type { BlockSizes } from "../limits.js";
import type { BlockWriter, Root } from "./layout.js";
import { type Place, placesOf } from "./lookups.js";
import { bytesOf, type NumberedDocument } from "./page.js";
import { encodeRecentRow } from "./recent-row.js";
import type { ShardView } from "./shard-view.js";

/** The draft of the documents from `start` up to `end` in a batch. */
export interface PlacedDraft {
  readonly start: number;
  readonly end: number;
  readonly bytes: Uint8Array;
}

export interface DraftedBatch extends StoreBatch {
  /** In the order of the documents. */
  readonly drafts?: readonly PlacedDraft[];
}

interface Row {
  readonly documents: readonly NumberedDocument[];
  readonly draft?: Uint8Array;
}

/** Returns the root after the batch. The view stays unchanged, because the transaction can fail. */
export function writeDocuments(
  view: ShardView,
  writer: BlockWriter,
  { documents, removedIds, dropMarkersThrough, drafts = [] }: DraftedBatch,
  sizes: BlockSizes,
): Root {
  let { recentEnd, documentsCount } = view.root;
  const newest = new Map<string, StoredDocument>();
  for (const document of documents) newest.set(document.id, document);
  const removed = new Set(
    dropMarkersThrough === undefined ? [] : markersThrough(view, dropMarkersThrough),
  );
  for (const place of placesOf(view, [...removedIds, ...newest.keys()])) {
    if (place === undefined) continue;
    const { number, isMarker } = factsAt(view, place);
    if (!isMarker && !removed.has(number)) documentsCount--;
    removed.add(number);
  }
  for (const { body } of newest.values()) if (body !== undefined) documentsCount++;
  let { nextNumber } = view.root;
  // A draft does not omit a document that its own batch replaces.
  const usable = newest.size === documents.length ? drafts : [];
  const rows = [...rowsOf([...newest.values()], usable, nextNumber, sizes)];
  if (rows.length === 0 && removed.size > 0) rows.push({ documents: [] });
  for (const [at, row] of rows.entries()) {
    const removedNumbers = at === 0 ? [...removed] : [];
    const bytes = encodeRecentRow(removedNumbers, nextNumber, row.documents, row.draft);
    writer.addRecentRow(recentEnd++, bytes);
    nextNumber += row.documents.length;
  }
  return { ...view.root, recentEnd, documentsCount, nextNumber };
}

function* rowsOf(
  all: readonly StoredDocument[],
  drafts: readonly PlacedDraft[],
  firstNumber: number,
  sizes: BlockSizes,
): Generator<Row> {
  const rowsFor = (start: number, end: number): Row[] =>
    pagesOf(all.slice(start, end), firstNumber + start, sizes).map((documents) => ({ documents }));
  let next = 0;
  for (const { start, end, bytes } of drafts) {
    yield* rowsFor(next, start);
    yield { documents: [], draft: bytes };
    yield* rowsFor(start, (next = end));
  }
  yield* rowsFor(next, all.length);
}

function factsAt(view: ShardView, place: Place): { number: number; isMarker: boolean } {
  if (typeof place === "number") return { number: place, isMarker: view.recent.markers.has(place) };
  const { part, slot } = place;
  return { number: part.segment.numberAt(slot), isMarker: part.isMarker(slot) };
}

/** Fills the pages evenly, so that a segment can take all of them without compressing them again. */
function pagesOf(
  documents: readonly StoredDocument[],
  firstNumber: number,
  { pageBytesTarget }: BlockSizes,
): NumberedDocument[][] {
  const totalBytes = documents.reduce((sum, document) => sum + bytesOf(document), 0);
  const pageBytes = totalBytes / Math.ceil(totalBytes / pageBytesTarget);
  const pages: NumberedDocument[][] = [];
  let number = firstNumber;
  let bytes = 0;
  let endBytes = 0;
  for (const document of documents) {
    if (bytes >= endBytes) {
      pages.push([]);
      endBytes = (Math.floor(bytes / pageBytes) + 1) * pageBytes;
    }
    const { id, sequence, term, version, body } = document;
    pages.at(-1)?.push({ number: number++, id, sequence, term, version, body });
    bytes += bytesOf(document);
  }
  return pages;
}

/** Yields the numbers of the markers up to and including a sequence number. */
function* markersThrough(view: ShardView, sequenceMax: number): Generator<number> {
  for (const part of view.sealed) {
    const { markers } = part.segment;
    const end = markers?.keys.countBefore(keyAfter(keyOfNumber(sequenceMax))) ?? 0;
    if (markers === undefined || end === 0) continue;
    const [slots, ordinals] = [markers.slots(), markers.ordinals()];
    for (const [at, ordinal] of ordinals.entries()) {
      const slot = slots?.[at] ?? at;
      if (ordinal < end && !part.isMarked(slot)) yield part.segment.numberAt(slot);
    }
  }
  for (const [number, sequence] of view.recent.markers) {
    if (sequence <= sequenceMax) yield number;
  }
}
