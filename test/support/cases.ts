/** Which scenarios a test file runs, and how many random cases. */

const part = globalThis.process.env["TEST_PART"];

/** True with `npm test -- --long`. */
export const isLongRun: boolean = part === "long";

/**
 * False in `npm test` and `npm test -- --all`. These skip slow scenarios whose behaviour a faster
 * test checks, too. A comment at each such scenario names that test.
 */
export const runsSlowScenarios: boolean = part !== "fast" && part !== "all";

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
