/**
 * `/_cluster/stats`: totals of indices, shards, documents and nodes, from the cluster state and the
 * statistics that data nodes report.
 */
import { clusterHealth, indexHealth } from "../../../state/health.js";
import { isActive, type IndexRecord } from "../../../../common/model/model.js";
import { illegalArgument } from "../../../../common/rest/errors.js";
import { indexTotals, type NodeStatsById, type ShardStatsByIndex } from "../../rest/stats.js";
import { idleStatistics, noTimestamp } from "../responses/index-statistics.js";
import { MappingStats } from "../responses/mapping-stats.js";
import { listedNodes, selectNodes, type ListedNode } from "../responses/node-list.js";
import { measureProcess, unknownProcess, type ProcessStats } from "../responses/process-stats.js";
import { durationMsOf } from "../../../../common/rest/parameters.js";
import { readRoute, type ApiRoute, type ReadRequest } from "../../rest/route.js";
import {
  all,
  count,
  disk,
  docs,
  figure,
  healthStatus,
  listOf,
  mapOf,
  object,
  open,
  outcomeCountsSchema,
  responseBody,
  store,
  text,
} from "../../rest/schema.js";
import { publicUuidOf } from "../../../../common/model/adopted-cluster.js";

const range = object(all(figure, "min max avg"));

const nodeMetrics = [
  "os",
  "process",
  "jvm",
  "fs",
  "plugins",
  "network_types",
  "discovery_types",
  "packaging_types",
  "ingest",
];
const indexMetrics = [
  "shards",
  "docs",
  "store",
  "fielddata",
  "query_cache",
  "completion",
  "segments",
  "mappings",
  "analysis",
];

export const clusterStatsRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: [
      "/_cluster/stats",
      "/_cluster/stats/nodes/:nodeId",
      "/_cluster/stats/:metric/nodes/:nodeId",
      "/_cluster/stats/:metric/:index_metric/nodes/:nodeId",
    ],
    summary: "Totals of indices, shards, documents and nodes",
    hasStats: true,
    parameters: ["metric", "index_metric", "timeout", "flat_settings"],
    response: responseBody(
      "ClusterStats",
      object({
        _nodes: outcomeCountsSchema,
        cluster_name: text,
        cluster_uuid: text,
        timestamp: count,
        "status?": healthStatus,
        "indices?": object({
          count,
          "docs?": docs,
          "store?": store,
          "shards?": object({
            "total?": count,
            "primaries?": count,
            "replication?": figure,
            "index?": object({ shards: range, primaries: range, replication: range }),
          }),
        }),
        "nodes?": object({
          count: mapOf(count),
          versions: listOf(text),
          "os?": open,
          "fs?": disk,
        }),
      }),
    ),
    respond: async (request, deps) => {
      const { view, part, context, slicer } = request;
      const { state } = view;
      // `timeout` is only validated.
      durationMsOf(request.query, "timeout");
      const metrics = selectedMetrics(request);
      const listed = listedNodes(view, deps);
      const nodes = await slicer.runAll(selectNodes(listed, part("nodeId")));
      const isAllNodes = nodes.length === listed.length;
      const { length: total } = nodes;
      const indices = metrics.ofIndices.size > 0 && {
        indices: await slicer.runAll(
          indicesBody([...state.indices.values()], {
            stats: await deps.stats.shardsOf(state.indices.values(), context),
            nodeIds: isAllNodes ? undefined : new Set(nodes.map(({ id }) => id)),
            metrics: metrics.ofIndices,
          }),
        ),
      };
      const nodesPart = metrics.ofNodes.size > 0 && {
        nodes: nodesBody(nodes, {
          nodeStats: await deps.stats.nodes(context),
          own: await measureProcess(deps),
          version: deps.self.version,
          metrics: metrics.ofNodes,
        }),
      };
      return {
        body: {
          _nodes: { total, successful: total, failed: 0 },
          cluster_name: state.clusterName,
          cluster_uuid: publicUuidOf(state),
          timestamp: deps.clock.wallMs(),
          ...(total > 0 && { status: clusterHealth(state).status.toLowerCase() }),
          ...indices,
          ...nodesPart,
        },
      };
    },
  }),
];

type Metrics = ReadonlySet<string>;

function selectedMetrics({ part }: Pick<ReadRequest, "part">): {
  readonly ofIndices: Metrics;
  readonly ofNodes: Metrics;
} {
  const names = namesOf("metric", part("metric"), [...nodeMetrics, "indices"]);
  const given = part("index_metric");
  const hasIndices = names.delete("indices");
  if (!hasIndices && given !== "") {
    throw illegalArgument(`index metrics [${given}] require the metric [indices]`);
  }
  const ofIndices = hasIndices ? namesOf("index metric", given, indexMetrics) : new Set<string>();
  return { ofIndices, ofNodes: names };
}

