/**
 * `npm run bench -- NAME`: measures real processes on loopback, and prints a plain report. A failed
 * call fails the run. A missed bar usually does not, because the machine may be at fault.
 * Everything that it started stops with it, also on Ctrl-C and on an error.
 */
import { constants } from "node:os";
import { parseArgs } from "node:util";

import { benchmarks } from "./benchmarks.js";
import type { Run } from "./compare.js";
import { Lifetime } from "./lifetime.js";
import { machineFacts, machineLoad } from "./machine.js";
import { baselineFolder } from "./programs.js";
import { formatVerdicts } from "./report.js";
import { runBenchmarks, type Selection, selectedBy } from "./selection.js";

const usageExitCode = 64;
const roundsMax = 1000;
const documentsMax = 100_000_000;
const secondsMax = 3600;

const lifetime = new Lifetime();
process.on("exit", () => {
  lifetime.killNow();
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    const end = (): void => process.exit(128 + constants.signals[signal]);
    lifetime.close().then(end, end);
  });
}
process.exitCode = await main(process.argv.slice(2));

async function main(args: readonly string[]): Promise<number> {
  const chosen = choose(args);
  if (chosen === undefined) {
    const names = ["all", ...benchmarks.keys()].join("|");
    console.error(
      `usage: npm run bench -- ${names} [--rounds N] [--quick] [--update] [--only TEXT] [--documents N] [--logs FOLDER] [--seconds N]`,
    );
    return usageExitCode;
  }
  const { selections, ...options } = chosen;
  const startMs = performance.now();
  const say = (text: string): void => {
    console.error(`bench ${text}`);
  };
  try {
    const facts = machineFacts();
    const run = { ...options, lifetime, say };
    const { lines, verdicts, hasFailed } = await runBenchmarks(selections, run, baselineFolder);
    const seconds = ((performance.now() - startMs) / 1000).toFixed(0);
    const judged = verdicts.filter(({ met }) => met !== undefined);
    const metCount = judged.filter(({ met }) => met).length;
    const sum = `${String(metCount)} of ${String(judged.length)} bars are met`;
    const end = `bench: done in ${seconds} s, load ${machineLoad()} at the end`;
    const bars = verdicts.length === 0 ? [] : [...formatVerdicts(verdicts), "", sum];
    console.log([...facts, ...lines, "", ...bars, end].join("\n"));
    return hasFailed ? 1 : 0;
  } catch (thrown) {
    console.error(thrown);
    return 1;
  } finally {
    await lifetime.close();
  }
}

interface Choice extends Pick<
  Run,
  "isQuick" | "isUpdate" | "only" | "documentsCount" | "logsFolder" | "seconds"
> {
  readonly selections: readonly Selection[];
}

function isCount(text: string | undefined, max: number): boolean {
  const value = Number(text ?? 1);
  return Number.isInteger(value) && value >= 1 && value <= max;
}

function choose(args: readonly string[]): Choice | undefined {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        rounds: { type: "string" },
        quick: { type: "boolean", default: false },
        update: { type: "boolean", default: false },
        only: { type: "string" },
        documents: { type: "string" },
        logs: { type: "string" },
        seconds: { type: "string" },
      },
    });
    const [name = "", ...rest] = positionals;
    const { quick: isQuick, update: isUpdate, only, logs: logsFolder } = values;
    const rounds = Number(values.rounds) || (isQuick ? 1 : undefined);
    const selections = selectedBy(name, { rounds, hasBaseline: baselineFolder !== undefined });
    const documentsCount = Number(values.documents) || undefined;
    const seconds = Number(values.seconds) || undefined;
    const hasValidCounts =
      isCount(values.rounds, roundsMax) &&
      isCount(values.documents, documentsMax) &&
      isCount(values.seconds, secondsMax);
    if (selections.length === 0 || rest.length > 0 || !hasValidCounts) return undefined;
    return { selections, isQuick, isUpdate, only, documentsCount, logsFolder, seconds };
  } catch (thrown) {
    console.error(String(thrown));
    return undefined;
  }
}
