/**
 * Sorts numbers by value and strings by UTF-16 code units, so the order does not depend on the
 * locale. Every list that users see must be sorted with these functions, not left in insertion
 * order.
 */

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
