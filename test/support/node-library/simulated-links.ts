/** Connects src/node-library to the network and the state of a simulated cluster. */
import type { Clock } from "../../../src/base/clock.js";
import type { ReplicationLinks } from "../../../src/node-library/replication/messages.js";
import type { Routing } from "../../../src/node-library/routing/routing.js";
import { type ClusterState, isActive, primaryOf } from "../../../src/state/model/model.js";
import { addressOf } from "../../../src/state/nodes/node-attributes.js";
import type { NodeNetwork } from "../devnode/node-network.js";
import { limitedCall } from "../limited-call.js";

export function linksOver(network: NodeNetwork, clock: Clock): ReplicationLinks {
  return {
    call: (to, method, request, limits) => {
      const call = { to, method, request: request as object, deadlineMs: limits.deadlineMs };
      const send = (signal: AbortSignal): Promise<object> => network.callNode({ ...call, signal });
      return limitedCall(clock, limits, send) as Promise<never>;
    },
    close: () => undefined,
  };
}

/** Finds primaries in the current state. With `onlyUuid`, other indices count as missing. */
export function routingIn(stateOf: () => ClusterState, onlyUuid?: string): Routing {
  return {
    isKnown: true,
    find: (name) => {
      const { indices, nodes } = stateOf();
      const index = indices.get(name);
      if (index === undefined) return undefined;
      if (onlyUuid !== undefined && index.uuid !== onlyUuid) return undefined;
      return {
        uuid: index.uuid,
        shardsCount: index.shards.length,
        isClosed: index.state === "closed",
        primaryOf: (number) => {
          const shard = index.shards[number];
          const primary = shard && primaryOf(shard);
          const node = primary && isActive(primary) ? nodes.get(primary.nodeId) : undefined;
          return node && { nodeId: node.nodeId, address: addressOf(node) };
        },
      };
    },
  };
}
