/** Selects the data nodes among the registered nodes, which include coordination nodes. */
import { sortedBy } from "../../common/base/sorted.js";
import type { ClusterState, NodeRecord } from "../../common/model/model.js";

export function dataNodesOf({ nodes }: Pick<ClusterState, "nodes">): NodeRecord[] {
  return [...nodes.values()].filter((node) => node.nodeType === "data");
}

export function sortedDataNodes(state: Pick<ClusterState, "nodes">): NodeRecord[] {
  return sortedBy(dataNodesOf(state), ({ nodeId }) => nodeId);
}
