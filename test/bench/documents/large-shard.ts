/** Loads, searches, changes and recovers one large shard. */
import { setTimeout as sleep } from "node:timers/promises";

import { logAgeMsMin, trimIntervalMs } from "../../../src/node/library/replication/limits.js";
import type { Run } from "../compare.js";
import { residentOf } from "../resident-memory.js";
import type { Part } from "../report.js";
import type { Corpus } from "./large-corpora.js";
import { LargeIndex, type Values } from "./large-index.js";
import { LargeReport, sumOf } from "./large-report.js";
import { startSystems } from "./systems.js";

const slicesCount = 10;
/** After this time, a copy has trimmed its log and has shrunk its file. */
export const settledMs: number = logAgeMsMin + 4 * trimIntervalMs;

export async function benchLargeShard(run: Run, corpus: Corpus): Promise<Part> {
  const { isQuick, documentsCount = isQuick ? 100_000 : 1_000_000 } = run;
  const sliceCount = Math.ceil(documentsCount / slicesCount);
  const searchMs = isQuick ? 200 : 1000;
  const systems = await startSystems(run, 2);
  const report = new LargeReport(run, systems, `${documentsCount} ${corpus.name}`, documentsCount);
  const create = async (name: string): Promise<LargeIndex> => {
    const index = new LargeIndex(systems, corpus, name);
    await index.create();
    return index;
  };
  run.say("warming up");
  await warmUp(await create("warm-up"), isQuick ? 20_000 : 100_000, searchMs);

  const [index, random] = [await create("ordered"), await create("random")];
  // A JVM still becomes faster during its first million documents, so this load has no bar.
  report.add("load with random IDs, s", sumOf(await inSlices(() => random.add(sliceCount))));
  const slices = await inSlices(() => index.add(sliceCount));
  const settled = sleep(isQuick ? 0 : settledMs);
  report.addLoad(slices);
  // A slower machine affects this load too, but the size of a shard does not.
  const control = await create("control");
  report.add("  then a tenth into a new shard", await control.add(sliceCount));
  await control.remove();
  report.addSearches("", await index.search(searchMs), [0.8, 3]);
  report.addRecovery(await random.move(), sumOf(slices));
  report.addSearches(" on the recovered copy", await random.search(searchMs), [1, 4]);
  await settled;
  report.add("disk, MiB", await index.diskMib(), isQuick ? undefined : 1.2);
  report.addSearches(" while documents arrive", await index.search(searchMs, true), [1, 4]);
  report.add(
    "replace a third, s",
    sumOf(await inSlices((at) => index.replace(at * sliceCount, sliceCount))),
  );
  report.addSearches(" after that", await index.search(searchMs), [1, 4]);
  const peaks = systems.map(({ nodes }) =>
    Math.max(...nodes.map(({ process }) => residentOf(process.pid).peakMib)),
  );
  report.add("peak memory of a node, MiB", peaks, 0.5);
  return report.part;
}

/** Gives both runtimes time to compile their code, on both nodes. */
async function warmUp(index: LargeIndex, count: number, searchMs: number): Promise<void> {
  await index.add(count);
  await index.search(searchMs, true);
  await index.search(searchMs);
  await index.move();
  await index.search(2 * searchMs);
  await index.remove();
}

async function inSlices(work: (at: number) => Promise<Values>): Promise<Values[]> {
  const slices: Values[] = [];
  for (let at = 0; at < slicesCount; at++) slices.push(await work(at));
  return slices;
}
