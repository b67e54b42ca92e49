/**
 * A vitest reporter for CI. It lists the tests that were skipped although they must run, in the
 * file that the flag `--outputFile.skips` names. A test may be skipped if it calls `skipOptional`.
 * A slow scenario (`it.runIf(runsSlowScenarios)`) may be skipped, except in `npm test -- --long`.
 */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";

import { optionalPrefix } from "../support/optional-skips.ts";

function isWronglySkipped(test) {
  const { state, note } = test.result(); // `note` is the argument of `context.skip`.
  if (state !== "skipped" || note?.startsWith(optionalPrefix)) return false;
  // A test that is skipped by its declaration never starts, and so has no note.
  const isSlowScenario = note === undefined && test.options.mode === "skip";
  const isLongRun = process.env.TEST_PART === "long";
  return !isSlowScenario || isLongRun;
}

export default class SkipReporter {
  #config;

  onInit({ config }) {
    this.#config = config;
  }

  onTestRunEnd(modules) {
    const { root, outputFile } = this.#config;
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    const lines = tests.filter(isWronglySkipped).map((test) => {
      const file = relative(root, test.module.moduleId);
      const reason = test.result().note ?? "no reason given";
      return `skipped, but must run in CI: ${file}: ${test.fullName}: ${reason}\n`;
    });
    writeFileSync(outputFile.skips, lines.join(""));
  }
}
