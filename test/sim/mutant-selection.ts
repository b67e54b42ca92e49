/** Selects the mutants of a run of `--mutants`. */
import { createHash } from "node:crypto";

import { sortedBy } from "../../src/common/base/sorted.js";
import type { SimArguments } from "./arguments.js";
import type { ModeName } from "./mode.js";
import { allMutants } from "./mutants/all-mutants.js";
import type { Mutant } from "./mutants/mutant.js";

/** A mutant, and one of the modes that must find it. */
export interface MutantTask {
  readonly mutant: Mutant;
  readonly mode: ModeName;
}

const allTasks: readonly MutantTask[] = allMutants.flatMap((mutant) =>
  [mutant.mode ?? "raft", ...(mutant.alsoMode === undefined ? [] : [mutant.alsoMode])].map(
    (mode) => ({ mutant, mode }),
  ),
);

/** Returns the tasks in the order in which they start. */
export function selectMutants(
  options: Pick<SimArguments, "mode" | "mutant" | "sample" | "share">,
): MutantTask[] {
  const { sample, share } = options;
  const tasks = allTasks.filter(({ mutant }) => mutant.name === (options.mutant ?? mutant.name));
  if (share !== undefined) return tasks.filter((_, at) => at % share.count === share.number - 1);
  if (sample === undefined) return tasks.filter(({ mode }) => mode === options.mode);
  return sortedBy(tasks, ({ mutant, mode }) =>
    createHash("sha256").update(`${sample} ${mutant.name} ${mode}`).digest("hex"),
  );
}