function namesOf(kind: string, given: string, known: readonly string[]): Set<string> {
  const names = new Set((given || "_all").split(","));
  if (names.has("_all")) {
    if (names.size === 1) return new Set(known);
    throw illegalArgument(`[${given}] contains _all and a single ${kind}; use one or the other`);
  }
  const unknown = [...names].filter((name) => !known.includes(name));
  if (unknown.length === 0) return names;
  throw illegalArgument(
    `unrecognized ${kind} [${unknown.join(", ")}]; use [_all, ${known.join(", ")}]`,
  );
}

interface MinMaxSum {
  min: number;
  max: number;
  sum: number;
}

type Distributions = Readonly<Record<"shards" | "primaries" | "replication", MinMaxSum>>;

interface IndexScope {
  readonly stats: ShardStatsByIndex;
  /** Counts only copies on these nodes. Undefined for all. */
  readonly nodeIds: ReadonlySet<string> | undefined;
  readonly metrics: Metrics;
}

function* indicesBody(
  indices: readonly IndexRecord[],
  { stats, nodeIds, metrics }: IndexScope,
): Generator<undefined, object> {
  const distributions = {
    shards: emptyMinMaxSum(),
    primaries: emptyMinMaxSum(),
    replication: emptyMinMaxSum(),
  };
  const mappings = new MappingStats();
  const countsMappings = metrics.has("mappings") || metrics.has("analysis");
  let count = 0;
  let docsCount = 0;
  let bytes = 0;
  for (const index of indices) {
    if (countsMappings) mappings.add(index);
    const counts =
      nodeIds === undefined ? countsOnAll(index, stats) : countsOn(nodeIds, index, stats);
    if (nodeIds === undefined || counts.shards > 0) {
      const { shards, primaries } = counts;
      count += 1;
      add(distributions.shards, shards);
      add(distributions.primaries, primaries);
      add(distributions.replication, primaries === 0 ? 0 : (shards - primaries) / primaries);
      docsCount += counts.docsCount;
      bytes += counts.bytes;
    }
    yield;
  }
  // Clients expect these fields, but only data nodes know their values.
  const { fielddata, query_cache, completion, segments } = idleStatistics;
  const parts: Readonly<Record<string, unknown>> = {
    shards: nodeIds?.size === 0 || indices.length === 0 ? {} : shardsBody(distributions, count),
    docs: { count: docsCount, deleted: 0 },
    store: { size_in_bytes: bytes, reserved_in_bytes: 0 },
    fielddata,
    query_cache,
    completion,
    segments:
      distributions.shards.sum === 0
        ? { ...segments, max_unsafe_auto_id_timestamp: noTimestamp }
        : segments,
    mappings: mappings.mappings(),
    analysis: mappings.analysis(),
  };
  return { count, ...selected(parts, metrics) };
}

function selected(parts: Readonly<Record<string, unknown>>, metrics: Metrics): object {
  return Object.fromEntries(Object.entries(parts).filter(([name]) => metrics.has(name)));
}

function shardsBody({ shards, primaries, replication }: Distributions, count: number): object {
  const { sum: total } = shards;
  return {
    total,
    primaries: primaries.sum,
    replication: primaries.sum === 0 ? 0 : (total - primaries.sum) / primaries.sum,
    index: {
      shards: minMaxAvg(shards, count),
      primaries: minMaxAvg(primaries, count),
      replication: minMaxAvg(replication, count),
    },
  };
}

/** As in OpenSearch, `shards` and `primaries` count only active copies. */
interface IndexCounts {
  readonly shards: number;
  readonly primaries: number;
  readonly docsCount: number;
  readonly bytes: number;
}

function countsOnAll(index: IndexRecord, stats: ShardStatsByIndex): IndexCounts {
  const { activeShards, activePrimaryShards } = indexHealth(index);
  const totals = indexTotals(index, stats);
  return {
    shards: activeShards,
    primaries: activePrimaryShards,
    docsCount: totals?.primaries.docsCount ?? 0,
    bytes: totals?.total.bytes ?? 0,
  };
}

