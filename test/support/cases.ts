/** Scales a test file to the kind of run: which scenarios run, and how many random cases. */

/** `fast` in `npm test`, `all` with the flag `--all`, and `long` with the flag `--long`. */
const runKind = globalThis.process.env["TEST_PART"];

/** True with `npm test -- --long`. */
export const isLongRun: boolean = runKind === "long";

/**
 * False in `npm test` and `npm test -- --all`, which skip each slow scenario that a faster test
 * also covers. A comment on each such scenario names the faster test.
 */
export const runsSlowScenarios: boolean = runKind !== "fast" && runKind !== "all";

/**
 * Selects the number of random cases: `fast` in `npm test`, `long` in `npm test -- --long`, and
 * otherwise `all`. Not for tests which assert that their cases cover every kind of event.
 */
export function casesCount(counts: {
  readonly fast?: number;
  readonly all: number;
  readonly long?: number;
}): number {
  const { all, fast = all, long = all } = counts;
  if (isLongRun) return long;
  return runKind === "fast" ? fast : all;
}
