/** Operations on sets of documents in one segment. */
import { hasBit } from "../blocks/marked-segment.js";
import { scratch } from "./scratch.js";
import { slotsMax } from "../limits.js";

/** Rising and without repetitions. A list can be shared, so only its creator may change it. */
export type Slots = Uint16Array;

const scannedCount = 24;
/** In a list that is longer by this factor, seeking is faster than reading all slots. */
const markedLengthRatioMax = 12;
/** By slot. All are 0 between two calls. */
const flags = new Uint8Array(slotsMax);

/** Returns the first position from `start` on whose slot is not lower. Near ones are found fast. */
export function seek(slots: Slots, slot: number, start: number): number {
  let low = start;
  // A short scan has fewer jumps that the processor predicts wrongly.
  if (start + scannedCount < slots.length && (slots[start + scannedCount] ?? 0) >= slot) {
    while ((slots[low] ?? 0) < slot) low++;
    return low;
  }
  let high = start;
  for (let step = scannedCount; high < slots.length && (slots[high] ?? 0) < slot; step *= 2) {
    low = high + 1;
    high += step;
  }
  for (high = Math.min(high, slots.length); low < high;) {
    const middle = (low + high) >> 1;
    if ((slots[middle] ?? 0) < slot) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function intersection(one: Slots, other: Slots): Slots {
  if (one.length > other.length) return intersection(other, one);
  const [first, last] = [other[0] ?? 0, other.at(-1) ?? 0];
  const hasNoGap = last - first === other.length - 1;
  if (hasNoGap && (one[0] ?? 0) >= first && (one.at(-1) ?? 0) <= last) return one;
  if (hasNoGap) return one.subarray(seek(one, first, 0), seek(one, last + 1, 0));
  if (other.length < markedLengthRatioMax * one.length) return intersectionByFlags(one, other);
  const result = scratch(Uint16Array, one.length);
  let count = 0;
  for (let at = 0, position = 0; at < one.length; at++) {
    const slot = one[at] ?? 0;
    position = seek(other, slot, position);
    if (position === other.length) break;
    if (other[position] === slot) result[count++] = slot;
  }
  return result.subarray(0, count);
}

/** Has no condition that the processor could predict wrongly. */
function intersectionByFlags(short: Slots, long: Slots): Slots {
  const result = scratch(Uint16Array, short.length + 1);
  for (let at = 0; at < short.length; at++) flags[short[at] ?? 0] = 1;
  let count = 0;
  for (let at = 0; at < long.length; at++) {
    const slot = long[at] ?? 0;
    result[count] = slot;
    count += flags[slot] ?? 0;
  }
  for (let at = 0; at < short.length; at++) flags[short[at] ?? 0] = 0;
  return result.subarray(0, count);
}

export function union(one: Slots, other: Slots): Slots {
  if (one.length === 0 || other.length === 0) return one.length === 0 ? other : one;
  const result = scratch(Uint16Array, one.length + other.length);
  let count = 0;
  let position = 0;
  for (let at = 0; at < one.length; at++) {
    const slot = one[at] ?? 0;
    for (; position < other.length && (other[position] ?? 0) <= slot; position++) {
      if (other[position] !== slot) result[count++] = other[position] ?? 0;
    }
    result[count++] = slot;
  }
  result.set(other.subarray(position), count);
  return result.subarray(0, count + other.length - position);
}

/** `removed` must be a subset of `slots`. */
export function without(slots: Slots, removed: Slots): Slots {
  if (removed.length === 0) return slots;
  const result = scratch(Uint16Array, slots.length - removed.length);
  for (let at = 0, position = 0; at < slots.length; at++) {
    if (position < removed.length && removed[position] === slots[at]) position++;
    else result[at - position] = slots[at] ?? 0;
  }
  return result;
}

export function withoutBits(slots: Slots, bits: Uint8Array | undefined): Slots {
  if (bits === undefined) return slots;
  const result = scratch(Uint16Array, slots.length);
  let count = 0;
  for (let at = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    result[count] = slot;
    count += Number(!hasBit(bits, slot));
  }
  return result.subarray(0, count);
}

/** Counts how many lists have each slot. */
export class Tally {
  readonly #counts: Uint32Array;

  constructor(slotsCount: number) {
    this.#counts = scratch(Uint32Array, slotsCount).fill(0);
  }

  add(slots: Uint16Array): void {
    const counts = this.#counts;
    for (let at = 0; at < slots.length; at++) {
      const slot = slots[at] ?? 0;
      counts[slot] = (counts[slot] ?? 0) + 1;
    }
  }

  atLeast(countMin: number, within: Slots): Slots {
    const counts = this.#counts;
    const result = scratch(Uint16Array, within.length);
    let count = 0;
    for (let at = 0; at < within.length; at++) {
      const slot = within[at] ?? 0;
      result[count] = slot;
      count += Number((counts[slot] ?? 0) >= countMin);
    }
    return result.subarray(0, count);
  }
}
