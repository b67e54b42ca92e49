/** Measures the search page with a week of real log lines. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import type { Run } from "../../compare.js";
import type { Part } from "../../report.js";
import { median } from "../../statistics.js";
import { startSystems } from "../systems.js";
import { DailyIndices } from "./daily-indices.js";
import { daysCount, logFilesIn, Week } from "./lines.js";

interface Figures {
  readonly firstMs: readonly number[];
  readonly pausesMs: readonly (readonly [step: string, ms: number])[];
  readonly heapMib: readonly [early: number, last: number];
}

/** A separate program, because it needs the types of a browser. */
const program = fileURLToPath(new URL("../../../e2e/dashboard/search/measure.ts", import.meta.url));
const firstMsMax = 500;
const pauseMsMax = 200;
const growthMibMax = 1;

export async function benchSearchPage(run: Run): Promise<Part> {
  const { logsFolder, isQuick, documentsCount = isQuick ? 140_000 : 2_100_000 } = run;
  if (logsFolder === undefined) {
    const verdict = { bar: "the search page", measured: "the run has no --logs FOLDER" };
    return { lines: [], verdicts: [verdict] };
  }
  const systems = await startSystems({ ...run, only: "quidditch" }, 1);
  const indices = new DailyIndices(systems, new Week(logFilesIn(logsFolder), documentsCount));
  for (let day = 0; day < daysCount; day++) await indices.load(day);
  run.say("opening the search page");
  const args = [...process.execArgv, program, systems[0]?.nodes[0]?.url ?? ""];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  const {
    firstMs,
    pausesMs,
    heapMib: [earlyMib, lastMib],
  } = JSON.parse(stdout) as Figures;
  const longestMs = Math.max(...firstMs);
  const verdicts = [
    {
      bar: `the first lines appear within ${firstMsMax} ms`,
      measured: `median ${median(firstMs).toFixed(0)}, at most ${longestMs.toFixed(0)} ms`,
      met: longestMs <= firstMsMax,
    },
    ...pausesMs.map(([step, ms]) => ({
      bar: `${step}: no frame takes over ${pauseMsMax} ms`,
      measured: `${ms.toFixed(0)} ms`,
      met: ms <= pauseMsMax,
    })),
    {
      bar: `following for an hour adds at most ${growthMibMax} MiB`,
      measured: `${earlyMib.toFixed(1)} to ${lastMib.toFixed(1)} MiB`,
      met: lastMib - earlyMib <= growthMibMax,
    },
  ];
  return { lines: [], verdicts };
}
