/** Selects one benchmark or all, and runs them one after the other, each with new clusters. */
import { inspect } from "node:util";

import type { Verdict } from "./bars.js";
import { baselineTurnsCount, compareWithBaseline } from "./baseline.js";
import { type Benchmark, benchmarks } from "./benchmarks.js";
import type { Run } from "./compare.js";
import { Lifetime } from "./lifetime.js";
import { machineLoad } from "./machine.js";
import type { Part } from "./report.js";

export interface Selection {
  readonly name: string;
  readonly benchmark: Benchmark;
  /** With a baseline, the number of turns. */
  readonly rounds: number;
}

export interface Outcome extends Part {
  readonly hasFailed: boolean;
}

/** With a baseline, `all` selects the benchmarks that can compare two builds. */
export function selectedBy(
  wanted: string,
  { rounds, hasBaseline }: { readonly rounds: number | undefined; readonly hasBaseline: boolean },
): Selection[] {
  return [...benchmarks].flatMap(([name, listed]) => {
    if (wanted !== name && wanted !== "all") return [];
    const benchmark = wanted === name ? listed : { ...listed, failsBelowBars: false };
    if (!hasBaseline) return { name, benchmark, rounds: rounds ?? benchmark.defaultRounds };
    const factor = wanted === name ? 1 : benchmark.turnsFactor;
    if (factor === undefined) return [];
    return { name, benchmark, rounds: factor * (rounds ?? baselineTurnsCount) };
  });
}

/** A benchmark that throws fails the run, but does not stop the others. */
export async function runBenchmarks(
  selections: readonly Selection[],
  run: Omit<Run, "rounds">,
  baselineFolder?: string,
): Promise<Outcome> {
  const lines: string[] = [];
  const verdicts: Verdict[] = [];
  let hasFailed = false;
  for (const { name, benchmark, rounds } of selections) {
    const lifetime = new Lifetime();
    run.lifetime.add(lifetime);
    const say = (text: string): void => {
      run.say(`${name}: ${text}`);
    };
    const loadBefore = machineLoad();
    const outcome = await runOne(
      name,
      benchmark,
      { ...run, rounds, lifetime, say },
      baselineFolder,
    );
    const load = `load ${loadBefore} before, ${machineLoad()} after`;
    lines.push("", `== ${name} (rounds: ${String(rounds)}; ${load})`, ...outcome.lines);
    verdicts.push(...outcome.verdicts);
    hasFailed ||= outcome.hasFailed;
  }
  return { lines, verdicts, hasFailed };
}

async function runOne(
  name: string,
  { run: measure, failsBelowBars = false }: Benchmark,
  run: Run,
  baselineFolder: string | undefined,
): Promise<Outcome> {
  try {
    const part = await (
      baselineFolder === undefined
        ? measure(run)
        : compareWithBaseline(measure, run, baselineFolder)
    ).finally(() => run.lifetime.close());
    return { ...part, hasFailed: failsBelowBars && part.verdicts.some(({ met }) => met === false) };
  } catch (thrown) {
    const verdict = { bar: name, measured: "it did not run to its end", met: false };
    return { lines: [inspect(thrown)], verdicts: [verdict], hasFailed: true };
  }
}
