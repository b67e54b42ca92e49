/** Joins the word lists of the keys that a query has at the same position. */
import { startAt, toTypedSums } from "../blocks/bytes.js";
import type { DictionaryEntry } from "../blocks/dictionary.js";
import { byteLengthOf, type Column } from "../blocks/value-column.js";
import { type WordList, wordListOf } from "../blocks/word-column.js";
import { digestOf } from "../fields/index-rules.js";
import type { Part } from "./plan.js";

type Documents = Pick<WordList, "slots" | "ends">;

/** The cache keeps the result, because a search needs it for matches and again for scores. */
export function joinedList(
  part: Part,
  column: Column,
  entries: readonly DictionaryEntry[],
): WordList {
  if (entries.length === 1 && entries[0] !== undefined) return wordListOf(column, entries[0]);
  function* lists(): Generator<WordList> {
    for (const entry of entries) {
      part.checkTime();
      yield wordListOf(column, entry);
    }
  }
  const key = `joined ${digestOf(entries.map(({ payload }) => payload[0]).join())}`;
  const documents = column.bytes.get(
    key,
    () => documentsOf(part, lists()),
    ({ slots, ends }) => slots.byteLength + ends.byteLength,
  );
  const positions = (): Uint32Array =>
    column.bytes.get(`${key} positions`, () => positionsOf(part, lists(), documents), byteLengthOf);
  return { ...documents, positions };
}

function documentsOf({ slotsCount }: Part, lists: Iterable<WordList>): Documents {
  const counts = new Uint32Array(slotsCount);
  for (const { slots, ends } of lists) {
    for (let at = 0, start = 0; at < slots.length; start = ends[at++] ?? 0) {
      const slot = slots[at] ?? 0;
      counts[slot] = (counts[slot] ?? 0) + (ends[at] ?? 0) - start;
    }
  }
  const slots = new Uint16Array(slotsCount);
  let length = 0;
  for (let slot = 0; slot < slotsCount; slot++) {
    if (counts[slot] === 0) continue;
    slots[length] = slot;
    counts[length++] = counts[slot] ?? 0;
  }
  return { slots: slots.slice(0, length), ends: toTypedSums(counts.slice(0, length)) };
}

function positionsOf(
  part: Part,
  lists: Iterable<WordList>,
  { slots, ends }: Documents,
): Uint32Array {
  const all = new Uint32Array(startAt(ends, ends.length));
  const free = new Uint32Array(part.slotsCount);
  for (let at = 1; at < slots.length; at++) free[slots[at] ?? 0] = ends[at - 1] ?? 0;
  for (const list of lists) addPositions(list, all, free);
  for (let at = 0, start = 0; at < ends.length; start = ends[at++] ?? 0) {
    if ((ends[at] ?? 0) - start > 1) all.subarray(start, ends[at]).sort();
  }
  return all;
}

/** @param free By slot: the next unused place in `all`. */
function addPositions(
  { slots, ends, positions }: WordList,
  all: Uint32Array,
  free: Uint32Array,
): void {
  const own = positions();
  for (let at = 0, from = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    let to = free[slot] ?? 0;
    for (const end = ends[at] ?? 0; from < end; from++) all[to++] = own[from] ?? 0;
    free[slot] = to;
  }
}
