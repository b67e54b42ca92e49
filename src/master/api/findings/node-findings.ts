/**
 * Findings (problems that `status` shows) about data nodes: lost nodes and their shards, copies
 * that do not open, and full disks. `facts.missing` has the missing copies in groups, one for each
 * lost node or other cause.
 */
import { commandLine, durationText, citedCommand, commandFor } from "../../../common/base/text.js";
import type { FindingKind } from "../../../common/base/finding-kinds.js";
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import { massLossDelayMs } from "../../state/nodes/mass-loss.js";
import {
  type ClusterState,
  intentKey,
  type NodeIntent,
  type NodeRecord,
} from "../../../common/model/model.js";
import { type Watermark, watermarkBytes } from "../../../common/model/setting-values.js";
import { clusterSettings } from "../../../common/model/settings-table.js";
import { isEnabled } from "../../state/versions.js";
import { addressFindings } from "./address-findings.js";
import { consequencesOf, explainCommand, isAnyUnusable } from "./copy-findings.js";
import { danglingFindings } from "./dangling-findings.js";
import type { ClusterFacts, DataNodeFacts } from "./facts.js";
import type { CauseGroup } from "./missing-copies.js";
import { unreachableAdvice } from "./node-access.js";
import { counted, listed, timeText } from "../words.js";
import { dataNodesOf } from "../data-node-records.js";
import { activePrimary } from "../../state/indices/shard-copies.js";
import { isOfOtherCluster } from "../../state/nodes/awaited-takeover.js";

type Condition = Pick<Finding, "kind" | "text" | "advice">;

export function nodeFindings(facts: ClusterFacts): Finding[] {
  return [
    ...lostNodeFindings(facts),
    ...massLossFindings(facts),
    ...diskFindings(facts),
    ...unopenedFindings(facts),
    ...danglingFindings(facts),
    ...addressFindings(facts),
  ];
}

/**
 * Unhealthy nodes with the same status and reason share a finding, unless they have a restart
 * intent.
 */
function lostNodeFindings(facts: ClusterFacts): Finding[] {
  const { state, missing } = facts;
  const unhealthy = dataNodesOf(state).filter(({ status }) => status !== "healthy");
  const conditions = Map.groupBy(unhealthy, ({ nodeId, status, statusReason }) =>
    restartIntentOf(facts, nodeId) === undefined ? `${status}/${statusReason}` : nodeId,
  );
  const findings = [...conditions.values()].map((nodes) => lostNodesFinding(facts, nodes));
  const removed = missing.filter(
    ({ cause, nodeId }) => cause === "node_lost" && !state.nodes.has(nodeId),
  );
  if (removed.length === 0) return findings;
  // A node that shuts down gracefully unregisters, even if it has a restart intent, so restarting
  // nodes must be separated from those that have left the cluster.
  const restarting = removed.filter(({ nodeId }) => restartIntentOf(facts, nodeId) !== undefined);
  const others = removed.filter((group) => !restarting.includes(group));
  const groups = [...restarting.map((group) => [group]), ...(others.length === 0 ? [] : [others])];
  return [...findings, ...groups.map((group) => removedNodesFinding(facts, group))];
}

function massLossFindings({ state, missing, massLossEndsMs, nowMs }: ClusterFacts): Finding[] {
  const groups = missing.filter(
    ({ nodeId, canWaitCount }) => canWaitCount > 0 && massLossEndsMs?.has(nodeId) === true,
  );
  if (groups.length === 0) return [];
  const endMs = Math.max(...groups.map(({ nodeId }) => massLossEndsMs?.get(nodeId) ?? 0));
  const end = timeText(endMs);
  const waitingCount = groups.reduce((sum, { canWaitCount }) => sum + canWaitCount, 0);
  return [
    newFinding("copying_delayed", {
      subjects: groups.map(({ nodeId }) => nodeId).sort(),
      text: `Many data nodes were lost at once, so copying is delayed until ${end} (${durationText(endMs - nowMs)} left)`,
      consequences: [
        `${counted(waitingCount, "copy waits", "copies wait")} for ${counted(groups.length, "data node")} to return`,
        "Shards with only one copy left do not wait longer than usual",
      ],
      ...adviceToEndDelay(state),
      startedMs: Math.min(...groups.map(({ sinceMs }) => sinceMs)),
    }),
  ];
}

