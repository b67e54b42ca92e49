/** Finds and scores a word or a phrase in one segment. */
import type { Column } from "../blocks/value-column.js";
import {
  lengthCodesOf,
  lengthsOfCodes,
  shortestLengthsOf,
  type WordList,
  wordListOf,
  slotsOfWord,
} from "../blocks/word-column.js";
import type { DictionaryEntry } from "../blocks/dictionary.js";
import type { WordsLeaf } from "../queries/leaves.js";
import { scoreOf, type Statistics } from "./bm25.js";
import { Cursor } from "./cursor.js";
import { joinedList } from "./joined-list.js";
import type { Matcher, Part } from "./plan.js";
import { scratch } from "./scratch.js";
import { SloppyPhrase } from "./sloppy-phrase.js";
import { intersection, type Slots, seek } from "./slots.js";

/** Number of positions that a phrase reads between two checks of the time. */
const checkedPositionsCount = 100_000;

export function wordsMatcher(
  part: Part,
  leaf: WordsLeaf,
  statistics: Statistics,
): Matcher | undefined {
  const column = part.fields.column(leaf.column);
  if (column === undefined) return undefined;
  const entries: DictionaryEntry[][] = [];
  let [estimate, scoreMax] = [Infinity, statistics.weight];
  for (const { keys } of leaf.words) {
    const some = keys.map((key) => column.keys.find(key)).filter((entry) => entry !== undefined);
    if (some.length === 0) return undefined;
    entries.push(some);
    estimate = Math.min(
      estimate,
      some.reduce((sum, { number }) => sum + number, 0),
    );
  }
  // Several keys at one position can each count as an occurrence, so no other word is a limit.
  const hasLimit =
    !leaf.hasRepeats && (leaf.slop ?? 0) === 0 && entries.every((some) => some.length === 1);
  const rarestEntry = hasLimit
    ? entries.find((some) => some[0]?.number === estimate)?.[0]
    : undefined;
  if (rarestEntry !== undefined && scoreMax > 0 && leaf.usesLengths)
    scoreMax = scoreMaxOf(column, rarestEntry, statistics);
  const [onlyEntry] = entries.flat().length === 1 ? entries.flat() : [];
  const cursors = (): Cursor[] => {
    const all = leaf.words.map(
      ({ position }, at) => new Cursor(joinedList(part, column, entries[at] ?? []), position),
    );
    // With several keys, the count depends on the first cursor. OpenSearch uses the first word.
    if (rarestEntry === undefined) return all;
    return all.sort((one, other) => one.list.slots.length - other.list.slots.length);
  };
  return {
    estimate,
    count: onlyEntry?.number,
    scoreMax,
    match(within) {
      if (onlyEntry !== undefined) return intersection(within, slotsOfWord(column, onlyEntry));
      if (entries.length === 1)
        return intersection(within, joinedList(part, column, entries[0] ?? []).slots);
      const all = cursors();
      const slots = all.reduce((some, { list }) => intersection(some, list.slots), within);
      const occurrences = frequenciesOf(part, leaf, all, slots);
      const result = scratch(Uint16Array, slots.length);
      let count = 0;
      for (let at = 0; at < slots.length; at++)
        if (occurrences[at] !== 0) result[count++] = slots[at] ?? 0;
      return result.subarray(0, count);
    },
    candidates(within, scoreMin) {
      if (entries.length === 1 || scoreMin <= 0 || rarestEntry === undefined || !leaf.usesLengths)
        return within;
      return intersection(
        strongSlotsOf(wordListOf(column, rarestEntry), lengthCodesOf(column), statistics, scoreMin),
        within,
      );
    },
    addScores(slots, scores) {
      const occurrences = frequenciesOf(part, leaf, cursors(), slots);
      const codes = leaf.usesLengths ? lengthCodesOf(column) : undefined;
      for (let at = 0; at < slots.length; at++) {
        const slot = slots[at] ?? 0;
        const length = lengthsOfCodes[codes?.[slot] ?? 1] ?? 1;
        scores[slot] = (scores[slot] ?? 0) + scoreOf(statistics, occurrences[at] ?? 0, length);
      }
    },
  };
}

/** A close limit lets a search skip the documents that have only frequent words. */
function scoreMaxOf(column: Column, entry: DictionaryEntry, statistics: Statistics): number {
  let max = 0;
  for (const { count, length } of shortestLengthsOf(column, entry)) {
    max = Math.max(max, scoreOf(statistics, count, length));
  }
  return max;
}

/** A phrase occurs at most as often as its rarest word. */
function strongSlotsOf(
  { slots, ends }: WordList,
  codes: Uint8Array,
  statistics: Statistics,
  scoreMin: number,
): Slots {
  const result = scratch(Uint16Array, slots.length);
  let count = 0;
  for (let at = 0, start = 0; at < slots.length; start = ends[at++] ?? 0) {
    const slot = slots[at] ?? 0;
    const length = lengthsOfCodes[codes[slot] ?? 0] ?? 0;
    if (scoreOf(statistics, (ends[at] ?? 0) - start, length) >= scoreMin) result[count++] = slot;
  }
  return result.subarray(0, count);
}

function frequenciesOf(
  part: Part,
  { words, slop = 0 }: WordsLeaf,
  cursors: readonly Cursor[],
  slots: Slots,
): Uint32Array | Float64Array {
  if (slop === 0) return occurrencesOf(part, cursors, slots);
  const phrase = new SloppyPhrase(part, cursors, words);
  const frequencies = scratch(Float64Array, slots.length);
  for (let at = 0; at < slots.length; at++)
    frequencies[at] = phrase.frequencyIn(slots[at] ?? 0, slop);
  return frequencies;
}

/** Returns the number of occurrences for each of the slots, which must have all words. */
function occurrencesOf(
  part: Part,
  [first, ...others]: readonly Cursor[],
  slots: Slots,
): Uint32Array {
  const counts = scratch(Uint32Array, slots.length);
  if (first === undefined) return counts.fill(0);
  if (others.length === 0) return countsIn(first.list, slots, counts);
  let work = 0;
  for (let at = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    first.moveTo(slot);
    let count = first.end - first.next;
    for (const other of others) other.moveTo(slot);
    for (; first.next < first.end; first.next++) {
      if (!allReach(others, first.start)) count--;
      work += others.length;
      if (work < checkedPositionsCount) continue;
      work = 0;
      part.checkTime();
    }
    counts[at] = count;
  }
  return counts;
}

function countsIn({ slots: all, ends }: WordList, slots: Slots, counts: Uint32Array): Uint32Array {
  for (let at = 0, position = 0; at < slots.length; at++, position++) {
    if (all[position] !== slots[at]) position = seek(all, slots[at] ?? 0, position);
    counts[at] = (ends[position] ?? 0) - (position === 0 ? 0 : (ends[position - 1] ?? 0));
  }
  return counts;
}

function allReach(cursors: readonly Cursor[], start: number): boolean {
  for (const cursor of cursors) if (!cursor.reaches(start)) return false;
  return true;
}
