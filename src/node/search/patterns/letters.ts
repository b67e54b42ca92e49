/** Sets of letters, with which the scan for a pattern skips groups of keys. */

/** Returns one of 26 bits for a Latin letter in either case, and otherwise 0. */
export function letterBitOf(code: number): number {
  const position = (code | 32) - "a".charCodeAt(0);
  return position >= 0 && position < 26 ? 1 << position : 0;
}
