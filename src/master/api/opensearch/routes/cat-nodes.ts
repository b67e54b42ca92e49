/**
 * `/_cat/nodes`, `/_cat/master` and `/_cat/nodeattrs`: masters, and the nodes that have registered
 * with them, such as data nodes.
 */
import type { DataNode__Output } from "../../../../common/generated/quidditch/master/DataNode.js";
import type { DiskStats } from "../../../placement/view/leader-stats.js";
import { statisticColumns } from "../responses/cat-statistics.js";
import {
  Figure,
  left,
  listed,
  Quantity,
  right,
  tableRoute,
  type Cell,
  type Column,
} from "../responses/cat-table.js";
import {
  attributesOf,
  listedNodes,
  portOf,
  versionOf,
  type ListedNode,
} from "../responses/node-list.js";
import { httpAddressFinder } from "../responses/http-addresses.js";
import { measureProcess, type ProcessStats } from "../responses/process-stats.js";
import type { ApiRoute, HttpDeps } from "../../rest/route.js";

interface NodeRow {
  readonly node: ListedNode;
  /**
   * Statistics that the node has reported, undefined for masters and for data nodes that the leader
   * does not know.
   */
  readonly stats: DataNode__Output | undefined;
  /** Defined only in the row of the responding master. */
  readonly own: ProcessStats | undefined;
  readonly self: HttpDeps["self"];
  readonly httpAddress: string | undefined;
  /** Current cluster time: the wall clock that the timestamps in the state use. */
  readonly nowMs: number;
}

function ofProcess(cellOf: (stats: ProcessStats) => number): (row: NodeRow) => number {
  return ({ own }) => (own === undefined ? 0 : cellOf(own));
}

function bytesOfProcess(cellOf: (stats: ProcessStats) => number): (row: NodeRow) => Quantity {
  const valueOf = ofProcess(cellOf);
  return (row) => new Quantity("bytes", valueOf(row));
}

function loadColumn(names: string, at: 0 | 1 | 2, minutes: string): Column<NodeRow> {
  const valueOf = ofProcess(({ loads }) => loads[at]);
  return right(`${names}: load average over ${minutes}`, (row) => withTwoDecimals(valueOf(row)));
}

function withTwoDecimals(value: number): Figure {
  return new Figure(value, value.toFixed(2));
}

/** Leaves the cell empty if the disk usage is unknown: 0 free bytes would look like a full disk. */
function ofDisk(cellOf: (disk: DiskStats) => Cell): (row: NodeRow) => Cell {
  return (row) => {
    const disk = diskOf(row);
    return disk === undefined ? null : cellOf(disk);
  };
}

function diskOf({ stats, own }: NodeRow): DiskStats | undefined {
  if (own?.disk !== undefined) {
    const { totalBytes, freeBytes } = own.disk;
    return { totalBytes, usedBytes: totalBytes - freeBytes };
  }
  const { disk_total_bytes: totalBytes = 0, disk_used_bytes: usedBytes = 0 } = stats ?? {};
  return totalBytes === 0 ? undefined : { totalBytes, usedBytes };
}

