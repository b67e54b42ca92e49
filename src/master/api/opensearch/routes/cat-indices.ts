/**
 * `/_cat/indices` and `/_cat/count`: indices with the sizes and document counts that
 * data nodes report.
 */
import { MasterError } from "../../../../common/base/errors.js";
import { indexHealth } from "../../../state/health.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { statisticColumns } from "../responses/cat-statistics.js";
import {
  left,
  listed,
  Quantity,
  right,
  tableRoute,
  timeCells,
  type Column,
  type Rows,
  type Table,
} from "../responses/cat-table.js";
import { coordinationError } from "../../../../common/rest/errors.js";
import {
  indexTotals,
  shownTotals,
  type IndexTotals,
  type ShardStatsByIndex,
} from "../../rest/stats.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { selectedIndices, selectedOpenIndices } from "../requests/index-selection.js";
import type { ApiRoute, HttpDeps, ReadRequest } from "../../rest/route.js";

interface IndexRow {
  readonly index: IndexRecord;
  readonly health: string;
  readonly totals: IndexTotals | undefined;
}

const sizeOf = (stats: { readonly bytes: number } | undefined): Quantity | null =>
  stats === undefined ? null : new Quantity("bytes", stats.bytes);

const statistics: readonly Column<IndexRow>[] = [
  ...statisticColumns<IndexRow>(
    [
      ...(["completion", "fielddata", "query_cache", "request_cache", "flush", "get"] as const),
      ...(["indexing", "merges", "refresh", "search", "point_in_time", "segments"] as const),
      ...(["warmer", "suggest"] as const),
    ],
    ({ totals }) => totals !== undefined,
  ),
  ...statisticColumns<IndexRow>(["memory"], () => true),
];

function primariesColumn(column: Column<IndexRow>): Column<IndexRow> {
  const { name, description } = column;
  return { ...column, name: `pri.${name}`, aliases: [], description: `${description} (primaries)` };
}

export const indicesTable: Pick<Table<IndexRow>, "columns" | "defaultColumns" | "parameters"> = {
  parameters: [...selectionParameters, "health", "include_unloaded_segments", "index"],
  columns: [
    left("health h: current health status", ({ health }) => health),
    left("status s: open or close", ({ index }) => (index.state === "open" ? "open" : "close")),
    left("index i idx: index name", ({ index }) => index.name),
    left("uuid id uuid: index UUID", ({ index }) => index.uuid),
    right("pri p shards.primary shardsPrimary: number of primaries", ({ index }) => {
      return index.settings.numberOfShards;
    }),
    right("rep r shards.replica shardsReplica: replicas of each primary", ({ index }) => {
      return index.settings.numberOfReplicas;
    }),
    right("docs.count dc docsCount: documents", ({ totals }) => totals?.primaries.docsCount),
    right("docs.deleted dd docsDeleted: deleted documents", ({ totals }) => totals && 0),
    left("creation.date cd: creation time in epoch ms", ({ index }) => index.createdAtMs),
    left("creation.date.string cds: creation time", ({ index }) => {
      return new Date(index.createdAtMs).toISOString();
    }),
    right("store.size ss storeSize: size of all copies", ({ totals }) => sizeOf(totals?.total)),
    right("pri.store.size: size of the primaries", ({ totals }) => sizeOf(totals?.primaries)),
    ...statistics.flatMap((column) => [column, primariesColumn(column)]),
    left("search.throttled sth: whether searches are throttled", () => "false"),
  ],
  defaultColumns: [
    "health",
    "status",
    "index",
    "uuid",
    "pri",
    "rep",
    "docs.count",
    "docs.deleted",
    "store.size",
    "pri.store.size",
  ],
};

const statuses: readonly string[] = ["green", "yellow", "red"];

export async function indexRows(
  indices: readonly IndexRecord[],
  { query, context }: Pick<ReadRequest, "query" | "context">,
  { stats, controlPlane }: HttpDeps,
): Promise<Rows<IndexRow>> {
  const filter = query["health"]?.toLowerCase();
  if (filter !== undefined && !statuses.includes(filter)) {
    const text = `unknown cluster health status [${filter}]; use one of [${statuses.join(", ")}]`;
    throw new MasterError("invalid_argument", text);
  }
  const known = { stats: await stats.shardsOf(indices, context), nowMs: controlPlane.nowMs() };
  return function* (): Generator<IndexRow | undefined, undefined> {
    for (const index of indices) {
      const health = indexHealth(index).status.toLowerCase();
      const isShown = filter === undefined || health === filter;
      yield isShown ? { index, health, totals: shownTotals(index, known) } : undefined;
    }
  };
}

export const catIndices: ApiRoute = tableRoute({
  ...indicesTable,
  paths: ["/_cat/indices", "/_cat/indices/:index"],
  summary: "Indices with their health, documents and sizes",
  find: async (request, deps) => indexRows(await selectedIndices(request, "read"), request, deps),
});

export const catCount: ApiRoute = tableRoute({
  paths: ["/_cat/count", "/_cat/count/:index"],
  summary: "Number of documents",
  parameters: ["index", "q"],
  columns: [
    "epoch t time: seconds since 1970-01-01 00:00:00",
    "timestamp ts hms hhmmss: time of day in UTC",
    "count dc docs.count docsCount: number of documents",
  ],
  find: async (request, { stats, clock, coordinationUrl }) => {
    const { q = "*" } = request.query;
    if (!["", "*", "*:*"].includes(q)) {
      throw coordinationError(`masters cannot search for [${q}]`, coordinationUrl);
    }
    const indices = await selectedOpenIndices(request);
    const known = await stats.shardsOf(indices, request.context);
    const count = await request.slicer.runAll(countDocuments(indices, known));
    return listed([{ ...timeCells(clock), count }]);
  },
});

function* countDocuments(
  indices: readonly IndexRecord[],
  known: ShardStatsByIndex,
): Generator<undefined, number> {
  let count = 0;
  for (const index of indices) {
    count += indexTotals(index, known)?.primaries.docsCount ?? 0;
    yield;
  }
  return count;
}
