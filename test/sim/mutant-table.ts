/**
 * Runs each mutant until the simulator finds it. Prints the number of seeds and the failed check.
 */
import { assert } from "../../src/common/base/assert.js";
import { modeText, type SimArguments } from "./arguments.js";
import type { SeedReport } from "./batch.js";
import { type MutantTask, selectMutants } from "./mutant-selection.js";
import { coreMutants } from "./mutants/core-mutants.js";
import { startWorker } from "./workers.js";

/** The result for one mutant. */
interface Row extends MutantTask {
  /** Seeds that were run. */
  readonly seedsCount: number;
  /** The check that found the mutant, or undefined if none did. */
  readonly checker: string | undefined;
  readonly seed: number;
  readonly cpuMs: number;
}

/** Processor time in which a worker loads the source. Its reports do not include this time. */
const workerStartMs = 2500;

/** A sample ends after this multiple of its time, even if a mutant has seeds left. */
const sampleOverrunFactor = 4;

/**
 * Runs the selected mutants. Returns the exit status. A mutant fails only after its whole budget of
 * seeds, so a sample reports one that it had to stop as undecided.
 */
export async function runMutants(options: SimArguments): Promise<number> {
  const waiting = selectMutants(options);
  const rows: Row[] = [];
  let leftMs = options.sample === undefined ? Infinity : options.sampleMs;
  const limit =
    options.sample === undefined
      ? undefined
      : AbortSignal.timeout(Math.ceil(sampleOverrunFactor * options.sampleMs));
  const work = async (): Promise<void> => {
    while (leftMs > 0) {
      const task = waiting.shift();
      if (task === undefined) return;
      const row = await find(task, options.from, limit);
      if (row.checker === undefined && row.seedsCount < task.mutant.seedsMax && limit?.aborted) {
        write(`undecided after ${String(row.seedsCount)} seeds: ${commandFor(task)}`);
        return;
      }
      leftMs -= row.cpuMs + 2 * workerStartMs;
      rows.push(row);
      write(lineOf(row));
    }
  };
  write(header);
  await Promise.all(Array.from({ length: options.jobsCount }, work));
  const missed = rows.filter(({ checker }) => checker === undefined);
  for (const task of missed) write(`to repeat: ${commandFor(task)}`);
  write(`${String(rows.length - missed.length)} passed, ${String(missed.length)} failed`);
  return missed.length === 0 && (rows.length > 0 || limit?.aborted === true) ? 0 : 1;
}

function commandFor({ mutant, mode }: MutantTask): string {
  return `npm run sim -- ${modeText(mode)}--mutants --mutant ${mutant.name}`;
}

/** The compiler does not check mutants. These errors show that one no longer fits the source. */
const outdatedCode = /ReferenceError|is not a function/;

/** A seed does not count if it also fails without the bug, or by another check than the named one. */
async function find({ mutant, mode }: MutantTask, from: number, limit?: AbortSignal): Promise<Row> {
  let next = from;
  let seedsCount = 0;
  let cpuMs = 0;
  const core = coreMutants.includes(mutant) ? ["--core"] : [];
  const alone = [...core, "--mode", mode];
  while (seedsCount < mutant.seedsMax && limit?.aborted !== true) {
    const reports = await runSeeds(
      [
        ...["--mutant", mutant.name, "--until-found", ...alone],
        ...["--from", String(next), "--seeds", String(mutant.seedsMax - seedsCount)],
      ],
      limit,
    );
    for (const report of reports) cpuMs += report.cpuMs;
    seedsCount += reports.length;
    const last = reports.at(-1);
    if (last?.violation === undefined) break;
    const { checker, text } = last.violation;
    next = last.seed + 1;
    assert(!outdatedCode.test(text), `the mutant ${mutant.name} is outdated: ${text}`);
    if (!`${checker}: ${text}`.startsWith(mutant.foundBy ?? "")) continue;
    const sound = await runWithoutBug(["--from", String(last.seed), "--seeds", "1", ...alone]);
    if (sound[0]?.violation === undefined) {
      return { mutant, mode, seedsCount, checker, seed: last.seed, cpuMs };
    }
    write(`seed ${String(last.seed)} fails without a bug: ${sound[0].violation.text}`);
  }
  return { mutant, mode, seedsCount, checker: undefined, seed: 0, cpuMs };
}

/** Results by the arguments of the run. The first few seeds find most mutants. */
const soundRuns = new Map<string, Promise<SeedReport[]>>();

function runWithoutBug(args: readonly string[]): Promise<SeedReport[]> {
  const key = args.join(" ");
  const reports = soundRuns.get(key) ?? runSeeds(args);
  soundRuns.set(key, reports);
  return reports;
}

async function runSeeds(args: readonly string[], limit?: AbortSignal): Promise<SeedReport[]> {
  const reports: SeedReport[] = [];
  const worker = startWorker(args, (report) => reports.push(report));
  const stop = (): void => {
    worker.stop();
  };
  limit?.addEventListener("abort", stop);
  await worker.ended;
  limit?.removeEventListener("abort", stop);
  return reports;
}

const header: string = row(["mutant", "mode", "seeds", "budget", "found by"]);

function lineOf({ mutant, mode, seedsCount, checker, seed, cpuMs }: Row): string {
  const { name, seedsMax } = mutant;
  const found = checker === undefined ? "NOT FOUND" : `${checker} (seed ${String(seed)})`;
  const seconds = `${(cpuMs / 1000).toFixed(1)} s`;
  return row([name, mode, String(seedsCount), String(seedsMax), `${found}, ${seconds}`]);
}

function row([name, mode, seeds, budget, found]: readonly string[]): string {
  return [
    (name ?? "").padEnd(36),
    ` ${mode ?? ""}`.padEnd(13),
    (seeds ?? "").padStart(6),
    (budget ?? "").padStart(7),
    `  ${found ?? ""}`,
  ].join("");
}

function write(line: string): void {
  process.stdout.write(`${line}\n`);
}
