/** Bugs in restores, adoptions and advice, which the mode `documents` must find. */
import type { Mutant } from "./mutant.js";

type Bug = Omit<Mutant, "mode" | "seedsMax">;

const byDocuments = "toSorted((a, b) => b.docsCount - a.docsCount)";

const bugs: readonly Bug[] = [
  {
    name: "adoption-takes-most-documents",
    needs: "eraseMastersAndStopNewestNode",
    file: "master/api/operations/adoption-plan.ts",
    find: "const [best, ...others] = choice.ranked;",
    replace: `const [best, ...others] = choice.ranked.${byDocuments};`,
  },
  {
    name: "adoption-waits-for-no-report",
    needs: "adoptInElection",
    file: "master/api/operations/awaited-reports.ts",
    find: "nodeIds.length > 0 ? nodeIds :",
    replace: "true ? nodeIds :",
    foundBy: "silent node",
  },
  {
    name: "adoption-waits-for-no-dangling-list",
    needs: "adoptInElection",
    file: "master/api/operations/awaited-reports.ts",
    find: "stats.awaitsDanglingList === true",
    replace: "false",
    foundBy: "silent node",
  },
  {
    name: "former-leader-blames-running-nodes",
    needs: "adoptInElection",
    file: "master/api/operations/node-queries.ts",
    find: "queries.view() === undefined) throw",
    replace: "false) throw",
    foundBy: "silent node",
  },
  {
    name: "suggested-discard-deletes-all-shards",
    needs: "restoreBeforeNewestNode",
    file: "cli/shards/explain-view.ts",
    find: " --shard ${String(shard)} ",
    replace: " ",
    foundBy: "lost",
  },
  {
    name: "advice-names-most-documents",
    needs: "loseNewestNode",
    file: "master/placement/view/remaining-copies.ts",
    find: "rankForForcing(copies)",
    replace: `rankForForcing(copies).${byDocuments}`,
    foundBy: "advice",
  },
  {
    name: "comparison-finds-no-documents",
    needs: "restoreBeforeNewestNode",
    file: "node/library/replication/record-calls.ts",
    find: "if (position === end.position) return [];",
    replace: "return [];",
    foundBy: "lost",
  },
  {
    name: "restore-overwrites-a-late-copy",
    needs: "restoreBeforeNewestNode",
    file: "master/placement/view/copy-choice.ts",
    find: "return term - primaryTerm >= limits.restoredTermGapCount / 2;",
    replace: "return false;",
    foundBy: "lost",
  },
  {
    name: "write-block-proves-the-owner",
    needs: "renameNode",
    file: "node/library/directory-owner.ts",
    find: "({ confirmedEpoch }) => confirmedEpoch > 0",
    replace: "({ obeyedVersion }) => obeyedVersion > 0",
    foundBy: "owner",
  },
  {
    name: "restarted-replica-is-not-checked",
    needs: "oldDisk",
    file: "node/library/replication/restart-check.ts",
    find: "if (isRunning) return;",
    replace: "return;",
    foundBy: "lost",
  },
  {
    name: "restarted-replica-overwrites-a-longer-log",
    needs: "oldDisk",
    file: "node/library/replication/replica-group.ts",
    find: "this.copy.mayBeReset && position === this.#firstPosition",
    replace: "false",
    foundBy: "lost",
  },
  {
    name: "restarted-replica-ignores-a-large-gap",
    needs: "oldDisk",
    file: "node/library/replication/replica.ts",
    find: "request.may_be_reset === true",
    replace: "false",
    foundBy: "lost",
  },
  {
    name: "full-primary-fails-with-other-peers",
    needs: "fullPrimary",
    file: "node/library/copies/shard-requests.ts",
    find: "copy.changeIfPossible(patch)",
    replace: "copy.change(patch)",
    foundBy: "full disk",
  },
  {
    name: "restore-keeps-the-old-mapping",
    needs: "mapField",
    file: "master/leader/restore/newer-records.ts",
    find: "{ ...index, mappings, version }",
    replace: "{ ...index, version }",
    foundBy: "mapping",
  },
  {
    name: "changed-index-loses-late-fields",
    needs: "restoreBeforeNodes",
    file: "master/leader/restore/late-records.ts",
    find: "hasReturned && mayPrecedeRestore(version, index)",
    replace: "false",
    foundBy: "mapping",
  },
];

export const recoveryMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  mode: "documents",
  seedsMax: 1000,
}));
