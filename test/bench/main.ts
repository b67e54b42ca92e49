/**
 * `npm run bench -- NAME`: real masters on loopback, measured, and a plain report on stdout. A bar
 * that is missed does not fail the run, because the machine may be at fault; a call that never
 * succeeds does. Only `plan`, `stalls` and `work` fail by their bars: they depend on neither a peer
 * nor a disk. Everything that it started stops with it, also on Ctrl-C and on an error.
 */
import { constants } from "node:os";
import { parseArgs } from "node:util";

import { benchAll } from "./all.js";
import { baselineTurnsCount, compareWithBaseline } from "./baseline.js";
import { benchRead, benchWrite, type Run } from "./compare.js";
import { benchDocuments } from "./documents/documents.js";
import { benchFailover } from "./failover.js";
import { benchGrowth } from "./growth.js";
import { benchHandOver } from "./hand-over.js";
import { benchIdle } from "./idle.js";
import { benchKubernetes } from "./kubernetes.js";
import { benchLifecycle } from "./lifecycle.js";
import { Lifetime } from "./lifetime.js";
import { machineFacts, machineLoad } from "./machine.js";
import { benchMemory } from "./memory.js";
import { benchNodeCalls } from "./node-calls.js";
import { benchNodeMemory } from "./node-memory.js";
import { benchOrders } from "./orders.js";
import { benchPlan } from "./plan.js";
import { baselineFolder } from "./programs.js";
import { benchPromotion } from "./promotion/promotion.js";
import { benchReady } from "./ready/ready.js";
import { formatVerdicts, type Part } from "./report.js";
import { benchScale } from "./scale.js";
import { benchSearchReads } from "./search-reads.js";
import { benchStalls } from "./stalls/stalls.js";
import { benchSurfaces } from "./surfaces/surfaces.js";
import { benchTls } from "./tls.js";
import { benchWork } from "./work/work.js";

interface Benchmark {
  readonly run: (run: Run) => Promise<Part>;
  readonly defaultRounds: number;
  readonly failsBelowBars?: boolean;
}

const benchmarks: ReadonlyMap<string, Benchmark> = new Map([
  ["all", { run: benchAll, defaultRounds: 5 }],
  ["write", { run: benchWrite, defaultRounds: 4 }],
  ["read", { run: benchRead, defaultRounds: 5 }],
  ["search", { run: benchSearchReads, defaultRounds: 5 }],
  ["ready", { run: benchReady, defaultRounds: 3 }],
  ["orders", { run: benchOrders, defaultRounds: 1 }],
  ["node-calls", { run: benchNodeCalls, defaultRounds: 5 }],
  ["failover", { run: benchFailover, defaultRounds: 10 }],
  ["promotion", { run: benchPromotion, defaultRounds: 5 }],
  ["documents", { run: benchDocuments, defaultRounds: 5 }],
  ["lifecycle", { run: benchLifecycle, defaultRounds: 7 }],
  ["hand-over", { run: benchHandOver, defaultRounds: 10 }],
  ["memory", { run: benchMemory, defaultRounds: 1 }],
  ["node-memory", { run: benchNodeMemory, defaultRounds: 1 }],
  ["growth", { run: benchGrowth, defaultRounds: 1 }],
  ["kubernetes", { run: benchKubernetes, defaultRounds: 5 }],
  ["tls", { run: benchTls, defaultRounds: 5 }],
  ["scale", { run: benchScale, defaultRounds: 1 }],
  ["surfaces", { run: benchSurfaces, defaultRounds: 6 }],
  ["idle", { run: benchIdle, defaultRounds: 5 }],
  ["work", { run: benchWork, defaultRounds: 1, failsBelowBars: true }],
  ["stalls", { run: benchStalls, defaultRounds: 1, failsBelowBars: true }],
  ["plan", { run: benchPlan, defaultRounds: 1, failsBelowBars: true }],
]);
const usageExitCode = 64;
const roundsMax = 1000;
const documentsMax = 100_000_000;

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
    const names = [...benchmarks.keys()].join("|");
    console.error(
      `usage: npm run bench -- ${names} [--rounds N] [--quick] [--update] [--only TEXT] [--documents N]`,
    );
    return usageExitCode;
  }
  const { name, benchmark, rounds, ...options } = chosen;
  const startMs = performance.now();
  const say = (text: string): void => {
    console.error(`bench ${name}: ${text}`);
  };
  try {
    const facts = machineFacts();
    const run: Run = { ...options, rounds, lifetime, say };
    const { lines, verdicts } = await measure(benchmark, run);
    const seconds = ((performance.now() - startMs) / 1000).toFixed(0);
    const counted = rounds === 1 ? "one round" : `${String(rounds)} rounds`;
    const judged = verdicts.filter(({ met }) => met !== undefined);
    const metCount = judged.filter(({ met }) => met).length;
    const sum = `${String(metCount)} of ${String(judged.length)} bars are met`;
    const end = `bench ${name}: done in ${seconds} s, ${counted}, load ${machineLoad()} at the end`;
    const bars = verdicts.length === 0 ? [] : [...formatVerdicts(verdicts), "", sum];
    console.log([...facts, ...lines, "", ...bars, end].join("\n"));
    const isMet = verdicts.every(({ met }) => met !== false);
    return benchmark.failsBelowBars === true && !isMet ? 1 : 0;
  } catch (thrown) {
    console.error(thrown);
    return 1;
  } finally {
    await lifetime.close();
  }
}

function measure({ run: benchmark }: Benchmark, run: Run): Promise<Part> {
  if (baselineFolder === undefined || benchmark === benchAll) return benchmark(run);
  return compareWithBaseline(benchmark, run, baselineFolder);
}

interface Choice {
  readonly name: string;
  readonly benchmark: Benchmark;
  readonly rounds: number;
  readonly isQuick: boolean;
  readonly isUpdate: boolean;
  readonly only: string | undefined;
  readonly documentsCount: number | undefined;
}

function isCount(value: number, max: number): boolean {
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
      },
    });
    const [name = "", ...rest] = positionals;
    const benchmark = benchmarks.get(name);
    if (benchmark === undefined || rest.length > 0) return undefined;
    const { quick: isQuick, update: isUpdate, only } = values;
    const usualRounds = baselineFolder === undefined ? benchmark.defaultRounds : baselineTurnsCount;
    const rounds = Number(values.rounds ?? (isQuick ? 1 : usualRounds));
    const documentsCount = Number(values.documents) || undefined;
    const valid =
      isCount(rounds, roundsMax) && isCount(Number(values.documents ?? 1), documentsMax);
    return valid ? { name, benchmark, rounds, isQuick, isUpdate, only, documentsCount } : undefined;
  } catch (thrown) {
    console.error(String(thrown));
    return undefined;
  }
}
