/** The loops over the documents of one segment. They read only ordinals, never keys. */
import { scratch, withScratch } from "../../matching/scratch.js";
import type { Slots } from "../../matching/slots.js";
import type { Values } from "./values.js";

/** The different ordinals of some documents, in rising order. */
export interface Frequencies {
  readonly ordinals: Uint32Array;
  /** For each ordinal, the number of values with that or a lower one. */
  readonly ends: Uint32Array;
}

/** Sorting one value takes about as long as scanning so many counters. */
const countersPerValue = 24;
let everyOrdinal = new Uint32Array();

/** Returns the ordinal of each value, in scratch memory. */
export function ordinalsAt({ ordinals, starts }: Values, slots: Slots): Uint32Array {
  const [first, end] = [slots[0] ?? 0, (slots[slots.length - 1] ?? 0) + 1];
  const [from, to] = starts === undefined ? [first, end] : [starts[first] ?? 0, starts[end] ?? 0];
  const found = scratch(Uint32Array, starts === undefined ? slots.length : to - from);
  if (slots.length === end - first) found.set(ordinals.subarray(from, to));
  else if (starts === undefined) copyDense(ordinals, slots, found);
  else return found.subarray(0, copySparse(ordinals, starts, slots, found));
  return found;
}

function copyDense(ordinals: Values["ordinals"], slots: Slots, found: Uint32Array): void {
  for (let at = 0; at < slots.length; at++) found[at] = ordinals[slots[at] ?? 0] ?? 0;
}

function copySparse(
  ordinals: Values["ordinals"],
  starts: Uint32Array,
  slots: Slots,
  found: Uint32Array,
): number {
  let count = 0;
  for (let at = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    const end = starts[slot + 1] ?? 0;
    for (let from = starts[slot] ?? 0; from < end; from++) found[count++] = ordinals[from] ?? 0;
  }
  return count;
}

export function frequenciesOf(values: Values, slots: Slots): Frequencies {
  const { keysCount } = values;
  if (slots.length < values.slotsCount) return countOrdinals(values, slots);
  // A whole segment has each of its keys.
  if (everyOrdinal.length < keysCount) everyOrdinal = new Uint32Array(keysCount).map((_, at) => at);
  const ends = values.cached("ends", () => countOrdinals(values, slots).ends);
  return { ordinals: everyOrdinal.subarray(0, keysCount), ends };
}

function countOrdinals(values: Values, slots: Slots): Frequencies {
  return withScratch(() => {
    const found = ordinalsAt(values, slots);
    const ends = scratch(Uint32Array, Math.min(found.length, values.keysCount));
    const count =
      found.length * countersPerValue < values.keysCount
        ? countBySorting(found, ends)
        : countByCounters(found, ends, values.keysCount);
    return { ordinals: found.slice(0, count), ends: ends.slice(0, count) };
  });
}

/** Moves the different ordinals to the start of `found`, and returns their number. */
function countBySorting(found: Uint32Array, ends: Uint32Array): number {
  found.sort();
  let count = 0;
  for (let at = 0; at < found.length; at++) {
    if (at === 0 || found[at] !== found[count - 1]) found[count++] = found[at] ?? 0;
    ends[count - 1] = at + 1;
  }
  return count;
}

/** Like {@link countBySorting}. */
function countByCounters(found: Uint32Array, ends: Uint32Array, keysCount: number): number {
  const counters = scratch(Uint32Array, keysCount).fill(0);
  for (let at = 0; at < found.length; at++) {
    const ordinal = found[at] ?? 0;
    counters[ordinal] = (counters[ordinal] ?? 0) + 1;
  }
  let count = 0;
  for (let ordinal = 0, sum = 0; sum < found.length; ordinal++) {
    const counter = counters[ordinal] ?? 0;
    if (counter === 0) continue;
    sum += counter;
    found[count] = ordinal;
    ends[count++] = sum;
  }
  return count;
}

/**
 * Returns the slots of each group. A document is in a group at most once.
 *
 * @param groups The group of each ordinal, from 1 on. The group 0 is discarded.
 * @param sizes The number of values in each group.
 */
export function splitSlots(
  values: Values,
  slots: Slots,
  groups: Int32Array,
  sizes: readonly number[],
): Slots[] {
  const ends = scratch(Int32Array, sizes.length + 1);
  let total = 0;
  const firsts = sizes.map((size) => (total += size) - size);
  ends.set(firsts, 1);
  ends[0] = total;
  const target = { groups, ends, all: new Uint16Array(total + 1) };
  if (values.starts === undefined) splitDense(values.ordinals, slots, target);
  else splitSparse(values.ordinals, values.starts, slots, target);
  return firsts.map((first, group) => target.all.subarray(first, ends[group + 1]));
}

interface Target {
  readonly groups: Int32Array;
  /** For each group, the next free position in `all`. */
  readonly ends: Int32Array;
  readonly all: Slots;
}

function splitDense(ordinals: Values["ordinals"], slots: Slots, target: Target): void {
  const { groups, ends, all } = target;
  for (let at = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    const group = groups[ordinals[slot] ?? 0] ?? 0;
    const end = ends[group] ?? 0;
    all[end] = slot;
    // Adds 1, except for the group 0. The processor would often predict a condition wrongly.
    ends[group] = end + (-group >>> 31);
  }
}

function splitSparse(
  ordinals: Values["ordinals"],
  starts: Uint32Array,
  slots: Slots,
  { groups, ends, all }: Target,
): void {
  const lastSlots = scratch(Int32Array, ends.length).fill(-1);
  for (let at = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    for (let from = starts[slot] ?? 0; from < (starts[slot + 1] ?? 0); from++) {
      const group = groups[ordinals[from] ?? 0] ?? 0;
      if (group === 0 || lastSlots[group] === slot) continue;
      const end = ends[group] ?? 0;
      all[end] = slot;
      ends[group] = end + 1;
      lastSlots[group] = slot;
    }
  }
}
