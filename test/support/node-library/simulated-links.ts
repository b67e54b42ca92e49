/** Connects src/node/library to the network and the state of a simulated cluster. */
import type { Clock } from "../../../src/common/base/clock.js";
import type { ReplicationLinks } from "../../../src/node/library/replication/messages.js";
import type { Routing } from "../../../src/node/library/routing/routing.js";
import { type ClusterState, isActive, primaryOf } from "../../../src/common/model/model.js";
import { addressOf } from "../../../src/master/state/nodes/node-attributes.js";
import { nodeCallerOver, type NodeNetwork } from "../devnode/node-network.js";

/** Returns the client with which a node or router calls data nodes over `network`. */
export function linksOver(network: NodeNetwork, clock: Clock): ReplicationLinks {
  const callNode = nodeCallerOver(network, clock);
  return {
    call: (address, method, request, limits) =>
      // The cast to `never` fits the response type of every method.
      callNode(address, method, request as object, limits) as Promise<never>,
    close: () => undefined,
  };
}

/** Looks up primaries in `getState()`. With `onlyUuid`, finds only the index with that UUID. */
export function routingIn(getState: () => ClusterState, onlyUuid?: string): Routing {
  return {
    isKnown: true, // The cluster state is available from the start.
    find: (name) => {
      const { indices, nodes } = getState();
      const index = indices.get(name);
      if (index === undefined) return undefined;
      if (onlyUuid !== undefined && index.uuid !== onlyUuid) return undefined;
      return {
        uuid: index.uuid,
        shardsCount: index.shards.length,
        isClosed: index.state === "closed",
        primaryOf: (shardNumber) => {
          const shard = index.shards[shardNumber];
          const primary = shard && primaryOf(shard);
          const node = primary && isActive(primary) ? nodes.get(primary.nodeId) : undefined;
          return node && { nodeId: node.nodeId, address: addressOf(node) };
        },
      };
    },
  };
}
