/**
 * A worker process of a batch. It runs its share of the seeds, and prints the results as lines of
 * JSON.
 */
import type { SimArguments } from "./arguments.js";
import { runSeed } from "./batch.js";
import { runCoreSeed } from "./core-seed.js";
import { modes } from "./modes.js";

/** Runs `from`, `from + jobs`, … up to the end of the batch. */
export async function runWorker(options: SimArguments): Promise<number> {
  const { from, seedsCount, jobsCount, twiceEvery, untilFound, core } = options;
  for (let at = 0; at < seedsCount; at += jobsCount) {
    const seed = from + at;
    const isTwice = !untilFound && seed % twiceEvery === 0;
    const how = { dropped: new Set<number>(), isTwice, mode: modes[options.mode] };
    const report = core ? runCoreSeed(seed) : await runSeed(seed, how);
    process.stdout.write(`${JSON.stringify(report)}\n`);
    if (untilFound && report.violation !== undefined) return 0;
  }
  return 0;
}
