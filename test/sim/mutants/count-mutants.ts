/** Bugs in fresh document counts, which the mode `documents` must find. */
import type { Mutant } from "./mutant.js";

const bugs: readonly Omit<Mutant, "mode" | "seedsMax">[] = [
  {
    name: "count-waits-for-one-node",
    file: "master/leader/health/fresh-reports.ts",
    find: "if (missing.size > 0) return;",
    replace: "resolve();",
    foundBy: "fresh count",
  },
  {
    name: "count-waits-for-a-silent-node",
    file: "master/leader/health/fresh-reports.ts",
    find: "clock.after(limits.freshReportWaitMs,",
    replace: "clock.after(1e9,",
    foundBy: "count deadline",
  },
];

export const countMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  mode: "documents",
  needs: "queries",
  seedsMax: 200,
}));
