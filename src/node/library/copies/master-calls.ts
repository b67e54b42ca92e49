/** Responds to the calls that the masters send to a data node. */
import { status } from "@grpc/grpc-js";

import { CallError } from "../call-error.js";
import type { DataCalls, WireShardName } from "../network/calls.js";
import type { CopyRegistry } from "./copy-registry.js";
import type { Fence } from "./fence.js";
import type { StatsCollector } from "./node-stats.js";
import type { ControlledCopy } from "./controlled-copy.js";
import type { ShardRequests } from "./shard-requests.js";

/** The capabilities that a node gets by responding with {@link dataCallsOf}. */
export const capabilities: readonly string[] = [
  "empty_replicas",
  "fencing",
  "index_uuids",
  "peer_recovery",
];

interface Parts<Copy extends ControlledCopy> {
  readonly registry: CopyRegistry<Copy>;
  readonly shardRequests: ShardRequests<Copy>;
  readonly stats: StatsCollector<Copy>;
  readonly fence: Fence;
}

export function dataCallsOf<Copy extends ControlledCopy>(parts: Parts<Copy>): DataCalls {
  const { registry, shardRequests, stats, fence } = parts;
  // Refresh and flush only check that the copy exists: acknowledged writes are always synced and
  // visible.
  const acknowledge = (request: WireShardName): { acknowledged: boolean } => {
    registry.named(request);
    return { acknowledged: true };
  };
  return {
    CreateShard: async (request) => {
      await shardRequests.create(request);
      return { acknowledged: true, shard_key: `${request.index_name}:${request.shard_id}` };
    },
    UpdateShard: async (request) => {
      await shardRequests.update(request);
      return { acknowledged: true };
    },
    DeleteShard: async (request) => {
      await shardRequests.remove(request);
      return { acknowledged: true };
    },
    GetShardInfo: (request) => stats.shardInfo(registry.named(request)),
    GetShardStats: (request) => stats.shardStats(registry.named(request)),
    RefreshShard: acknowledge,
    FlushShard: acknowledge,
    Search: () => {
      throw new CallError(status.UNIMPLEMENTED, "this node does not serve Search");
    },
    GetNodeStats: async (request) => {
      await shardRequests.observeLeader({
        clusterUuid: request.cluster_uuid ?? "",
        epoch: request.epoch ?? 0,
      });
      const response = await stats.nodeStats(request.include_shards, fence.record);
      return request.include_load === true ? { ...response, load: stats.load() } : response;
    },
  };
}
