/**
 * Counts elections and failed writes of masters with 500,000 shards on overloaded cores, beside
 * release 0.6, whose election timeout is fixed. Both clusters run at the same time, so they meet
 * the same load. They have no data nodes. A round takes one minute.
 */
import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

import { assertDefined } from "../../src/common/base/assert.js";
import type { MasterClient } from "../support/master-client.js";
import { builtCheckout } from "../compatibility/upgrade/build.js";
import { BenchMasters, createIndices } from "./bench-masters.js";
import type { Run } from "./compare.js";
import { formatMs, formatTable, type Part } from "./report.js";

const fixedRelease = "4c044e7";
const indicesCount = 1000;
const shardsPerIndexCount = 500;
const writeGapMs = 100;
/** A calm time lets the timeout fall, which is harder than a constant load. */
const calmMs = 20_000;
const busyMs = 40_000;
const busyProcessesPerCoreCount = 8;
const moreElectionsMax = 2;

interface Counts {
  elections: number;
  writes: number;
  failedWrites: number;
  longestMs: number;
}

export async function benchOverload(run: Run): Promise<Part> {
  run.say("filling two clusters");
  const current = await filledMasters(run, undefined);
  const released = await filledMasters(run, builtCheckout(fixedRelease, current.cluster.directory));
  const endMs = performance.now() + run.rounds * (calmMs + busyMs);
  const [own, fixed] = await Promise.all([
    writeUntil(current, endMs),
    writeUntil(released, endMs),
    overloadCores(run),
  ]);
  const row = (name: string, { elections, writes, failedWrites, longestMs }: Counts): string[] => [
    name,
    ...[elections, writes, failedWrites].map(String),
    formatMs(longestMs),
  ];
  return {
    lines: formatTable(
      ["", "elections", "writes", "failed writes", "longest write, ms"],
      [row("this build", own), row(fixedRelease, fixed)],
    ),
    verdicts: [
      {
        bar: `elections on overloaded cores: at most ${String(moreElectionsMax)} more than in 0.6`,
        measured: `${String(own.elections)} and ${String(fixed.elections)}`,
        met: own.elections <= fixed.elections + moreElectionsMax,
      },
      {
        bar: "  failed writes: no more than in 0.6",
        measured: `${String(own.failedWrites)} and ${String(fixed.failedWrites)}`,
        met: own.failedWrites <= fixed.failedWrites,
      },
    ],
  };
}

async function filledMasters({ lifetime }: Run, build: string | undefined): Promise<BenchMasters> {
  const masters = await BenchMasters.start({ lifetime, build });
  const names = Array.from({ length: indicesCount }, (_, at) => `large-${String(at)}`);
  await createIndices([clientOf(masters, await masters.leader())], names, shardsPerIndexCount);
  return masters;
}

function clientOf(masters: BenchMasters, member: number): MasterClient {
  return assertDefined(masters.clients(member)[0], "there are clients");
}

/** One client on each master creates and deletes indices. */
async function writeUntil(masters: BenchMasters, endMs: number): Promise<Counts> {
  const counts = { writes: 0, failedWrites: 0, longestMs: 0 };
  const firstTerm = await clientOf(masters, 0).term();
  const count = async (write: Promise<unknown>): Promise<void> => {
    const startMs = performance.now();
    await write.catch(() => (counts.failedWrites += 1));
    counts.writes += 1;
    counts.longestMs = Math.max(counts.longestMs, performance.now() - startMs);
    await sleep(writeGapMs);
  };
  const writers = masters.pids.map(async (_, member) => {
    const client = clientOf(masters, member);
    while (performance.now() < endMs) {
      const name = `written-${String(member)}-${String(counts.writes)}`;
      await count(client.createIndex(name, { shards: 10 }));
      await count(client.deleteIndex(name));
    }
  });
  await Promise.all(writers);
  return { ...counts, elections: (await clientOf(masters, 0).term()) - firstTerm };
}

async function overloadCores({ rounds, lifetime, say }: Run): Promise<void> {
  const length = busyProcessesPerCoreCount * availableParallelism();
  for (let round = 1; round <= rounds; round += 1) {
    say(`minute ${String(round)} of ${String(rounds)}`);
    await sleep(calmMs);
    const children = Array.from({ length }, () => spawn("sh", ["-c", "while :; do :; done"]));
    const kill = (): void => {
      for (const child of children) child.kill("SIGKILL");
    };
    lifetime.add({ close: kill, killNow: kill });
    await sleep(busyMs);
    kill();
  }
}
