/**
 * The map of zones and data nodes. The copies are counted in the cluster state, so the map has them
 * even if this master has never received a report of the leader.
 */
import { sortedBy, sortedStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import type { ClusterState } from "../../../common/model/model.js";
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import { dataNodeRows, type NodeReports, orderedNodes, zoneLabelOf } from "./data-nodes.js";
import { mapNodesMax, mapZonesMax } from "./limits.js";
import {
  type CopyCounts,
  type DataNodeRow,
  isDown,
  type MapNode,
  type Zone,
  type ZoneMap,
} from "./responses.js";

type Counter = { -readonly [Name in keyof CopyCounts]: number };
export type CopiesByNode = ReadonlyMap<string, CopyCounts>;

function newCounter(): Counter {
  return { activeCount: 0, incomingCount: 0, leavingCount: 0, missingCount: 0 };
}

export function* countCopies({ indices }: ClusterState): Steps<CopiesByNode> {
  const counters = new Map<string, Counter>();
  for (const { shards } of indices.values()) {
    for (const { copies } of shards) {
      for (const { nodeId, state } of copies) {
        let counter = counters.get(nodeId);
        if (counter === undefined) counters.set(nodeId, (counter = newCounter()));
        if (state === "UNASSIGNED") counter.missingCount += 1;
        else if (state === "INITIALIZING") counter.incomingCount += 1;
        else counter.activeCount += 1;
        if (state === "RELOCATING") counter.leavingCount += 1;
      }
    }
    yield;
  }
  return counters;
}

export function* zoneMap(
  state: ClusterState,
  reports: NodeReports,
  copies: CopiesByNode,
): Steps<Omit<ZoneMap, "nowMs">> {
  const isAwaited = (nodeId: string): boolean => (copies.get(nodeId)?.missingCount ?? 0) > 0;
  const rows = yield* dataNodeRows(state, reports, isAwaited);
  // Zones and their nodes are in the order of their problems, so the limits omit healthy ones.
  const byZone = Map.groupBy(yield* orderedNodes(rows, "trouble"), ({ zone }) => zone);
  const shown = [...byZone].slice(0, mapZonesMax);
  const nodesMax = rows.length <= mapNodesMax ? Infinity : Math.floor(mapNodesMax / shown.length);
  const zones: Zone[] = [];
  for (const [name, nodes] of sortedBy(shown, ([zone]) => zone)) {
    const listed = sortedBy(nodes.slice(0, nodesMax), ({ nodeId }) => nodeId);
    zones.push({
      name,
      nodesCount: nodes.length,
      downCount: nodes.filter(isDown).length,
      ...sumOf(nodes.flatMap(({ nodeId }) => copies.get(nodeId) ?? [])),
      nodes: listed.map((row) => toMapNode(row, copies.get(row.nodeId) ?? newCounter())),
    });
    yield;
  }
  return { label: zoneLabelOf(allocationSettings(state.settings)), zonesCount: byZone.size, zones };
}

/** Returns the names of the first zones in which no data node runs. */
export function lostZones(rows: readonly DataNodeRow[]): string[] {
  const lost = new Set(rows.filter(isDown).map(({ zone }) => zone));
  for (const row of rows) if (row.zone === "" || !isDown(row)) lost.delete(row.zone);
  return sortedStrings(lost).slice(0, mapZonesMax);
}

function sumOf(counts: readonly CopyCounts[]): CopyCounts {
  const sum = newCounter();
  for (const one of counts) {
    sum.activeCount += one.activeCount;
    sum.incomingCount += one.incomingCount;
    sum.leavingCount += one.leavingCount;
    sum.missingCount += one.missingCount;
  }
  return sum;
}

function toMapNode(row: DataNodeRow, counts: CopyCounts): MapNode {
  const { nodeId, status, diskStage, cpuPercent, diskTotalBytes, diskUsedBytes } = row;
  const diskShare = diskStage === "unknown" ? null : (diskUsedBytes ?? 0) / (diskTotalBytes ?? 1);
  const intents = row.intents.map(({ kind }) => kind);
  return { nodeId, status, diskStage, diskShare, cpuPercent, intents, ...counts };
}
