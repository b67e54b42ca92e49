/** Bugs of operations on data nodes that the mode `system` must find. */
import type { Mutant } from "./mutant.js";

type Bug = Omit<Mutant, "pitfall" | "mode" | "seedsMax">;

const bugs: readonly Bug[] = [
  {
    name: "restarted-primary-forgets-recoveries",
    file: "devnode/shard-orders.ts",
    find: "hasServed ? peers : []",
    replace: "[]",
    foundBy: "documents",
  },
  {
    name: "empty-replica-blocks-its-primary",
    file: "placement/placing/unassigned.ts",
    find: "const cancellation = cancelEmptyReplica(task);",
    replace: "const cancellation = undefined;",
    foundBy: "liveness",
  },
  {
    name: "emptied-master-pages",
    file: "api/findings/cluster-findings.ts",
    find: 'reachedLeaderId === undefined ? "critical" : "warning"',
    replace: '"critical"',
    foundBy: "masters",
  },
  {
    name: "emptied-master-counts-as-silent",
    file: "api/findings/master-findings.ts",
    find: "if (waiting !== undefined) return { ...emptyDiskFinding(waiting), consequences };",
    replace: "",
    foundBy: "masters",
  },
  {
    name: "unknown-disk-keeps-the-write-block",
    file: "data-nodes/disk-guard.ts",
    find: "if (disk === undefined) return held !== undefined;",
    replace: "if (disk === undefined) return false;",
    foundBy: "liveness",
  },
  {
    name: "rollout-forgets-a-degraded-node",
    file: "cli/rollout.ts",
    find: "filter((nodeId) => nodes.get(nodeId)?.isUp !== true)",
    replace:
      "filter((nodeId) => nodes.get(nodeId)?.isUp !== true && nodes.get(nodeId)?.activeCopiesCount !== 0)",
    foundBy: "rollout",
  },
  {
    name: "dangling-primary-accepts-writes",
    file: "data-nodes/shard-reconciler.ts",
    find: "cleanupOrder ??= standDownOrder(context, entry);",
    replace: "void entry;",
    foundBy: "name",
  },
  {
    name: "rejected-adoption-names-no-flag",
    file: "api/grpc/dangling-indices.ts",
    find: "command with --accept-data-loss, which",
    replace: "command, which",
    foundBy: "advice",
  },
  {
    name: "status-suggests-adopting-a-used-name",
    file: "api/findings/dangling-findings.ts",
    find: "if (indices.has(name)) {",
    replace: "if (false) {",
    foundBy: "advice",
  },
  {
    name: "loss-warning-counts-deleted-indices",
    file: "placement/explain/loss-check.ts",
    find: "afterPurges(view, actualSizes)",
    replace: "actualSizes",
    foundBy: "warning",
  },
  {
    name: "undelete-renews-the-time-of-a-loss",
    file: "placement/view/lost-nodes.ts",
    find: "this.#view.state.absences.get(nodeId) ?? copy",
    replace: "copy",
    foundBy: "delayed",
  },
  {
    name: "dry-run-waits-for-no-recovery",
    file: "cli/rollout-steps.ts",
    find: "rules.isDryRun ? -Infinity : this.#lastProgressAtMs",
    replace: "this.#lastProgressAtMs",
    foundBy: "rollout",
  },
  {
    name: "rollout-is-not-pending",
    file: "api/findings/pending.ts",
    find: "...rolloutOf(state),",
    replace: "",
    foundBy: "pending",
  },
  {
    name: "history-shows-rollout-records",
    file: "api/grpc/cluster-settings.ts",
    find: " && !isOfRollout(key),",
    replace: ",",
    foundBy: "history",
  },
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
