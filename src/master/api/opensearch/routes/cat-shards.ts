/** `/_cat/shards`: all copies of all shards, with the sizes that data nodes report. */
import {
  type ClusterState,
  type IndexRecord,
  isActive,
  isRelocationTarget,
  type ShardCopy,
  type ShardRecord,
} from "../../../../common/model/model.js";
import { whyUnassigned } from "../../../state/health.js";
import { isHidden } from "../../../../common/rest/index-expressions.js";
import { statisticColumns } from "../responses/cat-statistics.js";
import {
  left,
  Quantity,
  right,
  tableRoute,
  type Cell,
  type Rows,
  type Table,
} from "../responses/cat-table.js";
import { shownStats, type CopyStats, type KnownStats } from "../../rest/stats.js";
import { selectedIndices, selectedOpenIndices } from "../requests/index-selection.js";
import type { ApiRoute, HttpDeps, ReadRequest } from "../../rest/route.js";
import { reasonNames, recoverySources, relocationPartnerOf } from "../responses/shard-routing.js";
import { firstSourceOf } from "../../../../common/model/restore-origin.js";

interface TableContext extends KnownStats {
  readonly state: ClusterState;
}

interface ShardRow {
  readonly index: IndexRecord;
  readonly shard: ShardRecord;
  readonly copy: ShardCopy;
  /** Undefined if the table shows no statistics of the copy. */
  readonly size: SizeCells | undefined;
  readonly known: TableContext;
}

/** Document count and size of a shard, which the row of each active copy repeats. */
interface SizeCells {
  readonly docs: number | null;
  readonly store: Quantity | null;
}

const unknownSize: SizeCells = { docs: null, store: null };

function hasStatistics({ size }: ShardRow): boolean {
  return size !== undefined;
}

function ifHasStats(value: Cell): (row: ShardRow) => Cell {
  return ({ size }) => (size === undefined ? null : value);
}

export const shardsTable: Pick<Table<ShardRow>, "columns" | "defaultColumns"> = {
  columns: [
    left("index i idx: index name", ({ index }) => index.name),
    left("shard s sh: shard number", ({ shard }) => shard.number),
    left("prirep p pr primaryOrReplica: p for a primary, r for a replica", ({ copy }) => {
      return copy.role === "primary" ? "p" : "r";
    }),
    left("state st: state of the copy", ({ copy }) => copy.state),
    right("docs d dc: documents", ({ size }) => size?.docs),
    right("store sto: size on disk", ({ size }) => size?.store),
    left("ip: address of the node", ({ copy, known }) => {
      return copy.state === "UNASSIGNED" ? null : ipOf(known.state, copy.nodeId);
    }),
    left("id: ID of the node", ({ copy }) => (copy.state === "UNASSIGNED" ? null : copy.nodeId)),
    left("node n: name of the node", nodeCell),
    left("sync_id sync_id: never set", () => null),
    left("unassigned.reason ur: reason why the copy is unassigned", ({ copy }) => {
      return copy.state === "UNASSIGNED" ? reasonNames[copy.reason] : null;
    }),
    left("unassigned.at ua: time when the copy became unassigned", ({ copy }) => {
      return copy.state === "UNASSIGNED" ? new Date(copy.sinceMs).toISOString() : null;
    }),
    left("unassigned.for uf: time spent unassigned", ({ copy, known }) => {
      if (copy.state !== "UNASSIGNED") return null;
      return new Quantity("ms", Math.max(0, known.nowMs - copy.sinceMs));
    }),
    left("unassigned.details ud: details of why the copy is unassigned", ({ copy }) => {
      const why = copy.state === "UNASSIGNED" ? whyUnassigned(copy) : "";
      return why === "" ? null : why;
    }),
    left("recoverysource.type rs: recovery source of a new copy", sourceCell),
    ...statisticColumns<ShardRow>(
      [
        ...(["completion", "fielddata", "query_cache", "flush", "get", "indexing"] as const),
        ...(["merges", "refresh", "search", "point_in_time_of_shard", "segments"] as const),
      ],
      hasStatistics,
    ),
    // Data nodes do not report sequence numbers, so these are OpenSearch's values for an empty
    // shard.
    right("seq_no.max sqm maxSeqNo: highest sequence number", ifHasStats(-1)),
    right("seq_no.local_checkpoint sql localCheckpoint: local checkpoint", ifHasStats(-1)),
    right("seq_no.global_checkpoint sqg globalCheckpoint: global checkpoint", ifHasStats(-1)),
    ...statisticColumns<ShardRow>(["warmer"], hasStatistics),
    right("path.data pd dataPath: directory of the data", ifHasStats("")),
    right("path.state ps statsPath: directory of the state", ifHasStats("")),
    right("docs.deleted dd docsDeleted: deleted documents", ifHasStats(0)),
  ],
  defaultColumns: ["index", "shard", "prirep", "state", "docs", "store", "ip", "node"],
};

