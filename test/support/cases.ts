/** Scales a test file to the kind of run: which scenarios run, and how many random cases. */

/** Kind of run: `fast` in `npm test`, `all` with `--all`, `long` with `--long`. */
const part = globalThis.process.env["TEST_PART"];

/** True with `npm test -- --long`. */
export const isLongRun: boolean = part === "long";

/**
 * False in `npm test` and `npm test -- --all`, which skip each slow scenario that a faster test
 * also covers. A comment on the scenario names that test.
 */
export const runsSlowScenarios: boolean = part !== "fast" && part !== "all";

/**
 * Selects the number of random cases: `fast` in `npm test`, `long` in `npm test -- --long`, and
 * otherwise `all`. Do not use it if a test asserts that its cases cover every kind of event.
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
