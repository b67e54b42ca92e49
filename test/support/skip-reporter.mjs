/**
 * A vitest reporter that lists wrongly skipped tests in the file `--outputFile.skips`, for CI.
 * Tests that call `skipOptional` may be skipped, and so may slow scenarios without `--long`.
 * `note` is the reason that a running test gives for its skip. A slow scenario never starts.
 */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";

import { optionalPrefix } from "./optional-skips.ts";

function isWronglySkipped(test) {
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
    const lines = tests.filter(isWronglySkipped).map((test) => {
      const file = relative(root, test.module.moduleId);
      const reason = test.result().note ?? "no reason given";
      return `skipped, but must run in CI: ${file}: ${test.fullName}: ${reason}\n`;
    });
    writeFileSync(outputFile.skips, lines.join(""));
  }
}
