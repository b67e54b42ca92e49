/**
 * `/_nodes`: masters, and the nodes that have registered with them. The response has all details of
 * the responding master, but only the registration data of other nodes. Unknown values are 0 or
 * empty instead of absent, because clients expect the fields.
 */
import { arch, release } from "node:os";
import { getHeapSpaceStatistics } from "node:v8";

import type { ClusterState } from "../../../../common/model/model.js";
import { httpBodyBytesMax, nodeBodyBytesMax } from "../../../../common/rest/limits.js";
import { joinedMembers } from "../responses/joined-properties.js";
import { LazyJson, type Member, type Step } from "../../../../common/rest/lazy-json.js";
import { distributionName } from "../responses/machine-stats.js";
import { namesIn } from "../requests/metric-selection.js";
import { featureMetrics, nodeFeatures } from "../responses/node-features.js";
import {
  attributesOf,
  listedNodes,
  selectNodes,
  versionOf,
  type ListedNode,
} from "../responses/node-list.js";
import { durationMsOf, type Query } from "../../../../common/rest/parameters.js";
import { measureProcess, type ProcessStats } from "../responses/process-stats.js";
import {
  readRoute,
  type ApiRoute,
  type HttpDeps,
  type ReadRequest,
  type RouteResponse,
} from "../../rest/route.js";
import {
  all,
  listOf,
  mapOf,
  object,
  outcomeCountsSchema,
  responseBody,
  text,
  type Schema,
} from "../../rest/schema.js";
import { shownSettings } from "../responses/settings.js";
import { clusterSettings, settingValue } from "../../../../common/model/settings-table.js";
import { httpAddressFinder, type HttpAddressOf } from "../responses/http-addresses.js";
import { isLimited } from "../../../../common/security/access/callers.js";

export const nodeHead: Readonly<Record<string, Schema>> = {
  ...all(text, "name transport_address host ip"),
  roles: listOf(text),
  attributes: mapOf(text),
};

/** Describes a body from {@link nodesResponse}, in which each node has these members. */
export function nodesSchema(members: Readonly<Record<string, Schema>>): Schema {
  return object({ _nodes: outcomeCountsSchema, cluster_name: text, nodes: mapOf(object(members)) });
}

export const nodeRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: [
      "/_nodes",
      "/_nodes/:nodeId",
      "/_nodes/:nodeId/:metrics",
      "/_nodes/:nodeId/info/:metrics",
    ],
    summary: "Name, address, roles and version of nodes",
    hasStats: true,
    parameters: ["timeout", "flat_settings"],
    response: responseBody(
      "Nodes",
      nodesSchema({ ...nodeHead, version: text, build_type: text, build_hash: text }),
    ),
    respond: async (request, deps) => {
      const { nodes: given, metrics: requested } = selectionOf(request);
      const metrics = isLimited(request.context.caller)
        ? requested.filter((one) => one === "http")
        : requested;
      // For other sections, `_local` is the master, because only that has their details.
      const isOwnAddress = given === "_local" && metrics.join() === "http";
      const expression = (isOwnAddress ? request.entryPoint.nodeId : undefined) ?? given;
      const features = nodeFeatures(metrics);
      const context: SectionContext = {
        deps,
        state: request.view.state,
        query: request.query,
        httpAddressOf: httpAddressFinder(request, deps.self),
        process: await measureProcess(deps),
        distribution: await distributionName(),
      };
      return nodesResponse(request, deps, expression, (node) => {
        const sections = Object.entries(infoSections).filter(([metric]) =>
          metrics.includes(metric),
        );
        const members: Member[] = [
          ...Object.entries(headOf(node)),
          ["version", settingValue(context.state.settings, clusterSettings.reportedVersion)],
          ["build_type", "quidditch-master"],
          ["build_hash", versionOf(node, deps.self)],
          ...(metrics.includes("indices") ? [["total_indexing_buffer", 0] as const] : []),
          ...sections.flatMap(([metric, toBody]) => {
            const body = toBody(node, context);
            return body === undefined ? [] : [[metric, body] as const];
          }),
        ];
        return [...joinedMembers(members), ...features];
      });
    },
  }),
];

/**
 * In `/_nodes/{names}`, the names select response sections (metrics) if all are known metrics, and
 * otherwise nodes. As in OpenSearch, an unknown metric is not an error.
 */
function selectionOf({ part }: ReadRequest): {
  readonly nodes: string;
  readonly metrics: readonly string[];
} {
  const [first, second] = [part("nodeId"), part("metrics")];
  const names = namesIn(first);
  if (second === "" && names.length > 0 && names.every((name) => infoMetrics.includes(name))) {
    return { nodes: "", metrics: names };
  }
  const metrics = namesIn(second);
  return {
    nodes: first,
    metrics: metrics.every((name) => name === "_all") ? infoMetrics : metrics,
  };
}

