/**
 * Builds the dashboard's rows for data nodes. A row combines the node in the cluster state with the
 * disk usage, load and copies that the leader last reported, and with its intents (plans of
 * operators, such as a drain).
 */
import { compareStrings, sortSteps } from "../../../common/base/sorted.js";
import { mapSteps, type Steps } from "../../../common/base/steps.js";
import { allExpectedBack, asNodeRecord, isRemoved } from "../../state/nodes/absence.js";
import {
  allocationSettings,
  type AllocationSettings,
} from "../../state/settings/allocation-settings.js";
import type { ClusterState, NodeRecord } from "../../../common/model/model.js";
import { addressOf, labelOf } from "../../state/nodes/node-attributes.js";
import { watermarkBytes } from "../../../common/model/setting-values.js";
import type { NodeIntentStatus__Output } from "../../../common/generated/quidditch/master/NodeIntentStatus.js";
import type { DataNode__Output } from "../../../common/generated/quidditch/master/DataNode.js";
import { knownIntentKind } from "../operations/allocation-convert.js";
import type { NodeStatsById } from "../rest/stats.js";
import type { DataNodeRow, DiskStage, Intent, NodeOrder, NodeTotals } from "./responses.js";
import { dataNodesOf } from "../data-node-records.js";

/** The leader's last reports. Both are empty if this master has received none. */
export interface NodeReports {
  readonly nodes: NodeStatsById;
  readonly intents: readonly NodeIntentStatus__Output[];
}

/**
 * Sorted by node ID. A stopped node is included if `isAwaited` says that copies wait for it. The
 * leader reports such nodes.
 */
export function* dataNodeRows(
  state: ClusterState,
  reports: NodeReports,
  isAwaited = (nodeId: string): boolean => reports.nodes.has(nodeId),
): Steps<DataNodeRow[]> {
  const stopped = allExpectedBack(state, isAwaited).map(asNodeRecord);
  const rows = yield* mapSteps([...dataNodesOf(state), ...stopped], rowMaker(state, reports));
  return yield* sortSteps(rows, (a, b) => compareStrings(a.nodeId, b.nodeId));
}

/** Returns a function that converts registered nodes, and records from `asNodeRecord`. */
export function rowMaker(
  state: ClusterState,
  { nodes, intents }: NodeReports,
): (node: NodeRecord) => DataNodeRow {
  const settings = allocationSettings(state.settings);
  const intentsOf = Map.groupBy(intents, ({ intent }) => intent?.node_id);
  return (node) => {
    const own = intentsOf.get(node.nodeId)?.flatMap((status) => toIntent(status) ?? []) ?? [];
    const row = toRow(node, nodes.get(node.nodeId), { settings, intents: own });
    if (state.nodes.has(node.nodeId)) return row;
    const statusReason = isRemoved(state, node.nodeId) ? "removed by an operator" : "";
    return { ...row, status: "stopped", statusReason };
  };
}

/** The first label over which copies are spread, as for a rollout. */
export function zoneLabelOf({ awarenessAttributes }: AllocationSettings): string {
  return awarenessAttributes[0] ?? "zone";
}

function toRow(
  node: NodeRecord,
  reported: DataNode__Output | undefined,
  context: { readonly settings: AllocationSettings; readonly intents: readonly Intent[] },
): DataNodeRow {
  // Reports from before a node went offline are outdated.
  const stats = node.status === "offline" ? undefined : reported;
  const diskTotalBytes = stats?.disk_total_bytes ?? null;
  const diskUsedBytes = stats?.disk_used_bytes ?? null;
  return {
    nodeId: node.nodeId,
    address: addressOf(node),
    version: node.attributes.version,
    zone: labelOf(node, zoneLabelOf(context.settings)) ?? "",
    tier: node.attributes.storageTier,
    status: node.status,
    statusReason: node.statusReason,
    diskStage: stageOf(diskTotalBytes, diskUsedBytes, context.settings),
    diskTotalBytes,
    diskUsedBytes,
    cpuPercent: stats?.cpu_percent ?? null,
    primariesCount: reported?.primaries_count ?? null,
    replicasCount: reported?.replicas_count ?? null,
    intents: context.intents,
  };
}

function stageOf(
  totalBytes: number | null,
  usedBytes: number | null,
  { diskLow, diskHigh, diskFlood }: AllocationSettings,
): DiskStage {
  if (totalBytes === null || usedBytes === null || totalBytes <= 0) return "unknown";
  if (usedBytes >= watermarkBytes(diskFlood, totalBytes)) return "flood";
  if (usedBytes >= watermarkBytes(diskHigh, totalBytes)) return "high";
  return usedBytes >= watermarkBytes(diskLow, totalBytes) ? "low" : "ok";
}

function toIntent({ intent, progress }: NodeIntentStatus__Output): Intent | undefined {
  const kind = knownIntentKind(intent?.kind ?? "NODE_INTENT_KIND_UNSPECIFIED");
  if (intent === null || kind === undefined) return undefined;
  return {
    kind,
    owner: intent.owner,
    reason: intent.reason,
    sinceMs: intent.since_ms,
    expiresAtMs: intent.expires_at_ms,
    fractionDone: progress?.fraction_done ?? null,
    copiesLeftCount: progress?.copies_left ?? null,
    etaSeconds: progress?.eta_seconds ?? null,
  };
}

export function nodeTotals(rows: readonly DataNodeRow[], reported: NodeStatsById): NodeTotals {
  const sum = (values: readonly (number | null | undefined)[]): number | null => {
    const known = values.filter((value) => value !== null && value !== undefined);
    return known.length === 0 ? null : known.reduce((all, value) => all + value, 0);
  };
  const online = rows.flatMap(({ nodeId, status }) =>
    status === "offline" ? [] : [reported.get(nodeId)],
  );
  return {
    count: rows.length,
    healthyCount: rows.filter((row) => row.status === "healthy").length,
    diskTotalBytes: sum(rows.map((row) => row.diskTotalBytes)),
    diskUsedBytes: sum(rows.map((row) => row.diskUsedBytes)),
    searchPerSec: sum(online.map((node) => node?.search_per_sec)),
    indexingPerSec: sum(online.map((node) => node?.indexing_per_sec)),
  };
}

/** Status, disk and intents share one scale, from 0 (worst, listed first) to 4 (no problem). */
const statusRanks = { offline: 0, stopped: 1, unhealthy: 1, degraded: 2, healthy: 4 } as const;
const diskRanks = { flood: 0, high: 1, low: 3, ok: 4, unknown: 4 } as const;

function severityRankOf({ status, diskStage, intents }: DataNodeRow): number {
  return Math.min(statusRanks[status], diskRanks[diskStage], intents.length > 0 ? 3 : 4);
}

function usedShareOf({ diskTotalBytes, diskUsedBytes }: DataNodeRow): number {
  return diskTotalBytes === null || diskTotalBytes <= 0
    ? -1
    : (diskUsedBytes ?? 0) / diskTotalBytes;
}

const orders: Readonly<Record<NodeOrder, (row: DataNodeRow) => number>> = {
  trouble: severityRankOf,
  disk: (row) => -usedShareOf(row),
  shards: (row) => -((row.primariesCount ?? 0) + (row.replicasCount ?? 0)),
  name: () => 0,
};

/** `rows` must be sorted by node ID, and rows with the same rank keep that order. */
export function orderedNodes(rows: readonly DataNodeRow[], order: NodeOrder): Steps<DataNodeRow[]> {
  const rankOf = orders[order];
  return sortSteps(rows, (a, b) => rankOf(a) - rankOf(b));
}