function countsOn(
  nodeIds: ReadonlySet<string>,
  { name, shards }: IndexRecord,
  stats: ShardStatsByIndex,
): IndexCounts {
  const counts = { shards: 0, primaries: 0, docsCount: 0, bytes: 0 };
  for (const { number, copies } of shards) {
    for (const copy of copies) {
      if (!isActive(copy) || !nodeIds.has(copy.nodeId)) continue;
      const { docsCount = 0, bytes = 0 } = stats.get(name)?.get(number) ?? {};
      const isPrimary = copy.role === "primary";
      counts.shards += 1;
      counts.primaries += Number(isPrimary);
      counts.docsCount += isPrimary ? docsCount : 0;
      counts.bytes += bytes;
    }
  }
  return counts;
}

function emptyMinMaxSum(): MinMaxSum {
  return { min: Infinity, max: 0, sum: 0 };
}

function add(distribution: MinMaxSum, value: number): void {
  distribution.min = Math.min(distribution.min, value);
  distribution.max = Math.max(distribution.max, value);
  distribution.sum += value;
}

function minMaxAvg({ min, max, sum }: MinMaxSum, count: number): object {
  return count === 0 ? { min: 0, max: 0, avg: 0 } : { min, max, avg: sum / count };
}

interface NodeScope {
  readonly nodeStats: NodeStatsById;
  readonly own: ProcessStats;
  readonly version: string;
  readonly metrics: Metrics;
}

/** Process statistics cover only this master, because other nodes do not report them. */
function nodesBody(nodes: readonly ListedNode[], known: NodeScope): object {
  const { length: total } = nodes;
  const countWithRole = (role: string): number =>
    nodes.filter(({ roles }) => roles.includes(role)).length;
  const versions = nodes.flatMap(({ record, isSelf }) =>
    record === undefined ? (isSelf ? [known.version] : []) : [record.attributes.version],
  );
  const masters = countWithRole("master");
  return {
    count: {
      total,
      cluster_manager: masters,
      coordinating_only: nodes.filter(({ roles }) => roles.length === 0).length,
      data: countWithRole("data"),
      ingest: countWithRole("ingest"),
      master: masters,
      remote_cluster_client: 0,
      search: 0,
      warm: 0,
    },
    versions: [...new Set(versions)].sort(),
    ...selected(
      {
        ...processBody(total === 0 ? unknownProcess : known.own, total),
        fs: diskBody(nodes, known.nodeStats),
        plugins: [],
        network_types: { transport_types: {}, http_types: {} },
        discovery_types: {},
        packaging_types: soleKind({ type: "unknown" }, total),
        ingest: { number_of_pipelines: 0, processor_stats: {} },
      },
      known.metrics,
    ),
  };
}

/** Returns a list of kinds of nodes, in which all nodes have the same kind. */
function soleKind(kind: object, nodesCount: number): readonly object[] {
  return nodesCount === 0 ? [] : [{ ...kind, count: nodesCount }];
}

function processBody(own: ProcessStats, nodesCount: number): object {
  const { processorsCount, memory, files, heap } = own;
  const { openCount } = files;
  const runtime = {
    version: process.versions.node,
    vm_name: "none",
    vm_version: process.versions.node,
    vm_vendor: "none",
    bundled_jdk: false,
    using_bundled_jdk: false,
  };
  return {
    os: {
      available_processors: processorsCount,
      allocated_processors: processorsCount,
      names: soleKind({ name: "Linux" }, nodesCount),
      pretty_names: soleKind({ pretty_name: "Linux" }, nodesCount),
      mem: {
        total_in_bytes: memory.totalBytes,
        free_in_bytes: memory.freeBytes,
        used_in_bytes: memory.totalBytes - memory.freeBytes,
        free_percent: nodesCount === 0 ? 0 : 100 - memory.usedPercent,
        used_percent: memory.usedPercent,
      },
    },
    process: {
      cpu: { percent: own.cpuPercent },
      open_file_descriptors: { min: openCount, max: openCount, avg: openCount },
    },
    jvm: {
      max_uptime_in_millis: own.uptimeMs,
      // There is no JVM, but clients read the first entry.
      versions: soleKind(runtime, nodesCount),
      mem: { heap_used_in_bytes: heap.usedBytes, heap_max_in_bytes: heap.maxBytes },
      threads: 0,
    },
  };
}

function diskBody(nodes: readonly ListedNode[], stats: NodeStatsById): object {
  let total = 0;
  let free = 0;
  for (const { id } of nodes) {
    const { disk_total_bytes: size = 0, disk_used_bytes: used = 0 } = stats.get(id) ?? {};
    total += size;
    free += size - used;
  }
  return {
    total_in_bytes: total,
    free_in_bytes: free,
    available_in_bytes: free,
    cache_reserved_in_bytes: 0,
  };
}
