/**
 * The leader finds reported copies by the name of their index. A node can report another name than
 * the state has: after an index was renamed, or after a restore from before that.
 */
import type { ClusterState } from "../../../common/model/model.js";
import type { ReportedShard } from "../requests/data-node.js";

/** Returns the shards with the names that the state has for their UUIDs. */
export function withCurrentNames(
  state: ClusterState,
  shards: readonly ReportedShard[],
): readonly ReportedShard[] {
  let namesByUuid: ReadonlyMap<string, string> | undefined;
  const nameOf = ({ indexName, indexUuid }: ReportedShard): string => {
    if (state.indices.get(indexName)?.uuid === indexUuid) return indexName;
    const deletedName = state.tombstones.get(indexUuid)?.indexName;
    if (deletedName !== undefined) return deletedName;
    namesByUuid ??= new Map([...state.indices.values()].map(({ uuid, name }) => [uuid, name]));
    return namesByUuid.get(indexUuid) ?? indexName;
  };
  if (shards.every((shard) => nameOf(shard) === shard.indexName)) return shards;
  return shards.map((shard) => ({ ...shard, indexName: nameOf(shard) }));
}
