/** Reads the reports that vitest and skip-reporter.mjs have written for one step. */
import { existsSync, readFileSync } from "node:fs";
import { relative } from "node:path";

import { root } from "./test-files.js";

export interface TestResults {
  readonly passedCount: number;
  readonly skippedCount: number;
  /** One text for each failed test, each file that did not load or run, and each wrong skip. */
  readonly failures: readonly string[];
  readonly secondsByFile: ReadonlyMap<string, number>;
}

interface FileReport {
  readonly name: string;
  readonly status: string;
  readonly message: string;
  readonly startTime: number;
  readonly endTime: number;
  readonly assertionResults: readonly {
    readonly fullName: string;
    readonly status: string;
    readonly failureMessages: readonly string[] | null;
  }[];
}

/** Reads `PATH.json` and `PATH.skips`. Each of the `expected` files must be in the report. */
export function readTestResults(path: string, expected: readonly string[]): TestResults {
  const { testResults: files } = JSON.parse(readFileSync(`${path}.json`, "utf8")) as {
    readonly testResults: readonly FileReport[];
  };
  const statuses = files.flatMap((file) => file.assertionResults.map(({ status }) => status));
  const secondsByFile = new Map(
    files.map((file) => [relative(root, file.name), (file.endTime - file.startTime) / 1000]),
  );
  const skips = existsSync(`${path}.skips`)
    ? readFileSync(`${path}.skips`, "utf8")
    : "the list of skipped tests is missing";
  return {
    passedCount: statuses.filter((status) => status === "passed").length,
    skippedCount: statuses.filter((status) => status !== "passed" && status !== "failed").length,
    failures: [
      ...files.flatMap(failuresOf),
      ...expected.filter((file) => !secondsByFile.has(file)).map((file) => `${file}: did not run`),
      ...skips.split("\n").filter((line) => line !== ""),
    ],
    secondsByFile,
  };
}

function failuresOf({ name, status, message, assertionResults }: FileReport): string[] {
  const texts = assertionResults
    .filter((test) => test.status === "failed")
    .map((test) => [test.fullName, ...(test.failureMessages ?? [])].join("\n"));
  // A file can fail without a failed test, if it does not load or a hook fails.
  if (status === "failed" && texts.length === 0) texts.push(message);
  return texts.map((text) => `${relative(root, name)}: ${text}`);
}
