/** `/_cat/allocation`: copies and disk usage of the data nodes. */
import { clusterHealth } from "../../../state/health.js";
import { isActive } from "../../../state/model.js";
import { listed, Quantity, right, tableRoute, type Row } from "../cat-table.js";
import type { ShardFiguresByIndex } from "../figures.js";
import { listedNodes, selectNodes } from "../node-list.js";
import type { ApiRoute, ReadRequest } from "../route.js";

export const catAllocation: ApiRoute = tableRoute({
  paths: ["/_cat/allocation", "/_cat/allocation/:nodes"],
  summary: "Copies and disks of the data nodes",
  parameters: ["nodes"],
  columns: [
    right("shards s: number of shards on node"),
    right("disk.indices di diskIndices: size of these copies"),
    right("disk.used du diskUsed: used disk space"),
    right("disk.avail da diskAvail: free disk space"),
    right("disk.total dt diskTotal: size of the disk"),
    right("disk.percent dp diskPercent: used share of the disk"),
    ...["host h: host of the node", "ip: address of the node", "node n: name of the node"],
  ],
  defaultColumns: [
    ...["shards", "disk.indices", "disk.used", "disk.avail", "disk.total", "disk.percent"],
    ...["host", "ip", "node"],
  ],
  find: async (reading, deps) => {
    const { view, context, part } = reading;
    const figures = await deps.figures.nodes(context);
    const held = await reading.slicer.runAll(heldBy(reading, await deps.figures.shards(context)));
    const data = listedNodes(view, deps).filter(({ roles }) => roles.includes("data"));
    const rows = selectNodes(data, part("nodes")).map(({ id, host }): Row => {
      const { copiesCount = 0, bytes = 0 } = held.get(id) ?? {};
      const { disk_total_bytes: total, disk_used_bytes: used = 0 } = figures.get(id) ?? {};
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

interface Held {
  readonly copiesCount: number;
  readonly bytes: number;
}

function* heldBy(
  { view: { state } }: ReadRequest,
  figures: ShardFiguresByIndex,
): Generator<undefined, ReadonlyMap<string, Held>> {
  // Stores the sums in arrays, because a number in an array changes without an allocation.
  const positions = new Map<string, number>();
  const copiesCounts: number[] = [];
  const bytes: number[] = [];
  for (const { name, shards } of state.indices.values()) {
    const sizes = figures.get(name);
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
  const held = new Map<string, Held>();
  for (const [nodeId, at] of positions) {
    held.set(nodeId, { copiesCount: copiesCounts[at] ?? 0, bytes: bytes[at] ?? 0 });
  }
  return held;
}
