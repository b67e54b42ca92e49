/**
 * Runs the benchmarks of the design one after the other, each with new clusters. With a baseline,
 * it runs those that can compare two builds.
 */
import { compareWithBaseline } from "./baseline.js";
import { benchRead, benchWrite, type Run } from "./compare.js";
import { benchReplicated } from "./documents/replicated.js";
import { benchFailover } from "./failover.js";
import { benchHandOver } from "./hand-over.js";
import { Lifetime } from "./lifetime.js";
import { machineLoad } from "./machine.js";
import { benchMemory } from "./memory.js";
import { benchNodeMemory } from "./node-memory.js";
import { benchOrders } from "./orders.js";
import { benchPlan } from "./plan.js";
import { baselineFolder } from "./programs.js";
import { benchReady } from "./ready/ready.js";
import type { Part } from "./report.js";
import { benchScale } from "./scale.js";
import { benchSearchReads } from "./search-reads.js";
import { benchSimulator } from "./simulator.js";

interface Chapter {
  readonly title: string;
  readonly run: (run: Run) => Promise<Part>;
  /** Multiplier for the number of rounds. */
  readonly roundsFactor: number;
}

/** The planner's own run measures `scale` too; a quick one leaves the planner out. */
const planner: Chapter = { title: "planner, large states", run: benchPlan, roundsFactor: 1 };
const scale: Chapter = { title: "large states", run: benchScale, roundsFactor: 1 };

const clusters: readonly Chapter[] = [
  { title: "reads of a search", run: benchSearchReads, roundsFactor: 1 },
  { title: "writes", run: benchWrite, roundsFactor: 1 },
  { title: "linearizable reads", run: benchRead, roundsFactor: 1 },
  { title: "new indices", run: benchReady, roundsFactor: 1 },
  { title: "orders", run: benchOrders, roundsFactor: 1 },
  { title: "failover", run: benchFailover, roundsFactor: 4 },
];

function chaptersOf(run: Run, folder: string | undefined): readonly Chapter[] {
  if (folder === undefined) {
    return [
      ...clusters,
      { title: "hand-over", run: benchHandOver, roundsFactor: 4 },
      { title: "documents", run: benchReplicated, roundsFactor: 1 },
      { title: "memory of a data node", run: benchNodeMemory, roundsFactor: 1 },
      run.isQuick ? scale : planner,
      { title: "simulator", run: benchSimulator, roundsFactor: 1 },
    ];
  }
  const memory: Chapter = { title: "memory", run: benchMemory, roundsFactor: 1 };
  // The ratios of these benchmarks vary least, so they need fewer turns than the others.
  const steady: readonly Chapter["run"][] = [benchSearchReads, benchRead, benchScale];
  return [...clusters, scale, memory].map(({ title, run: benchmark }) => ({
    title,
    run: (part) => compareWithBaseline(benchmark, part, folder),
    roundsFactor: steady.includes(benchmark) ? 1 : 3,
  }));
}

export async function benchAll(run: Run): Promise<Part> {
  const chapters = chaptersOf(run, baselineFolder);
  const lines: string[] = [];
  const verdicts: Part["verdicts"][number][] = [];
  for (const { title, run: measure, roundsFactor } of chapters) {
    const lifetime = new Lifetime();
    run.lifetime.add({
      close: () => lifetime.close(),
      killNow: () => {
        lifetime.killNow();
      },
    });
    const loadBefore = machineLoad();
    const say = (text: string): void => {
      run.say(`${title}: ${text}`);
    };
    const rounds = run.rounds * roundsFactor;
    const part = await measure({ ...run, rounds, lifetime, say }).catch(failed(title));
    await lifetime.close();
    const load = `load ${loadBefore} before, ${machineLoad()} after`;
    lines.push("", `== ${title} (${load})`, ...part.lines);
    verdicts.push(...part.verdicts);
  }
  return { lines, verdicts };
}

/** A benchmark that cannot run, for example on a busy machine, does not stop the others. */
function failed(title: string): (thrown: unknown) => Part {
  return (thrown) => ({
    lines: [String(thrown)],
    verdicts: [{ bar: title, measured: "it did not run to its end", met: false }],
  });
}
