/**
 * The work budget of each call, and its last measured cost. Exceeding a budget fails the tests.
 * After making a call faster, or slower for a good reason, run `npm run bench -- work --update`.
 * Pure, except for the file access.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import type { Verdict } from "../bars.js";

/** Work for one call, by kind. */
export type WorkCounts = Readonly<Record<string, number>>;

interface Budget {
  readonly measured: number;
  readonly atMost: number;
}

/** By the names of the counts. */
export type Budgets = Readonly<Record<string, Budget>>;

const file = fileURLToPath(new URL("./budgets.json", import.meta.url));
/**
 * Allowed variation between runs, by the suffix of a count's name. Other counts are exact. It is
 * less than one more message, encoding or timer would add.
 */
const slacks: readonly (readonly [string, (measured: number) => number])[] = [
  ["allocated bytes", (measured) => measured * 0.05],
  ["bytes", (measured) => measured * 0.02],
  ["timers", () => 0.5],
];

export function readBudgets(): Budgets {
  return JSON.parse(readFileSync(file, "utf8")) as Budgets;
}

/** Saves the counts as the new budgets. */
export function writeBudgets(counts: WorkCounts): void {
  writeFileSync(file, `${JSON.stringify(budgetsFor(counts), undefined, 2)}\n`);
}

/** Budgets that these counts just keep. */
export function budgetsFor(counts: WorkCounts): Budgets {
  const entries = Object.entries(counts).map(([name, count]) => {
    const slack = slacks.find(([end]) => name.endsWith(end))?.[1](count) ?? 0;
    const measured = rounded(count);
    return [name, { measured, atMost: rounded(count + slack) }] as const;
  });
  return Object.fromEntries(entries);
}

/** Compares counts with budgets. A count without a budget fails, and so does the reverse. */
export function judgeWork(counts: WorkCounts, budgets: Budgets): readonly Verdict[] {
  const names = [...new Set([...Object.keys(budgets), ...Object.keys(counts)])];
  return names.map((name) => {
    const [count, budget] = [counts[name], budgets[name]];
    const bar =
      budget === undefined ? `${name}: no budget` : `${name}: <= ${String(budget.atMost)}`;
    const was = budget === undefined ? "" : `, was ${String(budget.measured)}`;
    const measured = count === undefined ? "not counted" : `${String(rounded(count))}${was}`;
    const met = count !== undefined && budget !== undefined && count <= budget.atMost;
    return { bar, measured, met };
  });
}

/** To hundredths, so that files are read with ease. */
function rounded(count: number): number {
  return Math.round(count * 100) / 100;
}
