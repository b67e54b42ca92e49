/** Finds the copies of deleted indices in the report of a data node. */
import { ownValue } from "../base/own-value.js";
import { type ClusterView, shardKey } from "../placement/view/cluster-view.js";
import type { Tombstone } from "../state/model.js";
import type { ReportedShard } from "./data-node.js";
import type { HeldShards } from "./held-shards.js";
import { fits } from "./shard-fate.js";

export function copiesOfDeleted(
  { indexName, indexUuid, holders }: Tombstone,
  nodeId: string,
  held: HeldShards,
): ReportedShard[] {
  return (ownValue(holders, nodeId) ?? [])
    .flatMap((number) => held.of(shardKey(indexName, number)))
    .filter((entry) => fits(entry.indexUuid, indexUuid));
}

export function deletedCopiesOn(
  view: ClusterView,
  nodeId: string,
  held: HeldShards,
): ReportedShard[] {
  return [...view.load(nodeId).deleted.values()]
    .flatMap((uuids) => [...uuids].flatMap((uuid) => view.state.tombstones.get(uuid) ?? []))
    .flatMap((tombstone) => copiesOfDeleted(tombstone, nodeId, held));
}
