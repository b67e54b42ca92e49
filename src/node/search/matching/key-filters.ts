/** Finds the documents that have certain keys in a column. */
import { type TypedList, allSlots, bufferOf } from "../blocks/bytes.js";
import { byteLengthOf, type Column } from "../blocks/value-column.js";
import { uncachedSlotsOf } from "../blocks/word-column.js";
import { keyAfter, type KeyRange } from "../fields/keys.js";
import type { PatternLeaf } from "../queries/leaves.js";
import { everything, type Filter, type Part } from "./plan.js";
import { scratch } from "./scratch.js";
import { withinRanks } from "./selection.js";
import { intersection, type Slots, Tally, union } from "./slots.js";

type Ordinals = readonly [start: number, end: number];
type WantedKeys = readonly KeyRange[] | PatternLeaf;

/** Number of keys that a scan reads between two checks of the time. */
const checkedKeysCount = 256;
/** For more keys, reading all values of the column is faster than reading their lists. */
const listedKeysCountMax = 16;
/** For more words, counting all slots is faster than merging their lists. */
const mergedWordsCountMax = 8;

export function presenceFilter(part: Part, columns: readonly Column[]): Filter | undefined {
  if (columns.length === 0) return undefined;
  if (columns.some(({ head }) => head.slots === undefined)) return everything(part);
  return {
    estimate: columns.reduce((sum, { head }) => sum + head.length, 0),
    match(within) {
      const tally = new Tally(part.slotsCount);
      for (const column of columns) tally.add(column.slots() ?? within);
      return tally.atLeast(1, within);
    },
  };
}

/** Reads no values if none or all of the keys in the segment match. */
export function valuesFilter(part: Part, column: Column, wanted: WantedKeys): Filter | undefined {
  const { length, keys } = column.head;
  const all = ordinalsOf(part, column, wanted);
  const [start, end] = all[0] ?? [0, 0];
  if (start === end) return undefined;
  if (end - start === keys.count) return presenceFilter(part, [column]);
  const isOneKey = all.length === 1 && end - start === 1;
  const isCounted = keys.kind !== "numbers" && !column.hasSlotsAsNumbers;
  const count = isOneKey && isCounted ? column.keys.entryAt(start).number : undefined;
  return {
    estimate: count ?? (length * countOf(all)) / keys.count,
    count,
    match(within) {
      const listed = listedSlotsOf(column, all);
      if (listed !== undefined) return intersection(listed, within);
      if (all.length === 1 && column.isRising()) {
        return withinRanks(
          within,
          { sign: 1, codes: column.ordinals(), isRising: true },
          start,
          end - 1,
        );
      }
      if (!isOneKey || within.length < part.slotsCount) return matchOrdinals(column, all, within);
      // Searches often repeat a filter such as one for the level `error`.
      const load = (): Slots => matchOrdinals(column, all, within).slice();
      return column.bytes.get(`${column.head.values[0]} ${start}`, load, byteLengthOf);
    },
  };
}

/** Returns undefined unless there are few keys, and the dictionary lists the documents of each. */
function listedSlotsOf(column: Column, all: readonly Ordinals[]): Slots | undefined {
  if (column.head.keys.kind !== "keys" || countOf(all) > listedKeysCountMax) return undefined;
  let slots = allSlots(0);
  for (const [start, end] of all) {
    for (let ordinal = start; ordinal < end; ordinal++) {
      const listed = column.listedSlotsOf(column.keys.entryAt(ordinal));
      if (listed === undefined) return undefined;
      slots = union(slots, listed);
    }
  }
  return slots;
}

function matchOrdinals(column: Column, all: readonly Ordinals[], within: Slots): Slots {
  const [slots, ordinals] = [column.slots(), column.ordinals()];
  const wanted = scratch(Uint8Array, column.head.keys.count).fill(0);
  for (const range of all) wanted.fill(1, ...range);
  if (slots === undefined) return matchDense(ordinals, wanted, within);
  return intersection(matchSparse(ordinals, wanted, slots), within);
}

