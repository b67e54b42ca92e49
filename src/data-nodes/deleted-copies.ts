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

/** Reads each shard once, because thousands of deleted indices can have the same name. */
export function deletedCopiesOn(
  view: ClusterView,
  nodeId: string,
  held: HeldShards,
): ReportedShard[] {
  const copies: ReportedShard[] = [];
  for (const [indexName, uuids] of view.load(nodeId).deleted) {
    const numbers = new Set<number>();
    for (const uuid of uuids) {
      const holders = view.state.tombstones.get(uuid)?.holders ?? {};
      for (const number of ownValue(holders, nodeId) ?? []) numbers.add(number);
    }
    for (const number of numbers) {
      for (const entry of held.of(shardKey(indexName, number))) {
        // Go data nodes report an empty UUID.
        if (entry.indexUuid === "" || uuids.has(entry.indexUuid)) copies.push(entry);
      }
    }
  }
  return copies;
}
