/** The program behind `.ci/run`. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";

import { longParts } from "./plans.js";
import { Runner, type StepResult } from "./runner.js";
import { everyStep, stagesOf, usage } from "./selection.js";
import type { Stage } from "./steps.js";
import { summaryOf } from "./summary.js";
import { root } from "./test-files.js";

const usageExitCode = 64;

process.exitCode = await main(process.argv.slice(2));

async function main(args: readonly string[]): Promise<number> {
  const commit = currentCommit();
  const list = listOf(args.join(" "), commit);
  if (list !== undefined) {
    print(list);
    return 0;
  }
  const stages = stagesOf(args, commit);
  if (typeof stages === "string") {
    process.stderr.write(`${stages}\n${usage}\n`);
    return usageExitCode;
  }
  const results = await runInFolder(stages);
  print(summaryOf(results));
  return results.some(({ verdict }) => verdict === "failed") ? 1 : 0;
}

function listOf(flag: string, commit: string): readonly string[] | undefined {
  if (flag === "--help") return [usage];
  if (flag === "--parts") return [...longParts().keys()];
  return flag === "--steps" ? everyStep(commit).map(({ name }) => name) : undefined;
}

async function runInFolder(stages: readonly Stage[]): Promise<StepResult[]> {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-ci-"));
  const stop = new AbortController();
  process.on("exit", () => {
    stop.abort();
    rmSync(folder, { recursive: true, force: true });
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => process.exit(128 + constants.signals[signal]));
  }
  print([`CI: until the run ends, the output of its steps is in ${folder}`]);
  const onEnd = ({ name, verdict, seconds }: StepResult): void => {
    print([`CI: ${name} ${verdict} after ${seconds.toFixed(0)} s`]);
  };
  return new Runner({ folder, signal: stop.signal, onEnd }).run(stages);
}

/** Outside a git repository, the date replaces the hash. */
function currentCommit(): string {
  const { status, stdout } = spawnSync("git", ["rev-parse", "HEAD"], { cwd: root });
  return status === 0 ? stdout.toString().trim() : new Date().toISOString().slice(0, 10);
}

function print(lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}
