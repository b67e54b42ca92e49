/** Takes snapshots of one large shard to a folder, and restores it. */
import { setTimeout as sleep } from "node:timers/promises";

import { assert } from "../../../src/common/base/assert.js";
import type { Run } from "../compare.js";
import { residentOf } from "../resident-memory.js";
import { callHttp } from "../ready/http-calls.js";
import type { Part } from "../report.js";
import { percentile } from "../statistics.js";
import { logLines, sourceOf } from "./large-corpora.js";
import { LargeIndex, type Values } from "./large-index.js";
import { LargeReport } from "./large-report.js";
import { startSystems, type System, untilIdle, urlOf } from "./systems.js";

const indexName = "ordered";
const writePauseMs = 2;

interface Status {
  readonly snapshots: { readonly stats: { readonly incremental: { size_in_bytes: number } } }[];
}

export async function benchSnapshots(run: Run): Promise<Part> {
  const { isQuick, documentsCount = isQuick ? 100_000 : 1_000_000 } = run;
  const systems = await startSystems(run, 2);
  const title = `snapshots of ${documentsCount} ${logLines.name}`;
  const report = new LargeReport(run, systems, title, documentsCount);
  run.say("warming up");
  await warmUp(systems, isQuick ? 20_000 : 100_000);

  const index = new LargeIndex(systems, logLines, indexName);
  await index.create();
  const load = await index.add(documentsCount);
  report.add("load, s", load);
  for (const system of systems) await register(system, "main");
  const first = await index.timeWork((system) => take(system, "main/first"));
  report.addShare("first snapshot, s", first, { of: load, name: "the load", max: 0.5 });
  const firstMib = await index.inTurns((system) => addedMib(system, "main/first"));
  report.add("first snapshot, MiB", firstMib);

  await index.replace(0, documentsCount, 100);
  report.add("after 1 % changed, s", await index.timeWork((one) => take(one, "main/second")));
  const secondMib = await index.inTurns((system) => addedMib(system, "main/second"));
  report.addShare("after 1 % changed, MiB", secondMib, {
    of: firstMib,
    name: "the first",
    max: 0.03,
  });

  await index.remove();
  const restored = await index.timeWork((system) => restore(system, "main/second"));
  report.addShare("restore, s", restored, { of: load, name: "the load", max: 1 });
  for (const system of systems) {
    const text = await callHttp("GET", `${urlOf(system)}/${indexName}/_count?filter_path=count`);
    assert(text === `{"count":${documentsCount}}`, "a restore has all documents");
  }
  await addWrites(report, systems, run.rounds);
  const peaks = systems.map(({ nodes }) =>
    Math.max(...nodes.map(({ process }) => residentOf(process.pid).peakMib)),
  );
  report.add("peak memory of a node, MiB", peaks);
  return report.part;
}

async function warmUp(systems: readonly System[], count: number): Promise<void> {
  const index = new LargeIndex(systems, logLines, indexName);
  await index.create();
  await index.add(count);
  for (const system of systems) {
    await writeDuring(system, sleep(3000));
    await register(system, "warm-up");
    await take(system, "warm-up/first");
  }
  await index.remove();
  for (const system of systems) await restore(system, "warm-up/first");
  await index.remove();
}

/** Each round writes during a full snapshot of the same shard, and then as long without one. */
async function addWrites(
  report: LargeReport,
  systems: readonly System[],
  roundsCount: number,
): Promise<void> {
  const all: Record<"during" | "without" | "seconds", number[]>[] = [];
  for (const system of systems) {
    const rounds = [];
    await writeDuring(system, sleep(1000));
    for (let round = 0; round < roundsCount; round++) {
      await register(system, `round-${round}`);
      const startMs = performance.now();
      const during = await writeDuring(system, take(system, `round-${round}/first`));
      const tookMs = performance.now() - startMs;
      await untilIdle(system);
      rounds.push({ during, tookMs, without: await writeDuring(system, sleep(tookMs)) });
    }
    all.push({
      during: rounds.flatMap(({ during }) => during),
      without: rounds.flatMap(({ without }) => without),
      seconds: rounds.map(({ tookMs }) => tookMs / 1000),
    });
  }
  const valuesOf = (name: keyof (typeof all)[number], percent: number): Values =>
    all.map((one) => percentile(one[name], percent));
  report.add("first snapshot under writes, s", valuesOf("seconds", 50));
  report.add("single write, median ms", valuesOf("without", 50));
  report.add("write during a snapshot, median ms", valuesOf("during", 50));
  const bar = { of: valuesOf("without", 99), name: "that without one", max: 1.5 };
  report.add("single write, p99 ms", bar.of);
  report.addShare("write during a snapshot, p99 ms", valuesOf("during", 99), bar);
}

/** Returns the ms of each write. */
async function writeDuring(system: System, work: Promise<unknown>): Promise<number[]> {
  const timesMs: number[] = [];
  const ending = new AbortController();
  const write = async (): Promise<void> => {
    while (!ending.signal.aborted) {
      const body = Buffer.from(sourceOf(logLines, timesMs.length, 0));
      const startMs = performance.now();
      await callHttp("POST", `${urlOf(system)}/${indexName}/_doc`, body);
      timesMs.push(performance.now() - startMs);
      await sleep(writePauseMs);
    }
  };
  await Promise.all([write(), work.finally(ending.abort.bind(ending))]);
  return timesMs;
}

/** Both systems keep their default speed limits. */
async function register(system: System, name: string): Promise<void> {
  const body = { type: "fs", settings: { location: name } };
  await callHttp("PUT", `${urlOf(system)}/_snapshot/${name}`, body);
}

async function take(system: System, path: string): Promise<void> {
  const url = `${urlOf(system)}/_snapshot/${path}?wait_for_completion=true`;
  const text = await callHttp("PUT", url, { indices: indexName });
  assert(text.includes('"state":"SUCCESS"'), "a snapshot succeeds");
}

async function restore(system: System, path: string): Promise<void> {
  await callHttp("POST", `${urlOf(system)}/_snapshot/${path}/_restore?wait_for_completion=true`);
}

async function addedMib(system: System, path: string): Promise<number> {
  const text = await callHttp("GET", `${urlOf(system)}/_snapshot/${path}/_status`);
  const [snapshot] = (JSON.parse(text) as Status).snapshots;
  return (snapshot?.stats.incremental.size_in_bytes ?? NaN) / 2 ** 20;
}
