/**
 * Findings (problems that `status` shows) about missing shard copies, one for each cause. A
 * `CauseGroup` holds the copies with the same cause: details for a limited number of indices, and
 * only totals for the rest (`others`). Copies on lost nodes are reported by node-findings.ts
 * instead, which uses `consequencesOf` from this file.
 */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { compareStrings } from "../../../common/base/sorted.js";
import { commandLine, durationText } from "../../../common/base/text.js";
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import { clusterSettings } from "../../../common/model/settings-table.js";
import { lastChangeOf } from "../../../common/model/settings-history.js";
import type { ClusterFacts } from "./facts.js";
import type { Cause, CauseGroup, MissingOfIndex, OtherIndices } from "./missing-copies.js";
import { counted, listed } from "../words.js";
import { dataNodesOf } from "../data-node-records.js";

const enableKey = clusterSettings.allocationEnable.key;

/**
 * Describes the effects of missing copies, the worst first: unusable indices, partly usable
 * indices, and all further missing copies.
 */
export function consequencesOf(groups: readonly CauseGroup[]): string[] {
  const unusable: string[] = [];
  const partly: string[] = [];
  const missing: string[] = [];
  const others = sumOfUnlisted(groups);
  let missingCount = others.missingCopiesCount;
  for (const [name, index] of missingByIndex(groups)) {
    const { shardsCount, unusableCount } = index;
    if (unusableCount === shardsCount) unusable.push(name);
    else if (unusableCount > 0) {
      partly.push(`${name} (${String(unusableCount)} of ${counted(shardsCount, "shard")})`);
    }
    const furtherCount = index.missingCount - unusableCount;
    if (furtherCount > 0) missing.push(`${name} (${String(furtherCount)})`);
    missingCount += furtherCount;
  }
  const consequences: string[] = [];
  if (unusable.length + others.unusableCount > 0) {
    const indices = unusable.length + others.unusableCount === 1 ? "index" : "indices";
    const names = listed(unusable, others.unusableCount);
    consequences.push(`No copy of ${indices} ${names} can be used`);
  }
  if (partly.length + others.partlyUsableCount > 0) {
    const names = listed(partly, others.partlyUsableCount);
    consequences.push(`Parts of indices cannot be used: ${names}`);
  }
  if (missingCount > 0) {
    const copies = counted(missingCount, "copy is", "copies are");
    consequences.push(`${copies} missing: ${listed(missing, others.incompleteCount)}`);
  }
  return consequences;
}

function sumOfUnlisted(groups: readonly CauseGroup[]): OtherIndices {
  const sum = (count: (others: OtherIndices) => number): number =>
    groups.reduce((total, { others }) => total + count(others), 0);
  return {
    unusableCount: sum((others) => others.unusableCount),
    partlyUsableCount: sum((others) => others.partlyUsableCount),
    incompleteCount: sum((others) => others.incompleteCount),
    missingCopiesCount: sum((others) => others.missingCopiesCount),
  };
}

function missingByIndex(groups: readonly CauseGroup[]): (readonly [string, MissingOfIndex])[] {
  const sums = new Map<string, MissingOfIndex>();
  const entries = groups.flatMap((group) => [...group.indices]);
  for (const [name, { shardsCount, unusableCount, missingCount }] of entries) {
    const sum = sums.get(name) ?? { shardsCount, unusableCount: 0, missingCount: 0 };
    sums.set(name, sum);
    sum.unusableCount += unusableCount;
    sum.missingCount += missingCount;
  }
  return [...sums].sort(
    ([a, one], [b, other]) => other.missingCount - one.missingCount || compareStrings(a, b),
  );
}

export function isAnyUnusable(groups: readonly CauseGroup[]): boolean {
  return groups.some((group) => group.example.isUnusable);
}

export function explainCommand({ example }: CauseGroup): string {
  return commandLine`shard explain ${example.indexName} ${example.shard}`;
}

type CauseText = Pick<Finding, "kind" | "text" | "advice" | "commands">;

const noDataNodesText: CauseText = {
  kind: "no_data_nodes",
  text: "There is no data node",
  advice: "Start data nodes that connect to these masters: see docs/install.md",
  commands: ["node list"],
};

const causeTexts: Readonly<
  Record<Exclude<Cause, "node_lost">, (group: CauseGroup, facts: ClusterFacts) => CauseText>
