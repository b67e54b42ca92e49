/**
 * `/_nodes/stats`: load, memory and disks of nodes, and statistics of their copies, measured by
 * this master (`own`) or reported by data nodes.
 */
import { MasterError } from "../../../../common/base/errors.js";
import type { DataNode__Output } from "../../../../common/generated/quidditch/master/DataNode.js";
import { isActive, type ShardRecord } from "../../../../common/model/model.js";
import { emptyStats, sumsByNode, type ShardStatsByIndex } from "../../rest/stats.js";
import { hasFields, indexMetrics, IndexStatistics } from "../responses/index-statistics.js";
import { joinedMembers } from "../responses/joined-properties.js";
import { LazyJson, type Member, type Step } from "../../../../common/rest/lazy-json.js";
import { measureMachine } from "../responses/machine-stats.js";
import { selectMetrics } from "../requests/metric-selection.js";
import { listedNodes, selectNodes } from "../responses/node-list.js";
import {
  nodeMetrics,
  nodeStatistics,
  unknownNode,
  type NodeMeasures,
} from "../responses/node-statistics.js";
import { measureProcess } from "../responses/process-stats.js";
import {
  readRoute,
  type ApiRoute,
  type HttpDeps,
  type ReadRequest,
  type RouteResponse,
} from "../../rest/route.js";
import { count, disk, listOf, object, open, responseBody } from "../../rest/schema.js";
import { copiesByNode } from "../responses/shard-routing.js";
import { headOf, nodeHead, nodesResponse, nodesSchema } from "./nodes.js";

export const nodeStatsRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: [
      "/_nodes/stats",
      "/_nodes/stats/:metric",
      "/_nodes/stats/:metric/:index_metric",
      "/_nodes/:nodeId/stats",
      "/_nodes/:nodeId/stats/:metric",
      "/_nodes/:nodeId/stats/:metric/:index_metric",
    ],
    summary: "Load, memory and disks of nodes",
    hasStats: true,
    parameters: [
      "timeout",
      "level",
      "fields",
      "types",
      "groups",
      "completion_fields",
      "fielddata_fields",
      "include_segment_file_sizes",
      "include_all",
      "top",
    ],
    response: responseBody(
      "NodesStats",
      nodesSchema({
        ...nodeHead,
        timestamp: count,
        "indices?": open,
        "os?": open,
        "process?": open,
        "jvm?": open,
        "fs?": object({ total: disk, data: listOf(disk) }),
      }),
    ),
    respond: statsResponse,
  }),
];

async function statsResponse(request: ReadRequest, deps: HttpDeps): Promise<RouteResponse> {
  const { query, context } = request;
  const metrics = selectMetrics(request.part("metric"), nodeMetrics);
  const ofIndices = selectIndexMetrics(request, metrics);
  const level = query["level"]?.toLowerCase() ?? "node";
  const nodes = request.part("nodeId");
  if (ofIndices !== undefined && !["node", "indices", "shards"].includes(level)) {
    return unknownLevelResponse(request, deps, level);
  }
  const stats = await deps.stats.nodes(context);
  const own: NodeMeasures = {
    process: await measureProcess(deps),
    machine: await measureMachine(deps.self.dataDirectory),
    connections: await deps.connections(),
  };
  const indices = ofIndices && (await indicesOfNodes(request, deps, { metrics: ofIndices, level }));
  const timestamp = deps.clock.wallMs();
  const statistics = nodeStatistics(metrics, timestamp);
  return nodesResponse(request, deps, nodes, (node) => [
    ...joinedMembers(Object.entries({ timestamp, ...headOf(node), ip: node.address })),
    ...(indices === undefined ? [] : [indices(node.id)]),
    ...(node.isSelf
      ? statistics.ofSelf(own)
      : statistics.ofOther(reportedMeasures(stats.get(node.id)))),
  ]);
}

function selectIndexMetrics(
  { part }: ReadRequest,
  metrics: readonly string[],
): readonly string[] | undefined {
  const given = part("index_metric");
  const isAll = metrics.length === nodeMetrics.length;
  if (given !== "" && (isAll || !metrics.includes("indices"))) {
    const text = `request contains index metrics [${given}]; use them only with the metric [indices]`;
    throw new MasterError("invalid_argument", text);
  }
  if (!metrics.includes("indices")) return undefined;
  return selectMetrics(given, indexMetrics, "index metric");
}

