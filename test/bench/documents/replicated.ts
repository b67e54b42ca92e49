/** Single writes and reads, and the loss of a node, in a cluster with replicas. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

import type { Run } from "../compare.js";
import { residentOf } from "../resident-memory.js";
import { callHttp } from "../ready/http-calls.js";
import { formatMs, type Part } from "../report.js";
import { outageMs } from "./outage.js";
import { type LoadName, reportOf, type Results } from "./results.js";
import { createIndex, startSystems, type System } from "./systems.js";
import { patienceMs, untilIdle, urlOf, whileFrozen } from "./systems.js";
import { indexName, type LoadFigures, Workload } from "./workload.js";

interface Load {
  readonly name: LoadName;
  /** Numbers of requests. The warm-up gives both runtimes time to compile their code. */
  readonly warmUpCount: number;
  readonly roundCount: number;
  readonly run: (workload: Workload, count: number) => Promise<LoadFigures>;
}

const loads: readonly Load[] = [
  { name: "bulk", warmUpCount: 40, roundCount: 10, run: (one, count) => one.bulk(count) },
  { name: "write", warmUpCount: 15_000, roundCount: 400, run: (one, count) => one.write(count) },
  { name: "read", warmUpCount: 30_000, roundCount: 400, run: (one, count) => one.read(count) },
  { name: "rare", warmUpCount: 3000, roundCount: 200, run: (one, n) => one.search("rare", n) },
  { name: "medium", warmUpCount: 100, roundCount: 30, run: (one, n) => one.search("medium", n) },
  { name: "frequent", warmUpCount: 30, roundCount: 12, run: (one, n) => one.search("frequent", n) },
];
const quickWarmUpShare = 0.2;
/** Each further one needs a restart of a node, which takes long in OpenSearch. */
const outagesCountMax = 3;

export async function benchReplicated(run: Run): Promise<Part> {
  const { rounds, say } = run;
  const sides = (await startSystems(run, 3)).map((system) => ({
    system,
    workload: new Workload(system),
    rounds: { bulk: [], write: [], read: [], rare: [], medium: [], frequent: [] } as Record<
      LoadName,
      LoadFigures[]
    >,
  }));
  const peers = sides.slice(1).map(({ system }) => system);
  const inTurn = <Result>(system: System, work: () => Promise<Result>): Promise<Result> =>
    whileFrozen(peers.includes(system) ? [] : peers, work);
  say("warming up");
  await Promise.all(sides.map(({ workload }) => warmUp(workload, run)));
  for (const { system } of sides) await untilIdle(system, patienceMs);
  for (let round = 1; round <= rounds; round += 1) {
    say(`round ${round} of ${rounds}`);
    for (const load of loads) {
      for (const side of round % 2 === 0 ? sides.toReversed() : sides) {
        const figures = await inTurn(side.system, () => load.run(side.workload, load.roundCount));
        side.rounds[load.name].push(figures);
        say(`${load.name}, ${side.system.name}: ${formatMs(figures.p50Ms)} ms`);
      }
    }
  }
  const results: Results[] = [];
  for (const side of sides) {
    const sizes = await sizesOf(side.system);
    results.push({ name: side.system.name, rounds: side.rounds, ...sizes, outagesMs: [] });
  }
  for (let round = 1; round <= Math.min(rounds, outagesCountMax); round += 1) {
    say(`kill -9, round ${round}`);
    for (const [at, { system }] of sides.entries()) {
      const tookMs = await inTurn(system, () => outageMs(system));
      results[at]?.outagesMs.push(tookMs);
      say(`${system.name}: ${formatMs(tookMs)} ms`);
      await untilIdle(system);
    }
  }
  return reportOf(results, sides[0]?.workload.documentsCount ?? 0);
}

async function warmUp(workload: Workload, { isQuick }: Run): Promise<void> {
  await createIndex(workload.system, indexName);
  for (const { run, warmUpCount } of loads) {
    await run(workload, warmUpCount * (isQuick ? quickWarmUpShare : 1));
  }
  workload.isWarmingUp = false;
}

async function sizesOf(
  system: System,
): Promise<Pick<Results, "nodeMib" | "masterMib" | "diskMib">> {
  // OpenSearch removes its log of operations after a flush.
  await callHttp("POST", `${urlOf(system)}/${indexName}/_flush`);
  await untilIdle(system);
  const files = system.nodes.flatMap(({ dataDir }) =>
    readdirSync(dataDir, { recursive: true, encoding: "utf8" }).map((name) => join(dataDir, name)),
  );
  const sizes = files.map((file) => statSync(file, { throwIfNoEntry: false })?.size ?? 0);
  return {
    nodeMib: Math.max(...system.nodes.map(({ process }) => residentOf(process.pid).peakMib)),
    masterMib: Math.max(0, ...system.masters.map(({ pid }) => residentOf(pid).peakMib)),
    diskMib: sizes.reduce((sum, size) => sum + size, 0) / 2 ** 20,
  };
}
