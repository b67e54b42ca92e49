/**
 * `npm run chaos`: real daemons, real faults, real clients, and a judge; needs root for network
 * namespaces and size-limited disks. `--failover N` and `--lost-masters N` need neither. Everything
 * that it creates is removed when the program exits, for any reason.
 */
import { randomInt } from "node:crypto";
import { constants } from "node:os";

import { runFailovers } from "./failover.js";
import { runFaults, type Surroundings } from "./fault-run.js";
import { runLostMasters } from "./lost-masters.js";
import { parseOptions, usage, type Options } from "./options.js";

const usageExitCode = 64;
const seedBound = 2 ** 31;

const undo: (() => void)[] = [];
process.on("exit", () => {
  for (const one of undo) one();
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}
const exitCode = await main(process.argv.slice(2));
// The result is the last line, and an exit drops what the reader of a pipe has not yet taken.
for (const stream of [process.stdout, process.stderr]) {
  await new Promise((resolve) => stream.write("", resolve));
}
// A run that fails early can leave its browser open, which would keep the program running.
process.exit(exitCode);

async function main(args: readonly string[]): Promise<number> {
  let options: Options;
  try {
    options = parseOptions(args, randomInt(seedBound));
  } catch (thrown) {
    console.error(`chaos: ${thrown instanceof Error ? thrown.message : String(thrown)}\n${usage}`);
    return usageExitCode;
  }
  const surroundings: Surroundings = {
    print: (line) => {
      console.log(line);
    },
    onExit: (one) => undo.push(one),
  };
  try {
    return (await run(options, surroundings)) ? 0 : 1;
  } catch (thrown) {
    console.error(`chaos: ${thrown instanceof Error ? thrown.message : String(thrown)}`);
    return 1;
  }
}

function run(options: Options, surroundings: Surroundings): Promise<boolean> {
  switch (options.kind) {
    case "faults":
      return runFaults(options, surroundings);
    case "failover":
      return runFailovers(options.killsCount, surroundings);
    case "lostMasters":
      return runLostMasters(options.runsCount, surroundings);
  }
}
