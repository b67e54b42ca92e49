/** Runs stages, and keeps the output of each step in a file, so that their lines are not mixed. */
import { spawn, spawnSync } from "node:child_process";
import { appendFileSync, closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import process from "node:process";

import type { Stage, Step } from "./steps.js";
import { root } from "./test-files.js";
import { readTestResults, type TestResults } from "./test-results.js";

export interface StepResult {
  readonly name: string;
  readonly verdict: "passed" | "failed" | "skipped";
  readonly seconds: number;
  readonly output: string;
  /** Undefined if the step has run no tests. */
  readonly tests: TestResults | undefined;
}

export interface RunnerOptions {
  /** An empty folder for the output and the reports of the steps. */
  readonly folder: string;
  /** Stops the running steps, and starts no others. */
  readonly signal: AbortSignal;
  readonly onEnd: (result: StepResult) => void;
}

export class Runner {
  readonly #options: RunnerOptions;
  readonly #variables = new Map<string, string>();

  constructor(options: RunnerOptions) {
    this.#options = options;
  }

  /** Continues after a failed step, so that one run shows all failures. */
  async run(stages: readonly Stage[]): Promise<StepResult[]> {
    const results: StepResult[] = [];
    for (const stage of stages) {
      const waiting = [...stage];
      const lane = async (): Promise<void> => {
        for (let step = waiting.shift(); step !== undefined; step = waiting.shift()) {
          this.#options.signal.throwIfAborted();
          const result = await this.#runStep(step);
          this.#options.onEnd(result);
          results.push(result);
        }
      };
      await Promise.all(Array.from({ length: availableParallelism() }, lane));
    }
    return results;
  }

  async #runStep(step: Step): Promise<StepResult> {
    const { name } = step;
    const reason = skipReasonOf(step);
    if (reason !== undefined) {
      return { name, verdict: "skipped", seconds: 0, output: `${reason}\n`, tests: undefined };
    }
    const startMs = performance.now();
    const path = join(this.#options.folder, name);
    const flags = step.testFiles === undefined ? [] : reporterFlags(path);
    let isPassed = true;
    for (const command of step.commands) {
      isPassed &&= await this.#runCommand([...command, ...flags], step, `${path}.log`);
    }
    const output = readFileSync(`${path}.log`, "utf8");
    if (step.setsVariables) {
      for (const [, key = "", value = ""] of output.matchAll(/^([A-Z_]+)=(.*)$/gm)) {
        this.#variables.set(key, value);
      }
    }
    const hasReport = step.testFiles !== undefined && existsSync(`${path}.json`);
    const tests = hasReport ? readTestResults(path, step.testFiles) : undefined;
    if (step.testFiles !== undefined) isPassed &&= tests?.failures.length === 0;
    const seconds = (performance.now() - startMs) / 1000;
    return { name, verdict: isPassed ? "passed" : "failed", seconds, output, tests };
  }

  /** Returns true if the program exited with status 0. */
  async #runCommand(command: readonly string[], step: Step, logPath: string): Promise<boolean> {
    const [program = "", ...args] = command;
    const variables = [...this.#variables].filter(
      ([key]) => key !== "QUIDDITCH_API_SERVER" || step.needsApiServer,
    );
    const env = { ...globalThis.process.env, ...Object.fromEntries(variables) };
    appendFileSync(logPath, `$ ${command.join(" ")}\n`);
    const log = openSync(logPath, "a");
    const { signal } = this.#options;
    const child = spawn(program, args, { cwd: root, env, signal, stdio: ["ignore", log, log] });
    closeSync(log);
    child.on("error", (error) => {
      appendFileSync(logPath, `${error.message}\n`);
    });
    return (await new Promise((resolve) => child.on("close", resolve))) === 0;
  }
}

function reporterFlags(path: string): string[] {
  return [
    "--reporter=default",
    ...["--reporter=json", `--outputFile.json=${path}.json`],
    ...["--reporter=./test/ci/skip-reporter.mjs", `--outputFile.skips=${path}.skips`],
  ];
}

function skipReasonOf({ needsRoot, needsCommit }: Step): string | undefined {
  if (needsRoot && process.getuid?.() !== 0) return "this step needs root";
  if (needsCommit === undefined) return undefined;
  const args = ["rev-parse", "--quiet", "--verify", `${needsCommit}^{commit}`];
  const isKnown = spawnSync("git", args, { cwd: root }).status === 0;
  return isKnown ? undefined : `the clone has no commit ${needsCommit}`;
}
