/** The data of the dashboard's page for one node. */
import { MasterError } from "../../../common/base/errors.js";
import { compareStrings, sortedBy } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import { asNodeRecord } from "../../state/nodes/absence.js";
import { type ClusterState, isActive, type NodeRecord } from "../../../common/model/model.js";
import { type KnownStats, shownStats } from "../rest/stats.js";
import { type NodeReports, rowMaker } from "./data-nodes.js";
import { toCell } from "./lists.js";
import { SortedPage } from "./paging.js";
import type { NamedValue, NodeCopy, NodeDetails } from "./responses.js";

/** @throws MasterError `node_not_found` unless the node is registered or recorded as absent. */
export function* nodeDetails(
  state: ClusterState,
  selection: { readonly nodeId: string; readonly from: number },
  reports: NodeReports,
  known: KnownStats,
): Steps<Omit<NodeDetails, "nowMs" | "findings">> {
  const { nodeId } = selection;
  const absence = state.absences.get(nodeId);
  const node = state.nodes.get(nodeId) ?? (absence && asNodeRecord(absence));
  if (node === undefined) throw new MasterError("node_not_found", `node not found: ${nodeId}`);
  const isRunning = node.status !== "offline";
  const reported = isRunning ? reports.nodes.get(nodeId) : undefined;
  return {
    node: rowMaker(state, reports)(node),
    canHoldCopies: node.nodeType === "data" && absence?.cause !== "removed",
    attributes: attributesOf(node),
    sinceMs: isRunning ? node.joinedAtMs : (absence?.sinceMs ?? null),
    searchPerSec: reported?.search_per_sec ?? null,
    indexingPerSec: reported?.indexing_per_sec ?? null,
    ...(yield* copiesOn(state, selection, known)),
  };
}

const stateRanks = { unassigned: 0, recovering: 1, moving: 2, started: 3 } as const;

function compareCopies(a: NodeCopy, b: NodeCopy): number {
  const rank = stateRanks[a.state] - stateRanks[b.state];
  return rank || compareStrings(a.indexName, b.indexName) || a.shard - b.shard;
}

/** Includes the unassigned copies that were last on the node. */
function* copiesOn(
  { indices }: ClusterState,
  { nodeId, from }: { readonly nodeId: string; readonly from: number },
  known: KnownStats,
): Steps<Pick<NodeDetails, "from" | "size" | "count" | "rows" | "docsCount" | "bytes">> {
  const page = new SortedPage(from, compareCopies);
  let docsCount: number | null = null;
  let bytes: number | null = null;
  for (const index of indices.values()) {
    for (const shard of index.shards) {
      for (const copy of shard.copies) {
        if (copy.nodeId !== nodeId) continue;
        const stats = isActive(copy) ? shownStats(index, known)(shard.number) : undefined;
        const figures = stats ?? { docsCount: null, bytes: null };
        page.add({
          indexName: index.name,
          shard: shard.number,
          ...toCell(copy, shard),
          ...figures,
        });
        if (stats === undefined) continue;
        docsCount = (docsCount ?? 0) + stats.docsCount;
        bytes = (bytes ?? 0) + stats.bytes;
      }
    }
    yield;
  }
  return { ...page.rows((copy) => copy), docsCount, bytes };
}

function attributesOf(node: NodeRecord): NamedValue[] {
  const { version, storageTier, maxShards, labels } = node.attributes;
  const own = {
    Type: node.nodeType,
    Release: version,
    Tier: storageTier,
    "Storage engine": node.engineKind ?? "",
    "Maximum number of copies": maxShards === 0 ? "no limit" : String(maxShards),
    Capabilities: node.capabilities.join(", "),
  };
  const labelled = sortedBy(Object.entries(labels), ([name]) => name);
  return [
    ...Object.entries(own).flatMap(([name, value]) => (value === "" ? [] : [{ name, value }])),
    ...labelled.map(([name, value]) => ({ name: `Label ${name}`, value })),
  ];
}
