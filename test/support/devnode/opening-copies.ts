/**
 * Imitates a data node that is still opening its shard copies after a restart. The data node in
 * src/node/devnode never reports that phase, because it opens all copies before it registers.
 */
import type { DataNodeStats__Output } from "../../../src/common/generated/quidditch/data/DataNodeStats.js";
import type { SimulatedNode } from "./simulated-node.js";

/** Makes the node report all its copies as initializing while `isOpening` returns true. */
export function reportAsOpening(node: SimulatedNode, isOpening: () => boolean): void {
  const originalHandle = node.handle.bind(node);
  node.handle = async (method, request) => {
    const response = await originalHandle(method, request);
    if (method !== "GetNodeStats" || !isOpening()) return response;
    const { shards } = response as DataNodeStats__Output;
    const state = "SHARD_STATE_INITIALIZING";
    // With this version, the state would mean that the recovery of the copy has never finished.
    const opening = shards.map((shard) => ({ ...shard, state, index_version: undefined }));
    return { ...response, shards: opening };
  };
}
