/** Selects the first documents of one segment in the order of their ranks. */
import { assertDefined } from "../../../common/base/assert.js";
import { firstNotBefore } from "../blocks/bytes.js";
import type { Codes } from "./ranking.js";
import { scratch } from "./scratch.js";
import type { Slots } from "./slots.js";

/** The ranks for one sort key. */
export interface Order {
  readonly sign: number;
  readonly codes: Codes;
  /** True if no slot has a lower code than the one before it. */
  readonly isRising: boolean;
}

/** Returns the slots whose rank is within two ranks, both included. */
export function withinRanks(
  slots: Slots,
  { sign, codes, isRising }: Order,
  min: number,
  max: number,
): Slots {
  if (min === -Infinity && max === Infinity) return slots;
  const [low, high] = sign > 0 ? [min, max] : [-max, -min];
  if (isRising) {
    const codeAt = (at: number): number => codes[slots[at] ?? 0] ?? 0;
    const start = firstNotBefore(slots.length, (at) => codeAt(at) < low);
    return slots.subarray(
      start,
      firstNotBefore(slots.length, (at) => codeAt(at) <= high),
    );
  }
  const result = scratch(Uint16Array, slots.length);
  let count = 0;
  for (let at = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    const code = codes[slot] ?? 0;
    result[count] = slot;
    count += Number(code >= low) & Number(code <= high);
  }
  return result.subarray(0, count);
}

/** @param after If given, documents must sort after these ranks, which are for the first keys. */
export function firstOf(
  slots: Slots,
  orders: readonly Order[],
  after: readonly number[] | undefined,
  countMax: number,
): number[] {
  const first = assertDefined(orders[0], "the sequence number is always a key");
  const compare = comparatorOf(orders);
  // Times often rise with the slots. If the best ones come first, the others fail the first test.
  const isBackward = compare(slots[0] ?? 0, slots.at(-1) ?? 0) > 0;
  const best: number[] = [];
  let last = -1;
  // The pieces grow, because the last of the best ones excludes ever more of each piece.
  for (let start = 0, end = countMax + 1; start < slots.length; start = end, end *= 4) {
    const piece = isBackward
      ? slots.subarray(-end, slots.length - start)
      : slots.subarray(start, end);
    const some = withinRanks(piece, first, -Infinity, last < 0 ? Infinity : rankIn(first, last));
    for (const slot of some) {
      if ((last < 0 || compare(slot, last) < 0) && isAfter(slot, orders, after)) best.push(slot);
    }
    if (best.length < countMax) continue;
    best.sort(compare).length = countMax;
    last = best[countMax - 1] ?? 0;
  }
  return best.sort(compare).slice(0, countMax);
}

function comparatorOf(orders: readonly Order[]): (one: number, other: number) => number {
  return (one, other) => {
    for (const { sign, codes } of orders) {
      if (codes[one] !== codes[other])
        return (codes[one] ?? 0) < (codes[other] ?? 0) ? -sign : sign;
    }
    return one - other;
  };
}

function isAfter(
  slot: number,
  orders: readonly Order[],
  after: readonly number[] | undefined,
): boolean {
  if (after === undefined) return true;
  for (let at = 0; at < after.length; at++) {
    const rank = rankIn(orders[at], slot);
    if (rank !== after[at]) return rank > (after[at] ?? 0);
  }
  return false;
}

export function rankIn(order: Order | undefined, slot: number): number {
  return order === undefined ? 0 : order.sign * (order.codes[slot] ?? 0);
}
