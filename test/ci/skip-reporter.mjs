/**
 * A vitest reporter for CI. It lists the tests that were skipped although they must run, in the
 * file that the flag `--outputFile.skips` names. Only a test that calls `skipOptional` may be skipped.
 */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";

import { optionalPrefix } from "../support/optional-skips.ts";

function isWronglySkipped(test) {
  const { state, note } = test.result(); // `note` is the argument of `context.skip`.
  return state === "skipped" && !note?.startsWith(optionalPrefix);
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