/** @throws MasterError `invalid_argument` */
export async function nodesResponse(
  { view, query, slicer }: Pick<ReadRequest, "view" | "query" | "slicer">,
  deps: HttpDeps,
  expression: string,
  toMembers: (node: ListedNode) => readonly Step[],
): Promise<RouteResponse> {
  // `timeout` is only validated, because this master does not call other nodes.
  durationMsOf(query, "timeout");
  const nodes = await slicer.runAll(selectNodes(listedNodes(view, deps), expression));
  function* bodies(): Generator<Step, undefined> {
    for (const node of nodes) yield [node.id, new LazyJson("{}", toMembers(node))];
  }
  const { length: total } = nodes;
  return {
    body: new LazyJson("{}", [
      ["_nodes", { total, successful: total, failed: 0 }],
      ["cluster_name", view.state.clusterName],
      ["nodes", new LazyJson("{}", bodies())],
    ]),
  };
}

export function headOf({ id, address, host, roles, record }: ListedNode): object {
  return {
    name: id,
    transport_address: address,
    host,
    ip: host,
    roles,
    attributes: attributesOf(record),
  };
}

interface SectionContext {
  readonly deps: HttpDeps;
  readonly state: ClusterState;
  readonly query: Query;
  readonly httpAddressOf: HttpAddressOf;
  readonly process: ProcessStats;
  readonly distribution: string;
}

type Section = (node: ListedNode, context: SectionContext) => object | undefined;

/**
 * Reported only for compatibility: masters have no refresh interval, but measure their statistics
 * for each request.
 */
const refreshInterval = { refresh_interval_in_millis: 1000 };

const infoSections: Readonly<Record<string, Section>> = {
  settings: ({ id, record }, { state, query }) => {
    const labels = Object.entries(attributesOf(record));
    const flat = {
      "cluster.name": state.clusterName,
      "node.name": id,
      ...Object.fromEntries(labels.map(([name, value]) => [`node.attr.${name}`, value])),
      "path.home": "",
      "path.logs": "",
      "client.type": "node",
      "http.type": "http",
      "transport.type": "grpc",
    };
    return shownSettings(flat, query);
  },
  os: ({ isSelf }, { process: { processorsCount }, distribution }) => ({
    ...refreshInterval,
    name: "Linux",
    pretty_name: isSelf ? distribution : "Linux",
    arch: isSelf ? (javaArchNames[arch()] ?? arch()) : "unknown",
    version: isSelf ? release() : "unknown",
    available_processors: isSelf ? processorsCount : 0,
    allocated_processors: isSelf ? processorsCount : 0,
  }),
  process: ({ isSelf }) => ({ ...refreshInterval, id: isSelf ? process.pid : 0, mlockall: false }),
  // Describes Node.js in the fields that OpenSearch uses for its Java virtual machine.
  jvm: ({ isSelf }, { deps, process: own }) => ({
    pid: isSelf ? process.pid : 0,
    version: isSelf ? process.versions.node : "unknown",
    vm_name: "V8",
    vm_version: isSelf ? process.versions.v8 : "unknown",
    vm_vendor: "Node.js",
    bundled_jdk: false,
    using_bundled_jdk: null,
    mem: {
      heap_init_in_bytes: 0,
      heap_max_in_bytes: isSelf ? own.heap.maxBytes : 0,
      non_heap_init_in_bytes: 0,
      non_heap_max_in_bytes: 0,
      direct_max_in_bytes: 0,
    },
    gc_collectors: isSelf ? ["Scavenger", "Mark-Compact"] : [],
    memory_pools: isSelf ? getHeapSpaceStatistics().map(({ space_name: name }) => name) : [],
    using_compressed_ordinary_object_pointers: "unknown",
    input_arguments: isSelf ? process.execArgv : [],
    start_time_in_millis: isSelf ? Math.round(deps.clock.wallMs() - own.uptimeMs) : 0,
  }),
  transport: ({ address }) => ({
    bound_address: [address],
    publish_address: address,
    profiles: {},
  }),
  // Clients that discover nodes only use those with an HTTP address.
  http: (node, { httpAddressOf }) => {
    const address = httpAddressOf(node);
    if (address === undefined) return undefined;
    return {
      bound_address: [address],
      publish_address: address,
      max_content_length_in_bytes: node.isSelf ? httpBodyBytesMax : nodeBodyBytesMax,
    };
  },
};

const infoMetrics: readonly string[] = [...Object.keys(infoSections), ...featureMetrics, "indices"];

const javaArchNames: Readonly<Record<string, string>> = { x64: "amd64", arm64: "aarch64" };
