/** `npm run bench -- work`: the cost of each call in messages, syncs, encodings and allocations. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { fileURLToPath } from "node:url";

import type { Run } from "../compare.js";
import type { Part } from "../report.js";
import { judgeWork, readBudgets, writeBudgets, type WorkCounts } from "./budgets.js";

const program = fileURLToPath(new URL("./count.ts", import.meta.url));
const loader = fileURLToPath(new URL("../../support/ts-imports.mjs", import.meta.url));

export async function benchWork({ isUpdate, say }: Run): Promise<Part> {
  say("counting");
  const counts = await countWork();
  if (isUpdate) writeBudgets(counts);
  const verdicts = judgeWork(counts, readBudgets());
  return { lines: ["the work of one call; times of this machine play no part"], verdicts };
}

/** Counts in a fresh process. */
export async function countWork(): Promise<WorkCounts> {
  const { stdout } = await promisify(execFile)(process.execPath, ["--import", loader, program]);
  return JSON.parse(stdout) as WorkCounts;
}
