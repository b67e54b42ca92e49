/**
 * Records of data nodes that are away. They do not depend on the copies of a node, which are
 * rebuilt elsewhere, so every leader knows when and why each node has left.
 */
import { engineKindField } from "../nodes/engine-kind.js";
import {
  type ClusterState,
  type DanglingShard,
  intentKey,
  type NodeRecord,
} from "../../../common/model/model.js";
import type { Absence } from "../../../common/model/node-facts.js";

export function isRemoved({ absences }: Pick<ClusterState, "absences">, nodeId: string): boolean {
  return absences.get(nodeId)?.cause === "removed";
}

/** True if the node is registered, and not offline. */
export function isRunning({ nodes }: Pick<ClusterState, "nodes">, nodeId: string): boolean {
  return (nodes.get(nodeId)?.status ?? "offline") !== "offline";
}

/** True if an operator drains or replaces the node, and so may destroy it. */
export function isLeaving({ intents }: Pick<ClusterState, "intents">, nodeId: string): boolean {
  return intents.has(intentKey("drain", nodeId)) || intents.has(intentKey("replace", nodeId));
}

/** Returns the dangling shards of a registered or stopped node. */
export function danglingOn(
  { nodes, absences }: ClusterState,
  nodeId: string,
): readonly DanglingShard[] {
  return (nodes.get(nodeId) ?? absences.get(nodeId))?.dangling ?? [];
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
export function asNodeRecord(absence: Absence): NodeRecord {
  const { nodeId, bindAddr, grpcPort, attributes, dangling = [] } = absence;
  return {
    nodeId,
    nodeType: "data",
    bindAddr,
    grpcPort,
    attributes,
    capabilities: absence.hadFormat2 ? ["disk_format_2"] : [],
    status: "offline",
    statusReason: "stopped",
    incarnation: 0,
    processUuid: "",
    joinedAtMs: 0,
    dangling,
    ...engineKindField(absence),
  };
}