function adviceToEndDelay(state: ClusterState): Pick<Finding, "advice" | "commands"> {
  const { key } = clusterSettings.massLossDelay;
  const advice = "If the nodes will not return, remove them, or end the delay now";
  // `--expires` is not available until an upgrade has enabled the history of settings.
  if (!isEnabled(state, "settingsHistory")) {
    const later = `When the copies are built, restore it with ${citedCommand(commandFor("quidditch-admin settings unset", key))}`;
    return { advice: `${advice}. ${later}`, commands: [commandLine`settings set ${key}=0`] };
  }
  // The suggested command sets the delay to 0 for a limited time, which must not end before the
  // configured delay would have ended.
  const minutes = Math.ceil(massLossDelayMs(state.settings) / 60_000);
  return { advice, commands: [commandLine`settings set ${key}=0 --expires ${minutes}m`] };
}

function restartIntentOf({ state }: ClusterFacts, nodeId: string): NodeIntent | undefined {
  return state.intents.get(intentKey("restart", nodeId));
}

function removedNodesFinding(facts: ClusterFacts, groups: readonly CauseGroup[]): Finding {
  const names = groups.map(({ nodeId }) => nodeId).sort();
  const restart = restartIntentOf(facts, names[0] ?? "");
  const example = groups.find((group) => group.example.isUnusable) ?? groups[0];
  const isUnusable = isAnyUnusable(groups);
  const condition: Condition =
    restart === undefined
      ? {
          kind: "node_removed",
          text: `${nodesText(names)} left the cluster and held copies`,
          advice: removedNodesAdvice(names, isUnusable),
        }
      : restartCondition(restart, facts.nowMs);
  return {
    ...condition,
    subjects: names,
    severity: isUnusable ? "critical" : "warning",
    consequences: consequencesOf(groups),
    commands: example === undefined ? [] : [explainCommand(example)],
    startedMs: Math.min(...groups.map(({ sinceMs }) => sinceMs)),
  };
}

function removedNodesAdvice(names: readonly string[], isUnusable: boolean): string {
  const it = names.length === 1 ? "it" : "them";
  return isUnusable
    ? `Start ${it} if the documents are still needed`
    : `Start ${it} again. Otherwise, other data nodes build the copies if there are enough nodes`;
}

function restartCondition({ nodeId, expiresAtMs }: NodeIntent, nowMs: number): Condition {
  const left = expiresAtMs === 0 ? "" : `, ${durationText(expiresAtMs - nowMs)} left`;
  const text = `Data node ${nodeId} is down for its restart${left}`;
  return { kind: "node_restarting", text, advice: "Start it" };
}

function lostNodesFinding(facts: ClusterFacts, nodes: readonly NodeRecord[]): Finding {
  const names = nodes.map(({ nodeId }) => nodeId).sort();
  const groups = facts.missing.filter(
    ({ cause, nodeId }) => cause === "node_lost" && names.includes(nodeId),
  );
  const example = groups.find((group) => group.example.isUnusable);
  const startedMs = Math.min(
    ...groups.map(({ sinceMs }) => sinceMs),
    ...names.map((name) => facts.dataNodes.get(name)?.lastSeenMs ?? Infinity),
  );
  const idleCount = nodes.some(rejectsOrders) ? primariesCountOn(facts.state, names) : 0;
  return {
    ...conditionOf(facts, nodes, names),
    subjects: names,
    severity: isAnyUnusable(groups) || idleCount > 0 ? "critical" : "warning",
    consequences: [
      ...(idleCount === 0
        ? []
        : [`${counted(idleCount, "primary", "primaries")} there may serve no request`]),
      ...consequencesOf(groups),
    ],
    commands: [
      ...(nodes.some(isOfOtherCluster) && facts.state.indices.size === 0
        ? ["index adopt --all --dry-run"]
        : []),
      ...(example === undefined
        ? []
        : (facts.advice.get(example)?.commands ?? [explainCommand(example)])),
      "node list",
    ],
    ...(Number.isFinite(startedMs) && { startedMs }),
  };
}

/** A copy acts as primary only after an order, so the green state of its index proves nothing. */
function rejectsOrders({ statusReason }: NodeRecord): boolean {
  return statusReason.startsWith("rejects all orders");
}

function primariesCountOn({ indices }: ClusterState, nodeIds: readonly string[]): number {
  let count = 0;
  for (const { shards } of indices.values()) {
    count += shards.filter((shard) => nodeIds.includes(activePrimary(shard)?.nodeId ?? "")).length;
  }
  return count;
}

