/** Recognizes masters that were started without data, for data nodes that have shards. */
import { isFromClock } from "../../../common/base/unused-numbers.js";
import type { ClusterState, NodeRecord } from "../../../common/model/model.js";

/** True for masters without indices that come from neither a restore nor a takeover. */
export function mayBeReplacement({ indices, version }: ClusterState): boolean {
  return indices.size === 0 && !isFromClock(version);
}

export function isOfOtherCluster({ statusReason }: Pick<NodeRecord, "statusReason">): boolean {
  return statusReason.includes("wrong_cluster");
}

/**
 * True if these masters are taking over a cluster, or must still do so for a data node that has
 * this version of the state.
 */
export function awaitsTakeover(state: ClusterState, nodeVersion: number): boolean {
  return state.adopted?.isPending ?? (mayBeReplacement(state) && nodeVersion > state.version);
}

/** True if a new index would prevent the takeover of data nodes that have contacted these masters. */
export function mayNeedTakeover(state: ClusterState): boolean {
  const hasOtherData = (node: NodeRecord): boolean =>
    node.engineKind !== undefined && (isOfOtherCluster(node) || node.dangling.length > 0);
  return mayBeReplacement(state) && [...state.nodes.values()].some(hasOtherData);
}
