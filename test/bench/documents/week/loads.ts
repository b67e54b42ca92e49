/** Loads days of real log lines: with a replica, into new copies, and with several threads. */
import { execFileSync } from "node:child_process";

import { assert } from "../../../../src/common/base/assert.js";
import type { Run } from "../../compare.js";
import { Lifetime } from "../../lifetime.js";
import { mainThreadMs, processorMs, writingThreadMs } from "../../processor-time.js";
import { callHttp } from "../../ready/http-calls.js";
import type { Part } from "../../report.js";
import { median } from "../../statistics.js";
import type { Values } from "../large-index.js";
import { LargeReport } from "../large-report.js";
import { endOfWorkMs, startSystems, type System, untilGreen, urlOf } from "../systems.js";
import { DailyIndices, dayUrlOf } from "./daily-indices.js";
import { daysCount, logFilesIn, Week } from "./lines.js";

export const mainPercentMax = 8;
const writerPercentMax = 15;
const warmUpDaysCount = 2;
const measuredDaysCount = 3;
const unlimited = ["--recovery-bytes-per-sec", "1024GiB"];

interface Scene {
  readonly run: Run;
  readonly files: ReturnType<typeof logFilesIn>;
  readonly dayLinesCount: number;
}

export async function benchLoads(run: Run): Promise<Part> {
  if (run.logsFolder === undefined) {
    const verdict = { bar: "loads of real logs", measured: "the run has no --logs FOLDER" };
    return { lines: [], verdicts: [verdict] };
  }
  const [files, dayLinesCount] = [logFilesIn(run.logsFolder), run.isQuick ? 20_000 : 300_000];
  const parts: Part[] = [];
  for (const measure of [withOneNode, withTwoNodes, withOneCore, withManyThreads]) {
    const lifetime = new Lifetime();
    run.lifetime.add(lifetime);
    parts.push((await measure({ run: { ...run, lifetime }, files, dayLinesCount })).part);
    await lifetime.close();
  }
  return {
    lines: parts.flatMap(({ lines }) => [...lines, ""]),
    verdicts: parts.flatMap(({ verdicts }) => verdicts),
  };
}

/** Also returns the main thread's share of the processor time of the first node. */
export async function withMainPercent<Result>(
  systems: readonly System[],
  work: () => Promise<Result>,
): Promise<{ result: Result; percent: number }> {
  const pid = pidOf(systems);
  const [mainMs, allMs] = [mainThreadMs(pid), processorMs([pid])];
  const result = await work();
  return { result, percent: (100 * (mainThreadMs(pid) - mainMs)) / (processorMs([pid]) - allMs) };
}

async function withOneNode(scene: Scene): Promise<LargeReport> {
  const { systems, report, indices } = await warmedUp(scene, "one node", 1);
  const { result, percent } = await withMainPercent(systems, () => medianDayOf(indices));
  report.add("load of a day, s", result, 1);
  report.addPercent("main thread in a load", percent, mainPercentMax);
  return report;
}

async function withTwoNodes(scene: Scene): Promise<LargeReport> {
  const { systems, report, indices } = await warmedUp(scene, "two nodes", 2);
  report.add("load of a day with a replica, s", await medianDayOf(indices), 1);
  const [day, linesCount] = [daysCount - 1, 2 * scene.dayLinesCount];
  const twice = new DailyIndices(systems, new Week(scene.files, daysCount * linesCount));
  const load = await twice.load(day);
  report.add(`load of ${linesCount} lines, s`, load);
  const persistent = { "indices.recovery.max_bytes_per_sec": 0 };
  for (const peer of systems.slice(1))
    await callHttp("PUT", `${urlOf(peer)}/_cluster/settings`, { persistent });
  const copies = await twice.inTurns((system) => newReplicaSeconds(system, day, linesCount));
  report.add("a new replica of them, s", copies, 1);
  const restores = await twice.inTurns((system) => restoreSeconds(system, day));
  report.addShare("a restore of them, s", restores, { of: load, name: "the load", max: 1 });
  return report;
}