/** Reports an unknown `level` as a failure of each selected node, as OpenSearch does. */
async function unknownLevelResponse(
  { view, part, slicer }: ReadRequest,
  deps: HttpDeps,
  level: string,
): Promise<RouteResponse> {
  const nodes = await slicer.runAll(selectNodes(listedNodes(view, deps), part("nodeId")));
  const failures = nodes.map(({ id }) => ({
    type: "failed_node_exception",
    reason: `Failed node [${id}]`,
    node_id: id,
    caused_by: {
      type: "illegal_argument_exception",
      reason: `unknown level [${level}]; use one of [node, indices, shards]`,
    },
  }));
  const { length: failed } = failures;
  const participants = { total: failed, successful: 0, failed, failures };
  return { body: { _nodes: participants, cluster_name: view.state.clusterName, nodes: {} } };
}

function reportedMeasures(node: DataNode__Output | undefined): NodeMeasures {
  const { disk_total_bytes: totalBytes = 0, disk_used_bytes: usedBytes = 0 } = node ?? {};
  const freeBytes = totalBytes - usedBytes;
  const cpuPercent = Math.round(node?.cpu_percent ?? 0);
  return {
    ...unknownNode,
    process: { ...unknownNode.process, cpuPercent, disk: { totalBytes, freeBytes } },
  };
}

/**
 * Returns a function that builds the field `indices` of a node: the totals of its copies and,
 * depending on `level`, the statistics of each index or shard.
 */
async function indicesOfNodes(
  { view: { state }, query, slicer, context }: ReadRequest,
  deps: HttpDeps,
  { metrics, level }: { readonly metrics: readonly string[]; readonly level: string },
): Promise<(nodeId: string) => Member> {
  const known = await deps.stats.shardsOf(state.indices.values(), context);
  const sums = await slicer.runAll(sumsByNode(state.indices.values(), known));
  const hasCopies = state.indices.size > 0;
  const statistics = new IndexStatistics(metrics, { hasCopies, hasFields: hasFields(query) });
  const copies =
    level === "node"
      ? undefined
      : await slicer.runAll(copiesByNode(state.indices.sortedValues(), []));
  const toBody = level === "shards" ? shardBodies : indexBody;
  return (nodeId) => {
    const members: Step[] = [...statistics.ofNode(sums.get(nodeId) ?? emptyStats)];
    if (copies !== undefined) {
      const { names, shards } = copies.shardsOn(nodeId);
      const byIndex = Map.groupBy(shards, (_, at) => names[at] ?? "");
      const details = [...byIndex].map(([name, ofIndex]): Member => {
        return [name, toBody(ofIndex, { nodeId, known: known.get(name), statistics })];
      });
      members.push([level, new LazyJson("{}", details)]);
    }
    return ["indices", new LazyJson("{}", members)];
  };
}

interface IndexOnNode {
  readonly nodeId: string;
  readonly known: ReturnType<ShardStatsByIndex["get"]>;
  readonly statistics: IndexStatistics;
}

function indexBody(
  shards: readonly ShardRecord[],
  { nodeId, known, statistics }: IndexOnNode,
): LazyJson {
  const sum = { docsCount: 0, bytes: 0 };
  for (const { number, copies } of shards) {
    if (!copies.some((copy) => copy.nodeId === nodeId && isActive(copy))) continue;
    const { docsCount, bytes } = known?.get(number) ?? emptyStats;
    sum.docsCount += docsCount;
    sum.bytes += bytes;
  }
  return new LazyJson("{}", statistics.ofNode(sum));
}

function shardBodies(
  shards: readonly ShardRecord[],
  { nodeId, known, statistics }: IndexOnNode,
): LazyJson {
  const bodies = shards.flatMap((shard) =>
    statistics
      .ofShard(shard, known?.get(shard.number) ?? emptyStats)
      .filter(([id]) => id === nodeId)
      .map(([, body]): Member => ["", new LazyJson("{}", [[String(shard.number), body]])]),
  );
  return new LazyJson("[]", bodies);
}
