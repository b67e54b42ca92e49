/**
 * A reporter for vitest that writes each test that was skipped, but must run in CI, to the file
 * `--outputFile.skips`. Two kinds of tests may be skipped: those that call `skipOptional`, and slow
 * scenarios outside of a long run. A slow scenario never starts, so its result has no `note`.
 */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";

import { optionalPrefix } from "./optional-skips.ts";

function mustRun(test) {
  const { state, note } = test.result();
  if (state !== "skipped" || note?.startsWith(optionalPrefix)) return false;
  const isSlowScenario = note === undefined && test.options.mode === "skip";
  return !isSlowScenario || process.env.TEST_PART === "long";
}

export default class SkipReporter {
  #config;

  onInit({ config }) {
    this.#config = config;
  }

  onTestRunEnd(modules) {
    const { root, outputFile } = this.#config;
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    const lines = tests.filter(mustRun).map((test) => {
      const file = relative(root, test.module.moduleId);
      const reason = test.result().note ?? "no reason given";
      return `skipped, but must run in CI: ${file}: ${test.fullName}: ${reason}\n`;
    });
    writeFileSync(outputFile.skips, lines.join(""));
  }
}
