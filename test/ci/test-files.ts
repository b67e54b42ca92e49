/**
 * The one rule that decides in which run a test belongs: the suffix of its file's name. Each run
 * includes the shorter ones, and always runs all tests of a file.
 */
import { globSync } from "node:fs";
import { join } from "node:path";

/** From the shortest run to the longest. */
export const runs = ["fast", "push", "all", "long"] as const;
export type Run = (typeof runs)[number];

const runsBySuffix = new Map<string, Run>([
  [".test.ts", "fast"], // npm test
  [".push.test.ts", "push"], // .ci/run
  [".slow.test.ts", "all"], // --all
  [".long.test.ts", "long"], // --long
]);

export const root: string = join(import.meta.dirname, "../..");

const files = globSync("test/**/*.test.ts", { cwd: root }).sort();

/** Returns the shortest run that always includes the file, or undefined for an unknown suffix. */
export function runOf(file: string): Run | undefined {
  return runsBySuffix.get(/\.[^/]*$/.exec(file)?.[0] ?? "");
}

/** Returns the sorted paths, below the root of the project, of the files with these suffixes. */
export function filesOf(...included: readonly Run[]): string[] {
  return files.filter((file) => included.some((run) => run === runOf(file)));
}

/** Returns the files of a run and of all shorter runs. */
export function filesUpTo(run: Run): string[] {
  return filesOf(...runs.slice(0, runs.indexOf(run) + 1));
}
