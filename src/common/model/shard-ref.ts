/** References to shards, for records of nodes and for commands. */
import { type Codec, type Fields, natural, object, string } from "./codec.js";

/** Identifies a shard, even if its index is deleted and created again under the same name. */
export interface ShardRef {
  readonly indexName: string;
  /** Empty in reports of nodes that do not know UUIDs. */
  readonly indexUuid: string;
  readonly shard: number;
}
export const shardRefFields: Fields<ShardRef> = {
  indexName: string,
  indexUuid: string,
  shard: natural,
};

/** A shard that a node has on disk, but that is neither in the state nor marked for deletion. */
export type DanglingShard = ShardRef;
export const shardRefCodec: Codec<ShardRef> = object<ShardRef>(shardRefFields);
