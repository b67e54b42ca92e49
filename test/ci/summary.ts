/** The end of the output of `.ci/run`. Failures come last, because long output may be cut off. */
import type { StepResult } from "./runner.js";

const slowestFilesCount = 20;
const failureLinesMax = 12;
const failureLineLengthMax = 300;

export function summaryOf(results: readonly StepResult[]): string[] {
  const failed = results.filter(({ verdict }) => verdict === "failed");
  const others = results.filter(({ verdict }) => verdict !== "failed");
  const files = results.flatMap(({ tests }) => [...(tests?.secondsByFile ?? [])]);
  const slowest = files.sort(([, one], [, other]) => other - one).slice(0, slowestFilesCount);
  return [
    ...[...others, ...failed].map(
      (step) => `---- ${step.name}: ${step.verdict} ----\n${step.output}`,
    ),
    ...(slowest.length > 0 ? ["slowest test files, in seconds:", ...slowest.map(timeLine)] : []),
    "steps, in seconds:",
    ...results.map(({ name, seconds }) => timeLine([name, seconds])),
    ...failed.flatMap(({ tests }) => tests?.failures ?? []).map(shortened),
    ...failed.map(({ name }) => `to repeat the failed step: .ci/run --step ${name}`),
    ...totalsOf(results),
  ];
}

/** A step counts as one test, unless it has failed tests that are already counted. */
function totalsOf(results: readonly StepResult[]): string[] {
  const totals = { passed: 0, failed: 0, skipped: 0 };
  for (const { verdict, tests } of results) {
    const failuresCount = tests?.failures.length ?? 0;
    totals.passed += tests?.passedCount ?? 0;
    totals.skipped += tests?.skippedCount ?? 0;
    totals[verdict] += Math.max(1, failuresCount);
  }
  const skipped = `${totals.skipped} skipped, because they need more than this machine provides`;
  return [
    ...(totals.skipped > 0 ? [skipped] : []),
    `${totals.passed} passed, ${totals.failed} failed`,
  ];
}

function timeLine([name, seconds]: readonly [string, number]): string {
  return `${seconds.toFixed(1).padStart(7)}  ${name}`;
}

function shortened(failure: string): string {
  const lines = failure.split("\n").slice(0, failureLinesMax);
  return `failed: ${lines.map((line) => line.slice(0, failureLineLengthMax)).join("\n  ")}`;
}
