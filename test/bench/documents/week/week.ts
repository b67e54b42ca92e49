/** Searches in a week of real log lines. No search is sent twice. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Run } from "../../compare.js";
import type { Part } from "../../report.js";
import { residentOf } from "../../resident-memory.js";
import { median } from "../../statistics.js";
import type { Values } from "../large-index.js";
import { LargeReport, sumOf } from "../large-report.js";
import { settledMs } from "../large-shard.js";
import { startSystems, type System } from "../systems.js";
import { DailyIndices } from "./daily-indices.js";
import { mainPercentMax, withMainPercent } from "./loads.js";
import { daysCount, logFilesIn, Week } from "./lines.js";
import { shortSearch, weekSearchesOf } from "./searches.js";

type Kinds = readonly (readonly [name: string, create: () => object])[];
type Send = (bodies: readonly object[]) => Promise<number[][]>;

const searchesPerRoundCount = 4;
const manyClientsCount = 8;
/** The days before the week get only some lines, because a search must not read them at all. */
const history = { daysCount: 90, linesPerDayCount: 1000 };

export async function benchWeek(run: Run): Promise<Part> {
  const { logsFolder, isQuick, rounds, documentsCount = isQuick ? 140_000 : 2_100_000 } = run;
  if (logsFolder === undefined) {
    const verdict = { bar: "a week of real logs", measured: "the run has no --logs FOLDER" };
    return { lines: [], verdicts: [verdict] };
  }
  const week = new Week(logFilesIn(logsFolder), documentsCount);
  const systems = await startSystems(run, 1);
  const report = new LargeReport(run, systems, `week of ${documentsCount} lines`, documentsCount);
  const indices = new DailyIndices(systems, week);
  const days: Values[] = [];
  for (let day = 0; day < daysCount; day++) days.push(await indices.load(day));
  const settled = sleep(isQuick ? 0 : settledMs);
  report.add("load, s", sumOf(days));
  report.add("  the last day", days.at(-1) ?? [], 1);

  const seed = Date.now() % 2 ** 31;
  run.say(`warming up; the searches have the seed ${seed}`);
  const kinds = weekSearchesOf(week, seed);
  const alone: Send = (bodies) => indices.search(bodies, 1);
  await timeMixed(kinds, isQuick ? 1 : 3, alone);
  const inSearches = await withMainPercent(systems, () => timeMixed(kinds, rounds, alone));
  report.addSearches("", inSearches.result, [0.7, 1.5]);
  report.addPercent("main thread in searches", inSearches.percent, mainPercentMax);
  const together: [string, Values][] = [];
  for (const [name, create] of kinds) {
    const bodies = Array.from({ length: 2 * manyClientsCount }, create);
    together.push([name, (await indices.search(bodies, manyClientsCount)).map(median)]);
  }
  report.addSearches(` with ${manyClientsCount} clients`, together, [0.8, 2]);
  await settled;
  report.add("disk, MiB", systems.map(diskMibOf), isQuick ? undefined : 0.75);
  const duringWrites = await timeMixed(kinds, rounds, (all) => indices.searchDuringWrites(all));
  report.addSearches(" while 2000 lines per second arrive", duringWrites, [0.8, 2]);
  await addHistory(indices, kinds, report);
  const peaks = systems.flatMap(({ nodes }) => nodes.map((one) => residentOf(one.process.pid)));
  report.add(
    "peak memory, MiB",
    peaks.map(({ peakMib }) => peakMib),
    0.6,
  );
  return report.part;
}

/** The kinds alternate, so that each search finds the caches as other kinds have left them. */
async function timeMixed(kinds: Kinds, rounds: number, send: Send): Promise<[string, Values][]> {
  const sent = Array.from({ length: searchesPerRoundCount }, () => kinds).flat();
  const timesMs: number[][] = [];
  for (let round = 0; round < rounds; round++) {
    const all = await send(sent.map(([, create]) => create()));
    for (const [system, some] of all.entries()) (timesMs[system] ??= []).push(...some);
  }
  return kinds.map(([name], kind) => [
    name,
    timesMs.map((all) => median(all.filter((_, at) => at % kinds.length === kind))),
  ]);
}

async function addHistory(indices: DailyIndices, kinds: Kinds, report: LargeReport): Promise<void> {
  const short = kinds.filter(([name]) => name === shortSearch);
  const time = async (): Promise<Values> => {
    const bodies = short.flatMap(([, create]) => Array.from({ length: 100 }, create));
    return (await indices.search(bodies, 1)).map(median);
  };
  const before = await time().then(time);
  report.add(`${shortSearch} in ${daysCount} indices, ms`, before);
  for (let day = daysCount - history.daysCount; day < 0; day++)
    await indices.load(day, history.linesPerDayCount);
  const limit = { of: before, name: `the time with ${daysCount}`, max: 1.5 };
  report.addShare(`the same in ${history.daysCount} indices`, await time().then(time), limit);
}

function diskMibOf({ nodes }: System): number {
  const folder = nodes[0]?.dataDir ?? "";
  const sizes = readdirSync(folder, { recursive: true, encoding: "utf8" }).map(
    (name) => statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0,
  );
  return sizes.reduce((sum, size) => sum + size, 0) / 2 ** 20;
}
