/** Bugs of operations on data nodes that the mode `system` must find. */
import type { Mutant } from "./mutant.js";

type Bug = Omit<Mutant, "pitfall" | "mode" | "seedsMax">;

const bugs: readonly Bug[] = [
  {
    name: "drain-ignores-unassigned-copies",
    file: "placement/explain/last-copies.ts",
    find: "new Set([...held, ...returning])",
    replace: "held",
    foundBy: "empty",
  },
  {
    name: "drain-ignores-deleted-indices",
    file: "placement/explain/last-copies.ts",
    find: "check(kept, shard, true);",
    replace: "void shard;",
    foundBy: "empty",
  },
  {
    name: "opening-copy-counts-as-safe",
    file: "placement/explain/safe-to-restart.ts",
    find: " && !opening.includes(nodeId)",
    replace: "",
    foundBy: "safe",
  },
  {
    name: "failed-replica-is-rebuilt-at-once",
    file: "placement/rules/copy.ts",
    find: "return awaitProbe(question);",
    replace: "return yes;",
    foundBy: "delayed",
  },
  {
    name: "failed-replica-is-no-loss",
    file: "state/commands/node-loss.ts",
    find: "isRecorded ? withFailuresAsLosses(before, nodeId, loss.nowMs) : before",
    replace: "before",
    foundBy: "delayed",
  },
  {
    name: "stopped-node-is-not-listed",
    file: "api/grpc/lists.ts",
    find: "rest.length > page.length ? [] : stoppedNodes(view)",
    replace: "[]",
    foundBy: "status",
  },
  {
    name: "plan-omits-unusable-shards",
    file: "placement/explain/rehearsal.ts",
    find: 'unplaced.filter(({ role }) => role === "primary").length',
    replace: "0",
    foundBy: "plan",
  },
  {
    name: "state-waits-for-a-removed-node",
    file: "state/commands/nodes.ts",
    find: "  forgetNode(draft, nodeId);\n",
    replace: "",
    foundBy: "liveness",
  },
];

export const systemMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  pitfall: 0,
  mode: "system",
  seedsMax: 400,
}));
