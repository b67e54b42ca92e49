/** A drill that leaves uneven primaries for the final check, and then allows balancing again. */
import { primaryOf } from "../../../../src/common/model/model.js";
import { allowRebalanceKey } from "../balance.js";
import type { Scene } from "../scene.js";
import { untilIdle } from "./shared-steps.js";

const filterKey = "index.routing.allocation.require._name";

/**
 * An unassigned primary bars balancing. Its start ends the bar without a change of the cluster
 * settings, after which the planner would check all indices anyway.
 */
export async function barBalancing(scene: Scene): Promise<void> {
  const changes = [
    { key: "cluster.routing.rebalance.enable", value: "all" },
    { key: allowRebalanceKey, value: scene.config.allowRebalance },
  ];
  await scene.call("UpdateClusterSettings", { changes });
  const settings = { number_of_shards: 1, number_of_replicas: 0, custom: { [filterKey]: "none" } };
  await scene.call("CreateIndex", { index_name: "bar1", settings, wait_for_active_shards: 0 });
  await scene.createIndex("uneven6", 1);
  await untilIdle(scene);
  for (const shard of scene.state.indices.get("uneven6")?.shards ?? []) {
    const primaryNodeId = primaryOf(shard)?.nodeId ?? "";
    if (shard.copies.every(({ nodeId }) => nodeId >= primaryNodeId)) continue;
    const commands = [{ swap_primary: { index_name: "uneven6", shard_id: shard.number } }];
    await scene.call("Reroute", { commands, owner: "eve" });
  }
  await untilIdle(scene);
  const patch = { custom: { [filterKey]: null } };
  await scene.propose({ kind: "index.settings", name: "bar1", patch });
}