function conditionOf(
  facts: ClusterFacts,
  nodes: readonly NodeRecord[],
  names: readonly string[],
): Condition {
  const [{ status, statusReason } = { status: "offline", statusReason: "" }] = nodes;
  const restart = restartIntentOf(facts, names[0] ?? "");
  const it = names.length === 1 ? "it" : "them";
  if (restart !== undefined) return restartCondition(restart, facts.nowMs);
  const reason = statusReason === "" ? "" : `: ${statusReason}`;
  const text = `${nodesText(names)} ${names.length === 1 ? "is" : "are"} ${status}${reason}`;
  if (isOfOtherCluster({ statusReason })) {
    const advice =
      "If these masters lost their data, restore the cluster from a backup or from a remaining " +
      "data directory, or rebuild it from the data nodes: see docs/backup.md. To move the nodes " +
      "to this cluster, empty their data directories, which deletes their documents";
    return { kind: "node_of_other_cluster", text, advice };
  }
  const groups = facts.missing.filter(({ nodeId }) => names.includes(nodeId));
  const lostMs = groups.map(({ sinceMs }) => facts.nowMs - sinceMs);
  const unreachable = unreachableAdvice(facts, nodes, Math.min(...lostMs));
  if (status !== "offline") return { kind: "node_unhealthy", text, advice: unreachable };
  if (unreachable !== "") return { kind: "node_lost", text, advice: unreachable };
  const start = `Start ${it}: the log of the node says why it stopped`;
  // The removal of a node with the last copy of a shard would be rejected.
  if (groups.some((one) => one.hasNeededCopy)) return { kind: "node_lost", text, advice: start };
  const isDrained = names.every((name) => facts.state.intents.has(intentKey("drain", name)));
  const advice = isDrained
    ? `If ${it === "it" ? it : "they"} will not return, ${removalAdvice(names)}`
    : `${start}. If ${it === "it" ? "it is" : "they are"} lost for good, ${removalAdvice(names)}`;
  return { kind: "node_lost", text, advice };
}

function removalAdvice([name = "", ...others]: readonly string[]): string {
  return others.length === 0
    ? `remove it with ${citedCommand(commandFor("quidditch-admin node remove", name))}`
    : "remove each of them with 'quidditch-admin node remove NODE'";
}

function nodesText(names: readonly string[]): string {
  return `${names.length === 1 ? "Data node" : "Data nodes"} ${listed(names)}`;
}

/** After a quick restart, the state has these copies as started, so their indices stay green. */
function unopenedFindings({ dataNodes }: ClusterFacts): Finding[] {
  const slow = [...dataNodes].filter(([, { unopenedCount = 0 }]) => unopenedCount > 0);
  if (slow.length === 0) return [];
  const subjects = slow.map(([nodeId]) => nodeId).sort();
  const count = slow.reduce((sum, [, { unopenedCount = 0 }]) => sum + unopenedCount, 0);
  const nodes = `${nodesText(subjects)} ${subjects.length === 1 ? "has" : "have"}`;
  return [
    newFinding("copies_not_opened", {
      subjects,
      text: `${nodes} not opened ${counted(count, "copy", "copies")} for a long time`,
      consequences: ["These copies may not serve requests, even if their index is green"],
      advice: "Check the log and the disk there. If the node makes no progress, restart it",
      commands: ["node safe-to-restart"],
    }),
  ];
}

function diskFindings(facts: ClusterFacts): Finding[] {
  const { diskThresholdEnabled, diskFlood, diskHigh } = allocationSettings(facts.state.settings);
  if (!diskThresholdEnabled) return [];
  const online = dataNodesOf(facts.state).flatMap(({ nodeId, status }) => {
    const node = facts.dataNodes.get(nodeId);
    return status === "offline" || node === undefined ? [] : [{ nodeId, ...node }];
  });
  const flooded = online.filter((node) => node.copiesCount > 0 && isAbove(diskFlood, node));
  const full = online.filter((node) => isAbove(diskHigh, node) && !flooded.includes(node));
  const finding = (
    kind: FindingKind,
    nodes: readonly { readonly nodeId: string }[],
    texts: Pick<Finding, "text" | "consequences" | "advice">,
  ): Finding[] => {
    const subjects = nodes.map(({ nodeId }) => nodeId).sort();
    if (subjects.length === 0) return [];
    const text = `${texts.text} ${listed(subjects)}`;
    return [newFinding(kind, { subjects, ...texts, text, commands: ["node list"] })];
  };
  return [
    ...finding("data_disk_full", flooded, {
      text: "The disk is full on data node",
      consequences: ["Indices with a copy there reject documents"],
      advice: "Delete data or add data nodes. The indices then accept documents again",
    }),
    ...finding("data_disk_nearly_full", full, {
      text: "The disk is nearly full on data node",
      consequences: ["Copies are moved to other nodes, and no copies are added there"],
      advice: full.every(({ copiesCount }) => copiesCount === 0)
        ? "No copies are assigned there. Free space outside the node's data directory, or enlarge the disk"
        : "Delete data or add data nodes",
    }),
  ];
}

function isAbove(mark: Watermark, { disk }: Pick<DataNodeFacts, "disk">): boolean {
  if (disk === undefined || disk.totalBytes === 0) return false;
  return disk.usedBytes >= watermarkBytes(mark, disk.totalBytes);
}
