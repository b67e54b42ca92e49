/** Reads the documents and markers of a view: by ID, in the order of IDs, or in the stored order. */
import { afterAllKeys, type Key, keyAfter, keyOfText } from "../fields/keys.js";
import { firstNotBefore } from "./bytes.js";
import { hashOfKey, passes } from "./bloom-filter.js";
import type { MarkedSegment } from "./marked-segment.js";
import type { NumberedDocument } from "./page.js";
import type { ShardView } from "./shard-view.js";

/** The number of a recent document, or a slot in a segment. */
export type Place = number | { readonly part: MarkedSegment; readonly slot: number };

export function documentAt(view: ShardView, place: Place): NumberedDocument {
  return typeof place === "number"
    ? view.recent.document(place)
    : place.part.segment.documentAt(place.slot);
}

/** Reads the filter of each segment at most once. */
export function placesOf(view: ShardView, ids: readonly string[]): (Place | undefined)[] {
  const keys = ids.map(keyOfText);
  const places = keys.map((key): Place | undefined => view.recent.numberOf(key));
  let hashes: readonly number[] | undefined;
  const lowest = keys.reduce((min, key) => (key < min ? key : min), afterAllKeys);
  const highest = keys.reduce((max, key) => (key > max ? key : max), "");
  for (const part of view.sealed) {
    const { min, max } = part.segment.head.ids.keys;
    if (highest < min || lowest > max) continue;
    if (!places.includes(undefined)) break;
    const filter = part.segment.idFilter();
    hashes ??= keys.map(hashOfKey);
    for (let at = 0; at < keys.length; at++) {
      if (places[at] !== undefined || !passes(filter, hashes[at] ?? 0)) continue;
      places[at] = placeIn(part, keys[at] ?? "");
    }
  }
  return places;
}

function placeIn(part: MarkedSegment, id: Key): Place | undefined {
  const slot = part.segment.ids.keys.find(id)?.number;
  return slot === undefined || part.isMarked(slot) ? undefined : { part, slot };
}

type Entry = readonly [id: Key, place: Place];

export function* documentsAfterId(view: ShardView, afterId: string): Generator<NumberedDocument> {
  const from = keyAfter(keyOfText(afterId));
  const recent = [...view.recent.numbersById()]
    .filter(([id]) => id >= from)
    .sort(([one], [other]) => (one < other ? -1 : 1));
  /** The next entry of each list, the lowest ID last. */
  const heads: { readonly entry: Entry; readonly rest: Iterator<Entry, undefined> }[] = [];
  const advance = (rest: Iterator<Entry, undefined>): void => {
    const entry = rest.next().value;
    if (entry === undefined) return;
    const position = firstNotBefore(heads.length, (at) => (heads[at]?.entry[0] ?? "") > entry[0]);
    heads.splice(position, 0, { entry, rest });
  };
  advance(recent.values());
  for (const part of view.sealed) advance(entriesFrom(part, from));
  for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
    yield documentAt(view, head.entry[1]);
    advance(head.rest);
  }
}

function* entriesFrom(part: MarkedSegment, from: Key): Generator<Entry, undefined> {
  const { keys } = part.segment.ids;
  for (let ordinal = keys.countBefore(from); ordinal < keys.head.count; ordinal++) {
    const slot = keys.entryAt(ordinal).number;
    if (!part.isMarked(slot)) yield [keys.keyAt(ordinal), { part, slot }];
  }
  return undefined;
}

export function* documentsFromNumber(view: ShardView, from: number): Generator<NumberedDocument> {
  const isIncluded = ({ number }: { readonly number: number }): boolean => number >= from;
  for (const part of view.sealed) {
    const slot = part.segment.slotsCountBefore(from);
    if (slot === part.segment.facts.slotsCount) continue;
    for (const { documents } of part.keptPages(slot)) yield* documents.filter(isIncluded);
  }
  for (const { documents } of view.recent.keptPages(from)) yield* documents.filter(isIncluded);
}
