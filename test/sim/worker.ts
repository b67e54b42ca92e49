/**
 * A worker process of a batch. It runs its share of the seeds, and prints the results as lines of
 * JSON.
 */
import type { SimArguments } from "./arguments.js";
import { runSeed } from "./batch.js";
import { runCoreSeed } from "./core-seed.js";
import type { Drawn } from "./mode.js";
import { modes } from "./modes.js";
import { allMutants } from "./mutants/all-mutants.js";

/** Runs `from`, `from + jobs`, … up to the end of the batch. */
export async function runWorker(options: SimArguments): Promise<number> {
  const { twiceEvery, untilFound, core } = options;
  let current = options.from;
  process.on("exit", (code) => {
    if (code !== 0) process.stderr.write(`seed ${String(current)} has ended its worker\n`);
  });
  for (const seed of untilFound ? seedsForMutant(options) : seedsOfJob(options)) {
    current = seed;
    const isTwice = !untilFound && seed % twiceEvery === 0;
    const how = { dropped: new Set<number>(), isTwice, mode: modes[options.mode] };
    const report = core ? runCoreSeed(seed) : await runSeed(seed, how);
    process.stdout.write(`${JSON.stringify(report)}\n`);
    if (untilFound && report.violation !== undefined) return 0;
  }
  return 0;
}

function* seedsOfJob({ from, seedsCount, jobsCount }: SimArguments): Generator<number> {
  for (let at = 0; at < seedsCount; at += jobsCount) yield from + at;
}

/** Ends early if no seed has what the mutant needs, so that it counts as not found. */
function* seedsForMutant({
  from,
  seedsCount,
  mode,
  mutant: name,
}: SimArguments): Generator<number> {
  const mutant = allMutants.find((one) => one.name === name);
  let leftCount = seedsCount;
  for (let seed = from; leftCount > 0 && seed < from + 100 * seedsCount; seed += 1) {
    if (mutant?.needs !== undefined && !draws(modes[mode].draw(seed), mutant.needs)) continue;
    leftCount -= 1;
    yield seed;
  }
}

function draws({ config, plan }: Drawn, name: string): boolean {
  return (
    [config.drill, config.formatStory, config.lastPhase].includes(name) ||
    plan.faults.some(({ kind }) => kind === name)
  );
}
