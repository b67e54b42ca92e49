/** Bugs in policies, which the mode `lifecycle` must find. Each rule for deleting has one. */
import type { Mutant } from "./mutant.js";

type Bug = Omit<Mutant, "mode" | "seedsMax">;

const ofProtections: readonly Bug[] = [
  {
    name: "policy-deletes-write-index",
    file: "state/policies/actions.ts",
    find: ' || kind === "delete"',
    replace: "",
    foundBy: "write index",
    needs: "writeIndex",
  },
  {
    name: "policy-blocks-write-index",
    file: "state/policies/actions.ts",
    find: 'kind === "read_only" || kind === "force_merge" || kind === "close" || ',
    replace: "",
    foundBy: "write index",
  },
  {
    name: "policy-ignores-rollover-alias",
    file: "state/policies/write-index.ts",
    find: "alias !== undefined && writesTo(state, alias, index)",
    replace: "false",
    foundBy: "write index",
    needs: "writeIndex",
  },
  {
    name: "policy-ignores-delete-block",
    file: "state/draft.ts",
    find: 'index.settings.custom[key] !== "true"',
    replace: "true",
    foundBy: "delete block",
    needs: "deleteBlock",
  },
  {
    name: "policy-deletes-without-tombstone",
    file: "state/draft.ts",
    find: "isRestorable ? {",
    replace: "isRestorable && !index.lifecycle ? {",
    foundBy: "tombstone",
  },
  {
    name: "age-includes-overdue-rollover",
    file: "state/lifecycle/conditions.ts",
    find: "(rolledAtMs ?? 0) - rolloverAgeMs(policy.states)",
    replace: "0",
    foundBy: "early",
    needs: "emptyMonth",
  },
  {
    name: "undeleted-index-is-not-paused",
    file: "state/commands/deleted-indices.ts",
    find: "pausedLifecycle(index.lifecycle)",
    replace: "index.lifecycle",
    foundBy: "paused",
    needs: "undeletedIndex",
  },
  {
    name: "restored-index-is-not-paused",
    file: "state/policies/attaching.ts",
    find: "...pausedLifecycle(record)",
    replace: "...record",
    foundBy: "paused",
    needs: "restoredIndex",
  },
];

const ofLateness: readonly Bug[] = [
  {
    name: "deletion-ignores-clock-jump",
    file: "state/lifecycle/late-deletion.ts",
    find: "atMs - dueAtMs > deletionLatenessMsMax",
    replace: "false",
    foundBy: "late",
    needs: "twoJumps",
  },
  {
    name: "deletion-ignores-recent-edit",
    file: "state/lifecycle/late-deletion.ts",
    find: "dueAtMs <= changedAtMs(subject)",
    replace: "false",
    foundBy: "late",
    needs: "barelyOverdue",
  },
  {
    name: "announcement-has-no-delay",
    file: "state/lifecycle/late-deletion.ts",
    find: "record.announced.atMs + facts.lateDeleteDelayMs",
    replace: "record.announced.atMs",
    foundBy: "late",
    needs: "twoJumps",
  },
  {
    name: "announcement-never-expires",
    file: "state/lifecycle/late-deletion.ts",
    find: "nowMs - endMs > deletionLatenessMsMax",
    replace: "false",
    foundBy: "late",
    needs: "twoJumps",
  },
  {
    name: "announcement-survives-edit",
    file: "state/lifecycle/late-deletion.ts",
    find: "record.announced?.policyVersion !== policy.version",
    replace: "!record.announced",
    foundBy: "late",
    needs: "mistypedAge",
  },
  {
    name: "announcement-follows-transition",
    file: "state/lifecycle/next-step.ts",
    find: "!isLate(subject, deletion)",
    replace: "true",
    foundBy: "late",
    needs: "mistypedAge",
  },
  {
    name: "late-proof-is-not-announced",
    file: "state/lifecycle/next-step.ts",
    find: "endMs === undefined && isLate(subject, deletion)",
    replace: "false",
    foundBy: "late",
    needs: "deletedSnapshot",
  },
  {
    name: "deletion-ignores-raised-age",
    file: "state/lifecycle/next-step.ts",
    find: "raisedAges(subject)",
    replace: "[]",
    foundBy: "late",
    needs: "raisedAge",
  },
];

const ofProofs: readonly Bug[] = [
  {
    name: "deletion-needs-no-proof",
    file: "state/commands/lifecycle-step.ts",
    find: "{ ...advanced, snapshot: step.snapshot }",
    replace: "advanced",
    foundBy: "archive",
    needs: "updateAfterSnapshot",
  },
  {
    name: "new-policy-forgets-snapshot",
    file: "state/commands/managed-indices.ts",
    find: "}), paused, snapshot }",
    replace: "}), paused }",
    foundBy: "archive",
    needs: "updateAfterSnapshot",
  },
  {
    name: "proof-ignores-marks",
    file: "node-library/snapshots/archive-check.ts",
    find: "!isSameMark(stored.mark, mark)",
    replace: "false",
    foundBy: "archive",
    needs: "updateAfterSnapshot",
  },
  {
    name: "proof-accepts-chain-with-log",
    file: "node-library/snapshots/archive-check.ts",
    find: "!isSameMark(head.start, stored.mark)",
    replace: "false",
    foundBy: "archive",
    needs: "updateDuringSnapshot",
  },
  {
    name: "proof-reads-no-chain",
    file: "node-library/snapshots/archive-check.ts",
    find: "this.#findDefectOfChain(folder, stored, mark)",
    replace: '""',
    foundBy: "archive",
    needs: "damagedObject",
  },
  {
    name: "proof-ignores-count",
    file: "node-library/snapshots/archive-check.ts",
    find: "other !== count",
    replace: "false",
    foundBy: "archive",
    needs: "lostDocuments",
  },
  {
    name: "proof-precedes-write-block",
    file: "node-library/replication/upload-source.ts",
    find: "!copy.writeBlocked",
    replace: "false",
    foundBy: "archive",
    needs: "lateBlock",
  },
  {
    name: "proof-survives-change-of-index",
    file: "state/draft.ts",
    find: "...unproven, ",
    replace: "",
    foundBy: "state",
    needs: "liftedBlock",
  },
  {
    name: "proof-survives-its-snapshot",
    file: "state/commands/snapshots.ts",
    find: "dropProofs(draft, ({ id }) => names.has(id));",
    replace: "",
    foundBy: "archive",
    needs: "deletedSnapshot",
  },
];

const ofSteps: readonly Bug[] = [
  {
    name: "step-is-not-recorded",
    file: "state/commands/lifecycle-step.ts",
    find: "record.nextAction + 1",
    replace: "record.nextAction",
    foundBy: "record",
  },
  {
    name: "rollover-drops-policy",
    file: "state/policies/attaching.ts",
    find: "previous && policyOf(before, previous)",
    replace: "undefined",
    foundBy: "effect",
  },
  {
    name: "preview-keeps-state-age",
    file: "state/lifecycle/preview.ts",
    find: "newLifecycle(policy, nowMs, step.to)",
    replace: "newLifecycle(policy, record.enteredAtMs, step.to)",
    foundBy: "preview",
  },
];

export const lifecycleMutants: readonly Mutant[] = [ofProtections, ofLateness, ofProofs, ofSteps]
  .flat()
  .map((bug) => ({ ...bug, mode: "lifecycle", seedsMax: 200 }));
