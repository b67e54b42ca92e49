/** Known bugs of the Job that changes the masters before Helm applies a revision. */
import type { Mutant } from "./mutant.js";

const steps = "tools/hooks/master-steps.ts";
const changes = "tools/hooks/master-changes.ts";

const bugs: readonly Omit<Mutant, "mode">[] = [
  {
    name: "job-deletes-a-workload-during-a-move",
    file: changes,
    find: 'if (step.kind === "deleteWorkload") await',
    replace: "if (false) await",
    seedsMax: 300,
  },
  {
    name: "job-starts-pods-before-the-copy",
    file: changes,
    find: "text !== stateCopiedText || this.#hasStartedMasters",
    replace: 'this.#plan.mode === "raft" || this.#hasStartedMasters',
    foundBy: "one cluster",
    seedsMax: 300,
  },
  {
    name: "job-deletes-an-unreleased-volume",
    file: steps,
    find: "releasedBy === now.leader.clusterUuid;",
    replace: "releasedBy !== undefined || (now.workloads.raft?.count ?? 0) < now.plan.raftCount;",
    foundBy: "needed volumes",
    seedsMax: 100,
  },
  {
    name: "job-removes-members-without-a-mark",
    file: steps,
    find: 'if (set.firstNewNumber === undefined) return { kind: "markChange"',
    replace: 'if (false) return { kind: "markChange"',
    foundBy: "repeat",
    seedsMax: 200,
  },
  {
    name: "job-moves-in-mode-auto",
    file: steps,
    find: "if (!plan.mayMove) {",
    replace: "if (false) {",
    foundBy: "auto",
    seedsMax: 30,
  },
];

export const chartMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  mode: "chart",
}));