> = {
  no_data_nodes: () => noDataNodesText,
  allocation_disabled: (_, facts) => allocationDisabledText(facts),
  index_allocation_disabled: (group) => ({
    kind: "index_allocation_disabled",
    text: "Allocation is switched off for some indices: see index.routing.allocation.enable",
    advice: "",
    commands: [explainCommand(group)],
  }),
  copy_failed: (group) => ({
    kind: "copy_failed",
    text: `Copies failed too often: ${group.detail === "" ? "no reason was reported" : group.detail}`,
    advice: "Fix the cause, then retry",
    commands: [commandLine`shard retry ${group.example.indexName} ${group.example.shard}`],
  }),
  too_few_nodes: (group, { state }) => {
    const names = [...group.indices.keys()];
    const replicasMax = Math.max(
      ...names.map((name) => state.indices.get(name)?.settings.numberOfReplicas ?? 0),
    );
    return {
      kind: "too_few_nodes",
      text: `There are too few data nodes for ${counted(replicasMax, "replica")} of a shard`,
      advice: "Add data nodes, or reduce number_of_replicas",
      commands: [commandLine`index settings ${names[0] ?? ""} number_of_replicas=N`, "node list"],
    };
  },
  unassigned: (group, { advice }) => {
    const found = advice.get(group);
    const reason = found === undefined || found.reason === "" ? "" : `: ${found.reason}`;
    return {
      kind: "copies_unassigned",
      text: `Some copies cannot be allocated to any data node${reason}`,
      advice: found?.advice ?? "",
      commands: found?.commands ?? [explainCommand(group)],
    };
  },
  restoring: () => ({
    kind: "copies_recovering",
    text: "Copies wait for a restore from a snapshot",
    advice: "",
    commands: ["snapshot status"],
  }),
  recovering: (group) => ({
    kind: "copies_recovering",
    text: "Copies are being built",
    advice: "",
    commands: group.example.isUnusable ? [explainCommand(group)] : [],
  }),
};

export function copyFindings(facts: ClusterFacts): Finding[] {
  const findings = facts.missing.flatMap((group): Finding[] => {
    const { cause, indices, sinceMs } = group;
    if (cause === "node_lost") return [];
    const severity = group.example.isUnusable
      ? "critical"
      : cause === "recovering" || cause === "restoring"
        ? "info"
        : "warning";
    return [
      {
        ...causeTexts[cause](group, facts),
        subjects: [...indices.keys()].sort(),
        severity: cause === "no_data_nodes" ? "critical" : severity,
        consequences: consequencesOf([group]),
        startedMs: sinceMs,
      },
    ];
  });
  return [...findings, ...emptyClusterFindings(facts), ...enableSettingFindings(facts, findings)];
}

/** Warns that there is no data node even if no copy is missing yet. */
function emptyClusterFindings({ state, missing }: ClusterFacts): Finding[] {
  if (missing.some(({ cause }) => cause === "no_data_nodes")) return [];
  if (dataNodesOf(state).length > 0) return [];
  const consequences = ["New indices cannot store documents"];
  return [newFinding("no_data_nodes", { ...noDataNodesText, severity: "warning", consequences })];
}

/** Warns that allocation is disabled even if no copy is missing yet. */
function enableSettingFindings(facts: ClusterFacts, findings: readonly Finding[]): Finding[] {
  const { allocationEnable } = allocationSettings(facts.state.settings);
  const isReported = findings.some(({ kind }) => kind === "allocation_disabled");
  if (allocationEnable === "all" || isReported) return [];
  return [
    {
      ...allocationDisabledText(facts),
      subjects: [],
      severity: "warning",
      consequences: ["Copies on a node that is lost are not replaced"],
    },
  ];
}

function allocationDisabledText({ state, nowMs }: ClusterFacts): CauseText {
  const { allocationEnable } = allocationSettings(state.settings);
  const expiry = state.settingsHistory.expiries[enableKey];
  const advice =
    expiry === undefined
      ? permanentChangeText(state, nowMs)
      : `It expires in ${durationText(expiry.atMs - nowMs)}, and is then ${expiry.value ?? "all"}`;
  return {
    kind: "allocation_disabled",
    text: `Allocation is switched off: ${enableKey} is ${allocationEnable}`,
    advice,
    commands: [commandLine`settings unset ${enableKey}`],
  };
}

/** The author and the age help an operator to decide if the maintenance has ended. */
function permanentChangeText({ settingsHistory }: ClusterFacts["state"], nowMs: number): string {
  const change = lastChangeOf(settingsHistory, enableKey);
  if (change === undefined || change.cause === "expiry") return "";
  const author = change.owner || change.origin;
  const age = durationText(nowMs - change.atMs);
  return `It was set${author && ` by ${author}`} ${age} ago, and does not expire. If it is no longer needed, unset it`;
}
