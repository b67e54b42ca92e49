/**
 * Sorted numbers with their ranks. A column is already sorted, so a sample of it has a guaranteed
 * error, and costs less than adding each value to a t-digest.
 */
import type { Steps } from "../../../../common/base/steps.js";
import { firstNotBefore, startAt } from "../../blocks/bytes.js";
import { exactPercentilesCountMax } from "../limits.js";

/** For each number, `ends` has the count of the values up to and including it. */
export type Distribution = readonly [numbers: number[], ends: number[]];

/**
 * Replaces runs of values with their median. The runs are shorter near both ends.
 *
 * @param share The length of the longest run, as a share of all values.
 */
export function sampled(
  numberAt: (position: number) => number,
  ends: Uint32Array | readonly number[],
  share: number,
): Distribution {
  const total = startAt(ends, ends.length);
  const factor = ends.length > exactPercentilesCountMax ? 2 * share : 0;
  const result: Distribution = [[], []];
  for (let at = 0, start = 0; at < ends.length;) {
    const length = factor * Math.sqrt(start * (total - start));
    const last = lastUpTo(ends, at, Math.min(start + length, total - 1));
    const end = ends[last] ?? 0;
    const middle = (start + end) / 2;
    const median = (ends[at] ?? 0) > middle ? at : lastUpTo(ends, at, middle) + 1;
    append(result, numberAt(median), end);
    at = last + 1;
    start = end;
  }
  return result;
}

/** Returns the last position whose end is not above the rank, but at least `from`. */
function lastUpTo(ends: ArrayLike<number>, from: number, rank: number): number {
  let low = from;
  let high = Math.min(ends.length - 1, from + Math.floor(rank - (ends[from] ?? 0)));
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((ends[middle] ?? 0) <= rank) low = middle;
    else high = middle - 1;
  }
  return low;
}

function append(target: Distribution, number: number, end: number): void {
  const numbers = target[0];
  if (numbers.length === 0 || numbers[numbers.length - 1] !== number) numbers.push(number);
  target[1][numbers.length - 1] = end;
}

/** Loses no precision. */
export function* unionSteps(all: readonly Distribution[]): Steps<Distribution> {
  if (all.length < 2) return all[0] ?? [[], []];
  const one = yield* unionSteps(all.slice(0, all.length >> 1));
  const other = yield* unionSteps(all.slice(all.length >> 1));
  yield;
  return unionOf(one, other);
}

function unionOf([left, leftEnds]: Distribution, [right, rightEnds]: Distribution): Distribution {
  const result: Distribution = [[], []];
  for (let one = 0, other = 0; one < left.length || other < right.length;) {
    const isLeft =
      other === right.length || (one < left.length && (left[one] ?? 0) <= (right[other] ?? 0));
    const number = (isLeft ? left[one++] : right[other++]) ?? 0;
    append(result, number, startAt(leftEnds, one) + startAt(rightEnds, other));
  }
  return result;
}

/** The lowest value has the rank 0. Returns NaN if there are no values. */
export function numberAtRank([numbers, ends]: Distribution, rank: number): number {
  return numbers[firstNotBefore(ends.length - 1, (at) => (ends[at] ?? 0) <= rank)] ?? NaN;
}
