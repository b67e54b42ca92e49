/**
 * `/_cat/allocation`: the number of shard copies on each data node, and the disk usage
 * that the node reports.
 */
import { clusterHealth } from "../../../state/health.js";
import { isActive } from "../../../../common/model/model.js";
import { listed, Quantity, right, tableRoute, type Row } from "../responses/cat-table.js";
import type { ShardStatsByIndex } from "../../rest/stats.js";
import { listedNodes, selectNodes } from "../responses/node-list.js";
import type { ApiRoute, ReadRequest } from "../../rest/route.js";

export const catAllocation: ApiRoute = tableRoute({
  paths: ["/_cat/allocation", "/_cat/allocation/:nodes"],
  summary: "Shard count and disk usage of each data node",
  parameters: ["nodes"],
  columns: [
    right("shards s: number of shards on node"),
    right("disk.indices di diskIndices: disk space used by shards"),
    right("disk.used du diskUsed: used disk space"),
    right("disk.avail da diskAvail: free disk space"),
    right("disk.total dt diskTotal: size of the disk"),
    right("disk.percent dp diskPercent: percentage of disk used"),
    "host h: host of the node",
    "ip: address of the node",
    "node n: name of the node",
  ],
  find: async (request, deps) => {
    const { view, context, part } = request;
    const stats = await deps.stats.nodes(context);
    const usage = await request.slicer.runAll(
      usageByNode(request, await deps.stats.shards(context)),
    );
    const dataNodes = listedNodes(view, deps).filter(({ roles }) => roles.includes("data"));
    const selected = await request.slicer.runAll(selectNodes(dataNodes, part("nodes")));
    const rows = selected.map(({ id, host }): Row => {
      const { copiesCount = 0, bytes = 0 } = usage.get(id) ?? {};
      const { disk_total_bytes: total, disk_used_bytes: used = 0 } = stats.get(id) ?? {};
      return {
        shards: copiesCount,
        host,
        ip: host,
        node: id,
        "disk.indices": new Quantity("bytes", bytes),
        ...(total === undefined || total === 0
          ? {}
          : {
              "disk.used": new Quantity("bytes", used),
              "disk.avail": new Quantity("bytes", total - used),
              "disk.total": new Quantity("bytes", total),
              "disk.percent": Math.floor((100 * used) / total),
            }),
      };
    });
    const { unassignedShards } = clusterHealth(view.state);
    const unassigned = { shards: unassignedShards, node: "UNASSIGNED" };
    return listed(unassignedShards > 0 ? [...rows, unassigned] : rows);
  },
});

interface NodeUsage {
  readonly copiesCount: number;
  readonly bytes: number;
}

function* usageByNode(
  { view: { state } }: ReadRequest,
  stats: ShardStatsByIndex,
): Generator<undefined, ReadonlyMap<string, NodeUsage>> {
  // The sums of a node are in two arrays, at the index that `positions` has for the node, because
  // V8 updates a number in an array without allocating memory.
  const positions = new Map<string, number>();
  const copiesCounts: number[] = [];
  const bytes: number[] = [];
  for (const { name, shards } of state.indices.values()) {
    const sizes = stats.get(name);
    for (const { number, copies } of shards) {
      for (const copy of copies) {
        if (copy.state === "UNASSIGNED") continue;
        const { size } = positions;
        const at = positions.get(copy.nodeId) ?? size;
        if (at === size) positions.set(copy.nodeId, at);
        copiesCounts[at] = (copiesCounts[at] ?? 0) + 1;
        const copyBytes = isActive(copy) ? (sizes?.bytesOf(number) ?? 0) : 0;
        bytes[at] = (bytes[at] ?? 0) + copyBytes;
      }
    }
    yield;
  }
  const usage = new Map<string, NodeUsage>();
  for (const [nodeId, at] of positions) {
    usage.set(nodeId, { copiesCount: copiesCounts[at] ?? 0, bytes: bytes[at] ?? 0 });
  }
  return usage;
}