export const catShards: ApiRoute = tableRoute({
  ...shardsTable,
  paths: ["/_cat/shards", "/_cat/shards/:index"],
  summary: "Every copy of every shard",
  parameters: ["index", "cancel_after_time_interval"],
  find: async (request, deps) => {
    const all = { ...request, query: { expand_wildcards: "all" } };
    const isAll = request.part("index") === "";
    const indices = await (isAll
      ? selectedIndices(all, "read")
      : selectedOpenIndices(request, "read"));
    return shardRows(indices, request, deps, isAll);
  },
});

/**
 * If the request names no index (`isAllIndices`), the rows of hidden indices have no statistics, as
 * in OpenSearch. The indices of data streams have them, because they hold the documents of users.
 */
export async function shardRows(
  indices: readonly IndexRecord[],
  { context, view: { state } }: Pick<ReadRequest, "context" | "view">,
  { stats, controlPlane }: HttpDeps,
  isAllIndices = false,
): Promise<Rows<ShardRow>> {
  const known = {
    stats: await stats.shardsOf(indices, context),
    nowMs: controlPlane.nowMs(),
    state,
  };
  return function* (): Generator<ShardRow, undefined> {
    for (const index of indices) {
      const isOmitted = isAllIndices && isHidden(index) && index.stream === undefined;
      const hasSizes = index.state === "open" && !isOmitted;
      const statsOf = shownStats(index, known);
      for (const shard of index.shards) {
        const sizes = hasSizes ? sizeOf(statsOf(shard.number)) : undefined;
        for (const copy of shard.copies) {
          // The target of a move appears in the row of its source.
          if (isRelocationTarget(copy)) continue;
          yield { index, shard, copy, size: isActive(copy) ? sizes : undefined, known };
        }
      }
    }
  };
}

function sizeOf(stats: CopyStats | undefined): SizeCells {
  if (stats === undefined) return unknownSize;
  return { docs: stats.docsCount, store: new Quantity("bytes", stats.bytes) };
}

function nodeCell({ copy, shard, known: { state } }: ShardRow): string | null {
  if (copy.state === "UNASSIGNED") return null;
  if (copy.state !== "RELOCATING") return copy.nodeId;
  const to = relocationPartnerOf(shard, copy)?.nodeId ?? "";
  // The target appears twice, because OpenSearch shows both its ID and its name.
  return `${copy.nodeId} -> ${ipOf(state, to)} ${to} ${to}`;
}

function sourceCell({ copy, index, shard }: ShardRow): string | null {
  if (isActive(copy)) return null;
  if (copy.role === "replica") return recoverySources.peer.toLowerCase();
  const source = shard.everStarted ? "stale" : firstSourceOf(index);
  return recoverySources[copy.state === "INITIALIZING" ? copy.source : source].toLowerCase();
}

function ipOf(state: ClusterState, nodeId: string): string {
  return state.nodes.get(nodeId)?.bindAddr ?? "";
}
