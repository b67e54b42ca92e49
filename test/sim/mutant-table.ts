/**
 * Runs each mutant until the simulator finds it. Prints the number of seeds and the failed check.
 */
import { assert } from "../../src/base/assert.js";
import type { SimArguments } from "./arguments.js";
import type { SeedReport } from "./batch.js";
import { allMutants } from "./mutants/all-mutants.js";
import { coreMutants } from "./mutants/core-mutants.js";
import type { Mutant } from "./mutants/mutant.js";
import { startWorker } from "./workers.js";

/** The result for one mutant. */
interface Row {
  readonly mutant: Mutant;
  /** Seeds that were run. */
  readonly seedsCount: number;
  /** The check that found the mutant, or undefined if none did. */
  readonly checker: string | undefined;
  readonly seed: number;
  readonly cpuMs: number;
}

/** Runs the mutants of one mode. Returns the exit status. */
export async function runMutants(options: SimArguments): Promise<number> {
  const waiting = allMutants
    .filter(({ mode = "raft", alsoMode }) => [mode, alsoMode].includes(options.mode))
    .filter(({ name }) => name === (options.mutant ?? name));
  const rows: Row[] = [];
  const work = async (): Promise<void> => {
    for (;;) {
      const mutant = waiting.shift();
      if (mutant === undefined) return;
      const row = await find(mutant, options);
      rows.push(row);
      write(lineOf(row));
    }
  };
  write(header);
  await Promise.all(Array.from({ length: options.jobsCount }, work));
  const missed = rows.filter(({ checker }) => checker === undefined);
  write(`${String(rows.length - missed.length)} passed, ${String(missed.length)} failed`);
  return missed.length === 0 && rows.length > 0 ? 0 : 1;
}

/** The compiler does not check mutants. These errors show that one no longer fits the source. */
const outdatedCode = /ReferenceError|is not a function/;

/** A seed does not count if it also fails without the bug, or by another check than the named one. */
async function find(mutant: Mutant, { from, mode }: SimArguments): Promise<Row> {
  let next = from;
  const end = from + mutant.seedsMax;
  let cpuMs = 0;
  const core = coreMutants.includes(mutant) ? ["--core"] : [];
  const alone = [...core, "--mode", mode];
  while (next < end) {
    const reports = await runSeeds([
      ...["--mutant", mutant.name, "--until-found", ...alone],
      ...["--from", String(next), "--seeds", String(end - next)],
    ]);
    for (const report of reports) cpuMs += report.cpuMs;
    const last = reports.at(-1);
    if (last?.violation === undefined) break;
    const { checker, text } = last.violation;
    next = last.seed + 1;
    assert(!outdatedCode.test(text), `the mutant ${mutant.name} is outdated: ${text}`);
    if (!`${checker}: ${text}`.startsWith(mutant.foundBy ?? "")) continue;
    const seedsCount = last.seed - from + 1;
    const sound = await runSeeds(["--from", String(last.seed), "--seeds", "1", ...alone]);
    if (sound[0]?.violation === undefined) {
      return { mutant, seedsCount, checker, seed: last.seed, cpuMs };
    }
    write(`seed ${String(last.seed)} fails without a bug: ${sound[0].violation.text}`);
  }
  return { mutant, seedsCount: mutant.seedsMax, checker: undefined, seed: 0, cpuMs };
}

async function runSeeds(args: readonly string[]): Promise<SeedReport[]> {
  const reports: SeedReport[] = [];
  await startWorker(args, (report) => reports.push(report)).ended;
  return reports;
}

const header: string = row(["mutant", "seeds", "budget", "found by"]);

function lineOf({ mutant, seedsCount, checker, seed, cpuMs }: Row): string {
  const { name, seedsMax } = mutant;
  const found = checker === undefined ? "NOT FOUND" : `${checker} (seed ${String(seed)})`;
  const seconds = `${(cpuMs / 1000).toFixed(1)} s`;
  return row([name, String(seedsCount), String(seedsMax), `${found}, ${seconds}`]);
}

function row([name, seeds, budget, found]: readonly string[]): string {
  return [
    (name ?? "").padEnd(36),
    (seeds ?? "").padStart(6),
    (budget ?? "").padStart(7),
    `  ${found ?? ""}`,
  ].join("");
}

function write(line: string): void {
  process.stdout.write(`${line}\n`);
}
