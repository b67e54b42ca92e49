/** Prints one seed in detail: its configuration, plan, timeline and result. */
import { formatNumbers, modeText, type SimArguments } from "./arguments.js";
import { runSeed } from "./batch.js";
import { formatCounts } from "./coverage.js";
import { modes } from "./modes.js";
import { without } from "./plan.js";
import { shrink } from "./shrink.js";

/** Runs the seed, twice; returns the exit code. */
export async function runSingle(options: SimArguments, seed: number): Promise<number> {
  const { dropped, mutant } = options;
  const mode = modes[options.mode];
  const drawn = mode.draw(seed);
  const { config } = drawn;
  const plan = without(drawn.plan, dropped);
  write([`seed ${String(seed)}`, JSON.stringify(config)]);
  for (const { no, atMs, kind, who, lastsMs } of plan.faults) {
    const whom = who === -1 ? "leader" : String(who % config.mastersCount);
    const at = `${Math.round(atMs)} ms`;
    write([`  fault ${String(no)} at ${at}: ${kind} ${whom}, ${Math.round(lastsMs)} ms`]);
  }
  const isSmall = plan.requests.length <= 40;
  for (const { no, atMs, kind, via, key } of isSmall ? plan.requests : []) {
    const to = `m${String(via % config.mastersCount)}, i${String(key % config.indicesCount)}`;
    write([`  request ${String(no)} at ${Math.round(atMs)} ms: ${kind} at ${to}`]);
  }
  write((await mode.simulate(seed, dropped)).timeline);
  const report = await runSeed(seed, { dropped, isTwice: true, mode });
  write(formatCounts(new Map(report.counts), mode.required));
  const { violation, traceHash, simulatedMs, cpuMs, eventsCount } = report;
  const ratio = Math.round(simulatedMs / Math.max(1, cpuMs));
  write([`${String(eventsCount)} events, trace ${traceHash}, ${String(ratio)} times real time`]);
  if (violation === undefined) {
    write(["1 passed, 0 failed"]);
    return 0;
  }
  write([
    `failed at ${(violation.atMs / 1000).toFixed(3)} s: ${violation.checker}: ${violation.text}`,
  ]);
  if (options.shrink && dropped.size === 0) {
    const numbers = formatNumbers(await shrink(mode, seed, violation.checker));
    const bug = mutant === undefined ? "" : ` --mutant ${mutant}`;
    write([
      `smaller: npm run sim -- ${modeText(mode.name)}--seed ${String(seed)} --drop ${numbers}${bug}`,
    ]);
  }
  write(["0 passed, 1 failed"]);
  return 1;
}

function write(lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}
