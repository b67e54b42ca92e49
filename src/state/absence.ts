/**
 * Records of data nodes that are away. They do not depend on the copies of a node, which are
 * rebuilt elsewhere, so every leader knows when and why each node has left.
 */
import { type ClusterState, intentKey, type NodeRecord } from "./model.js";
import type { Absence } from "./node-facts.js";

export function isRemoved({ absences }: Pick<ClusterState, "absences">, nodeId: string): boolean {
  return absences.get(nodeId)?.cause === "removed";
}

/**
 * Returns the record of a stopped node while the cluster expects it back: its restart was
 * announced, or `isAwaited` says that unassigned copies were on it.
 */
export function expectedBack(
  { absences, intents }: ClusterState,
  nodeId: string,
  isAwaited: (nodeId: string) => boolean,
): Absence | undefined {
  const absence = absences.get(nodeId);
  if (absence?.cause !== "stopped") return undefined;
  return intents.has(intentKey("restart", nodeId)) || isAwaited(nodeId) ? absence : undefined;
}

export function allExpectedBack(
  state: ClusterState,
  isAwaited: (nodeId: string) => boolean,
): Absence[] {
  return state.absences
    .sortedValues()
    .flatMap(({ nodeId }) => expectedBack(state, nodeId, isAwaited) ?? []);
}

/** For lists that show stopped nodes beside the registered ones. */
export function asNodeRecord({ nodeId, bindAddr, grpcPort, attributes }: Absence): NodeRecord {
  return {
    nodeId,
    nodeType: "data",
    bindAddr,
    grpcPort,
    attributes,
    capabilities: [],
    status: "offline",
    statusReason: "stopped",
    incarnation: 0,
    processUuid: "",
    joinedAtMs: 0,
    dangling: [],
  };
}