export function wordsFilter(part: Part, column: Column, wanted: WantedKeys): Filter | undefined {
  const all = ordinalsOf(part, column, wanted);
  if (all.length === 0) return undefined;
  if (countOf(all) <= mergedWordsCountMax) return fewWordsFilter(column, all);
  return {
    estimate: (column.head.keysCount * countOf(all)) / column.head.keys.count,
    match(within) {
      const tally = new Tally(part.slotsCount);
      for (const [start, end] of all) {
        for (let ordinal = start; ordinal < end; ordinal++) {
          part.checkTime();
          tally.add(uncachedSlotsOf(column, column.keys.entryAt(ordinal)));
        }
      }
      return tally.atLeast(1, within);
    },
  };
}

function fewWordsFilter(column: Column, all: readonly Ordinals[]): Filter {
  const entries = all
    .flatMap(([start, end]) =>
      Array.from({ length: end - start }, (_, at) => column.keys.entryAt(start + at)),
    )
    .sort((one, other) => one.number - other.number);
  return {
    estimate: entries.reduce((sum, { number }) => sum + number, 0),
    count: entries.length === 1 ? entries[0]?.number : undefined,
    match: (within) =>
      intersection(within, entries.map((entry) => uncachedSlotsOf(column, entry)).reduce(union)),
  };
}

function ordinalsOf(part: Part, column: Column, wanted: WantedKeys): Ordinals[] {
  if (!("accepts" in wanted)) {
    return wanted
      .filter(({ from, to }) => to !== keyAfter(from) || column.keys.mayHave(from))
      .map((range) => column.keys.ordinalsOf(range))
      .filter(([start, end]) => start < end);
  }
  const runs: [start: number, end: number][] = [];
  const [start, end] = column.keys.ordinalsOf(wanted.range);
  const test = wanted.asciiTest?.();
  let scannedCount = 0;
  column.keys.scan(
    start,
    end,
    (bytes, shared, length, ordinal) => {
      if (++scannedCount % checkedKeysCount === 0) part.checkTime();
      const isAccepted =
        test?.(bytes, shared, length) ??
        wanted.accepts(bufferOf(bytes).toString("latin1", 0, length));
      if (!isAccepted) return;
      const last = runs.at(-1);
      if (last?.[1] === ordinal) last[1]++;
      else runs.push([ordinal, ordinal + 1]);
    },
    wanted.letters,
  );
  return runs;
}

function countOf(all: readonly Ordinals[]): number {
  return all.reduce((sum, [start, end]) => sum + end - start, 0);
}

function matchDense(ordinals: TypedList, wanted: Uint8Array, within: Slots): Slots {
  const result = scratch(Uint16Array, within.length);
  let count = 0;
  for (let at = 0; at < within.length; at++) {
    const slot = within[at] ?? 0;
    result[count] = slot;
    count += wanted[ordinals[slot] ?? 0] ?? 0;
  }
  return result.subarray(0, count);
}

function matchSparse(ordinals: TypedList, wanted: Uint8Array, slots: Uint16Array): Slots {
  const result = scratch(Uint16Array, (slots.at(-1) ?? 0) + 1);
  let count = 0;
  for (let at = 0, last = -1; at < slots.length; at++) {
    if (wanted[ordinals[at] ?? 0] === 0 || slots[at] === last) continue;
    last = slots[at] ?? 0;
    result[count++] = last;
  }
  return result.subarray(0, count);
}

/** Scans the dictionary. The cache keeps the result, which scores and later searches need again. */
export function patternFilter(part: Part, column: Column, leaf: PatternLeaf): Filter | undefined {
  const [start, end] = column.keys.ordinalsOf(leaf.range);
  if (start === end) return undefined;
  const filterOf = leaf.column.kind === "text" ? wordsFilter : valuesFilter;
  const load = (): Slots =>
    filterOf(part, column, leaf)?.match(allSlots(part.slotsCount)).slice() ?? allSlots(0);
  const cacheKey = `${column.head.values[0]} pattern ${leaf.digest}`;
  return {
    // The scan is slow, so it runs last, and only if other filters leave a document.
    estimate: part.slotsCount,
    match: (within) => intersection(column.bytes.get(cacheKey, load, byteLengthOf), within),
  };
}
