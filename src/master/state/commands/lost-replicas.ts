/** The command that lets a primary serve without its lost replicas (indices/lost-replicas.ts). */
import { list, natural, object } from "../../../common/model/codec.js";
import { type ShardRef, shardRefFields } from "../../../common/model/model.js";
import { type Draft, findShard, inEpoch, shardRejection, versionConflict } from "../draft.js";
import { withOutdated } from "../indices/lost-replicas.js";
import { activePrimary } from "../indices/shard-copies.js";
import { accepted, doneItems, isRejection, type ItemResult, rejected } from "../outcome.js";
import { versionedShardsProblem } from "../validation.js";
import { introducedBy } from "../versions.js";
import type { CommandTable } from "./definition.js";

export interface OutdatedItem extends ShardRef {
  /** The node of the primary has responded since the shard got this version. */
  readonly expectedShardVersion: number;
}

/** Removes the lost replicas of some shards from their in-sync sets. */
export interface ShardOutdated {
  readonly kind: "shard.outdated";
  readonly epoch: number;
  readonly items: readonly OutdatedItem[];
}

const itemCodec = object<OutdatedItem>({ ...shardRefFields, expectedShardVersion: natural });

export const lostReplicaCommands: CommandTable<ShardOutdated> = {
  "shard.outdated": {
    codec: { epoch: natural, items: list(itemCodec) },
    validate: versionedShardsProblem,
    apply: inEpoch((draft, { items }) => doneItems(items.map((item) => outdate(draft, item)))),
    since: introducedBy("lostReplicas", "removing lost replicas from the in-sync set"),
  },
};

function outdate(draft: Draft, item: OutdatedItem): ItemResult {
  const found = findShard(draft, item);
  if (isRejection(found)) return rejected(found);
  const { index, shard } = found;
  const conflict = versionConflict(index, shard, item.expectedShardVersion);
  if (conflict !== undefined) return rejected(conflict);
  if (activePrimary(shard) === undefined)
    return rejected(shardRejection(found, "it has no active primary"));
  const after = withOutdated(shard);
  if (after !== shard) draft.setShard(index.name, after);
  return accepted;
}
