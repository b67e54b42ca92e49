/** Finds the copies of deleted indices in the report of a data node. */
import { ownValue } from "../../../common/base/own-value.js";
import { type ClusterView, shardKey } from "../../placement/view/cluster-view.js";
import type { Tombstone } from "../../../common/model/model.js";
import type { ReportedShard } from "../requests/data-node.js";
import type { HeldShards } from "../health/held-shards.js";
import { fits } from "../requests/keep-or-delete.js";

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
  const numbersOf = (uuid: string): readonly number[] =>
    ownValue(view.state.tombstones.get(uuid)?.holders ?? {}, nodeId) ?? [];
  const copies: ReportedShard[] = [];
  for (const [indexName, uuids] of view.load(nodeId).deleted) {
    for (const number of new Set([...uuids].flatMap(numbersOf))) {
      for (const entry of held.of(shardKey(indexName, number))) {
        // Go data nodes report an empty UUID.
        if (entry.indexUuid === "" || numbersOf(entry.indexUuid).includes(number))
          copies.push(entry);
      }
    }
  }
  return copies;
}