async function withOneCore(scene: Scene): Promise<LargeReport> {
  const alone = { ...scene, run: { ...scene.run, only: "quidditch" } };
  const { systems, report, indices } = await warmedUp(alone, "cores", 1);
  const linesCount = 4 * scene.dayLinesCount;
  await new DailyIndices(systems, new Week(scene.files, daysCount * linesCount)).load(
    daysCount - 1,
  );
  const aggregate = (): Promise<number[]> => indices.inTurns(largeAggregationMs);
  await aggregate();
  for (const [at, cores] of ["0,1", "0"].entries()) {
    execFileSync("taskset", ["--all-tasks", "--cpu-list", "--pid", cores, String(pidOf(systems))]);
    const name = at === 0 ? "two cores" : "one core";
    report.add(`aggregation of ${linesCount} lines in one shard, ${name}, ms`, await aggregate());
    report.add(`load of a day, ${name}, s`, await indices.load(warmUpDaysCount + at));
  }
  return report;
}

async function withManyThreads({ run, files, dayLinesCount }: Scene): Promise<LargeReport> {
  const flags = ["--threads", "16", "--memory", "8GiB"];
  const systems = await startSystems({ ...run, only: "quidditch" }, 1, flags);
  const report = new LargeReport(run, systems, "16 threads", 0);
  const linesCount = 4 * dayLinesCount;
  await new DailyIndices(systems, new Week(files, daysCount * linesCount)).load(0);
  const percent = (100 * writingThreadMs(pidOf(systems))) / processorMs([pidOf(systems)]);
  report.addPercent("the thread that writes the shard", percent, writerPercentMax);
  return report;
}

/** With two nodes, each index has a replica. */
async function warmedUp(
  { run, files, dayLinesCount }: Scene,
  title: string,
  nodesCount: 1 | 2,
): Promise<{ systems: System[]; report: LargeReport; indices: DailyIndices }> {
  const systems = await startSystems(run, nodesCount, unlimited);
  const indices = new DailyIndices(
    systems,
    new Week(files, daysCount * dayLinesCount),
    nodesCount - 1,
  );
  for (let day = 0; day < warmUpDaysCount; day++) await indices.load(day);
  return { systems, indices, report: new LargeReport(run, systems, title, 0) };
}

async function medianDayOf(indices: DailyIndices): Promise<Values> {
  const days: Values[] = [];
  for (let at = 0; at < measuredDaysCount; at++)
    days.push(await indices.load(warmUpDaysCount + at));
  return (days[0] ?? []).map((_, system) => median(days.map((day) => day[system] ?? NaN)));
}

/** The median of three. */
async function newReplicaSeconds(system: System, day: number, count: number): Promise<number> {
  const url = dayUrlOf(system, day);
  const seconds: number[] = [];
  while (seconds.length < 3) {
    const startMs = performance.now();
    await callHttp("PUT", `${url}/_settings`, { number_of_replicas: 1 });
    await untilGreen(system);
    seconds.push((performance.now() - startMs) / 1000);
    await callHttp("PUT", `${url}/_settings`, { number_of_replicas: 0 });
    await endOfWorkMs(system);
  }
  const text = await callHttp("GET", `${url}/_count?filter_path=count`);
  assert(text === `{"count":${count}}`, "the index has all lines");
  return median(seconds);
}

async function restoreSeconds(system: System, day: number): Promise<number> {
  const [url, repository] = [dayUrlOf(system, day), `${urlOf(system)}/_snapshot/main`];
  await callHttp("PUT", repository, { type: "fs", settings: { location: "main" } });
  const indices = url.split("/").at(-1);
  await callHttp("PUT", `${repository}/first?wait_for_completion=true`, { indices });
  await callHttp("DELETE", url);
  await endOfWorkMs(system);
  const startMs = performance.now();
  await callHttp("POST", `${repository}/first/_restore?wait_for_completion=true`);
  return ((await endOfWorkMs(system)) - startMs) / 1000;
}

/** Returns the median. Each search omits another offset, so that none is sent twice. */
async function largeAggregationMs(system: System): Promise<number> {
  const inner = {
    bytes: { stats: { field: "response.bytes" } },
    visitors: { cardinality: { field: "source.ip" } },
  };
  const aggs = {
    hours: { date_histogram: { field: "@timestamp", fixed_interval: "1h" }, aggs: inner },
  };
  const timesMs: number[] = [];
  while (timesMs.length < 51) {
    const query = { bool: { must_not: { term: { "log.offset": Math.floor(performance.now()) } } } };
    const startMs = performance.now();
    await callHttp("POST", `${dayUrlOf(system, daysCount - 1)}/_search`, { size: 0, query, aggs });
    timesMs.push(performance.now() - startMs);
  }
  return median(timesMs);
}

function pidOf(systems: readonly System[]): number {
  return systems[0]?.nodes[0]?.process.pid ?? 0;
}
