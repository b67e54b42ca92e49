/**
 * Sorts numbers by value and strings by UTF-16 code units, so the order does not depend on the
 * locale. Every list that users see must be sorted with these functions, not left in insertion
 * order.
 */
import type { Steps } from "./steps.js";

const comparisonsPerStepCount = 256;

export function compareStrings(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

export function compareNumbers(a: number, b: number): number {
  return a - b;
}

export function sortedNumbers(values: Iterable<number>): number[] {
  return [...values].sort(compareNumbers);
}

export function sortedStrings(values: Iterable<string>): string[] {
  return [...values].sort(compareStrings);
}

/** Values with equal keys keep their order. */
export function sortedBy<T>(values: Iterable<T>, keyOf: (value: T) => string): T[] {
  return [...values].sort((a, b) => compareStrings(keyOf(a), keyOf(b)));
}

/** A merge sort for long lists. Equal values keep their order. */
export function* sortSteps<T>(values: readonly T[], compare: (a: T, b: T) => number): Steps<T[]> {
  if (values.length <= comparisonsPerStepCount) {
    yield;
    return [...values].sort(compare);
  }
  const middle = values.length >>> 1;
  const left = yield* sortSteps(values.slice(0, middle), compare);
  const right = yield* sortSteps(values.slice(middle), compare);
  const merged: T[] = [];
  let leftAt = 0;
  let rightAt = 0;
  while (leftAt < left.length && rightAt < right.length) {
    const isLeft = compare(left[leftAt] as T, right[rightAt] as T) <= 0;
    merged.push((isLeft ? left[leftAt++] : right[rightAt++]) as T);
    if (merged.length % comparisonsPerStepCount === 0) yield;
  }
  return merged.concat(left.slice(leftAt), right.slice(rightAt));
}

export function sortedRecord<V>(entries: Iterable<readonly [string, V]>): Record<string, V> {
  return Object.fromEntries([...entries].sort(([a], [b]) => compareStrings(a, b)));
}
