/** Findings about lifecycle policies. Waiting for an age or a size is no finding. */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { sortedBy } from "../../../common/base/sorted.js";
import { commandFor } from "../../../common/base/text.js";
import type { WaitingIndex } from "../../leader/controller.js";
import type { ClusterState } from "../../../common/model/model.js";
import { writeAliasOf } from "../../state/policies/write-index.js";
import { clusterSettings, settingValue } from "../../../common/model/settings-table.js";
import { counted, listed, timeText } from "../words.js";
import type { ClusterFacts } from "./facts.js";

type Facts = Pick<ClusterFacts, "state" | "nowMs" | "lifecycle">;

const blockedGraceMs = 15 * 60_000;
const subjectsCountMax = 100;

interface Group {
  readonly all: readonly WaitingIndex[];
  /** The index with the first name. */
  readonly example: WaitingIndex;
  readonly subjects: readonly string[];
  /** Such as "2 indices (a and b)". */
  readonly label: string;
}

export function lifecycleFindings({ state, nowMs, lifecycle }: Facts): Finding[] {
  if (lifecycle === undefined || lifecycle.managedCount === 0) return [];
  if (!settingValue(state.settings, clusterSettings.lifecycleEnabled)) {
    return [stoppedFinding(lifecycle.managedCount)];
  }
  const blocked = lifecycle.blocked.filter(({ waitedMs }) => waitedMs >= blockedGraceMs);
  return [
    ...groupsOf(lifecycle.lateDeletions, ({ policy }) => policy).map((group) =>
      lateFinding(group, nowMs),
    ),
    ...groupsOf(blocked, ({ wait }) => wait.cause).map((group) => blockedFinding(group, nowMs)),
    ...groupsOf(lifecycle.paused, () => "").map((group) => pausedFinding(group, state)),
  ];
}

function groupsOf(indices: readonly WaitingIndex[], keyOf: (one: WaitingIndex) => string): Group[] {
  const sorted = sortedBy(indices, ({ indexName }) => indexName);
  return [...Map.groupBy(sorted, keyOf).values()].flatMap((all) => {
    const [example] = all;
    const subjects = all.slice(0, subjectsCountMax).map(({ indexName }) => indexName);
    const names = listed(subjects, all.length - subjects.length);
    const label = `${counted(all.length, "index", "indices")} (${names})`;
    return example === undefined ? [] : { all, example, subjects, label };
  });
}

function lateFinding({ all, example, subjects, label }: Group, nowMs: number): Finding {
  const firstMs = all.reduce((min, { wait }) => Math.min(min, wait.untilMs ?? nowMs), Infinity);
  const time = `${all.length > 1 ? "the first one at" : "at"} ${timeText(firstMs)}`;
  return newFinding("late_deletion", {
    subjects,
    text: `Policy ${example.policy} will delete ${label}, ${time}`,
    consequences: ["The deletion is overdue, which can follow a change of the policy or the clock"],
    advice:
      "To keep the data, correct the policy before that time. " +
      "The first command stops all policies until `lifecycle start`",
    commands: ["lifecycle stop", commandFor("lifecycle show", example.policy)],
  });
}

function blockedFinding({ all, example, subjects, label }: Group, nowMs: number): Finding {
  const { indexName, wait } = example;
  const { remedy = "correct the cause" } = wait;
  const cause = all.length > 1 ? `. For ${indexName}: ${wait.message}` : `: ${wait.message}`;
  return newFinding("lifecycle_blocked", {
    subjects,
    text: `The lifecycle of ${label} is blocked${cause}`,
    consequences: ["Later steps wait too, so disks can fill"],
    advice: `The policy continues automatically when the cause ends: ${remedy}`,
    commands: [commandFor("lifecycle plan", indexName)],
    startedMs: Math.floor(nowMs - all.reduce((max, { waitedMs }) => Math.max(max, waitedMs), 0)),
  });
}

function pausedFinding({ all, example, subjects, label }: Group, state: ClusterState): Finding {
  const growing = all.find(({ indexName }) => {
    const index = state.indices.get(indexName);
    return index !== undefined && writeAliasOf(state, index) !== undefined;
  });
  const { indexName } = growing ?? example;
  return newFinding("lifecycle_paused", {
    severity: growing === undefined ? "info" : "warning",
    subjects,
    text: `The lifecycle of ${label} is paused after an undelete or a restore`,
    consequences: growing === undefined ? [] : [`The write index ${indexName} does not roll over`],
    advice: "Resume the policy, which can delete an old index, or detach it",
    commands: [commandFor("lifecycle retry", indexName), commandFor("lifecycle remove", indexName)],
  });
}

function stoppedFinding(managedCount: number): Finding {
  return newFinding("lifecycle_paused", {
    text: `All lifecycle policies are stopped [${clusterSettings.lifecycleEnabled.key}=false]`,
    consequences: [`${counted(managedCount, "index does", "indices do")} not roll over or expire`],
    advice: "Check the next steps, and start the policies",
    commands: ["lifecycle plan", "lifecycle start"],
  });
}
