/** Recognizes masters that were started without data, for data nodes that have shards. */
import { isFromClock } from "../../base/unused-numbers.js";
import type { ClusterState, NodeRecord } from "../model/model.js";

/** True for masters without indices that come from neither a restore nor a takeover. */
export function mayBeReplacement({ indices, version }: ClusterState): boolean {
  return indices.size === 0 && !isFromClock(version);
}

export function isOfOtherCluster({ statusReason }: Pick<NodeRecord, "statusReason">): boolean {
  return statusReason.includes("wrong_cluster");
}

/**
 * True if a new index would prevent a takeover, or disturb one that runs. `nodeVersion` is the
 * version of the state that a data node has.
 */
export function awaitsTakeover(state: ClusterState, nodeVersion: number): boolean {
  if (state.adopted?.isPending) return true;
  if (!mayBeReplacement(state)) return false;
  const hasOtherData = (node: NodeRecord): boolean =>
    node.engineKind !== undefined && (isOfOtherCluster(node) || node.dangling.length > 0);
  return nodeVersion > state.version || [...state.nodes.values()].some(hasOtherData);
}
