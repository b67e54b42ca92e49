/** Scales a test's scenarios and random cases to the arguments of `npm test`. */

/** `fast` by default, `all` with `--all`, `named` with file arguments, and `long` with `--long`. */
const runKind = globalThis.process.env["TEST_PART"];

export const isLongRun: boolean = runKind === "long";

/**
 * True with `--long`, or if the command line names test files. Other runs of `npm test` skip each
 * slow scenario that a faster test also covers. A comment on the scenario names the faster test.
 */
export const runsSlowScenarios: boolean = runKind !== "fast" && runKind !== "all";

/**
 * Selects the number of random cases: `fast` in `npm test`, `long` with `--long`, and otherwise
 * `all`. Not for tests that fail with too few cases, such as coverage checks.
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
