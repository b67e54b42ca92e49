/** `/_cat/health`: the health of the cluster in one row. */
import { clusterHealth } from "../../../state/health.js";
import { Figure, listed, right, tableRoute, timeCells } from "../responses/cat-table.js";
import type { ApiRoute } from "../../rest/route.js";

export const catHealth: ApiRoute = tableRoute({
  paths: ["/_cat/health"],
  summary: "Health of the cluster in one row",
  columns: [
    "epoch t time: seconds since 1970-01-01 00:00:00",
    "timestamp ts hms hhmmss: time of day in UTC",
    "cluster cl: name of the cluster",
    "status st: green, yellow or red",
    right("node.total nt nodeTotal: registered nodes"),
    right("node.data nd nodeData: data nodes"),
    right("discovered_cluster_manager dcm dm discovered_master: true if there is a leader"),
    { ...right("shards t sh shards.total shardsTotal: active copies"), formerName: "t.sh" },
    right("pri p shards.primary shardsPrimary: active primaries"),
    right("relo r shards.relocating shardsRelocating: relocating copies"),
    right("init i shards.initializing shardsInitializing: initializing copies"),
    right("unassign u shards.unassigned shardsUnassigned: unassigned copies"),
    right("pending_tasks pt pendingTasks: always 0, because changes are applied immediately"),
    right("max_task_wait_time mtwt maxTaskWaitTime: never set"),
    right("active_shards_percent asp activeShardsPercent: percentage of active copies"),
  ],
  find: ({ view: { state, leader } }, { clock }) => {
    const health = clusterHealth(state);
    const { totalShards, activeShards } = health;
    const percent = totalShards === 0 ? 100 : (100 * activeShards) / totalShards;
    return listed([
      {
        ...timeCells(clock),
        cluster: state.clusterName,
        status: health.status.toLowerCase(),
        "node.total": health.numberOfNodes,
        "node.data": health.numberOfDataNodes,
        discovered_cluster_manager: String(leader.nodeId !== ""),
        shards: activeShards,
        pri: health.activePrimaryShards,
        relo: health.relocatingShards,
        init: health.initializingShards,
        unassign: health.unassignedShards,
        pending_tasks: 0,
        max_task_wait_time: "-",
        active_shards_percent: new Figure(percent, `${percent.toFixed(1)}%`),
      },
    ]);
  },
});
