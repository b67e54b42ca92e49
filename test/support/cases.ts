/** Scales a test's scenarios and random cases to the arguments of `npm test`. */

/**
 * Kind of the test run, which `npm test` sets: "fast" without arguments, "all" with `--all`,
 * "named" with file arguments, and "long" with `--long`. Undefined if Vitest is started directly.
 */
const runKind = globalThis.process.env["TEST_PART"];

export const isLongRun: boolean = runKind === "long";

/**
 * True with `--long`, or if the command line names test files. Other runs of `npm test` skip each
 * slow scenario that a faster test also covers. A comment on the scenario names the faster test.
 */
export const runsSlowScenarios: boolean = runKind !== "fast" && runKind !== "all";

/**
 * Returns the number of random cases for this kind of run. `counts.all` applies to each kind that
 * has no count. Not for tests that fail with too few cases, such as coverage checks.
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