export const catNodes: ApiRoute = tableRoute<NodeRow>({
  paths: ["/_cat/nodes"],
  summary: "Masters and registered nodes",
  parameters: ["full_id"],
  columns: [
    left("id id nodeId: unique node id", ({ node }) => node.id),
    left("pid p: process ID", ({ node }) => (node.isSelf ? process.pid : 0)),
    left("ip i: address", ({ node }) => node.host),
    left("port po: port of the gRPC API", ({ node }) => portOf(node)),
    left("http_address http: address of the REST API", (row) => row.httpAddress ?? "-"),
    left("version v: version of the program", ({ node, self }) => versionOf(node, self)),
    left("type t: never set", () => "unknown"),
    left("build b: version of the program", ({ node, self }) => versionOf(node, self)),
    left("jdk j: never set", () => "unknown"),
    right(
      "disk.total dt diskTotal: size of the disk",
      ofDisk(({ totalBytes }) => new Quantity("bytes", totalBytes)),
    ),
    right(
      "disk.used du diskUsed: used disk space",
      ofDisk(({ usedBytes }) => new Quantity("bytes", usedBytes)),
    ),
    right(
      "disk.avail d da disk diskAvail: free disk space",
      ofDisk(({ totalBytes, usedBytes }) => new Quantity("bytes", totalBytes - usedBytes)),
    ),
    right(
      "disk.used_percent dup diskUsedPercent: percentage of disk used",
      ofDisk(({ totalBytes, usedBytes }) => withTwoDecimals((100 * usedBytes) / totalBytes)),
    ),
    right(
      "heap.current hc heapCurrent: used heap",
      bytesOfProcess(({ heap }) => heap.usedBytes),
    ),
    right(
      "heap.percent hp heapPercent: percentage of heap used",
      ofProcess(({ heap }) => heap.usedPercent),
    ),
    right(
      "heap.max hm heapMax: maximum heap",
      bytesOfProcess(({ heap }) => heap.maxBytes),
    ),
    right(
      "ram.current rc ramCurrent: used memory of the machine",
      bytesOfProcess(({ memory }) => memory.totalBytes - memory.freeBytes),
    ),
    right(
      "ram.percent rp ramPercent: percentage of memory used",
      ofProcess(({ memory }) => memory.usedPercent),
    ),
    right(
      "ram.max rm ramMax: memory of the machine",
      bytesOfProcess(({ memory }) => memory.totalBytes),
    ),
    right(
      "file_desc.current fdc fileDescriptorCurrent: open files",
      ofProcess(({ files }) => files.openCount),
    ),
    right(
      "file_desc.percent fdp fileDescriptorPercent: percentage of file limit used",
      ofProcess(({ files }) => Math.floor((100 * files.openCount) / Math.max(1, files.maxCount))),
    ),
    right(
      "file_desc.max fdm fileDescriptorMax: maximum number of open files",
      ofProcess(({ files }) => files.maxCount),
    ),
    right("cpu cpu: CPU usage in percent", ({ own, stats }) => {
      return own?.cpuPercent ?? Math.round(stats?.cpu_percent ?? 0);
    }),
    loadColumn("load_1m l", 0, "1 minute"),
    loadColumn("load_5m l", 1, "5 minutes"),
    loadColumn("load_15m l", 2, "15 minutes"),
    right("uptime u: time since the start", ({ own, node, nowMs }) => {
      const startedMs = node.record?.joinedAtMs ?? nowMs;
      return new Quantity("ms", own?.uptimeMs ?? Math.max(0, nowMs - startedMs));
    }),
    left("node.role r role nodeRole: m for masters, d for data, i for ingest, or -", ({ node }) => {
      const letters = node.roles.map((role) => roleLetters[role] ?? "");
      return letters.sort().join("") || "-";
    }),
    {
      ...left<NodeRow>("node.roles: names of the roles, or -", ({ node }) => {
        return node.roles.filter((role) => role !== "master").join(",") || "-";
      }),
      aliases: ["rs", "all roles"],
    },
    left("cluster_manager cm m master: * for the leader", ({ node }) =>
      node.isLeader ? "*" : "-",
    ),
    left("name n: name of the node", ({ node }) => node.id),
    ...statisticColumns<NodeRow>(
      [
        ...(["completion", "fielddata", "query_cache", "query_cache_use"] as const),
        ...(["request_cache", "flush", "get", "indexing", "merges", "refresh", "script"] as const),
        ...(["search", "point_in_time", "segments", "suggest"] as const),
      ],
      () => true,
    ),
    {
      ...left<NodeRow>("status: health of a registered node", ({ node }) => node.record?.status),
      isExtra: true,
    },
  ],
  defaultColumns: [
    "ip",
    "heap.percent",
    "ram.percent",
    "cpu",
    "load_1m",
    "load_5m",
    "load_15m",
    "node.role",
    "node.roles",
    "cluster_manager",
    "name",
  ],
  find: async (request, deps) => {
    const [{ view, context }, { self, controlPlane }] = [request, deps];
    const httpAddressOf = httpAddressFinder(request, self);
    const reported = await deps.stats.nodes(context);
    const own = await measureProcess(deps);
    const nodes = listedNodes(view, deps);
    const nowMs = controlPlane.nowMs();
    return function* (): Generator<NodeRow, undefined> {
      for (const node of nodes) {
        const stats = node.isSelf ? own : undefined;
        yield {
          node,
          stats: reported.get(node.id),
          own: stats,
          self,
          nowMs,
          httpAddress: httpAddressOf(node),
        };
      }
    };
  },
});

export const catMaster: ApiRoute = tableRoute({
  paths: ["/_cat/cluster_manager", "/_cat/master"],
  summary: "The current leader",
  columns: ["id: node id", "host h: host name", "ip: address", "node n: name of the node"],
  find: ({ view }, deps) => {
    const leaders = listedNodes(view, deps).filter(({ isLeader }) => isLeader);
    return listed(leaders.map(({ id, host }) => ({ id, host, ip: host, node: id })));
  },
});

export const catNodeAttributes: ApiRoute = tableRoute({
  paths: ["/_cat/nodeattrs"],
  summary: "Labels of registered nodes",
  columns: [
    "node name: node name",
    "id id nodeId: ID of the node",
    "pid p: process ID",
    "host h: host name",
    "ip i: address",
    "port po: port of the gRPC API",
    "attr attr.name: name of the label",
    "value attr.value: value of the label",
  ],
  defaultColumns: ["node", "host", "ip", "attr", "value"],
  find: ({ view }, deps) =>
    listed(
      listedNodes(view, deps).flatMap((node) => {
        const { id, host, record } = node;
        const common = { node: id, id, pid: 0, host, ip: host, port: portOf(node) };
        const labels = record === undefined ? [] : Object.entries(attributesOf(record));
        return labels.map(([attr, value]) => ({ ...common, attr, value }));
      }),
    ),
});

const roleLetters: Readonly<Record<string, string>> = { data: "d", ingest: "i", master: "m" };
