/**
 * `/_stats` and `/_segments`: statistics of indices and their copies, as data nodes
 * report them.
 */
import { indexHealth } from "../../../state/health.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { joinedMembers } from "../responses/joined-properties.js";
import {
  emptyStats,
  indexTotals,
  type CopyStats,
  type IndexTotals,
  type ShardStatsByIndex,
} from "../../rest/stats.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { selectedIndices, withoutClosed } from "../requests/index-selection.js";
import {
  hasFields,
  indexMetrics,
  IndexStatistics,
  routingOf,
  activeCopiesByNode,
} from "../responses/index-statistics.js";
import { LazyJson, lazyObject, type Member, type Step } from "../../../../common/rest/lazy-json.js";
import { selectMetrics } from "../requests/metric-selection.js";
import { choiceOf } from "../../../../common/rest/parameters.js";
import { readRoute, type ApiRoute, type ReadRequest } from "../../rest/route.js";
import {
  count,
  docs,
  listOf,
  mapOf,
  object,
  open,
  outcomeCountsSchema,
  responseBody,
  store,
  text,
} from "../../rest/schema.js";

const noTotals: IndexTotals = { primaries: emptyStats, total: emptyStats };
const usage = object({ "docs?": docs, "store?": store });

export const indexStatsRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_stats", "/_stats/:metric", "/:index/_stats", "/:index/_stats/:metric"],
    summary: "Documents and sizes of indices",
    hasStats: true,
    parameters: [
      ...selectionParameters,
      "level",
      "fields",
      "groups",
      "types",
      "completion_fields",
      "fielddata_fields",
      "include_segment_file_sizes",
      "include_unloaded_segments",
      "forbid_closed_indices",
    ],
    response: responseBody(
      "IndexStats",
      object({
        _shards: outcomeCountsSchema,
        _all: object({ primaries: usage, total: usage }),
        "indices?": mapOf(object({ uuid: text, primaries: usage, total: usage, "shards?": open })),
      }),
    ),
    respond: async (request, { stats }) => {
      const { query, slicer } = request;
      const level = choiceOf(query, "level", ["cluster", "indices", "shards"]) ?? "indices";
      const metrics = selectMetrics(request.part("metric"), indexMetrics);
      const options = { hasCopies: true, hasFields: hasFields(query) };
      const statistics = new IndexStatistics(metrics, options);
      const indices = await selectIndicesForStats(request);
      const shardStats = await stats.shardsOf(indices, request.context);
      const sum = await slicer.runAll(sumOf(indices, shardStats));
      const toBody = (of: CopyStats): LazyJson => new LazyJson("{}", statistics.ofIndex(of));
      const ofAll = (of: CopyStats): LazyJson =>
        sum.activeCount === 0 ? new LazyJson("{}", []) : toBody(of);
      const members: Member[] = [
        ["_shards", shardsSummary(sum)],
        ["_all", lazyObject({ primaries: ofAll(sum.primaries), total: ofAll(sum.total) })],
      ];
      if (level !== "cluster") {
        const bodies = indexBodies(indices, (index) => {
          const { primaries, total } = indexTotals(index, shardStats) ?? noTotals;
          return [
            ["uuid", index.uuid],
            ["primaries", toBody(primaries)],
            ["total", toBody(total)],
            ...(level === "shards" ? [shardsOf(index, shardStats, statistics)] : []),
          ];
        });
        members.push(["indices", new LazyJson("{}", bodies)]);
      }
      return { body: new LazyJson("{}", members) };
    },
  }),
  readRoute({
    paths: ["/_segments", "/:index/_segments"],
    summary: "Copies of indices. Data nodes do not report their segments",
    hasStats: true,
    parameters: [...selectionParameters, "verbose"],
    response: responseBody(
      "Segments",
      object({
        _shards: outcomeCountsSchema,
        indices: mapOf(object({ shards: mapOf(listOf(object({ num_search_segments: count }))) })),
      }),
    ),
    respond: async (request) => {
      const indices = await selectIndicesForStats(request);
      const sum = await request.slicer.runAll(sumOf(indices, new Map()));
      const bodies = indexBodies(indices, (index) => [["shards", segmentsOf(index)]]);
      const body = { _shards: shardsSummary(sum), indices: new LazyJson("{}", bodies) };
      return { body: lazyObject(body) };
    },
  }),
];

/**
 * By default, patterns match only open indices. A selected closed index fails the request, unless
 * the request sets `ignore_unavailable` or `forbid_closed_indices=false`.
 */
async function selectIndicesForStats(request: ReadRequest): Promise<readonly IndexRecord[]> {
  const { query } = request;
  const indices = await selectedIndices(request, "read", { expand_wildcards: "open" });
  return query["forbid_closed_indices"] === "false" ? indices : withoutClosed(indices, query);
}

interface Sum extends IndexTotals {
  /** Number of copies that the indices should have. */
  readonly copiesCount: number;
  readonly activeCount: number;
}

export function* sumOf(
  indices: readonly IndexRecord[],
  shardStats: ShardStatsByIndex,
): Generator<undefined, Sum> {
  let sum: Sum = { ...noTotals, copiesCount: 0, activeCount: 0 };
  for (const index of indices) {
    const { primaries, total } = indexTotals(index, shardStats) ?? noTotals;
    const { numberOfShards, numberOfReplicas } = index.settings;
    sum = {
      primaries: added(sum.primaries, primaries),
      total: added(sum.total, total),
      copiesCount: sum.copiesCount + numberOfShards * (numberOfReplicas + 1),
      activeCount: sum.activeCount + indexHealth(index).activeShards,
    };
    yield;
  }
  return sum;
}

function added(one: CopyStats, other: CopyStats): CopyStats {
  return { docsCount: one.docsCount + other.docsCount, bytes: one.bytes + other.bytes };
}

export function shardsSummary({ copiesCount, activeCount }: Sum): object {
  return { total: copiesCount, successful: activeCount, failed: 0 };
}

function* indexBodies(
  indices: readonly IndexRecord[],
  toMembers: (index: IndexRecord) => readonly Step[],
): Generator<Step, undefined> {
  for (const index of indices) {
    const hasActiveCopies = indexHealth(index).activeShards > 0;
    yield hasActiveCopies ? [index.name, new LazyJson("{}", toMembers(index))] : undefined;
  }
}

function shardsOf(
  { name, shards }: IndexRecord,
  shardStats: ShardStatsByIndex,
  statistics: IndexStatistics,
): Member {
  const ofIndex = shardStats.get(name);
  function* members(): Generator<Step, undefined> {
    for (const shard of shards) {
      const copies = statistics.ofShard(shard, ofIndex?.get(shard.number) ?? emptyStats);
      if (copies.length === 0) yield undefined;
      else yield* joinedMembers([[String(shard.number), new LazyJson("[]", copies)]]);
    }
  }
  return ["shards", new LazyJson("{}", members())];
}

function segmentsOf({ shards }: IndexRecord): object {
  const unknown = { num_committed_segments: 0, num_search_segments: 0, segments: {} };
  return Object.fromEntries(
    shards.flatMap((shard) => {
      const bodies = activeCopiesByNode(shard).map((copy) => ({
        routing: routingOf(copy),
        ...unknown,
      }));
      return bodies.length === 0 ? [] : [[String(shard.number), bodies] as const];
    }),
  );
}
