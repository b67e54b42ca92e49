/** Measures how long each page of the dashboard takes to appear in a browser. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import type { Run } from "../compare.js";
import { formatTable, type Part } from "../report.js";
import { median } from "../statistics.js";

/** A separate program, because it needs the types of a browser. */
const program = fileURLToPath(new URL("../../e2e/dashboard/page-times.ts", import.meta.url));
const addresses = [
  ...["#/", "#/nodes", "#/nodes/n007", "#/indices", "#/indices/index-7", "#/indices/nowhere/0"],
  ...["#/recoveries", "#/masters", "#/timeline", "#/settings"],
];
const barMs = 1_000;

export async function measurePages(run: Run, httpUrl: string): Promise<Part> {
  run.say("opening the pages of the dashboard");
  const bar = `each page of the dashboard appears in < ${String(barMs)} ms`;
  const args = [...process.execArgv, program, httpUrl, ...addresses];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  const timesMs = JSON.parse(stdout) as readonly number[][];
  const rows = timesMs.map((ms, at) => [
    addresses[at] ?? "",
    median(ms).toFixed(0),
    Math.max(...ms).toFixed(0),
  ]);
  const longestMs = Math.max(...timesMs.flat());
  return {
    lines: ["", ...formatTable(["page of the dashboard", "median ms", "longest ms"], rows)],
    verdicts: [{ bar, measured: `${longestMs.toFixed(0)} ms at most`, met: longestMs < barMs }],
  };
}
