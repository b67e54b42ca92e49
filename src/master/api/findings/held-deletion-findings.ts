/** The finding about the deletions that wait after a loss of changes. */
import { commandFor } from "../../../common/base/text.js";
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { type DeletingPolicy, deletingPolicies } from "../../state/policies/deleting-policies.js";
import { type DeletionHold, deletionHold } from "../../state/settings/held-deletions.js";
import { counted, listed, timeText } from "../words.js";
import type { ClusterFacts } from "./facts.js";

type Facts = Pick<ClusterFacts, "state" | "nowMs" | "lifecycle" | "snapshots">;

export function heldDeletionFindings(facts: Facts): Finding[] {
  const { state, nowMs } = facts;
  const hold = deletionHold(state.settings, nowMs);
  if (hold === undefined) return [];
  const policies = deletingPolicies(state);
  const consequences = [
    ...policies.map((policy) => policyText(policy, facts)),
    ...keptIndicesText(facts, hold),
    ...(state.adopted !== undefined && state.snapshotPolicies.size === 0 ? [noSnapshotsText] : []),
  ];
  if (consequences.length === 0) return [];
  const shown = policies.find(({ kind }) => kind === "lifecycle");
  return [
    newFinding("deletions_held", {
      severity: policies.length === 0 ? "info" : "warning",
      subjects: [...new Set(policies.map(({ name }) => name))],
      text: `The masters may have lost changes, so automatic deletions wait until ${timeText(hold.untilMs)}`,
      consequences,
      advice:
        "Check each retention, and correct it if it is an old one. Then confirm the deletions",
      commands: [
        ...(shown === undefined ? [] : [commandFor("lifecycle show", shown.name)]),
        ...(policies.some(({ kind }) => kind === "snapshot") ? ["snapshot status"] : []),
        "cluster confirm-deletions",
      ],
      startedMs: hold.sinceMs,
    }),
  ];
}

const noSnapshotsText =
  "Snapshots have stopped, because only the lost masters had their policies. " +
  "A new policy also applies its retention to the old snapshots";

function policyText({ kind, name }: DeletingPolicy, { lifecycle, snapshots }: Facts): string {
  if (kind === "snapshot") {
    const names = snapshots?.policies.find((one) => one.name === name)?.heldNames;
    return `Snapshot policy ${name} ${dueText(names, "snapshot", "snapshots")}`;
  }
  const held = lifecycle?.heldDeletions.filter(({ policy }) => policy === name);
  const names = held?.map(({ indexName }) => indexName).sort();
  return `Lifecycle policy ${name} ${dueText(names, "index", "indices")}`;
}

function dueText(names: readonly string[] | undefined, one: string, many: string): string {
  if (names === undefined) return `deletes ${many}, and is not checked yet`;
  if (names.length === 0) return `would delete no ${one} now`;
  return `would delete ${counted(names.length, one, many)} now: ${listed(names)}`;
}

function keptIndicesText({ state }: Facts, { sinceMs }: DeletionHold): string[] {
  const names = [...state.tombstones.values()]
    .filter(({ kept, deletedAtMs }) => kept !== undefined && deletedAtMs < sinceMs)
    .map(({ indexName }) => indexName)
    .sort();
  if (names.length === 0) return [];
  const indices = counted(names.length, "deleted index is", "deleted indices are");
  return [`${indices} purged only if the space is needed: ${listed(names)}`];
}
