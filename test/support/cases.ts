/** The number of random cases that a test runs. */

const part = globalThis.process.env["TEST_PART"];

/** True with `npm test -- --long`. */
export const isLongRun: boolean = part === "long";

/**
 * `npm test` runs `fast` cases, `npm test -- --long` runs `long` cases, and other runs have `all`.
 * Each begins with the same seed. Tests that require each kind of event always run all cases.
 */
export function casesCount(counts: {
  readonly fast?: number;
  readonly all: number;
  readonly long?: number;
}): number {
  const { all, fast = all, long = all } = counts;
  if (isLongRun) return long;
  return part === "fast" ? fast : all;
}
