/**
 * Sorts by UTF-16 code units, which does not depend on the locale. Every visible order must use one
 * of these functions, and not the order of insertion.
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
